"""The trace cursor: its state at any position equals a fold of the trace from the start."""

import random
import weakref
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import pytest
from msgspec.structs import replace

from paxos_engine import (
    ClusterView,
    Entry,
    Ladder,
    MessageLog,
    TraceFile,
    Violation,
    is_turn,
    read_trace,
)
from paxos_engine.ladder.labels import row_label
from paxos_engine.trace.recording import tracefile
from paxos_engine.trace.recording.json_codec import to_line
from paxos_tui.timeline import cursor as module
from paxos_tui.timeline import index
from paxos_tui.timeline.cursor import Cursor
from paxos_tui.timeline.index import RecordedIndex
from paxos_tui.timeline.sources import MemorySource, Source
from tests.recorded_traces import TRACES
from tests.trace.contents import contents
from tests.tui.long_runs import checkpoint_by_count

MIN_ROWS = 5
"""The minimum number of rows kept before the cursor, if the trace has that many."""


def cursor_over(source: Source) -> Cursor:
    return Cursor(source, RecordedIndex(source))


def opened(name: str) -> Cursor:
    return cursor_over(TraceFile(TRACES / f"{name}.jsonl"))


def entries_of(name: str) -> list[Entry]:
    return list(read_trace(TRACES / f"{name}.jsonl"))


def folded(entries: list[Entry], position: int) -> ClusterView:
    """Return the view after the header and `position` events."""
    view = ClusterView(past="are seen by going back", kept=index.INSTANCES_KEPT)
    view.messages = MessageLog(index.MESSAGES_KEPT)
    view.apply_all(entries[: position + 1])
    return view


def last_rows(ladder: Ladder, at: int) -> list[tuple[int, str]]:
    """Return the last ladder rows begun by `at`, as they were labelled then."""
    rows = [row for row in ladder.rows if row.seq <= at]
    return [
        (row.seq, " ".join(piece.text for piece in row_label(row, 5, at)))
        for row in rows[-MIN_ROWS:]
    ]


def assert_cursor_at(playback: Cursor, entries: list[Entry], position: int) -> None:
    at = entries[position].seq
    assert playback.position == position
    assert playback.place.entry == entries[position]
    assert contents(playback.view) == contents(folded(entries, position))
    ladder = Ladder()
    ladder.apply_all(entries)
    assert last_rows(playback.rows(), at) == last_rows(ladder, at)


@pytest.fixture(autouse=True)
def many_checkpoints(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make checkpoints frequent, since the recorded traces are short."""
    monkeypatch.setattr(index, "CHECKPOINT_SPACING", 60)
    monkeypatch.setattr(module, "CACHED_ENTRIES", 40)
    monkeypatch.setattr(module, "NEAR_SPACING", 8)
    monkeypatch.setattr(module, "MAX_NEAR_CHECKPOINTS", 3)
    monkeypatch.setattr(module, "LOOKAHEAD_ENTRIES", 50)
    monkeypatch.setattr(module, "MIN_ROWS_ABOVE", MIN_ROWS)
    monkeypatch.setattr(index, "Ladder", partial(Ladder, 4 * MIN_ROWS))


def test_the_cursor_begins_at_the_header() -> None:
    assert_cursor_at(opened("fresh"), entries_of("fresh"), 0)
    assert not opened("fresh").back()


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("name", ["adversarial", "durable", "gap", "no_quorum"])
def test_a_step_forward_takes_one_event_and_a_step_back_undoes_it(name: str) -> None:
    entries = entries_of(name)
    playback = opened(name)
    last = min(150, len(entries)) - 1
    for position in range(1, last + 1):
        assert playback.step()
        assert playback.place.entry == entries[position]
    for position in range(last - 1, 30, -1):
        assert playback.back()
        if position % 43 == 0:
            assert_cursor_at(playback, entries, position)
    assert playback.step()
    assert_cursor_at(playback, entries, 32)


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("name", ["durable", "gap", pytest.param("load", marks=pytest.mark.soak)])
def test_seeking_anywhere_gives_the_same_as_folding_from_scratch(name: str) -> None:
    entries = entries_of(name)
    playback = opened(name)
    chance = random.Random(name)
    positions = [len(entries) - 1, 0, *(chance.randrange(len(entries)) for _ in range(4))]
    for position in positions:
        playback.go_to_event(entries[position].seq)
        assert playback.finish_seek()
        assert_cursor_at(playback, entries, position)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["adversarial", pytest.param("load", marks=pytest.mark.soak)])
def test_a_step_back_folds_no_more_than_the_way_to_the_checkpoint_before(name: str) -> None:
    entries = entries_of(name)
    playback = opened(name)
    playback.go_to_end()
    playback.finish_seek()
    for _ in range(100):
        before = playback.place.line
        playback.back()
        assert before - playback.place.line == 1
        assert len(playback._near) <= module.MAX_NEAR_CHECKPOINTS + 1
    assert len(playback._cache._positions) <= 2 * module.CACHED_ENTRIES
    assert_cursor_at(playback, entries, len(entries) - 101)


def test_home_and_end() -> None:
    entries = entries_of("gap")
    playback = opened("gap")
    playback.go_to_end()
    assert playback.finish_seek()
    assert playback.is_at_end
    assert playback.count == playback.position == len(entries) - 1
    assert not playback.step()
    playback.go_home()
    assert playback.finish_seek()
    assert_cursor_at(playback, entries, 0)


@pytest.mark.slow
def test_an_instance_is_found_at_the_first_event_that_names_it_and_no_other_is() -> None:
    entries = entries_of("load")
    playback = opened("load")
    playback.go_to_instance(20)
    assert playback.finish_seek()
    first = next(n for n, e in enumerate(entries) if getattr(e.event, "instance", None) == 20)
    assert playback.position == first
    playback.go_to_instance(9_999)
    assert not playback.finish_seek()
    assert playback.missed == "instance 9,999"
    assert playback.position == first


def test_a_time_is_found_at_the_last_event_that_had_happened_by_then() -> None:
    entries = entries_of("two_primaries")
    playback = opened("two_primaries")
    playback.go_to_time(1.0)
    assert playback.finish_seek()
    assert playback.place.entry.t <= 1.0 < entries[playback.position + 1].t


@pytest.mark.slow
@pytest.mark.parametrize("name", ["gap", "two_primaries"])
def test_milestones_are_turns_and_the_votes_that_choose(name: str) -> None:
    entries = entries_of(name)
    playback = opened(name)
    expected = [0]
    view = ClusterView()
    for position, entry in enumerate(entries):
        chosen = view.chosen_count
        view.apply(entry)
        if is_turn(entry) or view.chosen_count > chosen:
            expected.append(position)
    if expected[-1] < len(entries) - 1:
        expected.append(len(entries) - 1)
    seen = [*_walk(playback, 1, len(expected))]
    assert [0, *seen] == expected
    back = [*_walk(playback, -1, len(expected))]
    assert [*reversed(back)] == expected[:-1]


def _walk(playback: Cursor, step: int, limit: int) -> Iterator[int]:
    for _ in range(limit - 1):
        playback.go_to_milestone(step)
        playback.finish_seek()
        yield playback.position


def test_a_trace_without_a_violation_has_none_to_go_to() -> None:
    playback = opened("fresh")
    playback.go_to_violation()
    assert not playback.finish_seek()
    assert playback.missed == "violation"
    assert playback.index.violation is None


def test_a_recorded_violation_counts_if_no_other_is_found() -> None:
    entries = entries_of("fresh")
    claim = Violation("a rule of theirs", (3, 4), "something happened")
    reported = Entry(entries[-1].seq + 1, entries[-1].t, "checker", claim)
    playback = cursor_over(MemorySource([*entries, reported]))
    playback.go_to_violation()
    assert playback.finish_seek()
    assert playback.place.entry == reported
    assert playback.index.explanation[0] == "Violated: a rule of theirs."


def test_work_is_done_in_parts_the_goal_first(tmp_path: Path) -> None:
    playback = opened("load")
    playback.go_to_event(900)
    parts = 0
    while playback.target is not None:
        assert playback.work(50)
        parts += 1
    assert parts > 900 / 50
    assert playback.place.entry.seq == 900
    while playback.work(500):
        pass
    assert playback.is_indexed


def test_events_that_are_unknown_here_are_stepped_over(tmp_path: Path) -> None:
    entries = entries_of("fresh")[:6]
    entries[3:] = [replace(entry, seq=entry.seq + 1) for entry in entries[3:]]
    lines = [to_line(entry) for entry in entries]
    lines.insert(3, b'{"seq": 3, "t": 0, "node": "A1", "event": "danced"}\n')
    path = tmp_path / "t.jsonl"
    path.write_bytes(b"".join(lines))
    playback = cursor_over(TraceFile(path))
    seen = []
    while playback.step():
        seen.append(playback.place.entry)
    assert seen == entries[1:]
    while playback.back():
        seen.pop()
        assert playback.place.entry == (seen[-1] if seen else entries[0])
    assert seen == []


def test_a_damaged_trace_opens_up_to_the_damage(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tracefile, "GROWING_SECONDS", 0)
    entries = entries_of("fresh")[:20]
    path = tmp_path / "t.jsonl"
    path.write_bytes(b"".join(map(to_line, entries)) + b'{"seq": no\n' + to_line(entries[-1]))
    playback = cursor_over(TraceFile(path))
    playback.go_to_end()
    assert playback.finish_seek()
    assert playback.position == playback.count == 19
    assert playback.damage.startswith("damaged at line 21: not JSON")


def test_entries_appended_to_an_open_trace_are_found(tmp_path: Path) -> None:
    entries = entries_of("fresh")
    path = tmp_path / "t.jsonl"
    path.write_bytes(b"".join(map(to_line, entries[:20])))
    playback = cursor_over(TraceFile(path))
    playback.go_to_end()
    playback.finish_seek()
    assert playback.position == 19
    assert not playback.step()
    with path.open("ab") as file:
        file.write(b"".join(map(to_line, entries[20:30])) + to_line(entries[30])[:9])
    playback.go_to_end()
    playback.finish_seek()
    assert_cursor_at(playback, entries, 29)
    assert playback.damage == ""
    playback.back()
    assert_cursor_at(playback, entries, 28)


@pytest.mark.slow
@pytest.mark.parametrize("jump", [Cursor.go_home, Cursor.go_to_end])
def test_a_far_jump_frees_the_state_that_it_leaves(jump: Callable[[Cursor], None]) -> None:
    entries = entries_of("adversarial")
    playback = opened("adversarial")
    playback.go_to_end()
    playback.finish_seek()
    playback.index.checkpoints.wait()
    playback.go_to_event(entries[len(entries) // 2].seq)
    playback.finish_seek()
    left = [weakref.ref(playback.rows())]
    if jump is Cursor.go_home:  # that checkpoint is packed
        left += [weakref.ref(near.load().view) for _, near in playback._near]
    jump(playback)
    playback.finish_seek()
    playback.rows()
    assert not any(reference() for reference in left)


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("seed", range(4))
def test_seeks_that_are_given_up_leave_the_cursor_where_it_last_stood(seed, monkeypatch):
    checkpoint_by_count(monkeypatch)  # they decide how far an unfinished seek gets
    rng = random.Random(seed)
    entries = entries_of("load")[: 300 + 1_000 * seed]
    playback = cursor_over(MemorySource(entries))
    playback.go_to_end()
    playback.finish_seek()
    returns = 0
    for _ in range(20):
        playback.go_to_event(rng.choice(entries).seq)
        playback.finish_seek()
        stood_at = playback.position
        for _ in range(rng.randint(1, 3)):
            playback.go_to_event(rng.choice([entries[-1], rng.choice(entries)]).seq)
            playback.work(rng.randint(1, 20))
            if playback.target is None:
                stood_at = playback.position
        returns += playback.position != stood_at
        if rng.random() < 0.7:
            playback.cancel_seek()
        else:
            playback.go_to_instance(10**9)
            assert not playback.finish_seek()
        assert_cursor_at(playback, entries, stood_at)
    assert returns >= 5


def test_a_cancelled_seek_forwards_has_not_changed_the_state_that_it_left():
    entries = entries_of("load")
    playback = cursor_over(MemorySource(entries))
    playback.go_to_event(entries[30].seq)
    while playback.position == 0:
        playback.work(20)
    playback.cancel_seek()
    assert_cursor_at(playback, entries, 0)
