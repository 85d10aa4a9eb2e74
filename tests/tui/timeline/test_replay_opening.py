"""The console renders and handles keys while a long trace is still being indexed."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest

from paxos_engine import Damage, Entry, Header, Place, Violation
from paxos_engine.roles.events import Synced
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.tui.driving import ConsoleDriver, new_console
from tests.virtual_time import current_runner

HEADER = Header(("A1", "A2", "A3"), ("L1",), (2, 2), "multi", 0, {})

MAX_EVENTS = 50_000_000
"""The length of the trace: too long to be indexed during a test."""

READ_SECONDS = 0.0001
"""The virtual time that reading an event takes, so that slices of work come to an end."""

CLAIM = Violation("a rule of theirs", (1,), "something happened")


class LongTrace:
    """A practically endless trace that reports a violation when the test allows it."""

    is_growing = False
    counted_share = 1.0
    header = HEADER

    def __init__(self) -> None:
        self.start = Place(1, Entry(0, 0.0, "cluster", HEADER))
        self.lines = MAX_EVENTS
        self.claimed: int | None = None  # the line that claims a violation
        self.claims = False

    def look(self) -> bool:
        return False

    def read(self, place: Place) -> LongTraceReader:
        return LongTraceReader(self, place.line)

    def entry(self, line: int) -> Entry:
        if self.claims and self.claimed is None:
            self.claimed = line
        event = CLAIM if line == self.claimed else Synced(line, 1, 0)
        return Entry(line - 1, line * 0.01, "A1", event)


class LongTraceReader:
    """A reader of a `LongTrace`."""

    damage: Damage | None = None
    hole = ""
    left_out = 0

    def __init__(self, trace: LongTrace, line: int) -> None:
        self.line = line
        self._trace = trace

    def __next__(self) -> Entry:
        if self.line >= MAX_EVENTS:
            raise StopIteration
        self.line += 1
        current_runner().now += READ_SECONDS
        return self._trace.entry(self.line)


@asynccontextmanager
async def opening(trace: LongTrace) -> AsyncIterator[ConsoleDriver]:
    app = new_console(timeline=RecordedTimeline(trace, "paxos-tui replay long.jsonl.zst"))
    async with app.run_test(size=(120, 36)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(
            lambda: app.main.is_fully_mounted and "event 0 of" in console.progress()
        )
        yield console


async def test_the_first_event_is_on_the_screen_while_a_violation_is_looked_for() -> None:
    async with opening(LongTrace()) as console:
        assert not console.app.timeline.cursor.is_indexed
        assert "cluster starts with 3 acceptors" in console.progress()
        assert "looking for a violation (" in console.status()
        assert "There is no primary." in console.status()


@pytest.mark.slow
async def test_keys_act_while_the_survey_goes_on_and_q_leaves() -> None:
    async with opening(LongTrace()) as console:
        console.press_at_once("..")  # at once: a pilot would wait until nothing goes on
        await console.until(lambda: console.position == 2)
        await console.until(lambda: "checked " in console.status())
        console.press_at_once(" ")
        await console.until(lambda: "▶ playing" in console.progress())
        await console.until(lambda: console.position > 20)
        console.press_at_once("q")
        await console.until(lambda: not console.app.is_running)
        assert not console.app.timeline.cursor.is_indexed


async def test_escape_cancels_the_way_to_the_end() -> None:
    async with opening(LongTrace()) as console:
        for _ in range(2):  # the message of the first time must not hide the second
            await console.tap("end")
            assert "going to the end (0 %): escape cancels" in console.status()
            await console.tap("escape")
            assert "Cancelled." in console.status()
            assert not console.app.timeline.is_seeking
            assert console.position == 0


async def test_escape_cancels_the_way_to_a_violation_but_not_the_check() -> None:
    trace = LongTrace()
    async with opening(trace) as console:
        await console.tap("escape")
        trace.claims = True
        await console.until(lambda: console.app.timeline.violation)
        await console.until(lambda: "violation" in console.footer())
        assert not console.app.timeline.is_seeking
        assert (console.position, console.app.screen) == (0, console.app.main)


@pytest.mark.slow
@pytest.mark.parametrize("moved", [False, True], ids=["not moved", "moved"])
async def test_a_violation_that_is_found_is_gone_to_unless_the_person_has_moved(
    moved: bool,
) -> None:
    trace = LongTrace()
    async with opening(trace) as console:
        if moved:
            console.press_at_once(".")
            await console.until(lambda: console.position == 1)
        trace.claims = True
        await console.until(lambda: console.app.timeline.violation)
        if moved:
            await console.until(lambda: "violation" in console.footer())
            assert (console.position, console.app.screen) == (1, console.app.main)
        else:
            await console.until(lambda: isinstance(console.app.screen, ViolationScreen))
            assert console.app.timeline.cursor.place.entry.event == CLAIM
