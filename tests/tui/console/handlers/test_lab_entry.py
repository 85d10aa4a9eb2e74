"""Entering the lab from a live cluster, a recording and a scenario."""

import asyncio
from pathlib import Path

import pytest

from paxos_engine import Lab, TraceFile
from paxos_engine.scenarios import perform, read_scenario
from paxos_tui.commands.reports.scenarios import run_and_record
from paxos_tui.console.handlers.lab import entry
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import TRACES, lines_of, open_console, timeline_of
from tests.tui.lab_driving import LabDriver, open_lab
from tests.virtual_time import VirtualTime


@pytest.mark.slow
async def test_from_a_live_cluster_one_branch_finds_x_and_the_other_fills_the_gap(
    tmp_path: Path, virtual_time: VirtualTime
) -> None:
    async with open_console((80, 24)) as live:
        console = LabDriver(live.app, live.pilot)
        await console.submit("X")
        await console.wait_for_answers(1)
        await console.go_up_to("accept #2 X")
        virtual_time.call_seconds = entry.TYPE_AHEAD_SECONDS / 2
        console.press_at_once("O.")  # the second key waits behind the progress dialog
        await console.wait_for_text("move 1")
        virtual_time.call_seconds = 0
        for name, first, count, value in (("A", ".", 8, "X"), ("B", "", 7, "no-op")):
            await console.keys("home")
            console.press_at_once(f"{first}LsY\r>>pT S")
            await console.wait_for_question("Save branch")
            await console.type(str(tmp_path / name))
            await console.wait_for_text("Saved")
            assert f"branch {name}, move {count}" in console.top()
            assert (console.lab.chosen()[2], console.lab.chosen()[3]) == (value, "Y")
            replayed = perform(read_scenario(tmp_path / f"{name}.toml"))
            entries = console.lab.entries
            assert replayed.good
            assert [*replayed.entries[-len(entries) :]] == entries
        await console.wait_for_text("    #4 ")
        await console.keys("semicolon i")
        await console.wait_for_text("no-op  fills a gap")
        await console.keys("escape tab")
        await console.wait_for_text("#2  X  found by L")
        await console.wait_for_text("#2  no-op  gap filled by L")
        await console.keys("escape escape end")
        assert console.app.timeline.is_live
        assert console.view.chosen_count == 2
        assert not any(map(console.cluster.is_failed, console.cluster.nodes))
        await console.keys("backspace")
        assert "branch B" in console.top()


@pytest.mark.slow
@pytest.mark.parametrize("is_recorded", [False, True])
async def test_the_lab_and_what_if_begin_at_the_cursor(is_recorded: bool, tmp_path: Path) -> None:
    path = tmp_path / "run.jsonl"
    performance = run_and_record(played("S01", False).scenario, False, path)
    timeline = timeline_of(TraceFile(path) if is_recorded else NarratedScenario(performance))
    async with open_lab(timeline) as console:
        await console.press("end")
        await console.go_up_to("accept #2")
        before = console.cursor_row()
        await console.keys("O")
        assert any(line[0] == ">" and "accept #2" in line for line in console.choices())
        await console.keys("L escape")
        await console.until(lambda: console.cursor_row() == before)
        await console.keys("I")
        advice = "To save it, press Escape, Backspace, then S."
        assert f"1 unsaved move. {advice} Replace the lab?" in console.question_text()
        await console.keys("enter")
        assert "what if" in console.top()
        assert "accept L1->A1,A2,A3,L2 instance 2" in console.lab.moves[0]
        assert len(console.timeline.branches) == 2


@pytest.mark.slow
async def test_an_old_recording_is_refused_in_one_line() -> None:
    async with open_lab(timeline_of(TraceFile(TRACES / "fresh.jsonl"))) as console:
        await console.keys("end O")
        assert console.app.viewer.is_home
        assert console.last_message().startswith("This file does not have the turns")


@pytest.mark.slow
async def test_an_answer_of_the_live_cluster_is_not_shown_in_the_lab() -> None:
    async with open_console((80, 24)) as live:
        console = LabDriver(live.app, live.pilot)
        majority = ("A1", "A2", "A3")
        for node in majority:
            console.cluster.fail(node)
        await console.submit("set x 1")
        await console.keys("O")
        (answer,) = console.app.submit._pending.values()
        for node in majority:
            console.cluster.recover(node)
        await console.until(answer.done)
        await console.next_frame()
        assert "-> ok" not in console.status()


@pytest.mark.slow
async def test_a_saved_textbook_branch_plays_without_clients_and_elections(tmp_path: Path) -> None:
    lab = Lab.single()
    lab.do("claim L1", "run-on")
    (path,) = lab.save(tmp_path / "textbook")
    async with open_lab(timeline_of(NarratedScenario(perform(read_scenario(path))))) as console:
        await console.press("end")
        assert "X is chosen" in console.status()
        assert not any(word in console.app.main.picture.heads.text for word in ("C1", "★"))
        assert "L1 leads" not in console.screen()


@pytest.mark.slow
async def test_escape_closes_a_filter_that_was_opened_over_an_explanation() -> None:
    async with open_lab() as console:
        await console.keys("enter slash escape")
        assert not console.app.main.query_one("#filter").display


@pytest.mark.slow
async def test_a_value_that_is_begun_during_a_long_rebuild_arrives_whole(virtual_time) -> None:
    async with open_console((80, 24)) as live:
        console = LabDriver(live.app, live.pilot)
        virtual_time.call_seconds = entry.TYPE_AHEAD_SECONDS + 1
        console.press_at_once("Osset q")
        await console.wait_for_question("Rebuilding")
        virtual_time.call_seconds = 0
        await console.wait_for_work()
        console.press_at_once("uorum 1\r")
        await console.until(lambda: console.lab.moves)
        (move,) = console.lab.moves
        assert "set quorum 1" in move


@pytest.mark.slow
async def test_escape_cancels_a_rebuild_from_when_it_is_offered(virtual_time) -> None:
    async with open_console((80, 24)) as console:
        virtual_time.call_seconds = 1.8
        console.press_at_once("O")
        await console.wait_for_question("Rebuilding")
        bar = console.app.screen.query_one("#bar")
        await console.until(lambda: "escape: cancel" in "".join(lines_of(bar)))
        assert not console.app.screen.holds_keys
        console.press_at_once("\x1b")
        await console.wait_for_text("Cancelled.")


@pytest.mark.slow
async def test_a_cancelled_rebuild_leaves_no_key_for_the_cluster(virtual_time) -> None:
    async with open_console((80, 24)) as console:
        virtual_time.call_seconds = entry.TYPE_AHEAD_SECONDS + 1
        console.press_at_once("O1\x1b")
        await console.wait_for_text("Cancelled.")
        await asyncio.sleep(0.5)
        assert console.app.timeline.is_live
        assert console.app.timeline.latest.nodes["A1"].status == "up"
