"""The page in real Chromium. Its screenshots stay in the test's folder: see `--basetemp`."""

import pytest

from benchmarks.browser.chromium import CHROMIUM, chromium
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import read_scenario
from paxos_tui.course.pages import pages_of
from tests.tui.command import call
from tests.tui.lessons import COURSE, SOLUTIONS
from tests.web.browser import Tab
from tests.web.client import server, until
from tests.web.drawing import HAS_ELEMENTS, lose_webgl
from tests.web.phone import on_phone

pytestmark = [
    pytest.mark.real_time,
    pytest.mark.slow,
    pytest.mark.skipif(CHROMIUM is None, reason="there is no chromium on the PATH"),
]

NAME = "Ann <img src=x> =1+1"
LEAVE_QUESTION = "10 unsaved moves. To save it, press Escape, then S. Leave anyway?"

SMALL = (700, 480)

KEYS = {"Tab": "\t", "Escape": "\x1b", "Backspace": "\x7f", " ": " ", "ArrowUp": "\x1b[A"}
KEYS |= {"ArrowDown": "\x1b[B", "ArrowRight": "\x1b[C", "ArrowLeft": "\x1b[D"}

SPY_ON_SOCKETS = """window.sockets = [];
window.WebSocket = class extends WebSocket { constructor(url) { super(url); sockets.push(this); } };
addEventListener("copy", (event) => { window.copied = event.clipboardData.getData("text"); });"""

SCRAMBLE_CANVAS = """const read = CanvasRenderingContext2D.prototype.getImageData;
CanvasRenderingContext2D.prototype.getImageData = function (...area) {
  const image = read.apply(this, area);
  image.data.forEach((_, index) => { image.data[index] = index * 37; });
  return image;
};"""


def sizes_sent(tab):
    return [arguments[0] for kind, *arguments in tab.sent if kind == "resize"]


async def read_the_introduction(tab, lesson="two-phases"):
    for number, page in enumerate(pages_of(COURSE.find(lesson)), 1):
        await tab.expect_page(f"page {number} of", "#mirror")
        await tab.press("1" if page.asks else "Enter")
    await tab.expect_page("Task:", "#mirror")


async def test_a_poll_outlasts_a_navigation(tmp_path):
    interrupted = "new Promise(() => location.reload())"
    async with chromium(tmp_path / "chromium", Tab) as browser:
        (tmp_path / "page.html").write_text("loaded")
        profile = await browser.new_profile(tmp_path)
        tab = await browser.open(profile, (tmp_path / "page.html").as_uri())
        await tab.expect_page("loaded")
        assert await tab.poll(interrupted) is None
        await tab.expect_page("loaded")
        with pytest.raises(RuntimeError, match=r"navigated|destroyed"):
            await tab.evaluate(interrupted)


async def test_two_visitors_solve_reload_and_download(tmp_path):
    downloads = tmp_path / "downloads"
    with server(tmp_path / "class", "--max-visitors", "2") as process:
        async with chromium(tmp_path / "chromium", Tab) as browser:
            profiles = [await browser.new_profile(downloads) for _ in range(3)]
            ann = await browser.open(profiles[0], process.link)
            await ann.give_name(NAME)
            await ann.expect("lesson 1 ")
            await ann.expect_page(NAME)
            await read_the_introduction(ann)
            for move, key in enumerate(SOLUTIONS["two-phases"][0].split(), 1):
                await ann.press(key)
                await ann.expect(f"move {move}")
            await ann.expect("Solved!")
            await ann.screenshot(tmp_path / "solved.png")

            await ann.press("S")
            [saved] = await until(lambda: list(downloads.glob("lab-A-*.toml")))
            await until(saved.read_text)
            assert perform(read_scenario(saved)).good
            await ann.reload()
            await ann.expect("Solved!")

            namesake = await browser.open(profiles[1], process.link, SMALL)
            await namesake.expect_page("What is recorded")
            await namesake.screenshot(tmp_path / "first-small.png")
            await namesake.give_name(NAME)
            await namesake.expect_page("already taken")
            await namesake.expect_page("Start", "#name ~ button")  # the form is parsed later
            await namesake.evaluate("document.querySelector('#name').form.submit()")
            await namesake.expect("lesson 1 ")
            await read_the_introduction(namesake)
            await namesake.screenshot(tmp_path / "lesson-small.png")
            overflow = "(e => [e.scrollWidth - innerWidth, e.scrollHeight - innerHeight])"
            assert await namesake.evaluate(f"{overflow}(document.documentElement)") == [0, 0]
            for key, sequence in KEYS.items():
                await namesake.press(key)
                await until(lambda sent=["stdin", sequence]: namesake.sent[-1] == sent)
            await namesake.press("?")
            await namesake.expect("escape: close")

            late = await browser.open(profiles[2], process.link)
            await late.give_name("Late")
            await late.expect_page("The class is full")
            await late.screenshot(tmp_path / "full.png")

            lab = await browser.open(profiles[0], f"{process.link}lab")
            await lab.expect("what can happen next")
            await lab.evaluate("document.querySelector('#account summary').click()")
            await lab.screenshot(tmp_path / "lab.png")
            await ann.expect_page("another tab")
            await ann.screenshot(tmp_path / "replaced.png")

    for tab in (ann, namesake, late, lab):
        assert tab.errors == []
        assert [url for url in tab.requests if not url.startswith((process.link, "data:"))] == []
    report = call("serve", "--report", "--data-dir", str(tmp_path / "class")).stdout
    assert f"{NAME} (visitor 1): 1 solved" in report
    assert f"{NAME} (visitor 2): 0 solved" in report


async def test_a_lesson_is_solved_by_taps_and_a_reload_keeps_the_buttons(tmp_path):
    with server(tmp_path / "class") as process:
        async with on_phone(tmp_path, f"{process.link}?lesson=log") as phone:
            await phone.until("document.readyState === 'complete' && document.forms.length")
            await phone.tap("#name")
            await phone.until("document.activeElement.id === 'name'")
            await phone.call("Input.insertText", text="Ann")
            await phone.tap("button")
            await phone.until(HAS_ELEMENTS)  # WebGL would draw too large for an emulated phone
            await phone.solve(SOLUTIONS["log"][0])
            await phone.evaluate("document.body.remove()")
            await phone.call("Page.reload")
            await phone.tap_key("?")
            await phone.see("escape: close")
            assert await phone.small_controls() == []
            assert not await phone.has_soft_keyboard()


async def test_the_menu_asks_before_it_discards_the_moves_of_a_lab(tmp_path):
    to_course = "document.querySelector('nav a').click()"
    with server(tmp_path / "class") as process:
        async with chromium(tmp_path / "chromium", Tab) as browser:
            tab = await browser.open(await browser.new_profile(tmp_path), process.link)
            await tab.give_name("Ann")
            await tab.expect("lesson 1 ")
            await tab.evaluate("document.querySelector('nav a[href$=lab]').click()")
            await tab.expect("what can happen next")
            for move in range(1, 11):
                await tab.press("1")
                await tab.expect_page(f"Move {move}:", "#announcer")
            await tab.evaluate(to_course)
            await tab.expect_page(LEAVE_QUESTION)
            await tab.press("Escape")
            await tab.reload()
            await tab.expect_page("Move 10:", "#announcer")
            await tab.evaluate(to_course)
            await tab.expect_page(LEAVE_QUESTION)
            await tab.press("Enter")
            await tab.expect("lesson 1 ")
    assert tab.errors == []


@pytest.mark.parametrize("is_private", [False, True])
async def test_reconnecting_focus_copying_reading_and_zoom(tmp_path, is_private):
    question = COURSE.find("majority").scenario.question
    with server(tmp_path / "class") as process:
        async with chromium(tmp_path / "chromium", Tab) as browser:
            tab = await browser.open(await browser.new_profile(tmp_path), "about:blank")
            source = SPY_ON_SOCKETS + (SCRAMBLE_CANVAS if is_private else "")
            await tab.call("Page.addScriptToEvaluateOnNewDocument", source=source)
            await tab.call("Page.navigate", url=f"{process.link}?lesson=majority")
            await tab.give_name("Ann")
            await tab.expect_page("Lesson 2: ")
            await tab.expect_page(question, "#mirror")  # the text may come before the screen
            assert await tab.evaluate("!document.querySelector('.xterm canvas')") == is_private
            nodes = (await tab.call("Accessibility.getFullAXTree"))["nodes"]
            assert question in [node["name"]["value"] for node in nodes if not node["ignored"]]

            await tab.drag((10, 60), (1200, 500))
            await tab.press("c", ctrl=True)
            assert question in await tab.evaluate("copied")

            await tab.drag((700, 12), (700, 12))
            await read_the_introduction(tab, "majority")
            await tab.press(".")
            await tab.expect("move 1")
            tab.output = ""
            await tab.evaluate("sockets[0].close()")
            await tab.expect("move 1")

            before_zoom = len(sizes_sent(tab))
            await tab.resize(1366, 650, zoom=1.5)
            await until(lambda: any(it["width"] < 100 for it in sizes_sent(tab)[before_zoom:]))
            # The zoom is an emulated ratio, so the renderer changes, and with it the size.
            await tab.expect_page("move 1", ".xterm-rows")
            zoomed = sizes_sent(tab)[-1]
            await tab.reload()
            await tab.expect_page("move 1", ".xterm-rows")
            await tab.screenshot(tmp_path / "zoomed.png")
            assert sizes_sent(tab)[-1] == zoomed
            await tab.resize(1366, 650)
            await tab.reload()
            await tab.expect("move 1")
            if not is_private:
                await lose_webgl(tab)
            await tab.expect_page("move 1", ".xterm-rows")

            await tab.press("q")
            await tab.expect("1 unsaved move")
            await tab.press("q")
            await tab.expect_page("You have left")
            await tab.press("Enter")
            await tab.expect("page 1 of")
    assert tab.errors == []
