"""The button "Open a file" in a browser."""

import pytest

from benchmarks.browser.site import see
from benchmarks.grading.log_variants import log_variant
from benchmarks.grading.paxos_variants import variant
from paxos_engine import Lab
from paxos_tui.site.addresses import address_of
from paxos_tui.timeline.lab import LabTimeline
from tests.layers import ROOT
from tests.site.browser.pages import (
    IN_BROWSER,
    SCRIPT,
    choose,
    click,
    grade,
    holds,
    make_moves,
    opened,
    press,
    reload,
    see_hint,
    visit,
)
from tests.site.hosts import Answer, faulty_host
from tests.web.client import until

pytestmark = IN_BROWSER

IS_REFUSAL_VISIBLE = """(({ x, y }) => document.elementFromPoint(x + 2, y + 2).id === "message")(
  document.querySelector("#message").getBoundingClientRect())"""

HAS_FOCUS = "document.activeElement.closest('#terminal') !== null"

SHORT_PAST = b"""started.then(({ python }) => python.runPython(`
from paxos_engine.trace.store.quota import Quota
from paxos_tui.site.console import SiteApp
Quota.journal_bytes = 120_000
tick = SiteApp.tick
def report_drop(app):
    tick(app)
    if app.cluster.past.oldest:
        app._send("guide", {"step": 1, "text": "The start is dropped."})
SiteApp.tick = report_drop
`));"""
"""Appended to `worker.js`, it makes the past last seconds, and tells when its start is gone."""


async def test_a_late_save_says_that_it_is_only_a_recording(root, tmp_path):
    (script,) = root.glob("a/paxos/*/worker.js")
    worker = Answer(200, SCRIPT, script.read_bytes() + SHORT_PAST)
    with faulty_host(root, lambda path: worker if path.endswith("/worker.js") else None) as link:
        async with visit(tmp_path, f"{link}a/paxos/#live") as page:
            await opened(page, "#live")
            await see(page, "load 0.5/s")
            await press(page, "W")
            await see(page, "Values per second")
            await press(page, "5 0 enter")
            await see_hint(page, "The start is dropped.", "#guide")
            await press(page, "O")
            await see(page, "time stands still")
            await make_moves(page, 1)
            await press(page, "S")
            await see_hint(page, "Downloading", "#announcer")
            said = await page.evaluate("document.querySelector('#announcer').textContent")
            assert ".jsonl.zst. The start of the run is gone, so this is a recording" in said
            await see(page, "The start of the run is gone")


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
        await see_hint(page, f"{files[0].name} is missing.", "#message")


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
        await see_hint(page, "No link can hold this view", "#message")
        assert await page.evaluate(HAS_FOCUS)
        for file in (notebook, ROOT / "LICENSE"):
            await page.evaluate("document.querySelector('#choose').focus()")
            await choose(page, file)
            await see_hint(page, file.name, "#message")
            assert await page.evaluate(HAS_FOCUS)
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
        await see_hint(page, "mine.ipynb is a notebook. Grading needs a .py file.", "#message")
        assert await page.evaluate(IS_REFUSAL_VISIBLE)
        await page.evaluate("location.hash = 'grade=log'")
        await opened(page, "#grade=log")
        assert not await page.evaluate(IS_REFUSAL_VISIBLE)
        await choose(page, code)
        await see_hint(page, "mine.py is not UTF-8", "#message")
        await see(page, "My Paxos, for a log")
        code.write_text(text, encoding="utf-8")
        await choose(page, code)
        await see_hint(page, "mine.py has replaced the text", "#message")
        await opened(page, "#grade=value")
        assert await page.evaluate("ace.edit('editor').getValue()") == text


async def test_a_refused_file_leaves_a_grading_alone_and_a_recording_ends_it(site, tmp_path):
    (picture := tmp_path / "photo.png").write_bytes(b"\x89PNG\r\n\x1a\n" + bytes(range(256)))
    progress = "document.querySelector('#tools progress').value"
    async with visit(tmp_path, f"{site}#grade") as page:
        await opened(page, "#grade")
        await grade(page, variant({}))  # a correct file, which takes minutes
        await holds(page, f"{progress} > 0")
        await choose(page, picture)
        await see_hint(page, "photo.png is not a recording", "#message")
        assert await page.evaluate("document.querySelector('#grade').textContent") == "Cancel"
        await holds(page, f"{progress} > {await page.evaluate(progress)}")
        assert "Cancelled" not in await page.evaluate("document.body.innerText")
        await choose(page, ROOT / "tests/tui/traces/gap.jsonl")
        await see(page, "replay gap.jsonl")


async def test_forward_or_a_reload_to_a_file_says_to_open_it_again(site, tmp_path):
    note = "Open saved.toml again to see it."
    lab = Lab()
    (file,) = lab.save(tmp_path / "saved")
    lab.do("run-on")
    async with visit(tmp_path, f"{site}#{address_of(LabTimeline(lab))}") as page:
        await opened(page, "#lab=")
        await choose(page, file)
        await holds(page, "!location.hash")
        await page.evaluate("history.back()")
        await opened(page, "#lab=")
        await page.evaluate("history.forward()")
        await opened(page, "#live")
        assert await page.evaluate("document.querySelector('#message').innerText") == note
        await choose(page, file)
        await holds(page, "!location.hash")
        await reload(page)
        await see_hint(page, note, "#message")


@pytest.mark.soak
async def test_a_wrong_file_a_recording_and_code_are_opened(site, tmp_path):
    async with visit(tmp_path, f"{site}#scenario=S04") as page:
        await opened(page, "#scenario=S04")
        await choose(page, ROOT / "LICENSE")
        await see_hint(page, "LICENSE is not a recording", "#message")
        await opened(page, "#scenario=S04")
        await choose(page, ROOT / "tests/tui/traces/gap.jsonl")
        await see(page, "replay gap.jsonl")
        (code := tmp_path / "Log.PY").write_text(log_variant({}), encoding="utf-16")
        await choose(page, code)
        await see_hint(page, "Log.PY has replaced the text", "#message")
        await opened(page, "#grade=log")
        assert await page.evaluate("ace.edit('editor').getValue()") == log_variant({})
