"""Playback of a trace: in real time, faster or slower, with pauses for narration."""

import pytest

from paxos_engine import Entry, Header
from paxos_engine.roles.events import Synced
from paxos_tui.timeline.cursor import Cursor
from paxos_tui.timeline.index import RecordedIndex
from paxos_tui.timeline.player import (
    MIN_PAUSE,
    PAUSE_PER_CHARACTER,
    SPEEDS,
    Narration,
    TimelinePlayer,
)
from paxos_tui.timeline.sources import MemorySource

HEADER = Entry(0, 0.0, "cluster", Header(("A1",), ("L1",), (1, 1), "multi", 0, {}))
NARRATION = [(3, "three"), (3, "and more"), (7, "seven")]


def player(*told: tuple[int, str], every: float = 1.0) -> TimelinePlayer:
    """Return a player of ten events, one each `every` seconds, the first at that time."""
    events = [Entry(seq, seq * every, "A1", Synced(seq, 1, 0)) for seq in range(1, 11)]
    source = MemorySource([HEADER, *events])
    return TimelinePlayer(Cursor(source, RecordedIndex(source)), Narration(told))


def test_nothing_moves_before_it_is_played() -> None:
    playing = player()
    assert not playing.advance(5.0, 100)
    assert playing.cursor.position == 0


@pytest.mark.parametrize(("speed", "seconds"), [(1.0, 3.2), (2.0, 1.6), (0.25, 12.8)])
def test_what_has_happened_in_the_recordings_own_time_is_shown(
    speed: float, seconds: float
) -> None:
    playing = player()
    playing.speed = speed
    playing.toggle()
    for _ in range(10):
        playing.advance(seconds / 10, 100)
    assert playing.cursor.position == 3
    assert playing.cursor.view.now == pytest.approx(3.2)


def test_playing_ends_at_the_end() -> None:
    playing = player()
    playing.toggle()
    playing.advance(100.0, 100)
    assert playing.cursor.is_at_end
    assert not playing.playing


def test_a_pause_stops_time_and_playing_goes_on_from_where_the_cursor_is() -> None:
    playing = player()
    playing.toggle()
    playing.advance(2.5, 100)
    playing.toggle()
    playing.advance(50.0, 100)
    assert playing.cursor.position == 2
    playing.cursor.back()
    playing.toggle()
    playing.advance(1.0, 100)
    assert playing.cursor.position == 2


def test_more_than_can_be_taken_at_once_is_left_for_the_next_call() -> None:
    playing = player(every=0.001)
    playing.toggle()
    assert playing.advance(1.0, 4)
    assert playing.cursor.position == 4
    playing.drop_lag()
    assert not playing.advance(0.0015, 4)
    assert playing.cursor.position == 5


def test_speeds_go_up_and_down_between_the_least_and_the_most() -> None:
    playing = player()
    playing.change_speed(1)
    assert playing.speed == 2.0
    playing.change_speed(-2)
    assert playing.speed == 0.5
    for _ in SPEEDS:
        playing.change_speed(1)
    assert playing.speed == SPEEDS[-1]


def test_playback_pauses_long_enough_to_read_the_narration() -> None:
    playing = player(*NARRATION, every=0.001)
    playing.toggle()
    playing.advance(1.0, 100)
    assert playing.cursor.position == 3
    reading = MIN_PAUSE + len("three and more") * PAUSE_PER_CHARACTER
    playing.advance(reading - 0.01, 100)
    assert playing.cursor.position == 3
    playing.advance(0.1, 100)
    assert playing.cursor.position == 7


def test_playing_stops_where_a_rule_is_broken() -> None:
    playing = player()
    playing.stop_at = 6
    playing.toggle()
    playing.advance(100.0, 100)
    assert playing.cursor.place.line == 6
    assert not playing.playing


def test_narration_of_one_entry_is_one_line_and_lines_are_found_by_entry() -> None:
    narration = Narration(NARRATION)
    assert [line.text for line in narration.lines] == ["three and more", "seven"]
    assert [narration.at(seq) for seq in (0, 2, 3, 6, 7, 99)] == [0, 0, 1, 1, 2, 2]
    assert [line and line.seq for line in map(narration.before, (3, 4, 7, 9))] == [None, 3, 3, 7]
