"""The built site in Chromium, below a subfolder."""

from __future__ import annotations

import asyncio
import json
import re
import shutil
import threading
from contextlib import asynccontextmanager
from itertools import pairwise

import pytest

from benchmarks.browser.chromium import CHROMIUM, Page, chromium
from benchmarks.browser.site import KEEP_TERMINAL, hosted, see
from benchmarks.grading.log_variants import log_variant
from benchmarks.grading.paxos_variants import variant
from tests.grader.files import FIRST_LINE, REPEATED_PROMISE, TIMEOUT_BODY
from tests.layers import ROOT
from tests.released.stored import each_release_with
from tests.released.write_site import LAST_LESSON, LINK_KEYS, SITE_FOLDER, earlier_versions
from tests.site.hosts import Answer, faulty_host
from tests.tui.command import call
from tests.tui.lessons import COURSE, SOLUTIONS
from tests.web.client import until
from tests.web.phone import CENTRE, LESSON_TEXT, SIDEWAYS, UPRIGHT, on_phone

pytestmark = [
    pytest.mark.slow,
    pytest.mark.real_time,
    pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium on the PATH"),
    pytest.mark.skipif(shutil.which("npm") is None, reason="there is no npm on the PATH"),
]

NAMES = {name: f"Arrow{name.title()}" for name in ("up", "down", "left", "right")}
NAMES |= {"enter": "Enter", "space": " ", "escape": "Escape", "backspace": "Backspace"}

NO_STORAGE = "Object.defineProperty(window, 'localStorage', { get() { throw new Error('no'); } });"


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    """Return a host's folder with the site, and a copy whose Python cannot switch stacks."""
    root = tmp_path_factory.mktemp("host")
    code, _, error = call("site", str(root / "a/paxos"))
    assert code == 0, error
    for path in (root / "a/paxos").rglob("*.*"):
        copy = root / "a/old" / path.relative_to(root / "a/paxos")
        copy.parent.mkdir(parents=True, exist_ok=True)
        prefix = b'import "./old.js";' if path.name == "worker.js" else b""
        copy.write_bytes(prefix + path.read_bytes())
        if prefix:
            copy.with_name("old.js").write_text("delete WebAssembly.Suspending;")
    return root


@pytest.fixture(scope="module")
def site(root):
    with hosted(root) as link:
        yield f"{link}a/paxos/"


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


async def choose(page, path):
    field = await page.call("Runtime.evaluate", expression="document.querySelector('#files')")
    await page.call(
        "DOM.setFileInputFiles", files=[str(path)], objectId=field["result"]["objectId"]
    )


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


async def solve(page, name):
    await opened(page, f"#lesson={name}")
    while (found := await see(page, r"Task:|page (\d+) of"))[1]:
        await press(page, "1" if "Answer with" in await page.evaluate("screenText()") else "enter")
        await see(page, rf"Task:|page {int(found[1]) + 1} of")
    await press(page, SOLUTIONS[name][0])
    await see(page, "Solved!")


async def grade(page, source):
    await page.evaluate(f"ace.edit('editor').setValue({json.dumps(source)}, -1)")
    await click_singly(page, "#grade")


async def marked_line(page):
    editor = "ace.edit('editor').session"
    return await page.evaluate(f"{editor}.getLine({editor}.getAnnotations()[0].row)")


async def test_a_lesson_is_solved(site, tmp_path):
    async with visit(tmp_path, f"{site}#course") as page:
        await solve(page, next(iter(SOLUTIONS)))


@pytest.mark.soak
async def test_every_lesson_is_solved_and_progress_survives_a_reload(site, tmp_path):
    async with visit(tmp_path, f"{site}#course") as page:
        for number, name in enumerate(SOLUTIONS):
            await solve(page, name)
            if number == 0:
                await reload(page, "#course")
            else:
                await press(page, "J")
            if number + 1 == len(COURSE.required):
                await see(page, "You have finished the course")
                await press(page, "down enter")
        statuses = await page.evaluate("localStorage['paxos-tui /a/paxos/ statuses']")
        assert json.loads(statuses) == dict.fromkeys(SOLUTIONS, "solved")


async def test_a_lesson_is_solved_by_taps(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#lesson=log") as phone:
        await phone.see("page 1 of")
        await phone.double_tap(".actions [value=enter]")
        await phone.until("!document.querySelector('.actions').ariaBusy")
        await phone.see("page 2 of")
        assert "instance table" in await phone.evaluate(LESSON_TEXT)
        font = "getComputedStyle(document.querySelector('#lesson p')).fontSize"
        assert await phone.evaluate(font) == "16px"
        assert not await phone.has_soft_keyboard()
        await phone.solve(SOLUTIONS["log"][0])
        assert not await phone.has_soft_keyboard()
        assert await phone.small_controls() == []
        await phone.resize(*SIDEWAYS)
        assert await phone.small_controls() == []
        await phone.see(".{70}")
        await phone.see("Solved!")  # the console has its text back
        await phone.resize(*UPRIGHT)
        await phone.see("^(?![^]*.{70})")  # a screen reader gets nothing of the wider screen


@pytest.mark.soak
@pytest.mark.timeout(900)  # the buttons ignore taps for half a second on each new page
async def test_every_lesson_is_solved_by_taps(site, tmp_path):
    # The list fits only once the console has grown into the room of the lesson's text.
    whole_list = "(?:\\n.*)*?".join(rf"\n{lesson.label} .*" for lesson in COURSE.lessons)
    async with on_phone(tmp_path, f"{site}#course") as phone:
        for lesson in COURSE.lessons:
            if lesson.is_optional and lesson is COURSE.chapter(lesson.chapter)[0]:
                await phone.see(whole_list)
                await phone.tap_line(f"{lesson.label} {lesson.scenario.title}")
            await phone.see(f"^lesson {lesson.label} ")
            await phone.solve(SOLUTIONS[lesson.scenario.id][0])
            await phone.finish()
        await phone.see(f"the course: {len(COURSE.required)} of {len(COURSE.required)} done")
        assert (await phone.see(whole_list))[0].count(" solved") == len(COURSE.lessons)


@pytest.mark.soak
async def test_fingers_scroll_search_correct_a_prompt_and_close_the_help(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#scenarios") as phone:
        await phone.see("S02 ")
        await phone.until("!document.querySelector('#buttons input').hidden")
        assert not await phone.has_soft_keyboard()
        await phone.swipe(195, 600, 100)
        await phone.see("^(?![^]*S02 )")
        await phone.tap("#buttons input")
        await phone.type("S04")
        await phone.see("^(?![^]*S20 )[^]*S04 A leader")
        await phone.tap_key("enter")
        await phone.tap_key("?")
        await phone.see("escape: close")
        await phone.tap_key("escape")
        await phone.see("^(?![^]*escape: close)")
        await phone.tap("nav a[href='#lab']")
        await phone.tap_key("s")
        await phone.type("pay Anm")
        await phone.evaluate("document.execCommand('delete')")
        await phone.type("n")
        await phone.see("\npay Ann$")


@pytest.mark.soak
async def test_an_iframe_takes_the_wheel_and_swipes_only_after_a_tap(site, tmp_path):
    frame = f'<iframe src="{site}#scenarios" width="100%" height="700"></iframe>'
    notes = f'<meta name="viewport" content="width=device-width">{frame}<p style="height: 9999px">'
    listed = "frames[0].document.querySelector('#mirror')?.innerText.includes('S02 ')"
    wheel = {"type": "mouseWheel", "x": 195, "y": 300, "deltaX": 0, "deltaY": 50}
    async with on_phone(tmp_path, f"{site}../") as phone:
        await phone.until("document.querySelector('a')?.href")
        await phone.evaluate(f"document.write({notes!r}); document.close()")
        await phone.until(listed)
        await phone.call("Input.dispatchMouseEvent", **wheel)
        await phone.until("scrollY === 50")
        await phone.swipe(195, 300, 250)
        await phone.until("scrollY > 60")
        assert await phone.evaluate(listed)
        await phone.tap("iframe")
        await phone.until("document.activeElement.matches('iframe')")
        await phone.until("frames[0].document.querySelector('[style*=pinch-zoom]') !== null")


@pytest.mark.parametrize("copy", ["paxos", "old"])
@pytest.mark.soak
async def test_a_failover_its_lab_and_a_search_that_is_cancelled(site, tmp_path, copy):
    async with visit(tmp_path, site.replace("paxos", copy) + "#live") as page:
        await opened(page, "#live")
        first = (await see(page, r"(L\d) is primary"))[1]
        await see(page, "load 0.5/s")
        await press(page, "p")
        await see(page, rf"(?!{first})L\d is primary")
        await see(page, r"[1-9]\d* answers?/s")
        await press(page, "r w O")
        await see(page, "time stands still")
        await press(page, "S")
        await until(lambda: len(list(tmp_path.glob("lab-A.*[lt]"))) == 2)
        await press(page, "B r i g h t enter")
        await see(page, "escape: cancel")
        await press(page, "escape")
        await see(page, r"Nothing found in \d+ random")


@pytest.mark.soak
@each_release_with("site.json")
async def test_what_a_release_left_in_a_browser_opens(site, tmp_path, release):
    known = json.loads((release / "site.json").read_text(encoding="utf-8"))
    storage = json.dumps(known["storage"])
    restore = f"if (!localStorage.length) Object.assign(localStorage, {storage});"
    assert site.endswith(SITE_FOLDER)
    async with visit(tmp_path, f"{site}#course", restore) as page:
        await opened(page, f"#lesson={LAST_LESSON}")
        await press(page, "U")
        await see(page, r"the course: 1 of \d+ done")
        await page.evaluate(f"location.hash = {known['link']!r}")
        await see(page, f"move {len(LINK_KEYS)}")
        for address, code in known["code"].items():
            await page.evaluate(f"location.hash = {address!r}")
            await see(page, code.splitlines()[1])
            assert await page.evaluate("ace.edit('editor').getValue()") == code
            if "earlier" in known:
                assert await earlier_versions(page) == known["earlier"][address]


async def test_a_link_brings_a_branch_and_a_bad_one_a_sentence(site, tmp_path):
    async with visit(tmp_path, f"{site}#single") as page:
        start = await opened(page, "#lab=")
        await press(page, ". > >")
        await see(page, "move 3")
        await asyncio.sleep(1)
        address = await opened(page, "#lab=")
        await reload(page)
        await see(page, "came with the link")
        await see(page, "move 3")
        await opened(page, address)
        await press(page, "backspace backspace backspace")
        await opened(page, start)
        await page.evaluate(f"location.hash = {address[:-9]!r}")
        await see(page, "The link is damaged")
        await page.evaluate("location.hash = 'lesson=<b>x</b>'")
        await see(page, "There is no lesson '<b>x</b>'")
        # The console may report its own address between a click and the hashchange.
        report = f"history.replaceState(null, '', {start!r})"
        await page.evaluate(f"location.hash = 'grade=log'; {report}")
        await see(page, "My Paxos, for a log")
        assert await page.evaluate("location.hash") == "#grade=log"


@pytest.mark.soak
async def test_a_wrong_file_a_recording_and_code_are_opened(site, tmp_path):
    async with visit(tmp_path, f"{site}#scenario=S04") as page:
        await opened(page, "#scenario=S04")
        await choose(page, ROOT / "LICENSE")
        await see_hint(page, "The file cannot be opened: LICENSE")
        await opened(page, "#scenario=S04")
        await choose(page, ROOT / "tests/tui/traces/gap.jsonl")
        await see(page, "replay gap.jsonl")
        (code := tmp_path / "Log.PY").write_text(log_variant({}), encoding="utf-16")
        await choose(page, code)
        await see_hint(page, "Log.PY has replaced the text")
        await opened(page, "#grade=log")
        assert await page.evaluate("ace.edit('editor').getValue()") == log_variant({})


@pytest.mark.soak
async def test_a_file_is_graded_and_kept_and_its_counterexample_opens(site, tmp_path):
    async with visit(tmp_path, f"{site}#grade") as page:
        await opened(page, "#grade")
        await grade(page, variant({}))
        await see(page, "safety and progress: ")
        await click_singly(page, "#grade")
        await see(page, "Cancelled")
        await grade(page, variant(REPEATED_PROMISE))
        await see(page, "NOT SAFE")
        assert "self.reports[len(" in await marked_line(page)
        await click(page, "#counterexample")
        await see(page, "is the cause: ")
        await page.evaluate("history.back()")
        assert "--lab" not in (await see(page, r"(?s)Open the counterexample.*"))[0]
        await click(page, "#counterexample")
        await see_hint(page, "Press q")
        await opened(page, "#grade")
        await press(page, "q")
        await see(page, "Open the counterexample")
        await reload(page)
        await opened(page, "#grade")
        assert await page.evaluate("ace.edit('editor').getValue()") == variant(REPEATED_PROMISE)
        await page.evaluate("location.hash = 'grade=log'")
        await see(page, r"My Paxos, for a .*log")
        await click_singly(page, "#grade")
        await see(page, "verdict  STUCK")
        assert await page.evaluate("document.querySelector('#counterexample').hidden")


@pytest.mark.soak
async def test_code_that_misbehaves_is_stopped_at_its_line_even_without_storage(site, tmp_path):
    messages = {
        "time.sleep(600)": "has not returned",
        "os._exit(0)": "has ended Python",
        "str(type('Loop', (), {'__str__': lambda self: f'{self}'})())": "recursion",
        "[bytearray(10**7) for _ in range(1000)]": "MemoryError",
    }
    async with visit(tmp_path, f"{site}#grade", NO_STORAGE) as page:
        await opened(page, "#grade")
        for statement, message in messages.items():
            edits = {FIRST_LINE: f"import os, time\n{FIRST_LINE}", TIMEOUT_BODY: statement}
            await grade(page, variant(edits))
            await see(page, rf"(?i)the code fails.*{message}")
            assert statement in await marked_line(page)
        assert "save nothing" in await page.evaluate("document.querySelector('#warning').innerText")


@pytest.mark.soak
async def test_a_browser_without_webassembly_gets_a_sentence(site, tmp_path):
    async with open_page(tmp_path, site, "delete window.WebAssembly;") as page:
        await until(lambda: page.errors)
        await see(page, "WebAssembly is missing or switched off")


async def test_the_page_is_worth_reading_before_its_scripts_arrive(root, tmp_path):
    released = threading.Event()

    def hold_back(path):
        if path.endswith(".js"):
            released.wait()

    with faulty_host(root, hold_back) as link:
        try:
            async with visit(tmp_path, f"{link}a/paxos/#lesson=02") as page:
                await see(page, "(?s)Paxos lets them agree.*Lesson 2: A majority.*Loading the page")
                await holds(page, "document.querySelector('img').naturalWidth")
                await page.evaluate("location.hash = 'wrong=s04'")
                await see(page, "Scenario S04, with a wrong rule: ")
        finally:
            released.set()


async def test_the_introduction_waits_for_its_reader_only_at_the_first_visit(site, tmp_path):
    picture = "document.querySelector('img').src"
    async with visit(tmp_path, site) as page:
        await see(page, "Starting Python")
        assert (await page.evaluate(picture)).endswith("/failover-still.svg")
        await see(page, "(?s)Paxos lets them agree.*Take the course.*Everything has loaded")
        assert (await page.evaluate(picture)).endswith("/failover.svg")
        assert await page.evaluate("location.hash") == ""
        await press(page, "enter")
        await opened(page, "#live")
        await see_hint(page, "is CHOSEN", "#guide")
        await reload(page, site)
        await opened(page, "#live")


async def resize(page, size, zoom=1):
    await page.resize(*size, zoom=zoom)
    for _ in range(3):  # the layout, its observers, and the terminal's answer
        await page.evaluate("new Promise(requestAnimationFrame)")


async def test_zooming_in_never_makes_letters_smaller_or_cuts_off_the_console(root, tmp_path):
    measure = """[
      terminal.options.fontSize,
      ...[...document.querySelectorAll("h1, p, nav")].map((e) => getComputedStyle(e).fontSize),
    ].map((size) => parseFloat(size) * devicePixelRatio)"""
    is_whole = """terminal.cols >= 60 && terminal.rows >= 16
      && ["offsetWidth", "offsetHeight"].every((side) =>
        document.querySelector(".xterm-screen")[side]
          <= document.querySelector("#terminal")[side] + 1)"""
    idle = Answer(200, SCRIPT)
    with faulty_host(root, lambda path: idle if path.endswith("/worker.js") else None) as link:
        async with visit(tmp_path, f"{link}a/paxos/#live") as page:
            await see(page, "Loading Python")
            for size in ((1366, 657), (1920, 950), (700, 900)):
                steps = []
                for zoom in (1, 1.1, 1.25, 1.5, 1.75, 2, 2.5, 3, 4):
                    await resize(page, size, zoom)
                    steps.append(await page.evaluate(measure))
                    assert await page.evaluate(is_whole), (size, zoom)
                for sizes in zip(*steps, strict=True):
                    # The emulated window is rounded to whole pixels.
                    assert all(after > 0.995 * before for before, after in pairwise(sizes)), sizes


async def test_a_long_verdict_begins_on_the_screen_at_every_size(root, tmp_path):
    message = json.dumps(
        ["verdict", {"text": "NOT SAFE" + "\nstep" * 200, "hasCounterexample": True}]
    )
    worker = Answer(200, SCRIPT, f"postMessage({json.dumps(message)})".encode())
    report = "document.querySelector('#report')"
    sizes = (UPRIGHT, SIDEWAYS, (320, 480), (820, 1180), (1366, 657), (340, 170))
    first_line = f"{report}.getBoundingClientRect().top - {report}.scrollTop"
    with faulty_host(root, lambda path: worker if path.endswith("/worker.js") else None) as link:
        async with on_phone(tmp_path, f"{link}a/paxos/#grade") as phone:
            await opened(phone, "#grade")
            for width, height in sizes:
                await resize(phone, (width, height))
                await click_singly(phone, "#grade")
                await see_hint(phone, "NOT SAFE", "#report")
                assert 0 <= await phone.evaluate(first_line) < height - 50, (width, height)
                await phone.evaluate(f"{report}.scrollTop = 9999")


async def test_the_report_takes_the_widest_layout_that_fits(root, tmp_path):
    layouts = [{"columns": width, "text": f"{width} columns"} for width in (80, 50, 40)]
    message = json.dumps(["verdict", {"text": "", "layouts": layouts}])
    worker = Answer(200, SCRIPT, f"postMessage({json.dumps(message)})".encode())
    with faulty_host(root, lambda path: worker if path.endswith("/worker.js") else None) as link:
        async with on_phone(tmp_path, f"{link}a/paxos/#grade") as phone:
            await opened(phone, "#grade")
            await click(phone, "#grade")
            for size, width in ((UPRIGHT, 50), (SIDEWAYS, 80), ((280, 480), 40), ((1366, 657), 80)):
                await resize(phone, size)
                await see_hint(phone, f"{width} columns", "#report")


async def test_the_progress_bar_counts_megabytes(root, tmp_path):
    released = threading.Event()

    def hold_back(path):
        if path.endswith("code.zip"):
            released.wait()

    with faulty_host(root, hold_back) as link:
        try:
            async with visit(tmp_path, f"{link}a/paxos/") as page:
                await see(page, r"Loading Python: [1-9]\d*\.\d of \d+\.\d MB")
        finally:
            released.set()


HTML = {"Content-Type": "text/html"}
SCRIPT = {"Content-Type": "text/javascript"}
ELSEWHERE = {"Location": "http://127.0.0.1:1/file"}  # the page's policy stops the browser before


@pytest.mark.parametrize(
    ("ending", "answer", "cause"),
    [
        (".js", Answer(302, ELSEWHERE), "this host redirects its files"),
        (".wasm", Answer(302, ELSEWHERE), "this host redirects its files"),
        ("/draft.js", Answer(404, HTML), r"could not deliver draft.js \(error 404\)"),
        ("/xterm.js", Answer(503, HTML), r"could not deliver xterm.js \(error 503\)"),
        ("/pyodide.js", Answer(200, HTML), "sends pyodide.js as text/html"),
        ("/guide.js", Answer(200, SCRIPT, b"a ?? ?? b"), "too old for its scripts"),
        (".wasm", Answer(200, HTML, b"Log in"), "a damaged pyodide.asm.wasm: 6 bytes"),
    ],
)
async def test_a_host_that_keeps_the_site_from_starting_is_named(
    root, tmp_path, ending, answer, cause
):
    with faulty_host(root, lambda path: answer if path.endswith(ending) else None) as link:
        async with open_page(tmp_path, f"{link}a/paxos/") as page:
            await see(page, cause)


async def test_an_error_that_follows_from_a_missing_script_does_not_replace_the_cause(
    root, tmp_path
):
    cause = r"could not deliver xterm.js \(error 503\)"
    missing = Answer(503, HTML)
    with faulty_host(root, lambda path: missing if path.endswith("/xterm.js") else None) as link:
        async with open_page(tmp_path, f"{link}a/paxos/") as page:
            await until(lambda: page.errors)
            await see(page, cause)


async def test_a_browser_that_cannot_compile_python_is_told(root, tmp_path):
    size = next(root.glob("a/paxos/*/*.wasm")).stat().st_size
    unknown_section = Answer(200, {}, b"\0asm\1\0\0\0\x7e".ljust(size, b"\0"))
    with faulty_host(
        root, lambda path: unknown_section if path.endswith(".wasm") else None
    ) as link:
        async with visit(tmp_path, f"{link}a/paxos/") as page:
            await see(page, "this browser cannot compile it")


async def test_a_site_that_is_opened_as_a_file_says_so(root, tmp_path):
    async with chromium(tmp_path, Page) as browser:
        address = (root / "a/paxos/index.html").as_uri()
        page = await browser.open(
            await browser.new_profile(tmp_path), address, script=KEEP_TERMINAL
        )
        await see(page, "cannot run from a file")


def code_has(text):
    return f"ace.edit('editor').getValue().includes({text!r})"


async def type_code(page, text):
    await page.evaluate("ace.edit('editor').focus()")
    await page.call("Input.insertText", text=text)


async def test_code_of_0_5_0_survives_two_tabs_starting_again_and_a_move(site, tmp_path):
    async with chromium(tmp_path, Page) as browser:
        profile = await browser.new_profile(tmp_path)
        stored = "localStorage['paxos-tui /a/paxos/ code value'] ??= '# from 0.5.0';"
        older = await browser.open(profile, f"{site}#grade", script=stored)
        await opened(older, "#grade")
        newer = await browser.open(profile, site.replace("paxos", "old") + "#grade")
        await opened(newer, "#grade")
        await type_code(newer, "# an hour of work\n")
        await holds(older, code_has("# an hour of work\n# from 0.5.0"))
        await type_code(older, "# one more line\n")
        await holds(newer, code_has("one more line"))
        work = await newer.evaluate("ace.edit('editor').getValue()")
        await click(newer, "#reset")
        await reload(older)
        await opened(older, "#grade")
        assert await older.evaluate(code_has("class Acceptor"))
        await older.evaluate("document.querySelector('#versions').focus()")
        await older.press("ArrowDown")
        await holds(newer, f"ace.edit('editor').getValue() === {work!r}")
        assert older.errors == newer.errors == []


@pytest.mark.parametrize("is_first_open", [True, False], ids=["two tabs", "one tab"])
async def test_a_paste_over_reloaded_code_keeps_it(site, tmp_path, is_first_open):
    async with chromium(tmp_path, Page) as browser:
        profile = await browser.new_profile(tmp_path)
        first = await browser.open(profile, f"{site}#grade")
        await opened(first, "#grade")
        await type_code(first, "# an hour of work\n")
        work = await first.evaluate("ace.edit('editor').getValue()")
        await reload(first)
        await opened(first, "#grade")
        second = await browser.open(profile, f"{site}#grade") if is_first_open else first
        await opened(second, "#grade")
        await second.evaluate("ace.edit('editor').selectAll()")
        await type_code(second, "# pasted\n")
        for tab in (second, first):
            await holds(
                tab, f"{code_has('# pasted')} && !document.querySelector('#versions').hidden"
            )
            assert await earlier_versions(tab) == [work]


QUESTION = "document.querySelector('dialog').open"
HOLDS_BACK_CLOSING = "!dispatchEvent(new Event('beforeunload', {cancelable: true}))"


async def make_moves(page):
    for move in range(1, 11):
        await press(page, "1")
        await see(page, rf"move {move}\b")
    await see_hint(page, "Move 10", "#announcer")


async def asks_and_stays(page):
    await see(page, "Branch A of the lab has 10 unsaved moves. Leave anyway?")
    await press(page, "escape")
    await holds(page, f"!{QUESTION} && document.activeElement.closest('#terminal') !== null")


async def test_no_way_out_of_a_lab_discards_its_moves_without_a_question(site, tmp_path):
    (code := tmp_path / "mine.py").write_text("# mine")
    async with visit(tmp_path, f"{site}#grade") as page:
        await opened(page, "#grade")
        await click(page, "nav a[href='#live']")
        await see(page, "is primary")
        await press(page, "O")
        await see(page, "time stands still")
        await make_moves(page)
        for view in ("course", "grade", "live"):
            await click(page, f"nav a[href='#{view}']")
            await asks_and_stays(page)
        for file in (code, ROOT / "tests/tui/traces/gap.jsonl"):
            await choose(page, file)
            await asks_and_stays(page)
        for script in ("history.back()", "location.hash = 'single'"):
            await page.evaluate(script)
            await asks_and_stays(page)
            await opened(page, "#live")
        await click(page, "nav a[href='#course']")
        await page.evaluate("document.activeElement.blur()")  # Escape must not reach the console
        await asks_and_stays(page)
        assert await page.evaluate(HOLDS_BACK_CLOSING)
        await choose(page, ROOT / "LICENSE")
        await holds(page, QUESTION)
        await press(page, "enter")
        await see_hint(page, "The file cannot be opened")
        await see(page, "move 10")
        await click(page, "nav a[href='#course']")
        await holds(page, QUESTION)
        await press(page, "enter")
        await opened(page, "#lesson=")
        await click(page, "nav a[href='#lab']")
        await opened(page, "#lab=")


async def test_the_menu_asks_about_a_branch_that_is_not_shown_and_not_saved(site, tmp_path):
    async with visit(tmp_path, f"{site}#lab") as page:
        await opened(page, "#lab=")
        await make_moves(page)
        await press(page, "backspace 2")
        await see(page, "branch B, move 10")
        await press(page, "S")
        await see_hint(page, "Downloading", "#announcer")
        await click(page, "nav a[href='#course']")
        await opened(page, "#lesson=")  # only one move of branch A was unsaved
        await click(page, "nav a[href='#lab']")
        await opened(page, "#lab=")
        await make_moves(page)
        await press(page, "backspace " * 10)
        await holds(page, f"!({HOLDS_BACK_CLOSING})")
        await press(page, "2")
        await see(page, r"branch B, move 1\b")
        await holds(page, HOLDS_BACK_CLOSING)  # the page hears of a move one frame after the screen
        await click(page, "nav a[href='#course']")
        await asks_and_stays(page)


async def test_the_manuals_sandbox_lets_a_visitor_leave_a_lab_and_open_the_manual(site, tmp_path):
    manual = (ROOT / "docs/reference/site.md").read_text(encoding="utf-8")
    [sandbox] = re.findall("`(allow-scripts [^`]*)`", manual)
    frame = f'<iframe src="{site}#lab" sandbox="{sandbox}" width="100%" height="700"></iframe>'
    find = "frames[0].document.querySelector"
    async with open_page(tmp_path, f"{site}../") as page:
        await holds(page, "document.querySelector('a')?.href")
        await page.evaluate(f"document.write({frame!r}); document.close()")
        await holds(page, f"{find}('#mirror')?.innerText.includes('move 0')")
        await page.evaluate("frames[0].terminal.focus()")
        for move in range(1, 11):
            await press(page, "1")
            await holds(page, f"{find}('#announcer').textContent.includes('Move {move}:')")
        await page.evaluate(f"{find}('nav [href$=grade]').click()")
        await page.evaluate(f"{find}('dialog[open] [value=leave]').click()")
        await holds(page, "frames[0].location.hash === '#grade'")
        link = f"{find}('[target=_blank]').click()"
        await page.call("Runtime.evaluate", expression=link, userGesture=True)
        async with asyncio.timeout(120):
            while "paxos-manual" not in str(await page.call("Target.getTargets")):
                await asyncio.sleep(0.1)


async def test_back_and_q_ask_once_about_the_moves_after_a_counterexample(site, tmp_path):
    async with visit(tmp_path, f"{site}#grade") as page:
        await opened(page, "#grade")
        await grade(page, variant(REPEATED_PROMISE))
        await see(page, "NOT SAFE")
        await click(page, "#counterexample")
        await see(page, "is the cause: ")
        await page.press("End")
        async with asyncio.timeout(120):
            while not await page.evaluate(HOLDS_BACK_CLOSING):
                await press(page, "1")
                await asyncio.sleep(0.3)
        await page.evaluate("history.back()")
        await holds(page, "document.activeElement.value === 'leave'")
        await press(page, "escape")
        await holds(page, "document.activeElement.closest('#terminal') !== null")
        await press(page, "q")
        await see(page, "Quit anyway")
        await press(page, "q")
        await see(page, "Open the counterexample")


@asynccontextmanager
async def grader_with_worker(root, folder, script):
    """Open the grader, with `script` in place of Python."""
    worker = Answer(200, SCRIPT, script.encode())
    with faulty_host(root, lambda path: worker if path.endswith("/worker.js") else None) as link:
        async with visit(folder, f"{link}a/paxos/#grade") as page:
            await opened(page, "#grade")
            yield page


async def test_a_verdict_is_marked_while_the_text_is_another(root, tmp_path):
    report = "document.querySelector('#report').textContent"
    message = json.dumps(["verdict", {"text": "PASSED"}])
    (code := tmp_path / "unsafe.py").write_text("# unsafe")
    async with grader_with_worker(root, tmp_path, f"postMessage({json.dumps(message)})") as page:
        await type_code(page, "# right")
        assert "OUTDATED" not in await page.evaluate(report)
        await click(page, "#grade")
        await holds(page, f"{report} === 'PASSED'")
        await type_code(page, "x")
        assert (await page.evaluate(report)).startswith("OUTDATED")
        await press(page, "backspace")
        assert await page.evaluate(report) == "PASSED"
        await choose(page, code)
        await see_hint(page, "OUTDATED", "#report")
        await page.evaluate(
            "document.querySelector('#level').click(); ace.edit('editor').insert('x')"
        )
        await holds(page, f"/^OUTDATED[^]*PASSED/.test({report})")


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


async def test_a_double_click_grades_or_cancels_once(root, tmp_path):
    label = "document.querySelector('#grade').textContent"
    async with grader_with_worker(root, tmp_path, "") as page:
        await double_click(page, "#grade")
        assert await page.evaluate(label) == "Cancel"
        await double_click(page, "#grade")
        assert await page.evaluate(label) == "Grade"
        await double_tap(page, "#grade")
        assert await page.evaluate(label) == "Cancel"


async def test_the_menu_returns_to_the_exercise_that_was_open(root, tmp_path):
    async with grader_with_worker(root, tmp_path, "") as page:
        await page.evaluate("location.hash = 'grade=log'")
        await see(page, "My Paxos, for a log")
        await click(page, "nav a[href='#lab']")
        await holds(page, "document.querySelector('#grader').hidden")
        await click(page, "nav a[href='#grade']")
        await opened(page, "#grade=log")
        await see(page, "My Paxos, for a log")


@pytest.mark.parametrize("press_twice", [double_click, double_tap])
async def test_a_double_click_on_next_fails_no_primary(site, tmp_path, press_twice):
    async with visit(tmp_path, f"{site}#live") as page:
        await see_hint(page, "is CHOSEN", "#guide")
        await press_twice(page, "#proceed")
        await see(page, "work-3")
        assert "is the primary" in await page.evaluate("document.querySelector('#guide').innerText")


@pytest.mark.parametrize("script", ["", NO_STORAGE], ids=["storage", "no storage"])
async def test_trying_again_loads_a_new_publication_and_keeps_the_code(root, tmp_path, script):
    public = shutil.copytree(root / "a/paxos", tmp_path / "public")
    index = public / "index.html"
    old = next(public.glob("*/site.js")).parent
    with hosted(public) as link:
        async with visit(tmp_path, f"{link}#grade", script) as page:
            await opened(page, "#grade")
            await type_code(page, "# an hour of work\n")
            new = old.rename(public / "paxos-0123456789ab")
            index.write_bytes(index.read_bytes().replace(old.name.encode(), new.name.encode()))
            await click(page, "#grade")
            await see(page, "(?s)has been updated.*Try again")
            await click(page, "#status button")
            await until(lambda: f"{link}{new.name}/ace.js" in page.requests)
            await opened(page, "#grade")
            assert await page.evaluate(code_has("# an hour of work"))


async def test_a_link_that_cannot_be_copied_is_shown(site, tmp_path):
    refuse = "navigator.clipboard.writeText = Promise.reject; document.execCommand = () => false;"
    async with visit(tmp_path, f"{site}#grade", refuse) as page:
        await opened(page, "#grade")
        await click(page, "#copy")
        await see_hint(page, "refused to copy")
        assert await page.evaluate("document.activeElement.value") == f"{site}#grade=value"
        assert await page.evaluate("document.querySelector('#copy').textContent") == "Copy link"


@pytest.mark.soak
async def test_the_guide_leads_to_the_course_and_then_stays_away(site, tmp_path):
    async with visit(tmp_path, f"{site}#live") as page:
        for text in ("is CHOSEN", "is the primary", "took over, and"):
            await see_hint(page, text, "#guide")
            await click_singly(page, "#proceed")
        await opened(page, "#lesson=")
        await reload(page, "#live")
        await opened(page, "#live")
        await see_hint(page, "Press p")
        assert await page.evaluate("document.querySelector('#guide').hidden")


async def test_a_laptop_shows_the_panes_of_the_nodes(site, tmp_path):
    async with visit(tmp_path, f"{site}#live") as page:
        await page.resize(1440, 800)
        await see(page, r"A1 promised")


@pytest.mark.soak
async def test_a_hidden_tab_paints_nothing_and_keeps_its_primary(site, tmp_path):
    async def set_hidden(value):
        await page.evaluate(f"""
            Object.defineProperty(document, "hidden", {{ value: {value}, configurable: true }});
            document.dispatchEvent(new Event("visibilitychange"));""")

    async with visit(tmp_path, f"{site}#live") as page:
        await see(page, "work-1")
        await click(page, "#dismiss")
        await see_hint(page, "Press p")
        await set_hidden("true")
        await asyncio.sleep(5)
        resting = await page.evaluate("screenText()")
        await asyncio.sleep(5)
        assert await page.evaluate("screenText()") == resting
        await set_hidden("false")
        await see(page, "work-8")
        numbers = (await see(page, r"number +(.*)"))[1]
        assert numbers.split()[:2] == resting.partition("number")[2].split()[:2]


@pytest.mark.soak
async def test_a_link_and_the_results_of_0_5_0_open_and_another_tab_adds_to_them(site, tmp_path):
    link = (ROOT / "tests/site/link-0.5.0.txt").read_text().strip()
    key = "paxos-tui /a/paxos/ statuses"
    stored = f"""localStorage[{key!r}] ??= '{{"two-phases":"solved"}}';"""
    async with chromium(tmp_path, Page) as browser:
        profile = await browser.new_profile(tmp_path)
        page = await browser.open(profile, site + link, script=KEEP_TERMINAL + stored)
        await see(page, "came with the link")
        await see(page, "move 8")
        await page.evaluate("location.hash = 'course'")
        await opened(page, "#lesson=majority")
        other = await browser.open(profile, f"{site}#grade")
        await opened(other, "#grade")
        await other.evaluate(f"""localStorage[{key!r}] = '{{"adopt":"solved"}}'""")
        await holds(other, f"localStorage[{key!r}].includes('two-phases')")
        await press(page, "U")
        await see(page, r"2 of \d+ done")
