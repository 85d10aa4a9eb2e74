"""What only time shows: long queues, standstills, overdue instances and silent nodes."""

from math import inf, nan

import pytest
from msgspec.structs import replace

from paxos_engine.faults.profiles import MAX_DELAY
from paxos_engine.roles import events as ev
from paxos_engine.trace.view.incidents.kinds import IncidentKind
from paxos_engine.trace.view.incidents.queueing import LONG_QUEUE_SECONDS, MEMORY_SECONDS, Queueing
from paxos_engine.trace.view.incidents.record import MIN_SILENT_INSTANCES
from tests.trace.incident_runs import (
    LOSSY_NETWORK,
    NUMBER,
    down,
    fail,
    idle,
    led,
    told,
    viewed,
    vote,
)
from tests.tui.activity_runs import RunBuilder
from tests.tui.folding.stretches import view_of

MANY = range(1, 31)


@pytest.mark.parametrize(
    ("wait", "rounded"),
    [(0.02, 0), (nan, 0), (LONG_QUEUE_SECONDS, 0.125), (0.5, 0.5), (0.6, 1), (3, 4)],
)
def test_a_long_wait_in_a_queue_is_rounded_up_to_a_power_of_two(wait, rounded) -> None:
    assert Queueing().with_wait(wait, 10).seconds_at(10) == rounded


def test_an_endless_wait_in_a_foreign_trace_counts_as_the_longest_delay() -> None:
    assert Queueing().with_wait(inf, 10) == Queueing().with_wait(MAX_DELAY, 10)


@pytest.mark.parametrize(("wait", "until"), [(0.5, 10 + MEMORY_SECONDS), (8, 18)])
def test_a_queue_counts_until_the_next_message_could_have_left_it(wait, until) -> None:
    queueing = Queueing().with_wait(wait, 10)
    assert [queueing.seconds_at(now) for now in (until - 0.1, until)] == [wait, 0]


def test_a_shorter_wait_does_not_replace_a_recent_one_and_an_equal_one_renews_it() -> None:
    queueing = Queueing().with_wait(1, 10)
    assert queueing.with_wait(0.5, 11) == queueing
    assert queueing.with_wait(0.5, 20).seconds_at(20) == 0.5
    assert queueing.with_wait(1, 11).seconds_at(10 + MEMORY_SECONDS) == 1


def beating(*times: float) -> RunBuilder:
    """Return a run in which L2 sends heartbeats at these times, and nothing else happens."""
    run = led()
    for t in times:
        run.add(t, "L1", ev.HeartbeatHeard(NUMBER, "L2"))
    return run


def standstills(entries) -> list[tuple[float, float]]:
    incidents = viewed(entries).incidents
    return [(it.start, it.end) for it in incidents if it.kind is IncidentKind.STANDSTILL]


@pytest.mark.parametrize(
    ("beats", "expected"),
    [
        ((0.75, 1, 3), [(1, 3)]),
        ((0.75, 1, 2.9), []),
        ((1, 9), []),
        ((1, 2, 7), [(2, 7)]),
        ((1, 2, 6.9), []),
        ((1, 2, 2.25, 2.5, 5), [(2.5, 5)]),
    ],
)
def test_a_standstill_lasts_two_seconds_and_five_usual_heartbeats(beats, expected) -> None:
    assert standstills(beating(*beats).entries) == expected


def test_a_pause_in_the_trace_is_no_standstill_if_no_primary_is_up() -> None:
    assert not standstills(fail(beating(0.75, 1, 9), 1.1, "L2").entries)


def test_a_script_or_a_trace_without_a_header_shows_no_standstill() -> None:
    entries = beating(0.75, 1, 9).entries
    assert not told(entries, is_scripted=True)
    assert not list(view_of(entries[1:]).incidents)


def test_missing_entries_are_no_standstill() -> None:
    *before, after = beating(0.75, 1, 9).entries
    assert not standstills([*before, replace(after, seq=after.seq + 1)])
    assert not standstills([*before, replace(after, node="trace", event=ev.Skipped(5))])


def test_a_standstill_is_the_cause_of_the_waits_in_it() -> None:
    assert told(beating(0.75, 1).command(1, 5).entries) == [
        "the whole cluster stood still for 5.0 s: commands waited 5.0 s"
    ]


@pytest.mark.parametrize(("now", "overdue", "settled"), [(3, 0, 0), (4, 3, 2)])
def test_an_instance_is_overdue_or_settled_after_two_seconds(now, overdue, settled) -> None:
    run = vote(vote(led(), 1.2, [1, 2]), 1.2, [3], "A1")
    progress = viewed(idle(run, 1, now).entries).incidents.progress
    assert (progress.overdue_up_to, progress.settled_up_to) == (overdue, settled)


def silent(run: RunBuilder, until: int = 5) -> list[str]:
    incidents = viewed(idle(run, 1, until).entries).incidents.current
    return [node for it in incidents if it.kind is IncidentKind.SILENT for node in it.nodes]


@pytest.mark.parametrize(("missed", "nodes"), [(-1, []), (1, ["L1", "A3"])])
def test_a_node_is_silent_only_if_it_misses_many_instances_in_a_row(missed, nodes) -> None:
    instances = range(1, MIN_SILENT_INSTANCES + missed + 1)
    assert silent(vote(led(), 1, instances, "L2 A1 A2")) == nodes


def test_a_node_is_not_silent_while_its_messages_may_be_under_way() -> None:
    assert silent(vote(led(), 4.2, MANY, "L2 A1 A2")) == []


@pytest.mark.parametrize(
    ("plan", "nodes"),
    [
        (LOSSY_NETWORK, []),
        ({"cuts": [["L1", "A1"]]}, []),
        ({"groups": [["C1"]]}, ["A3"]),
        ({"groups": [["A3"]]}, []),
    ],
)
def test_a_node_is_not_silent_if_the_network_may_be_to_blame(plan, nodes) -> None:
    assert silent(vote(led().plan(0.5, **plan), 1, MANY, "L2 A1 A2")) == nodes


@pytest.mark.parametrize(("failed", "nodes"), [("A3", ["L1"]), ("L2", ["A3"]), ("L1 A3", [])])
def test_a_failure_excuses_its_node_and_that_of_a_leader_all_leaders(failed, nodes) -> None:
    assert silent(fail(vote(led(), 1, MANY, "L2 A1 A2"), 1, failed)) == nodes


@pytest.mark.parametrize("plan", [{"groups": [["L1", "A3"]]}, LOSSY_NETWORK])
def test_a_silence_ends_when_any_fault_may_explain_it(plan) -> None:
    run = fail(vote(led(), 1, MANY, "L2 A1 A2"), 1, "C1")
    assert silent(run) == ["L1", "A3"]
    assert silent(run.plan(5.2, **plan)) == []


def test_a_leader_that_is_catching_up_is_not_silent() -> None:
    run = vote(vote(led(), 1, MANY, "L2 A1 A2 A3"), 4.2, [1], "L1")
    assert silent(run.add(4.2, "L1", ev.Applied(1, None, None, ""))) == []


def test_what_a_node_missed_while_it_was_down_is_no_silence() -> None:
    assert silent(vote(down(led(), ("A3", 0.5, 2)), 1, MANY, "L1 L2 A1 A2")) == []


@pytest.mark.parametrize("node", ["L1", "A3"])
def test_a_silence_covers_all_that_was_missed_and_ends_with_any_step(node) -> None:
    others = "L1 L2 A1 A2 A3".replace(node, "")
    run = vote(vote(vote(led(), 0.5, [1, 2]), 1, range(3, 31), others), 5.2, [3], node)
    (silence,) = viewed(idle(run, 1, 6).entries).incidents
    assert (silence.nodes, silence.instances) == ((node,), range(3, 31))
    assert (silence.end, silence.is_partial) == (5.5, True)
