"""One catch-up is one range, which crowds out neither a no-op nor a value that was found."""

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.trace.view import gap_ranges
from paxos_engine.trace.view.gaplog import FILLED
from paxos_tui.console.widgets.gap_pane import GapPane
from paxos_tui.picture.gaps import gap_lines
from tests.trace.gap_events import asks_from, learned, trace, view_of
from tests.trace.view_feeder import N1, X

NO_OP = ev.GapFilled(1, "takeover", "no-op", NOOP)
PAUSE = [ev.TimerRanOut(())] * 30


def fetched(*instances):
    return learned(*instances, source="catch-up")


def catch_up(first, last):
    return [*learned(last + 1), *asks_from(first), *fetched(*range(first, last + 1))]


def found(*instances):
    return [ev.GapFilled(instance, "takeover", "found", X, N1) for instance in instances]


def ranges(*events):
    view = view_of(trace(*events))
    return [(gap.first, gap.last, gap.count, gap.outcome) for gap in view.gap_ranges]


def text_of(parts):
    return " ".join("".join(part.text for part in parts).split())


def pane(events, width, height):
    return [text_of(line) for line in gap_lines(view_of(trace(*events)), width, height, "G")]


def test_a_catch_up_of_any_length_is_one_line_in_the_pane_and_in_the_list():
    events = [NO_OP, *catch_up(2, 1_500)]
    assert "#1 no-op #2 to #1500 L1 fetched ─" in pane(events, 80, 1)[0]
    _, _, row = pane(events, 120, 4)
    assert row.endswith("#2 to #1500 all 1,499 fetched L1 missed them, so it asked another leader")
    table = GapPane("gaps")
    table.load(view_of(trace(*events)))
    assert table.row_count() == 2
    assert text_of(table.row(0, 80)).endswith("L1 #2 to #1500 missed all 1,499 from another leader")


def test_a_catch_up_under_way_has_a_closed_and_an_open_range():
    snapshot = ev.SnapshotMade("installed", 150, "", 1)
    assert ranges(*learned(201), *asks_from(1)) == [(1, 200, 200, "open")]
    assert ranges(*learned(201), *asks_from(1), snapshot) == [
        (1, 150, 150, "covered by a snapshot"),
        (151, 200, 50, "open"),
    ]


def test_a_fetch_is_listed_even_if_the_leader_knew_no_later_instance():
    assert ranges(*learned(1), *fetched(2, 3)) == [(2, 3, 2, "catch-up")]


def test_an_installed_snapshot_lists_just_the_instances_that_the_leader_lacked():
    events = [*learned(1, 2, 5), ev.SnapshotMade("installed", 9, "", 1)]
    assert ranges(*events) == [(3, 9, 6, "covered by a snapshot")]
    assert "#3 to #9 L1 fetched 6" in pane(events, 80, 1)[0]
    second = ev.SnapshotMade("installed", 12, "", 1)
    assert ranges(*events, second) == [(3, 12, 9, "covered by a snapshot")]
    assert ranges(ev.SnapshotMade("taken", 9, "", 1)) == []


@pytest.mark.parametrize(
    ("width", "height", "lists_all"), [(80, 1, True), (50, 1, False), (80, 2, False), (80, 3, True)]
)
def test_the_title_counts_every_kind_and_says_if_some_have_no_room(width, height, lists_all):
    title, *_ = pane([NO_OP, *fetched(2, 3)], width, height)
    assert " 3 filled" in title
    assert ("in all" not in title) == lists_all


def test_scattered_gaps_are_counted_and_a_pause_begins_a_new_range():
    events = [*learned(50), *fetched(1, 9, 5), *PAUSE, *fetched(20, 51)]
    assert ranges(*events) == [(1, 9, 3, "catch-up"), (20, 51, 2, "catch-up")]
    assert "#1 to #9 3 gaps, all fetched" in pane(events, 120, 3)[1]
    assert "#1 to #9 L1 fetched 3 " in pane(events, 80, 1)[0]


def test_what_is_fetched_again_after_a_power_cut_is_another_range():
    once = [*learned(3), *fetched(1, 2)]
    assert ranges(*once, ev.Crashed("power cut", ""), *once) == [(1, 2, 2, "catch-up")] * 2


def test_a_gap_whose_outcome_is_corrected_has_one_range():
    assert ranges(ev.GapFound(1, "takeover"), *learned(1), NO_OP) == [(1, 1, 1, "no-op")]


def test_a_no_op_comes_first_then_the_latest_long_catch_up_then_found_values():
    events = [NO_OP, *found(2, 3), *catch_up(4, 99), *PAUSE, *learned(200), *fetched(150)]
    expected = ["#1", "#4", "#3", "#2", "#150"]
    for rows in range(1, 6):
        shown = {line.split()[1] for line in pane(events, 120, 1 + rows)[1:]}
        assert shown == set(expected[:rows])


def test_fetches_are_dropped_before_an_older_no_op(monkeypatch):
    monkeypatch.setattr(gap_ranges, "MAX_RANGES", 2)
    kept = ranges(NO_OP, *learned(50), *fetched(5), *PAUSE, *fetched(9))
    assert kept == [(1, 1, 1, "no-op"), (9, 9, 1, "catch-up")]


def test_a_copy_keeps_its_ranges_while_the_original_goes_on():
    entries = trace(*learned(201), *asks_from(1), *fetched(*range(1, 101)), *asks_from(101))
    view = view_of(entries[:150])
    copy = view.copy()
    view.apply_all(entries[150:])
    assert copy.gap_ranges == view_of(entries[:150]).gap_ranges
    copy.apply_all(entries[150:])
    assert copy.gap_ranges == view.gap_ranges


@pytest.mark.slow
def test_in_random_runs_the_ranges_agree_with_the_events():
    joined = 0
    for seed in range(60):
        entries = []
        run_plan(generate_plan(seed, new_disks=bool(seed % 2)), [entries.append])
        view = view_of(entries)
        fetches = {
            (entry.node, entry.event.instance)
            for entry in entries
            if isinstance(entry.event, ev.Learned) and entry.event.source == "catch-up"
        }
        filled = [gap for gap in view.gap_ranges if gap.outcome in FILLED]
        assert sum(gap.count for gap in filled) == view.filled_gap_count, seed
        for gap in filled:
            if gap.outcome == "catch-up":
                inside = {(gap.node, instance) for instance in range(gap.first, gap.last + 1)}
                assert {(gap.node, gap.first), (gap.node, gap.last)} <= fetches, seed
                assert gap.count <= len(inside & fetches), seed
                joined += gap.count > 1
    assert joined
