"""Drives headless Chromium through its DevTools protocol."""

from __future__ import annotations

import asyncio
import base64
import itertools
import json
import os
import shutil
import signal
import subprocess
from contextlib import asynccontextmanager, suppress

import aiohttp

from tests.web.client import TIMEOUT, plain, until

CHROMIUM = next(filter(None, map(shutil.which, ("chromium", "chromium-browser"))), None)

FLAGS = (
    "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
    "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--remote-debugging-port=0",
)  # fmt: skip

KEY_CODES = {"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, " ": 32, ".": 190, ">": 190}
KEY_CODES |= {"ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40, "?": 191}


class Browser:
    """A running Chromium. Each profile has its own cookies."""

    def __init__(self, socket):
        self._socket, self._ids = socket, itertools.count(1)
        self._replies, self.tabs = {}, {}

    async def call(self, method, session=None, **params):
        number = next(self._ids)
        reply = self._replies[number] = asyncio.get_running_loop().create_future()
        message = {"id": number, "method": method, "params": params}
        await self._socket.send_json(message | ({"sessionId": session} if session else {}))
        answer = await asyncio.wait_for(reply, TIMEOUT)
        assert "error" not in answer, answer
        return answer["result"]

    async def read(self):
        async for message in self._socket:
            data = message.json()
            if "id" in data:
                self._replies.pop(data["id"]).set_result(data)
            elif tab := self.tabs.get(data.get("sessionId")):
                tab.note(data["method"], data["params"])

    async def new_profile(self, downloads):
        profile = await self.call("Target.createBrowserContext")
        await self.call(
            "Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads), **profile
        )
        return profile

    async def open(self, profile, url, size=(1366, 650)):
        target = await self.call("Target.createTarget", url="about:blank", **profile)
        session = (await self.call("Target.attachToTarget", flatten=True, **target))["sessionId"]
        tab = self.tabs[session] = Tab(self, session)
        for domain in ("Network", "Runtime", "Log", "Page"):
            await tab.call(f"{domain}.enable")
        await tab.call("Emulation.setFocusEmulationEnabled", enabled=True)
        await tab.resize(*size)
        await tab.call("Page.navigate", url=url)
        return tab


class Tab:
    """A page. The terminal is a canvas, so its text is read from the socket's frames."""

    def __init__(self, browser, session):
        self._browser, self._session = browser, session
        self.output = ""  # of the console, since the last key
        self.sent, self.requests, self.errors = [], [], []

    async def call(self, method, **params):
        return await self._browser.call(method, self._session, **params)

    def note(self, method, params):
        if method == "Network.webSocketFrameReceived" and params["response"]["opcode"] == 2:
            self.output += plain(base64.b64decode(params["response"]["payloadData"]))
        elif method == "Network.webSocketFrameSent":
            if (message := json.loads(params["response"]["payloadData"])) != ["ping"]:
                self.sent.append(message)
        elif method == "Network.requestWillBeSent":
            self.requests.append(params["request"]["url"])
        elif method == "Runtime.exceptionThrown":
            self.errors.append(params["exceptionDetails"])
        elif method == "Log.entryAdded" and params["entry"]["source"] == "security":
            self.errors.append(params["entry"]["text"])

    async def resize(self, width, height, zoom=1):
        metrics = {"width": int(width / zoom), "height": int(height / zoom), "mobile": False}
        await self.call("Emulation.setDeviceMetricsOverride", deviceScaleFactor=zoom, **metrics)

    async def drag(self, start, end):
        """Press the mouse at one point and release it at another; the same point is a click."""
        for kind, (x, y) in (("mousePressed", start), ("mouseMoved", end), ("mouseReleased", end)):
            await self.call(
                "Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1
            )

    async def evaluate(self, expression):
        found = await self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        return found["result"].get("value")

    async def expect_page(self, text, selector="body"):
        expression = f"document.querySelector({selector!r})?.innerText"
        async with asyncio.timeout(TIMEOUT):
            while text not in (await self.evaluate(expression) or ""):
                await asyncio.sleep(0.05)

    async def expect(self, *texts):
        """Wait until the console has shown one of `texts`, and return that one."""
        try:
            return await until(lambda: next((text for text in texts if text in self.output), ""))
        except TimeoutError:
            raise AssertionError((texts, self.output, self.errors)) from None

    async def give_name(self, name):
        await self.expect_page("What is recorded")
        await self.evaluate("document.querySelector('#name').focus()")
        await self.call("Input.insertText", text=name)
        await self.press("Enter")

    async def press(self, key, *, ctrl=False):
        self.output = ""
        code = KEY_CODES.get(key) or ord(key.upper())
        text = key if len(key) == 1 else "\r" if key == "Enter" else ""
        event = {"key": key, "windowsVirtualKeyCode": code}
        if ctrl:
            text, event["modifiers"] = "", 2
        await self.call("Input.dispatchKeyEvent", type="keyDown", text=text, **event)
        await self.call("Input.dispatchKeyEvent", type="keyUp", **event)

    async def reload(self):
        self.output = ""
        await self.call("Page.reload")

    async def screenshot(self, path):
        await self.call("Page.bringToFront")
        await asyncio.sleep(0.5)  # only for the picture: the canvas is painted a little later
        path.write_bytes(base64.b64decode((await self.call("Page.captureScreenshot"))["data"]))


@asynccontextmanager
async def chromium(folder):
    as_root = ["--no-sandbox"] if os.geteuid() == 0 else []
    command = [CHROMIUM, *FLAGS, *as_root, f"--user-data-dir={folder}", "about:blank"]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(command, start_new_session=True, **quiet) as process:
        try:
            address = folder / "DevToolsActivePort"
            await until(lambda: address.exists() and "/devtools/" in address.read_text())
            port, path = address.read_text().split()
            async with (
                aiohttp.ClientSession() as session,
                session.ws_connect(f"http://127.0.0.1:{port}{path}", max_msg_size=0) as socket,
            ):
                browser = Browser(socket)
                reader = asyncio.create_task(browser.read())
                yield browser
                reader.cancel()
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
