"""A page of `paxos-tui serve` in headless Chromium."""

import asyncio
import base64
import json

from benchmarks.browser.chromium import Page
from tests.web.client import TIMEOUT, plain, until


class Tab(Page):
    """A page. The terminal is a canvas, so its text is read from the socket's frames."""

    def __init__(self, browser, session):
        super().__init__(browser, session)
        self.output = ""  # of the console, since the last key or new socket
        self.sent = []
        self.sockets_opened = 0

    def note(self, method, params):
        if method == "Network.webSocketCreated":
            self.sockets_opened += 1
            self.output = ""
        elif method == "Network.webSocketFrameReceived" and params["response"]["opcode"] == 2:
            self.output += plain(base64.b64decode(params["response"]["payloadData"]))
        elif method == "Network.webSocketFrameSent":
            if (message := json.loads(params["response"]["payloadData"])) != ["ping"]:
                self.sent.append(message)
        else:
            super().note(method, params)

    async def drag(self, start, end):
        """Press the mouse at one point and release it at another; the same point is a click."""
        for kind, (x, y) in (("mousePressed", start), ("mouseMoved", end), ("mouseReleased", end)):
            await self.call(
                "Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1
            )

    async def expect_page(self, text, selector="body"):
        expression = f"document.querySelector({selector!r})?.innerText"
        async with asyncio.timeout(TIMEOUT):
            while text not in (await self.poll(expression) or ""):
                await asyncio.sleep(0.05)

    async def expect(self, *texts):
        """Wait until the console has shown one of `texts`, and return that one."""
        try:
            return await until(lambda: next((text for text in texts if text in self.output), ""))
        except TimeoutError:
            page = await self.poll("[location.href, document.body.innerText]")
            raise AssertionError((texts, self.output, self.errors, page)) from None

    async def give_name(self, name):
        await self.expect_page("What is recorded")
        await self.evaluate("document.querySelector('#name').focus()")
        await self.call("Input.insertText", text=name)
        await self.press("Enter")

    async def press(self, key, *, ctrl=False):
        self.output = ""
        await super().press(key, ctrl=ctrl)

    async def reload(self):
        """Wait for the new page's socket, since the old page may still be getting output."""
        before = self.sockets_opened
        await self.call("Page.reload")
        await until(lambda: self.sockets_opened > before)

    async def screenshot(self, path):
        await self.call("Page.bringToFront")
        await asyncio.sleep(0.5)  # only for the picture: the canvas is painted a little later
        path.write_bytes(base64.b64decode((await self.call("Page.captureScreenshot"))["data"]))
