"""A copy of a view equals the original and is independent of it."""

from collections import OrderedDict, deque
from typing import Any

import pytest

from paxos_engine.roles.events import Applied, Entry, GapFilled, GapFound, Header
from paxos_engine.roles.values import NOOP, Command
from paxos_engine.trace.recording.reader import read_trace
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.gaplog import GapLog
from tests.bundled_scenarios import played
from tests.recorded_traces import TRACES
from tests.trace.contents import contents

NAMES = sorted(path.stem for path in TRACES.glob("*.jsonl"))


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("name", NAMES)
def test_a_copy_goes_on_as_the_original_would_have_and_leaves_it_alone(name: str) -> None:
    entries = list(read_trace(TRACES / f"{name}.jsonl"))
    for part in (0.3, 0.7):
        cut = int(len(entries) * part)
        whole = ClusterView()
        early = ClusterView()
        original = ClusterView()
        whole.apply_all(entries)
        early.apply_all(entries[:cut])
        original.apply_all(entries[:cut])
        copy = original.copy()
        assert contents(copy) == contents(original)
        copy.apply_all(entries[cut:])
        assert contents(copy) == contents(whole)
        assert contents(original) == contents(early)


@pytest.mark.slow
def test_the_recorded_traces_fill_every_table_of_a_view() -> None:
    """Then a table that `copy` forgot would be seen above."""
    filled: set[str] = set()
    for name in NAMES:
        view = ClusterView()
        for number, entry in enumerate(read_trace(TRACES / f"{name}.jsonl")):
            view.apply(entry)
            if number % 20 == 0:
                filled |= {name for name in _tables(view) if len(_tables(view)[name])}
    missing = {
        "_gaps._closed",
        "_gaps.unlisted",  # see test_holes.py
        "_gaps._unlisted_at",  # see test_gap_ranges.py
        "matrix.duplicates",
        "matrix.early",
        "matrix.conflicts",
    }  # which the next tests have
    assert set(_tables(ClusterView())) - filled == missing


def test_a_gap_that_ended_in_passing_is_the_same_line_in_every_table_of_a_copy() -> None:
    gaps = GapLog()
    gaps.on_found(1.0, "L1", GapFound(3, "takeover"))
    gaps.close("L1", 3, "learned")
    copy = gaps.copy()
    copy.on_filled(2.0, "L1", GapFilled(3, "takeover", "no-op", NOOP))
    assert [line.outcome for line in copy.lines] == ["no-op"]
    assert [line.outcome for line in gaps.lines] == ["learned"]


def test_a_command_that_is_chosen_again_is_so_in_the_copy_alone() -> None:
    original = ClusterView()
    header = Header(("A1",), ("L1",), (1, 1), "multi", 0, {})
    original.apply(Entry(0, 0.0, "cluster", header))
    x = Command("C1", 1, "x")
    y = Command("C1", 2, "y")
    original.apply(Entry(1, 0.1, "L1", Applied(3, x, "ok", "", duplicate_of=1, more=True)))
    copy = original.copy()
    copy.apply(Entry(2, 0.2, "L1", Applied(3, y, "ok", "", duplicate_of=2)))
    assert copy.done_before(3) == {x: 1, y: 2}
    assert original.done_before(3) == {x: 1}


def test_a_command_that_is_too_early_is_so_in_the_copy_alone() -> None:
    original = ClusterView()
    original.apply(Entry(0, 0.0, "cluster", Header(("A1",), ("L1",), (1, 1), "multi", 0, {})))
    x = Command("C1", 2, "x")
    y = Command("C1", 3, "y")
    original.apply(Entry(1, 0.1, "L1", Applied(3, x, "", "", more=True, early=True)))
    copy = original.copy()
    copy.apply(Entry(2, 0.2, "L1", Applied(3, y, "", "", early=True)))
    assert (original.chosen_early(3), copy.chosen_early(3)) == ({x}, {x, y})


def _tables(view: ClusterView) -> dict[str, Any]:
    holders = {"": view, "matrix.": view.matrix, "messages.": view.messages, "_gaps.": view._gaps}
    return {
        prefix + name: table
        for prefix, holder in holders.items()
        for name, table in vars(holder).items()
        if isinstance(table, dict | deque | set | list | OrderedDict)
    }


def test_two_values_that_are_chosen_for_one_instance_are_both_there_and_only_from_then_on() -> None:
    view = ClusterView()
    early = ClusterView()
    for entry in played("S04", wrong=True).entries:
        view.apply(entry)
        if len(view.chosen_values(3)) == 1:
            early = view.copy()
    assert [str(number) for number, _ in view.chosen_values(3)] == ["1.L1", "2.L2"]
    assert len(early.chosen_values(3)) == 1
    assert view.copy().chosen_values(3) == view.chosen_values(3)
