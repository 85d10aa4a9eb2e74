"""`ClusterView` of a restarted cluster: history from before the trace began."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import NOOP
from paxos_engine.trace.view.cluster import CellState
from paxos_engine.trace.view.matrix import MIN_INSTANCES_KEPT
from paxos_engine.trace.view.nodeview import MAX_KEYS
from tests.trace.view_feeder import N1, ViewFeeder, X


def test_what_was_applied_before_the_trace_is_not_seen_rather_than_empty(
    feeder: ViewFeeder,
) -> None:
    feeder.emit("L1", ev.Restarted(None, 0, 9, 40, "", "cafe"))
    assert feeder.view.highest_instance == 9
    assert feeder.view.cell("L1", 9).state is CellState.UNSEEN
    assert feeder.view.cell("A1", 9).state is CellState.UNSEEN
    assert feeder.view.cell("L1", 10).state is CellState.EMPTY
    assert feeder.view.nodes["L1"].state_hash == "cafe"
    assert feeder.view.nodes["L1"].applied_up_to == 9


def test_the_end_of_what_disks_held_before_the_trace_is_shown_as_it_was(feeder: ViewFeeder) -> None:
    held = (AcceptedReport(8, N1, X), AcceptedReport(9, N1, NOOP))
    feeder.emit("A1", ev.Restarted(N1, 9, 0, 40, newest=held))
    feeder.emit("L1", ev.Restarted(None, 0, 9, 40, newest=held))
    view = feeder.view
    assert [view.chosen_value(instance) for instance in (7, 8, 9)] == [None, X, NOOP]
    assert view.cell("L1", 7).state is CellState.UNSEEN
    for node in ("A1", "L1"):
        states = [view.cell(node, instance).state for instance in (8, 9)]
        assert states == [CellState.CHOSEN, CellState.NOOP]
    assert view.known_by(9) == 1
    assert view.chosen_count == 0  # no vote of this trace says so


def test_where_a_snapshot_covers_all_that_was_applied_votes_make_nothing_of_it_undecided(
    feeder: ViewFeeder,
) -> None:
    feeder.emit("A1", ev.Restarted(N1, 2, 0, 40, newest=(AcceptedReport(9, N1, X),)))
    feeder.emit("L1", ev.Restarted(None, 0, 9, 40))
    assert feeder.view.before_trace == 9
    assert feeder.view.cell("L1", 9).state is CellState.UNSEEN


def test_a_leader_that_was_behind_when_it_stopped_has_gaps_and_not_nothing(
    feeder: ViewFeeder,
) -> None:
    feeder.emit("L1", ev.Restarted(None, 0, 2, 40))
    feeder.emit("L2", ev.Restarted(None, 0, 9, 40, newest=(AcceptedReport(9, N1, X),)))
    assert feeder.view.cell("L1", 8).state is CellState.UNSEEN
    assert feeder.view.cell("L1", 9).state is CellState.EMPTY
    feeder.vote("A1", 10, N1, X)
    feeder.vote("A2", 10, N1, X)
    assert feeder.view.cell("L1", 9).state is CellState.GAP


def test_what_lies_before_the_trace_is_not_said_to_have_been_dropped_by_it(
    feeder: ViewFeeder,
) -> None:
    far = 10 * MIN_INSTANCES_KEPT
    feeder.emit("L1", ev.Restarted(None, 0, far, 40, newest=(AcceptedReport(far, N1, X),)))
    assert feeder.view.scope == ""
    assert feeder.view.cell("L1", 5).state is CellState.UNSEEN


def test_a_leader_lacks_keys_where_its_state_came_otherwise_than_by_what_is_told(
    feeder: ViewFeeder,
) -> None:
    node = feeder.view.nodes["L1"]
    feeder.emit("L1", ev.SnapshotMade("taken", 1, "abc", 1))
    assert not node.lacks_keys
    feeder.emit("L1", ev.SnapshotMade("installed", 2, "abc", 1))
    assert node.lacks_keys
    other = feeder.view.nodes["L2"]
    other.take_changes((f"k{n}", "v") for n in range(MAX_KEYS))
    assert not other.lacks_keys
    other.take_changes([("one more", "v")])
    assert other.lacks_keys
    assert len(other.items) == MAX_KEYS
