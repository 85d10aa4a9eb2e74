"""The button "Open a file" in a browser."""

import pytest

from benchmarks.browser.site import see
from benchmarks.grading.log_variants import log_variant
from tests.layers import ROOT
from tests.site.browser.pages import (
    IN_BROWSER,
    choose,
    click,
    holds,
    opened,
    press,
    see_hint,
    visit,
)
from tests.web.client import until

pytestmark = IN_BROWSER

IS_REFUSAL_VISIBLE = """(({ x, y }) => document.elementFromPoint(x + 2, y + 2).id === "refusal")(
  document.querySelector("#refusal").getBoundingClientRect())"""

HAS_FOCUS = "document.activeElement.closest('#terminal') !== null"


async def test_a_branch_is_saved_three_times_and_its_files_open_together(site, tmp_path):
    files = []

    async def move_and_save(count):
        await press(page, "O")
        await see(page, "time stands still")
        await press(page, "1")
        await see(page, r"move 1\b")
        await press(page, "S")
        await until(lambda: len(list(tmp_path.glob("lab-A*[lt]"))) == count)
        files[:] = sorted(tmp_path.glob("lab-A*[lt]"))
        await holds(page, "dispatchEvent(new Event('beforeunload', {cancelable: true}))")

    async def reopen():
        await choose(page, *files)
        await see(page, f"play {files[-1].stem}")
        await holds(page, HAS_FOCUS)
        await page.press("End")
        await see(page, "The run stays safe")

    async with visit(tmp_path, f"{site}#live") as page:
        await see(page, "is primary")
        await opened(page, "#live")
        for count in (2, 3, 4):  # the first save has a recording too
            await move_and_save(count)
            await reopen()
        await choose(page, *files[1:])
        await see_hint(page, f"cannot be opened: {files[0].name} is missing.")


async def test_the_console_has_the_focus_after_a_refused_file_or_link(site, tmp_path):
    (notebook := tmp_path / "mine.ipynb").write_text("{}")
    async with visit(tmp_path, f"{site}#live") as page:
        await opened(page, "#live")
        await see(page, "is primary")
        await press(page, "O")
        await see(page, "time stands still")
        await holds(page, "document.querySelector('#hint').textContent.includes('Escape returns')")
        await page.evaluate("document.querySelector('#copy').focus()")
        await click(page, "#copy")
        await see_hint(page, "No link can hold this view")
        assert await page.evaluate(HAS_FOCUS)
        for file, place in ((notebook, "#refusal"), (ROOT / "LICENSE", "#hint")):
            await page.evaluate("document.querySelector('#choose').focus()")
            await choose(page, file)
            await see_hint(page, file.name, place)
            assert await page.evaluate(HAS_FOCUS)
        refusal = await page.evaluate("document.querySelector('#hint').textContent")
        assert refusal.startswith("Choose a recording, a scenario, a saved branch or a Python")
        await page.evaluate("document.querySelector('#choose').focus()")
        await page.evaluate("document.querySelector('#files').dispatchEvent(new Event('cancel'))")
        assert await page.evaluate(HAS_FOCUS)


async def test_the_editor_takes_only_code_that_it_can_read_whole(site, tmp_path):
    text = "# Zoë: unlike a Leader, this has no on_request\n"
    (notebook := tmp_path / "mine.ipynb").write_text('{"cells": []}')
    (code := tmp_path / "mine.py").write_text(text, encoding="cp1252")
    async with visit(tmp_path, site) as page:
        await see(page, "Starting Python|Everything has loaded")
        await choose(page, notebook)
        await see_hint(page, "mine.ipynb is a notebook. Grading needs a .py file.", "#refusal")
        assert await page.evaluate(IS_REFUSAL_VISIBLE)
        await page.evaluate("location.hash = 'grade=log'")
        await opened(page, "#grade=log")
        assert not await page.evaluate(IS_REFUSAL_VISIBLE)
        await choose(page, code)
        await see_hint(page, "mine.py is not UTF-8", "#refusal")
        await see(page, "My Paxos, for a log")
        code.write_text(text, encoding="utf-8")
        await choose(page, code)
        await see_hint(page, "mine.py has replaced the text")
        await opened(page, "#grade=value")
        assert await page.evaluate("ace.edit('editor').getValue()") == text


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
