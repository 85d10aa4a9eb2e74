"""A console that runs for long frees its checkpoints without the garbage collector."""

import gc
from collections.abc import Iterator

import pytest
from rich.segment import Segment
from textual.strip import Strip

from paxos_engine import ClusterView, Ladder, MessageLog
from paxos_tui.console import garbage
from paxos_tui.timeline import index
from paxos_tui.timeline.first_lines import PAGE_SIZE, FirstLines
from paxos_tui.timeline.sources import MemorySource
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.bundled_scenarios import played
from tests.trace.contents import contents

NAME = "S02"
SPACING = 12


@pytest.fixture
def no_collector() -> Iterator[None]:
    gc.disable()
    # Held, so that the counts do not change when a thread of an earlier test drops one.
    earlier = [
        candidate
        for candidate in gc.get_objects()
        if type(candidate) in (ClusterView, Ladder, Strip)
    ]
    yield
    earlier.clear()
    gc.enable()


def alive(kind: type) -> int:
    return sum(type(candidate) is kind for candidate in gc.get_objects())


def indexed(monkeypatch: pytest.MonkeyPatch, name: str, *, wrong: bool = False) -> RecordedTimeline:
    """Return the timeline of a scenario, with a checkpoint every few events."""
    monkeypatch.setattr(index, "CHECKPOINT_SPACING", SPACING)
    monkeypatch.setattr("paxos_engine.journal.throttle.Throttle.may", True)
    timeline = RecordedTimeline(MemorySource(played(name, wrong).entries), name)
    while not timeline.cursor.is_indexed:
        timeline.cursor.index.advance(SPACING)
        timeline.cursor.index.checkpoints.wait()
    return timeline


@pytest.mark.slow
@pytest.mark.usefixtures("no_collector")
def test_few_views_are_alive_after_many_checkpoints(monkeypatch: pytest.MonkeyPatch) -> None:
    played(NAME, False)
    views = alive(ClusterView)
    ladders = alive(Ladder)
    timeline = indexed(monkeypatch, NAME)
    assert timeline.cursor.count > 50 * SPACING
    expected = index.MAX_UNPACKED + 2  # and those of the index and the cursor
    assert (alive(ClusterView) - views, alive(Ladder) - ladders) == (expected, expected)
    del timeline
    assert (alive(ClusterView), alive(Ladder)) == (views, ladders)


@pytest.mark.slow
@pytest.mark.parametrize("wrong", [False, True])
def test_a_packed_checkpoint_continues_as_the_run_did(
    monkeypatch: pytest.MonkeyPatch, wrong: bool
) -> None:
    timeline = indexed(monkeypatch, NAME, wrong=wrong)
    entries = played(NAME, wrong).entries
    whole = ClusterView(past="are seen by going back", kept=index.INSTANCES_KEPT)
    whole.messages = MessageLog(index.MESSAGES_KEPT)
    whole.apply_all(entries)
    packed = [
        checkpoint for _, checkpoint in timeline.cursor.index.checkpoints if checkpoint.is_packed
    ]
    assert len(packed) > 3
    assert bool(timeline.cursor.index.violation) == wrong
    for checkpoint in packed:
        view, ladder = checkpoint.load()
        view.apply_all(entries[checkpoint.place.line :])
        ladder.apply_all(entries[checkpoint.place.line :])
        assert contents(view) == contents(whole)
        assert ladder.rows == timeline.cursor.index.ladder.rows, "with violations found later"


def test_first_lines_keeps_the_first_and_a_copy_forgets_later_ones() -> None:
    lines = FirstLines()
    instances = (1, PAGE_SIZE, 2, 10**15)
    for line, instance in enumerate([*instances, *instances], 2):
        lines.add(instance, line)
    early = lines.copy(3)
    early.add(3, 4)
    assert [*map(lines.get, (*instances, 3))] == [2, 3, 4, 5, None]
    assert [*map(early.get, (*instances, 3))] == [2, 3, None, None, 4]


@pytest.mark.slow
@pytest.mark.usefixtures("no_collector")
def test_a_painted_line_is_freed_without_the_collector(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Strip, "divide", Strip.divide)  # restores it afterwards
    monkeypatch.setattr(gc, "set_threshold", lambda *thresholds: None)
    monkeypatch.setattr(garbage, "MALLOC_OPTIONS", {})
    garbage.configure_process()
    before = alive(Strip)
    line = Strip([Segment("abcd")])
    assert [part.text for part in line.divide([4, 9])] == ["abcd"]
    assert [part.text for part in line.divide(iter([1, 4]))] == ["a", "bcd"]
    del line
    assert alive(Strip) == before


@pytest.fixture
def generations(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The generation of each collection that is asked for."""
    asked: list[int] = []
    monkeypatch.setattr(gc, "collect", lambda generation=2: asked.append(generation))
    return asked


@pytest.mark.parametrize(
    ("quiet_seconds", "live", "size", "is_full"),
    [
        (None, False, garbage.MIN_UNATTENDED_BLOCKS - 1, False),
        (None, False, garbage.MIN_UNATTENDED_BLOCKS, True),
        (garbage.QUIET_SECONDS, False, 120, False),
        (garbage.QUIET_SECONDS, False, 130, True),
        (garbage.QUIET_SECONDS, True, 130, True),
        (1, False, 130, False),
        (1, False, 200, True),
        (1, True, 200, False),
        (1, True, garbage.MIN_UNATTENDED_BLOCKS, True),
    ],
)
def test_a_full_collection_needs_growth_and_waits_for_a_pause_of_the_user(
    generations: list[int], quiet_seconds: float | None, live: bool, size: int, is_full: bool
) -> None:
    now = 0.0
    heap = 100
    collector = garbage.GarbageCollector(lambda: now, lambda: heap)
    if quiet_seconds is not None:
        collector.note_input(live=live)
    now = quiet_seconds or 1.0
    heap = size
    collector.poll()
    now += garbage.YOUNG_SECONDS
    collector.poll()
    assert generations == [2 if is_full else 1, 1]


def test_young_objects_are_collected_sooner_under_load(generations: list[int]) -> None:
    collector = garbage.GarbageCollector(lambda: 0.0, lambda: 100)
    for events in range(0, 10 * garbage.YOUNG_EVENTS + 1, 100):
        collector.poll(events)
    assert generations == [1] * 10


def test_under_load_young_objects_wait_until_the_user_pauses(
    generations: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(gc, "freeze", lambda: generations.append("freeze"))
    monkeypatch.setattr(gc, "unfreeze", lambda: generations.append("unfreeze"))
    now = 0.0
    heap = 100
    collector = garbage.GarbageCollector(lambda: now, lambda: heap)
    collector.note_input(live=True)
    collector.poll(garbage.YOUNG_EVENTS)
    now += garbage.YOUNG_SECONDS
    collector.poll(garbage.YOUNG_EVENTS + 1)
    now = garbage.QUIET_SECONDS
    heap = 130
    collector.poll(3 * garbage.YOUNG_EVENTS)
    assert generations == ["freeze", 1, "unfreeze", 2]


def test_young_objects_are_collected_while_the_user_reads_a_recording(
    generations: list[int],
) -> None:
    collector = garbage.GarbageCollector(lambda: 0.0, lambda: 100)
    collector.note_input(live=False)
    collector.poll(garbage.YOUNG_EVENTS)
    assert generations == [1]


def test_a_held_key_puts_off_a_collection_only_up_to_a_limit(generations: list[int]) -> None:
    now = 0.0
    collector = garbage.GarbageCollector(lambda: now, lambda: 100)
    while not generations:
        now += 0.125
        collector.note_input()
        collector.poll(postpone=True)
        assert now <= garbage.YOUNG_SECONDS + garbage.MAX_POSTPONED_SECONDS
    assert now == garbage.YOUNG_SECONDS + garbage.MAX_POSTPONED_SECONDS


def test_the_search_for_an_event_far_from_a_checkpoint_takes_many_steps(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("paxos_tui.timeline.cursor.SEARCH_ENTRIES", 100)
    entries = played(NAME, False).entries
    cursor = RecordedTimeline(MemorySource(entries), NAME).cursor
    cursor.index.advance(len(entries))
    cursor.go_to_event(1_000)
    for _ in range(10):
        cursor.work(len(entries))
        assert cursor.position == 0
    assert cursor.finish_seek()
    assert cursor.place.entry == entries[1_000]
