"""The terminal of the site: its renderer, and its speed of scrolling. No Python runs here."""

from contextlib import asynccontextmanager

import pytest

from benchmarks.browser.site import see
from tests.site.browser.pages import IN_BROWSER, SCRIPT, holds, visit
from tests.site.hosts import Answer, faulty_host
from tests.web.drawing import NO_WEBGL, WEBGL, lose_webgl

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


@asynccontextmanager
async def empty_terminal(root, folder, script=""):
    idle = Answer(200, SCRIPT)
    with faulty_host(root, lambda path: idle if path.endswith("/worker.js") else None) as link:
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
