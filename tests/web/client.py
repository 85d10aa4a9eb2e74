"""Starts `paxos-tui serve`, and visits it with a WebSocket client."""

import asyncio
import re
import subprocess
import time
from contextlib import asynccontextmanager, contextmanager

import aiohttp
import psutil

from tests.tui.command import PROGRAM

TIMEOUT = 60


def plain(output: bytes) -> str:
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", output.decode(errors="replace"))


@contextmanager
def server(folder, *arguments, **options):
    """Yield the server's process, with its `link`."""
    command = [*PROGRAM, "serve", "--port", "0", "--data-dir", str(folder), *arguments]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with psutil.Popen(command, **pipes, **options) as process:
        try:
            line = process.stdout.readline()
            assert line.startswith("The course is at "), line
            process.link = line.split()[-1]
            yield process
        finally:
            if process.poll() is None:
                process.terminate()


class Student:
    """A browser without a screen: it has cookies, and opens sockets."""

    def __init__(self, link, session):
        self.link = link
        self.session = session
        self.consoles = []

    async def request(self, path="", form=None, **options):
        method = "GET" if form is None else "POST"
        async with self.session.request(method, self.link + path, data=form, **options) as response:
            response.page = await response.text(errors="replace")
            return response

    async def join(self, name, **fields):
        return await self.request("join", {"name": name, **fields})

    async def connect(self, query="", **options):
        socket = await self.session.ws_connect(f"{self.link}ws?{query}", **options)
        self.consoles.append(Console(socket))
        return self.consoles[-1]


@asynccontextmanager
async def student(link, name=None):
    async with aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True)) as session:
        browser = Student(link, session)
        if name is not None:
            await browser.join(name)
        try:
            yield browser
        finally:
            for console in browser.consoles:
                await console.socket.close()
                await console.reader


class Console:
    """The browser's end of a socket. It reads all the time, and so answers a close at once."""

    def __init__(self, socket):
        self.socket = socket
        self.output = ""
        self.raw = b""
        self.messages = []
        self.reader = asyncio.create_task(self._read())

    async def _read(self):
        async for message in self.socket:
            if message.type is aiohttp.WSMsgType.BINARY:
                self.output += plain(message.data)
                self.raw += message.data
            elif message.type is aiohttp.WSMsgType.TEXT:
                self.messages.append(message.json())

    async def press(self, keys):
        self.output = ""
        await self.socket.send_json(["stdin", keys])

    async def expect(self, pattern):
        deadline = time.monotonic() + TIMEOUT
        while not (found := re.search(pattern, self.output)):
            assert not self.reader.done(), (self.socket.close_code, self.output)
            assert time.monotonic() < deadline, self.output
            await asyncio.sleep(0.01)
        return found

    async def ending(self):
        await asyncio.wait_for(self.reader, TIMEOUT)
        return self.socket.close_code


async def until(holds):
    async with asyncio.timeout(TIMEOUT):
        while not (result := holds()):
            await asyncio.sleep(0.01)
    return result


async def gone(process):
    """Wait until a process has ended. One whose parent was killed may never be reaped."""
    async with asyncio.timeout(TIMEOUT):
        while True:
            try:
                if process.status() == psutil.STATUS_ZOMBIE:
                    return
            except psutil.NoSuchProcess:
                return
            await asyncio.sleep(0.01)
