"""One visit: a browser's socket, and the process of its console."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import os
import sys
import tempfile
from asyncio.subprocess import PIPE, Process
from collections.abc import Callable
from enum import IntEnum
from pathlib import Path
from typing import Final

import msgspec
import psutil  # type: ignore[import-untyped]
from aiohttp import WSMsgType, web
from textual_serve.app_service import AppService
from textual_serve.download_manager import DownloadManager

from paxos_tui.web import limits
from paxos_tui.web.protocol import ConsoleEvent, Download, Exiting, ProgressEvent, Start

log: Final = logging.getLogger(__name__)

WATCH_SECONDS: Final = 1.0
"""The interval at which idle time and memory are checked."""

CLOSE_SECONDS: Final = 2.0
"""How long an ending visit waits for a browser that reads nothing."""

COMMAND: Final = (sys.executable, "-P", "-m", "paxos_tui.web.visitor")
"""`-P` keeps Python files in the course's folder from being imported."""


class Ending(IntEnum):
    """Why a visit has ended, as the close code of its socket. `static/page.js` words them."""

    CLOSED = 1000
    QUIT = 4000
    FAILED = 4001
    IDLE = 4002
    MEMORY = 4003
    REPLACED = 4004
    FULL = 4005
    STOPPED = 4006
    BAD_MESSAGE = 4007


def clamp_size(width: object, height: object) -> tuple[int, int]:
    """Return a terminal size within the limits; raise ValueError unless both are integers."""
    columns, rows = int(str(width)), int(str(height))
    return max(1, min(columns, limits.MAX_COLUMNS)), max(1, min(rows, limits.MAX_ROWS))


def environment(width: int, height: int) -> dict[str, str]:
    """Return a console's whole environment. It inherits none of the server's."""
    return {
        "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path)),
        "PYTHONUTF8": "1",
        "TMPDIR": tempfile.gettempdir(),
        "TEXTUAL_DRIVER": "paxos_tui.console.textual_private.web_driver:PipeDriver",
        "TEXTUAL_COLOR_SYSTEM": "truecolor",
        "ESCDELAY": "1",
        "COLUMNS": str(width),
        "ROWS": str(height),
    }


class Visit(AppService):
    """Connects a socket to a console's process, until either ends or a limit is reached.

    Args:
        socket: the browser's socket.
        folder: the folder of the course.
        start: returns what the console opens; called when its turn to start has come.
        record: saves an event of progress; returns whether that worked.
        idle_seconds: the time without a key or a click that ends the visit.
    """

    def __init__(
        self,
        socket: web.WebSocketResponse,
        folder: Path,
        start: Callable[[], Start],
        record: Callable[[ProgressEvent], bool],
        idle_seconds: float,
    ) -> None:
        super().__init__(
            "",
            write_bytes=socket.send_bytes,
            write_str=socket.send_str,
            close=self.close,
            download_manager=DownloadManager(),
        )
        self._socket, self._folder, self._start, self._record = socket, folder, start, record
        self._idle_seconds = idle_seconds
        self._loop = asyncio.get_running_loop()
        self._ending: asyncio.Future[Ending] = self._loop.create_future()
        self._input_at = self._loop.time()
        self._size = (80, 24)
        self._has_started = asyncio.Event()

    def end(self, ending: Ending) -> None:
        """End the visit. The first reason counts."""
        if not self._ending.done():
            self._ending.set_result(ending)

    async def serve(self, size: tuple[int, int], starts: asyncio.Semaphore) -> Ending:
        """Run the visit to its end, after which its process is gone.

        Args:
            size: the terminal's columns and rows.
            starts: limits the consoles that start at once, so that the running ones stay quick.
        """
        self._size = size
        tasks = [asyncio.create_task(each) for each in (self._read_browser(), self._run(starts))]
        try:
            while not self._ending.done():
                await asyncio.wait([self._ending], timeout=WATCH_SECONDS)
                self._check_limits()
        finally:
            self.end(Ending.STOPPED)
            for task in tasks:
                task.cancel()
            results = await asyncio.gather(*tasks, return_exceptions=True)
            await self._kill()
        for error in (each for each in results if isinstance(each, Exception)):
            log.error("a visit failed", exc_info=error)
        return self._ending.result()

    async def close(self) -> None:
        """Tell the browser why the visit has ended."""
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self._socket.close(code=self._ending.result()), CLOSE_SECONDS)

    def _check_limits(self) -> None:
        if self._loop.time() - self._input_at > self._idle_seconds:
            self.end(Ending.IDLE)
        if self._process is not None and self._process.returncode is None:
            with contextlib.suppress(psutil.Error):
                if psutil.Process(self._process.pid).memory_info().rss > limits.MAX_MEMORY_BYTES:
                    self.end(Ending.MEMORY)

    # --- from the browser ----------------------------------------------------------------

    async def _read_browser(self) -> None:
        try:
            async for message in self._socket:
                if message.type is not WSMsgType.TEXT:
                    raise ValueError("too large, or not text")
                await self._forward(json.loads(message.data))
        except (ValueError, RecursionError):
            self.end(Ending.BAD_MESSAGE)
        finally:
            self.end(Ending.CLOSED)

    async def _forward(self, message: object) -> None:
        """Pass on a message of textual-serve's page. Keys before the first screen are dropped."""
        is_running = self._has_started.is_set()
        match message:
            case ["stdin", str(keys)]:
                self._input_at = self._loop.time()
                if is_running:
                    await self.send_bytes(keys.encode(errors="replace"))
            case ["resize", {"width": width, "height": height}]:
                self._size = clamp_size(width, height)
                if is_running:
                    await self.set_terminal_size(*self._size)
            case ["focus" | "blur" | "ping", *_]:
                pass  # the console looks the same without the focus
            case _:
                raise ValueError("unknown message")

    # --- the console ---------------------------------------------------------------------

    async def _run(self, starts: asyncio.Semaphore) -> None:
        try:
            async with starts:
                size = self._size
                await self.start(*size)
                assert self._task is not None
                assert self._process is not None
                self._task.add_done_callback(lambda _: self._has_started.set())
                await self._has_started.wait()
            if self._size != size:
                await self.set_terminal_size(*self._size)
            await asyncio.shield(self._task)
            self.end(Ending.FAILED if await self._process.wait() else Ending.QUIT)
        finally:
            self.end(Ending.FAILED)

    async def _open_app_process(self, width: int = 80, height: int = 24) -> Process:
        """Start the console without a shell, and out of reach of the server's Ctrl-C."""
        self._process = await asyncio.create_subprocess_exec(
            *(*COMMAND, msgspec.json.encode(self._start())),
            stdin=PIPE,
            stdout=PIPE,
            stderr=PIPE,
            cwd=self._folder,
            env=environment(width, height),
            start_new_session=True,
        )
        self._stdin = self._process.stdin
        return self._process

    async def on_data(self, payload: bytes) -> None:
        """Pass on the console's output."""
        self._has_started.set()
        with contextlib.suppress(ConnectionError):  # results may still follow in the pipe
            await self._socket.send_bytes(payload)

    async def on_meta(self, data: bytes) -> None:
        """Save progress, or pass on a download.

        It goes through the socket. textual-serve would open a window at an address without the
        secret or a proxy's prefix, and keep each file that is not fetched.
        """
        event: ConsoleEvent = msgspec.json.decode(data, type=ConsoleEvent)
        with contextlib.suppress(ConnectionError):
            if isinstance(event, Download):
                await self._socket.send_json(["download", {"name": event.name, "text": event.text}])
            elif not isinstance(event, Exiting) and not self._record(event):
                await self._socket.send_json(["unsaved"])

    async def _kill(self) -> None:
        """End the process, and read the results that it has already reported."""
        if self._process is not None:
            with contextlib.suppress(ProcessLookupError):
                self._process.kill()
            if self._task is not None:
                await asyncio.wait([self._task], timeout=CLOSE_SECONDS)
                self._task.cancel()
                await asyncio.wait([self._task])
            await self._process.communicate()
