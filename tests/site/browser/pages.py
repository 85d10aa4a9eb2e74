"""Opens the site in Chromium, and acts as its visitor."""

import asyncio
import json
import shutil
from contextlib import asynccontextmanager

import pytest

from benchmarks.browser.chromium import CHROMIUM, Page, chromium
from benchmarks.browser.site import KEEP_TERMINAL, see
from tests.web.phone import CENTRE

IN_BROWSER = [
    pytest.mark.slow,
    pytest.mark.real_time,
    pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium on the PATH"),
    pytest.mark.skipif(shutil.which("npm") is None, reason="there is no npm on the PATH"),
]

NAMES = {name: f"Arrow{name.title()}" for name in ("up", "down", "left", "right")}
NAMES |= {"enter": "Enter", "space": " ", "escape": "Escape", "backspace": "Backspace"}

NO_STORAGE = "Object.defineProperty(window, 'localStorage', { get() { throw new Error('no'); } });"

SCRIPT = {"Content-Type": "text/javascript"}


@asynccontextmanager
async def open_page(folder, url, script=""):
    """Open a page that may fail: its scripts can throw at any time, also after it has said why."""
    async with chromium(folder / "chromium", Page) as browser:
        profile = await browser.new_profile(folder)
        yield await browser.open(profile, url, (1366, 768), KEEP_TERMINAL + script)


@asynccontextmanager
async def visit(folder, url, script=""):
    """Open a page that must not throw, or ask another host for anything."""
    async with open_page(folder, url, script) as page:
        yield page
        assert page.errors == []
        own = (url.partition("#")[0], "data:", "blob:")
        assert [request for request in page.requests if not request.startswith(own)] == []


async def press(page, keys):
    for key in keys.split():
        await page.press(NAMES.get(key, key))


async def click(page, selector):
    await page.evaluate(f"document.querySelector({selector!r}).click()")


async def click_singly(page, selector):
    """Click a button too long after its last click for a double click."""
    await asyncio.sleep(0.6)
    await click(page, selector)


async def double_click(page, selector):
    """Make a slow double click with the mouse, whatever comes to lie under it in between."""
    point = await page.evaluate(f"{CENTRE}({selector!r})")
    for count in (1, 2):
        for kind in ("mousePressed", "mouseReleased"):
            await page.call(
                "Input.dispatchMouseEvent", type=kind, button="left", clickCount=count, **point
            )
        await asyncio.sleep(0.6)


async def double_tap(page, selector):
    """Click twice at once, without the count that a mouse gives its clicks."""
    await page.evaluate(f"document.querySelector({selector!r}).click();" * 2)


async def choose(page, *paths):
    field = await page.call("Runtime.evaluate", expression="document.querySelector('#files')")
    files = [str(path) for path in paths]
    await page.call("DOM.setFileInputFiles", files=files, objectId=field["result"]["objectId"])


async def resize(page, size, zoom=1):
    await page.resize(*size, zoom=zoom)
    for _ in range(3):  # the layout, its observers, and the terminal's answer
        await page.evaluate("new Promise(requestAnimationFrame)")


async def holds(page, condition):
    async with asyncio.timeout(120):
        while not await page.poll(condition):
            await asyncio.sleep(0.1)


async def see_hint(page, text, selector="#hint"):
    await holds(page, f"document.querySelector({selector!r})?.textContent.includes({text!r})")


async def opened(page, address):
    """Wait until the console takes keys, at an address that begins so; return the address."""
    script = "document.querySelector('#notice')?.hidden && location.hash"
    async with asyncio.timeout(120):
        while not (found := await page.poll(script) or "").startswith(address):
            await asyncio.sleep(0.1)
    return found


async def reload(page, address=""):
    """Load the page again, at `address` if one is given, and wait until the old one is gone."""
    if address:
        keep = "history.replaceState = () => {}"  # or the console could put its own back
        await page.evaluate(f"history.replaceState(null, '', {address!r}); {keep}")
    await page.evaluate("window.isOld = true")
    await page.call("Page.reload")
    await holds(page, "!window.isOld")


async def grade(page, source):
    await page.evaluate(f"ace.edit('editor').setValue({json.dumps(source)}, -1)")
    await click_singly(page, "#grade")


async def make_moves(page, count):
    for move in range(1, count + 1):
        await press(page, "1")
        await see(page, rf"move {move}\b")
    await see_hint(page, f"Move {count}", "#announcer")
