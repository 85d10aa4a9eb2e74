"""`S` names the files that a branch needs, and no key discards many moves without a question."""

from __future__ import annotations

from pathlib import Path

import pytest
from textual.widgets import Input

from paxos_engine import Lab, write_trace
from paxos_engine.scenarios import perform, read_scenario
from tests.bundled_scenarios import played
from tests.tui.lab_driving import open_lab


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


async def offered_name(console):
    await console.keys("S")
    await console.until(lambda: console.app.screen.query(Input))
    return console.app.screen.query_one(Input).value


def save_with_its_past(name):
    write_trace("run.jsonl", played("S20").recording)
    Lab.from_recording("run.jsonl", 50).save(name)


async def test_a_reopened_branch_is_offered_a_free_name_and_says_which_files_it_needs():
    save_with_its_past("lab-A")
    Lab.from_scenario("lab-A.toml").save("lab-A-2")
    async with open_lab(Lab.from_scenario("lab-A-2.toml"), size=(80, 24)) as console:
        assert await offered_name(console) == "lab-A-3.toml"
        await console.keys("enter")
        await console.wait_for_text("Saved lab-A-3.toml")
        assert "keep lab-A-2.toml, lab-A.toml and lab-A.jsonl.zst." in console.timeline.remark
        assert "lab-A.jsonl.zst" in console.screen()
    assert perform(read_scenario("lab-A-3.toml")).entries


@pytest.mark.slow
async def test_s_neither_offers_nor_takes_the_name_of_the_labs_own_recording():
    save_with_its_past("lab-A")
    before = Path("lab-A.toml").read_text()
    async with open_lab(Lab.from_recording("lab-A.jsonl.zst", 40)) as console:
        assert await offered_name(console) == "lab-A-2.toml"
        await console.type("lab-A")
        await console.wait_for_status("continues lab-A.jsonl.zst, so save it under another name")
        await console.keys("S enter")
        await console.wait_for_text("Saved lab-A-2.toml and lab-A-2.jsonl.zst. To repeat it")
    assert Path("lab-A.toml").read_text() == before


@pytest.mark.slow
async def test_s_says_that_an_earlier_file_is_gone():
    Lab().save("first")
    Lab.from_scenario("first.toml").save("second")
    async with open_lab(Lab.from_scenario("second.toml")) as console:
        Path("first.toml").unlink()
        await console.keys("S enter")
        await console.wait_for_status("no longer plays the run")
