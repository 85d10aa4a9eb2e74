"""The button "Open a file" in a browser."""

from __future__ import annotations

import pytest

from benchmarks.browser.site import see
from benchmarks.grading.log_variants import log_variant
from tests.layers import ROOT
from tests.site.browser.pages import IN_BROWSER, choose, opened, see_hint, visit

pytestmark = IN_BROWSER

IS_REFUSAL_VISIBLE = """(({ x, y }) => document.elementFromPoint(x + 2, y + 2).id === "refusal")(
  document.querySelector("#refusal").getBoundingClientRect())"""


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
