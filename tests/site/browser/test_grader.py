"""The grader in a browser: its verdicts, and the code that it keeps."""

import json
import shutil
from contextlib import asynccontextmanager

import pytest

from benchmarks.browser.chromium import Page, chromium
from benchmarks.browser.site import hosted, see
from benchmarks.grading.paxos_variants import variant
from tests.grader.files import FIRST_LINE, REPEATED_PROMISE, TIMEOUT_BODY
from tests.released.write_site import earlier_versions
from tests.site.browser.pages import (
    IN_BROWSER,
    NO_STORAGE,
    SCRIPT,
    choose,
    click,
    click_singly,
    double_click,
    double_tap,
    grade,
    holds,
    opened,
    press,
    reload,
    resize,
    see_hint,
    visit,
)
from tests.site.hosts import Answer, faulty_host
from tests.web.client import until
from tests.web.phone import SIDEWAYS, UPRIGHT, on_phone

pytestmark = IN_BROWSER

FIRST_USES = """\
import functools, inspect

type Votes = dict[str, int]

class Config:
    @functools.cached_property
    def step(self) -> Missing:
        return 1

def count(votes: Votes) -> int: ...

CONFIG = Config()
"""


async def marked_line(page):
    editor = "ace.edit('editor').session"
    return await page.evaluate(f"{editor}.getLine({editor}.getAnnotations()[0].row)")


def code_has(text):
    return f"ace.edit('editor').getValue().includes({text!r})"


async def type_code(page, text):
    await page.evaluate("ace.edit('editor').focus()")
    await page.call("Input.insertText", text=text)


@asynccontextmanager
async def grader_with_worker(root, folder, script):
    """Open the grader, with `script` in place of Python."""
    worker = Answer(200, SCRIPT, script.encode())
    with faulty_host(root, lambda path: worker if path.endswith("/worker.js") else None) as link:
        async with visit(folder, f"{link}a/paxos/#grade") as page:
            await opened(page, "#grade")
            yield page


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


async def test_what_the_sites_python_caches_at_its_first_use_is_no_shared_state(site, tmp_path):
    edits = {
        FIRST_LINE: f"{FIRST_USES}{FIRST_LINE}",
        TIMEOUT_BODY: "self.round += CONFIG.step; inspect.signature(count), Votes.__value__",
    }
    async with visit(tmp_path, f"{site}#grade") as page:
        await opened(page, "#grade")
        await grade(page, variant(REPEATED_PROMISE | edits))
        verdict = await see(page, "NOT SAFE|THE CODE FAILS|GRADER FAILED")
        assert verdict[0] == "NOT SAFE"
        assert "self.reports[len(" in await marked_line(page)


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
        await click(older, "#restore")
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
