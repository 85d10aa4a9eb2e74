"""The lab in a browser: its links, and the question before its moves are lost."""

import asyncio
import re

from benchmarks.browser.site import see
from benchmarks.grading.paxos_variants import variant
from paxos_engine.lab import Lab
from paxos_tui.site.addresses import address_of
from paxos_tui.timeline.lab import LabTimeline
from tests.grader.files import REPEATED_PROMISE
from tests.layers import ROOT
from tests.site.browser.pages import (
    IN_BROWSER,
    choose,
    click,
    click_singly,
    grade,
    holds,
    make_moves,
    open_page,
    opened,
    press,
    reload,
    see_hint,
    visit,
)

pytestmark = IN_BROWSER


async def test_a_link_brings_a_branch_and_a_bad_one_a_sentence(site, tmp_path):
    async with visit(tmp_path, f"{site}#single") as page:
        start = await opened(page, "#lab=")
        await press(page, ". > >")
        await see(page, "move 3")
        await asyncio.sleep(1)
        address = await opened(page, "#lab=")
        await press(page, "S")  # or the browser would ask before it reloads
        await see_hint(page, "Downloading", "#announcer")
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


QUESTION = "document.querySelector('dialog').open"

HOLDS_BACK_CLOSING = "!dispatchEvent(new Event('beforeunload', {cancelable: true}))"

STAY_AND_ASK_AT_ONCE = """new Promise((resolve) => {
  document.querySelector("dialog").addEventListener("close", resolve, { once: true });
  document.querySelector("dialog [value=stay]").click();
  document.querySelector("nav a[href='#course']").click();
}).then(() => true)"""
"""The second question comes before the event that ends the first."""


async def asks_and_stays(page, moves="1 unsaved move", keys="Escape"):
    advice = f"To save it, press {keys}, then S."
    await see(page, f"Branch A of the lab has {moves}. {advice} Leave anyway?")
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
        await make_moves(page, 1)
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
        await see_hint(page, "LICENSE is not a recording", "#message")
        assert not await page.evaluate(QUESTION)
        await see(page, r"move 1\b")
        await click(page, "nav a[href='#grade']")
        await holds(page, QUESTION)
        await page.evaluate(STAY_AND_ASK_AT_ONCE)
        await holds(page, QUESTION)
        await press(page, "enter")
        await opened(page, "#lesson=")
        await click(page, "nav a[href='#lab']")
        await opened(page, "#lab=")


async def test_the_menu_asks_about_a_branch_that_is_not_shown_and_not_saved(site, tmp_path):
    async with visit(tmp_path, f"{site}#lab") as page:
        await opened(page, "#lab=")
        await make_moves(page, 3)
        await press(page, "S")
        await see_hint(page, "Downloading", "#announcer")
        await click(page, "nav a[href='#course']")
        await opened(page, "#lesson=")
        await click(page, "nav a[href='#lab']")
        await opened(page, "#lab=")
        await make_moves(page, 3)
        await press(page, "backspace " * 3)
        await holds(page, f"!({HOLDS_BACK_CLOSING})")
        await press(page, "2")
        await see(page, r"branch B, move 1\b")
        await holds(page, HOLDS_BACK_CLOSING)  # the page hears of a move one frame after the screen
        await click(page, "nav a[href='#course']")
        await asks_and_stays(page, "3 unsaved moves", "Escape, Tab to choose branch A")


async def test_a_cluster_is_left_without_a_question_only_if_the_visitor_has_just_watched(
    site, tmp_path
):
    async with visit(tmp_path, f"{site}#live") as page:
        await see(page, r"reply #\d")
        await press(page, "s")
        await press(page, "escape")
        await see_hint(page, "is CHOSEN", "#guide")
        await click(page, "#proceed")
        await see_hint(page, "is the primary", "#guide")
        await click_singly(page, "#proceed")
        await see_hint(page, "took over, and", "#guide")
        await click(page, "nav a[href='#course']")
        await opened(page, "#lesson=")
        await click(page, "nav a[href='#live']")
        await see(page, r"reply #\d")
        await press(page, "s z o e enter")
        await see(page, r"accept #\d+ zoe")
        await holds(page, HOLDS_BACK_CLOSING)
        await press(page, "- space")
        moment = (await see(page, r"STOPPED [\d.]+ s"))[0]
        for script in ("""document.querySelector("[href='#course']").click()""", "history.back()"):
            await page.evaluate(script)
            await see(page, "The live cluster will end, with what you have done in it. Leave")
            await press(page, "escape")
            await holds(
                page, f"!{QUESTION} && document.activeElement.closest('#terminal') !== null"
            )
        await see(page, moment)
        await press(page, "q")
        await see(page, "(?s)The live cluster will end.*Quit")


async def test_back_returns_to_the_moves_of_a_link_from_a_file_and_from_a_scenario(site, tmp_path):
    lab = Lab()
    lab.save(tmp_path / "saved")
    for _ in range(2):
        lab.do("run-on")
    link = address_of(LabTimeline(lab))  # what a reload finds in the address
    async with visit(tmp_path, f"{site}#{link}") as page:
        await see(page, r"move 2\b")
        await opened(page, "#lab=")
        await choose(page, tmp_path / "saved.toml")
        await see(page, "A branch from the lab")
        await holds(page, "!location.hash")
        await page.evaluate("history.back()")
        await see(page, r"move 2\b")
        await opened(page, "#lab=")
        await press(page, "o")
        await see(page, "Type to filter")
        await press(page, "enter")
        await opened(page, "#scenario=")
        await page.evaluate("history.back()")
        await see(page, r"move 2\b")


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
        await press(page, "1")
        await holds(page, f"{find}('#announcer').textContent.includes('Move 1:')")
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
        await choose(page, ROOT / "LICENSE")
        await see_hint(page, "LICENSE is not a recording", "#message")
        await click(page, "#counterexample")
        await see(page, "is the cause: ")
        await page.press("End")
        async with asyncio.timeout(120):
            while not await page.evaluate(HOLDS_BACK_CLOSING):
                await press(page, "1")
                await asyncio.sleep(0.3)
        await choose(page, ROOT / "Makefile")
        await see_hint(page, "Makefile is not a recording", "#message")
        await choose(page, ROOT / "tests/tui/traces/gap.jsonl")
        await holds(page, QUESTION)
        await press(page, "escape")
        await holds(page, f"!{QUESTION}")
        await page.evaluate("history.back()")
        await holds(page, "document.activeElement.value === 'leave'")
        await press(page, "escape")
        await holds(page, "document.activeElement.closest('#terminal') !== null")
        await press(page, "q")
        await see(page, "Quit anyway")
        await press(page, "q")
        await see(page, "Open the counterexample")
