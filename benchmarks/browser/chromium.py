"""Drives headless Chromium through its DevTools protocol."""

import asyncio
import itertools
import os
import shutil
import signal
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from aiohttp import ClientWebSocketResponse

TIMEOUT: Final = 60

CHROMIUM: Final = next(filter(None, map(shutil.which, ("chromium", "chromium-browser"))), None)

FLAGS: Final = (
    "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
    "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--remote-debugging-port=0",
)  # fmt: skip

KEY_CODES: Final = {
    "Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "End": 35, "ArrowLeft": 37,
    "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40, "!": 49, "*": 56, ".": 190, ">": 190,
    "?": 191, "-": 189,
}  # fmt: skip

NAVIGATION_ERRORS: Final = (
    "Inspected target navigated or closed",
    "Execution context was destroyed",
    "Cannot find default execution context",
)


class Page:
    """A tab, with the addresses that it has asked for and its errors."""

    def __init__(self, browser: Browser[Any], session: str) -> None:
        self._browser = browser
        self._session = session
        self.requests: list[str] = []
        self.errors: list[object] = []

    async def call(self, method: str, **params: object) -> Any:
        """Call a method of the protocol."""
        return await self._browser.call(method, self._session, **params)

    def note(self, method: str, params: dict[str, Any]) -> None:
        """Take an event of the protocol."""
        if method == "Network.requestWillBeSent":
            self.requests.append(params["request"]["url"])
        elif method == "Runtime.exceptionThrown":
            self.errors.append(params["exceptionDetails"])
        elif method == "Log.entryAdded" and params["entry"]["source"] == "security":
            self.errors.append(params["entry"]["text"])

    async def resize(self, width: int, height: int, zoom: float = 1) -> None:
        """Set the size of the window in pixels."""
        metrics = {"width": int(width / zoom), "height": int(height / zoom), "mobile": False}
        await self.call("Emulation.setDeviceMetricsOverride", deviceScaleFactor=zoom, **metrics)

    async def evaluate(self, expression: str) -> Any:
        """Return the value of a JavaScript expression, or of the promise that it gives."""
        options = {"returnByValue": True, "awaitPromise": True}
        found = await self.call("Runtime.evaluate", expression=expression, **options)
        return found["result"].get("value")

    async def poll(self, expression: str) -> Any:
        """Like `evaluate`, but return None if a new document replaces this one meanwhile."""
        try:
            return await self.evaluate(expression)
        except RuntimeError as error:
            if any(message in str(error) for message in NAVIGATION_ERRORS):
                return None
            raise

    async def press(self, key: str, *, ctrl: bool = False) -> None:
        """Press and release a key, which is a character or one of `KEY_CODES`."""
        code = KEY_CODES.get(key) or ord(key.upper())
        text = key if len(key) == 1 else "\r" if key == "Enter" else ""
        event = {"key": key, "windowsVirtualKeyCode": code}
        if ctrl:
            text = ""
            event["modifiers"] = 2
        await self.call("Input.dispatchKeyEvent", type="keyDown", text=text, **event)
        await self.call("Input.dispatchKeyEvent", type="keyUp", **event)


class Browser[P: Page]:
    """A running Chromium. Each profile has its own cookies, storage and cache."""

    def __init__(self, socket: ClientWebSocketResponse, page_class: type[P], pid: int) -> None:
        self.pid = pid
        self._socket = socket
        self._page_class = page_class
        self._ids = itertools.count(1)
        self._replies: dict[int, asyncio.Future[Any]] = {}
        self._pages: dict[str, P] = {}

    async def call(self, method: str, session: str | None = None, **params: object) -> Any:
        """Call a method of the protocol. Raises RuntimeError if Chromium refuses."""
        number = next(self._ids)
        reply = asyncio.get_running_loop().create_future()
        self._replies[number] = reply
        message = {"id": number, "method": method, "params": params}
        await self._socket.send_json(message | ({"sessionId": session} if session else {}))
        answer = await asyncio.wait_for(reply, TIMEOUT)
        if "error" in answer:
            raise RuntimeError(f"{method}: {answer['error']}")
        return answer["result"]

    async def read(self) -> None:
        """Pass on replies and events, until the browser has gone."""
        async for message in self._socket:
            data = message.json()
            if "id" in data:
                reply = self._replies.pop(data["id"])
                if not reply.cancelled():  # its caller may have run out of time
                    reply.set_result(data)
            elif page := self._pages.get(data.get("sessionId")):
                page.note(data["method"], data["params"])

    async def new_profile(self, downloads: Path) -> dict[str, str]:
        """Return an empty profile for `open`."""
        profile: dict[str, Any] = await self.call("Target.createBrowserContext")
        await self.call(
            "Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads), **profile
        )
        return profile

    async def open(
        self,
        profile: dict[str, Any],
        url: str,
        size: tuple[int, int] = (1366, 650),
        script: str = "",
    ) -> P:
        """Open a tab. `script` runs in each of its documents, before their own."""
        target = await self.call("Target.createTarget", url="about:blank", **profile)
        session = (await self.call("Target.attachToTarget", flatten=True, **target))["sessionId"]
        page = self._page_class(self, session)
        self._pages[session] = page
        for domain in ("Network", "Runtime", "Log", "Page"):
            await page.call(f"{domain}.enable")
        await page.call("Emulation.setFocusEmulationEnabled", enabled=True)
        await page.call("Page.addScriptToEvaluateOnNewDocument", source=script)
        await page.resize(*size)
        await page.call("Page.navigate", url=url)
        return page


@asynccontextmanager
async def chromium[P: Page](
    folder: Path, page_class: type[P], *flags: str
) -> AsyncIterator[Browser[P]]:
    """Run Chromium with its files in `folder`. It can reach only this machine."""
    import aiohttp  # noqa: PLC0415 - only the extra has it

    if CHROMIUM is None:
        raise RuntimeError("it needs Chromium")
    as_root = ["--no-sandbox"] if os.geteuid() == 0 else []
    command = [CHROMIUM, *FLAGS, *flags, *as_root, f"--user-data-dir={folder}", "about:blank"]
    quiet = subprocess.DEVNULL
    with subprocess.Popen(command, start_new_session=True, stdout=quiet, stderr=quiet) as process:
        try:
            address = folder / "DevToolsActivePort"
            async with asyncio.timeout(TIMEOUT):
                while not (address.exists() and "/devtools/" in address.read_text()):
                    await asyncio.sleep(0.01)
            port, path = address.read_text().split()
            async with (
                aiohttp.ClientSession() as session,
                session.ws_connect(f"http://127.0.0.1:{port}{path}", max_msg_size=0) as socket,
            ):
                browser = Browser(socket, page_class, process.pid)
                reader = asyncio.create_task(browser.read())
                yield browser
                reader.cancel()
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
