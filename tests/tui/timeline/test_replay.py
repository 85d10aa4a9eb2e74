"""A recording in the console: the initial position, navigation keys and the safety verdict."""

from pathlib import Path

import pytest
from rich.cells import cell_len

from paxos_engine import Entry, SafetyChecker, TraceFile
from paxos_engine.trace.recording import tracefile
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.timeline.verdict import SafetyVerdict
from tests.bundled_scenarios import played
from tests.tui.driving import TRACES, open_run, recorded, timeline_of

GAP = TRACES / "gap.jsonl"
LAST = len(recorded("gap")) - 1


def failing() -> tuple[Entry, ...]:
    """Return a run in which one violation causes further ones."""
    return played("S07", wrong=True).entries


def broken_at() -> int:
    """Return the event of the first violation: L2 learns a value that was not chosen."""
    learned = (entry for entry in failing() if entry.event.name == "learned")
    return next(entry.seq for entry in learned if (entry.node, entry.event.instance) == ("L2", 4))


@pytest.fixture(autouse=True)
def no_file_is_being_written(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tracefile, "GROWING_SECONDS", 0)


async def test_a_recording_without_a_violation_opens_at_its_start_and_all_is_yet_to_come() -> None:
    async with open_run("gap") as console:
        assert console.position == 0
        assert f"‖ paused  event 0 of {LAST}" in console.progress()
        assert "cluster starts with 5 acceptors" in console.progress()
        assert console.top().endswith(" SAFE ")
        later, first, *_ = console.ladder()
        assert later.startswith("── later ")
        assert "L2 tries to lead" in first
        moves = {
            action.title
            for action in ACTIONS
            if action.name.startswith(("time.", "look.", "why.", "enter.", "course."))
        }
        assert {action.title for action in ACTIONS} & console.palette() == moves


@pytest.mark.slow
async def test_a_recording_with_a_violation_opens_there_and_tells_about_it() -> None:
    async with open_run(failing()) as console:
        assert console.position == broken_at()
        assert isinstance(console.app.screen, ViolationScreen)
        await console.wait_for_question(
            "L2 learned instance 4 from 0 distinct acceptors, 2 needed."
        )
        await console.press("escape")
        assert "NOT SAFE: L2 learned instance 4 from 0 distinct acceptors" in console.top()
        assert "violation" in console.footer()
        await console.press("comma")
        assert console.top().endswith(" SAFE ")
        await console.press("exclamation_mark")
        assert isinstance(console.app.screen, ViolationScreen)
        assert console.position == broken_at()


@pytest.mark.slow
async def test_the_last_event_is_told_in_words_that_fit() -> None:
    async with open_run("gap", size=(80, 24)) as console:
        for _ in range(12):
            await console.press("full_stop")
            assert cell_len(console.progress()) <= 80


@pytest.mark.slow
async def test_a_window_is_part_of_the_screenshot(tmp_path: Path) -> None:
    async with open_run(failing()) as console:
        await console.press("P")
        assert isinstance(console.app.screen, ViolationScreen)
        assert "Saved " in console.last_message()
    (picture,) = tmp_path.glob("*.svg")
    assert "SAFETY&#160;VIOLATION" in picture.read_text(encoding="utf-8")


@pytest.mark.slow
async def test_playing_stops_at_the_violation_and_tells_about_it_once() -> None:
    async with open_run(failing()) as console:
        await console.press("escape", "home", "space")
        await console.until(lambda: isinstance(console.app.screen, ViolationScreen))
        assert console.position == broken_at()
        assert not console.app.timeline.player.playing
        await console.press("escape", "space")
        await console.until(lambda: not console.app.timeline.player.playing)
        assert console.position == len(failing()) - 1
        assert console.app.screen is console.app.main


@pytest.mark.slow
async def test_keys_go_event_by_event_to_what_is_worth_seeing_and_to_both_ends() -> None:
    async with open_run("gap") as console:
        await console.press("full_stop", "right", "full_stop")
        assert console.position == 3
        assert "L2 has synced 1 record to disk" in console.progress()
        await console.press("comma", "left", "comma")
        assert console.position == 0
        await console.press("left")
        assert console.last_message() == "This is the start."
        await console.press("greater_than_sign")
        assert "L2 begins phase 1" in console.progress()
        begins = console.position
        await console.press("greater_than_sign", "less_than_sign")
        assert console.position == begins
        await console.press("end")
        assert console.position == LAST
        assert f"■ at the end  event {LAST} of {LAST}" in console.progress()
        await console.press("full_stop")
        assert console.last_message() == "This is the end."
        await console.press("space")
        assert console.last_message() == "This is the end. Press home to go back to the start."
        await console.press("exclamation_mark")
        assert console.last_message() == "No invariant is violated here."
        await console.press("home")
        assert console.position == 0


@pytest.mark.slow
async def test_seek_goes_to_an_existing_event_instance_or_time() -> None:
    async with open_run("gap") as console:
        for asked, position in (("event 48", 48), ("#1", 121), ("1", 121), ("0.5 s", 94)):
            await console.press("number_sign")
            await console.type(asked)
            await console.until(lambda position=position: console.position == position)
        for asked, said in (
            ("event 99,999", "There is no event 99,999 here."),
            ("#99999", "There is no instance 99,999 here."),
        ):
            await console.press("number_sign")
            await console.type(asked)
            await console.wait_for_status(said)
            assert console.position == position, asked
        await console.press("number_sign")
        await console.type("[/x")
        await console.wait_for_question(
            "'[/x' is not an instance, an event or a time.\nGo to an instance"
        )
        await console.type("event 48")
        await console.until(lambda: console.position == 48)


@pytest.mark.slow
async def test_time_passes_and_stands_still_and_the_speed_is_shown() -> None:
    async with open_run("gap") as console:
        await console.press("plus", "plus", "minus")
        assert "2x" in console.progress()
        await console.press(*["minus"] * 3, "space")
        assert "0.25x" in console.progress()
        assert "▶ playing" in console.progress()
        await console.until(lambda: console.position > 20)
        await console.press("space")
        stopped = console.position
        assert "‖ paused" in console.progress()
        await console.press(*["plus"] * 9, "space")
        await console.until(lambda: not console.app.timeline.player.playing)
        assert console.position == LAST > stopped
        await console.press("home", "space", "full_stop")
        assert not console.app.timeline.player.playing, "a step ends it"


@pytest.mark.slow
async def test_going_back_paints_what_was_there_then() -> None:
    async with open_run("gap", size=(160, 48)) as console:
        panes = ("instances", "node", "log", "hearts", "gaps", "clients", "disks", "state")

        async def seen_at(place: str) -> list[list[str]]:
            await console.press("number_sign")
            await console.type(f"event {place}")
            await console.until(lambda: console.position == int(place))
            await console.settle()
            return [console.screen().splitlines()[1:], *map(console.rows, panes)]

        then = await seen_at("130")
        assert await seen_at("700") != then
        assert await seen_at("130") == then


async def test_a_damaged_file_opens_and_says_so_on_screen(tmp_path: Path) -> None:
    path = tmp_path / "t.jsonl"
    path.write_bytes(GAP.read_bytes()[:9_000])
    async with open_run(TraceFile(path)) as console:
        assert "damaged at line " in console.status()
        assert "it ends in the middle" in console.status()
        assert console.top().endswith(" SAFE ")
        await console.press("end")
        assert "NOT CHECKED: damaged at line" in console.top()


@pytest.mark.slow
async def test_a_recording_with_a_line_taken_out_is_not_checked_from_there_on(
    tmp_path: Path,
) -> None:
    lines = GAP.read_bytes().splitlines(keepends=True)
    path = tmp_path / "t.jsonl"
    path.write_bytes(b"".join([*lines[:100], *lines[101:]]))
    async with open_run(TraceFile(path)) as console:
        await console.press("end")
        assert "NOT CHECKED: 1 entry is missing before line 101" in console.top()
        await console.press("home")
        assert console.top().endswith(" SAFE ")


async def test_a_file_that_is_being_written_is_followed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tracefile, "GROWING_SECONDS", 1e9)
    lines = GAP.read_bytes().splitlines(keepends=True)
    path = tmp_path / "t.jsonl"
    path.write_bytes(b"".join(lines[:50]))
    async with open_run(TraceFile(path)) as console:
        await console.press("end")
        assert "event 49 of 49 so far" in console.progress()
        with path.open("ab") as file:
            file.write(b"".join(lines[50:80]))
        await console.until(lambda: "event 79 of 79 so far" in console.progress())
        await console.press("up")
        stopped = console.position
        with path.open("ab") as file:
            file.write(b"".join(lines[80:90]))
        await console.until(lambda: f"event {stopped} of 89 so far" in console.progress())


@pytest.mark.parametrize("name", ["gap", "durable"])
def test_the_verdict_at_every_moment_is_that_of_a_check_up_to_there(name: str) -> None:
    entries = recorded(name)
    timeline = timeline_of(entries)
    checker = SafetyChecker.of(timeline.cursor.source.header)
    for position, entry in enumerate(entries):
        checker.observe(entry)
        if position:
            timeline.cursor.step()
        checked = SafetyVerdict(checker.unchecked, checker.violation, len(checker.rules))
        assert timeline.verdict == checked
