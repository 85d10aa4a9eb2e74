"""The terminal of the site: its renderer, and its speed of scrolling. No Python runs here."""

from contextlib import asynccontextmanager

import pytest

from benchmarks.browser.chromium import Page, chromium
from benchmarks.browser.site import KEEP_TERMINAL, see
from tests.site.browser.pages import IN_BROWSER, SCRIPT, holds, resize, visit
from tests.site.hosts import Answer, faulty_host
from tests.web.drawing import HAS_ELEMENTS, NO_WEBGL, WEBGL, lose_webgl
from tests.web.phone import PIXEL_RATIO, UPRIGHT, on_phone

pytestmark = IN_BROWSER

FILLS_ITS_PLACE = """((screen, place) => {
  const spare = place.offsetWidth - screen.offsetWidth;
  return spare >= 0 && spare <= screen.offsetWidth / terminal.cols + 1;
})(document.querySelector(".xterm-screen"), document.querySelector("#terminal"))"""

TAKE_MOUSE = r"""document.querySelector("#notice").hidden = true;
document.querySelector("#terminal").inert = false;
window.steps = 0;
terminal.onData((report) => (steps += report.startsWith("\x1b[<65;")));
new Promise((done) => terminal.write("\x1b[?1000h\x1b[?1006h", done))"""


class Window(Page):
    """A page that emulates nothing, so that it has the pixels of Chromium's screen."""

    async def resize(self, width, height, zoom=1):
        window = await self.call("Browser.getWindowForTarget")
        bounds = {"width": width, "height": height}
        await self.call("Browser.setWindowBounds", windowId=window["windowId"], bounds=bounds)


def without_python(root):
    idle = Answer(200, SCRIPT)
    return faulty_host(root, lambda path: idle if path.endswith("/worker.js") else None)


@asynccontextmanager
async def empty_terminal(root, folder, script=""):
    with without_python(root) as link:
        async with visit(folder, f"{link}a/paxos/#lab", script) as page:
            await see(page, "Loading Python")
            yield page


@pytest.mark.parametrize("has_webgl", [True, False], ids=["WebGL is lost", "no WebGL"])
async def test_the_terminal_is_drawn_with_webgl_or_else_with_elements(root, tmp_path, has_webgl):
    async with empty_terminal(root, tmp_path, "" if has_webgl else NO_WEBGL) as page:
        await holds(page, FILLS_ITS_PLACE)
        assert await page.evaluate(f"Boolean({WEBGL})") == has_webgl
        if has_webgl:
            await lose_webgl(page)
        await page.evaluate("terminal.write('still here')")
        await holds(
            page, "document.querySelector('.xterm-rows')?.textContent.includes('still here')"
        )
        assert await page.evaluate(FILLS_ITS_PLACE)


async def test_the_preview_of_a_phone_is_drawn_with_elements(root, tmp_path):
    with without_python(root) as link:
        async with on_phone(tmp_path, f"{link}a/paxos/#lab", KEEP_TERMINAL) as phone:
            await see(phone, "Loading Python")
            await resize(phone, UPRIGHT)
            assert await phone.evaluate(HAS_ELEMENTS)


@pytest.mark.parametrize("size", [(1366, 768), UPRIGHT], ids=["only the ratio", "the size too"])
async def test_a_preview_that_is_switched_on_later_ends_webgl(root, tmp_path, size):
    width, height = size
    async with empty_terminal(root, tmp_path) as page:
        assert await page.evaluate(f"Boolean({WEBGL})")
        metrics = {"width": width, "height": height, "deviceScaleFactor": PIXEL_RATIO}
        await page.call("Emulation.setDeviceMetricsOverride", mobile=False, **metrics)
        await page.call("Page.captureScreenshot")  # until it paints, no script hears of the ratio
        await holds(page, HAS_ELEMENTS)
        await holds(page, FILLS_ITS_PLACE)


@pytest.mark.parametrize("ratio", [1.25, 2])
async def test_a_real_screen_keeps_webgl(root, tmp_path, ratio):
    flag = f"--force-device-scale-factor={ratio}"
    with without_python(root) as link:
        async with chromium(tmp_path / "chromium", Window, flag) as browser:
            profile = await browser.new_profile(tmp_path)
            page = await browser.open(profile, f"{link}a/paxos/#lab", script=KEEP_TERMINAL)
            await see(page, "Loading Python")
            for width in (701, 802, 903):  # with fractions of a pixel
                await page.resize(width, 500)
                await holds(page, f"Math.abs(innerWidth - {width}) < 10")
                await resize(page, (width, 500))
                assert await page.evaluate(f"[devicePixelRatio, Boolean({WEBGL})]") == [ratio, True]


async def test_a_trackpad_scrolls_one_step_for_the_height_of_a_row(root, tmp_path):
    async with empty_terminal(root, tmp_path) as page:
        await page.evaluate(TAKE_MOUSE)
        row = await page.evaluate(
            "document.querySelector('#terminal').clientHeight / terminal.rows"
        )
        wheel = {"type": "mouseWheel", "x": 300, "y": 300, "deltaX": 0, "deltaY": row / 4}
        for _ in range(42):
            await page.call("Input.dispatchMouseEvent", **wheel)
            await page.evaluate("new Promise(requestAnimationFrame)")  # or Chromium joins them
        assert await page.evaluate("steps") == 10
