"""What a node has of the instances comes from its own events, and never from those of others."""

import pytest

from paxos_engine import CellState
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted, Heartbeat
from paxos_engine.roles.values import NOOP
from paxos_engine.trace.view import holdings
from paxos_engine.trace.view.holdings import Holding, Run, own_cell, own_value, runs_of, split
from tests.tui.picture.pane_feeder import FIRST, SECOND, PaneFeeder, value_of

CHOSEN, PROPOSED, VOTED, NOTHING, COMPACTED, UNSEEN = Holding


@pytest.fixture
def feeder():
    return PaneFeeder()


def runs(feeder, name):
    return runs_of(feeder.view, feeder.view.nodes[name])


def cells(feeder, name, last):
    node = feeder.view.nodes[name]
    return [own_cell(feeder.view, node, runs(feeder, name), it) for it in range(1, last + 1)]


def states(feeder, name, last):
    return [cell.state.value for cell in cells(feeder, name, last)]


def test_votes_are_told_apart_by_number_and_end_with_the_last(feeder):
    feeder.choose(*range(1, 10))
    feeder.vote("A1", 2, 3, 5)
    feeder.vote("A1", 6, 7, number=SECOND)
    assert runs(feeder, "A1") == [
        Run(1, 1, NOTHING),
        Run(2, 3, VOTED, FIRST),
        Run(4, 4, NOTHING),
        Run(5, 5, VOTED, FIRST),
        Run(6, 7, VOTED, SECOND),
    ]
    assert runs(feeder, "L1") == []


def test_only_the_votes_since_the_last_sync_are_not_synced(feeder):
    feeder.vote("A1", 1, 2, 5)
    feeder.vote("A1", 3, 4, is_synced=False)
    feeder.learn("L1", 1)
    feeder.learn("L1", 2, 3, is_synced=False)
    assert runs(feeder, "A1") == [
        Run(1, 2, VOTED, FIRST),
        Run(3, 4, VOTED, FIRST, unsynced=2),
        Run(5, 5, VOTED, FIRST),
    ]
    assert runs(feeder, "L1") == [Run(1, 3, CHOSEN)], "a chosen value needs no sync"


def test_compaction_takes_votes_whether_or_not_they_were_synced(feeder):
    feeder.vote("A1", 1, 3, 4)
    feeder.vote("A1", 2, is_synced=False)
    feeder.emit("A1", ev.Dropped(2))
    assert runs(feeder, "A1") == [Run(1, 2, COMPACTED), Run(3, 4, VOTED, FIRST)]
    assert states(feeder, "A1", 3) == ["compacted", "compacted", "accepted"]


def test_votes_that_a_restart_has_lost_are_gone_until_they_are_cast_again(feeder):
    feeder.vote("A1", 1, 2, 3, 4)
    feeder.emit("A1", ev.Crashed("crash", ""), ev.Restarted(None, 0, 0, feeder.seq))
    feeder.vote("A1", 3)
    assert runs(feeder, "A1") == [Run(1, 2, NOTHING), Run(3, 3, VOTED, FIRST)]
    assert states(feeder, "A1", 4) == ["empty", "empty", "accepted", "empty"]


def test_a_leader_knows_no_ops_and_values_of_any_number_alike(feeder):
    feeder.learn("L1", 1)
    feeder.emit("L1", ev.Learned(2, SECOND, NOOP, "votes"))
    assert runs(feeder, "L1") == [Run(1, 2, CHOSEN)]


def test_proposals_are_told_apart_by_the_votes_that_have_reached_the_leader(feeder):
    feeder.lead()
    feeder.propose("L2", 1, 2, 3, 4)
    feeder.choose(1, 2, 3, 4)
    feeder.send("A2", Accepted(FIRST, ((1, 3),)), "L2")
    feeder.send("A3", Accepted(FIRST, ((1, 2),)), "L2")
    assert runs(feeder, "L2") == [
        Run(1, 2, PROPOSED, FIRST, votes=2),
        Run(3, 3, PROPOSED, FIRST, votes=1),
        Run(4, 4, PROPOSED, FIRST, votes=0),
    ]


def test_a_trace_without_messages_tells_no_count_of_votes():
    feeder = PaneFeeder(level="protocol")
    feeder.lead()
    feeder.propose("L2", 1, 2)
    assert runs(feeder, "L2") == [Run(1, 2, PROPOSED, FIRST, votes=None)]


def test_a_proposal_counts_only_while_its_leader_leads_under_that_number(feeder):
    later = FIRST._replace(round=3)
    feeder.lead()
    feeder.propose("L2", 1)
    feeder.emit("L2", ev.Yielded(SECOND, ""))
    assert runs(feeder, "L2") == []
    feeder.lead("L2", later)
    feeder.propose("L2", 2, number=later)
    hole, proposal = runs(feeder, "L2")
    assert (hole, proposal) == (Run(1, 1, NOTHING), Run(2, 2, PROPOSED, later, votes=0))
    assert own_value(feeder.view, feeder.view.nodes["L2"], hole) is None
    assert states(feeder, "L2", 3) == ["gap", "proposed", "empty"]


def test_what_came_with_a_snapshot_is_known_to_be_chosen(feeder):
    feeder.learn("L1", 1)
    feeder.emit("L1", ev.Applied(1, value_of(1), "", ""))
    feeder.learn("L1", 3, 8)
    feeder.emit("L1", ev.SnapshotMade("installed", 5, "", 0, mark=feeder.seq))
    assert runs(feeder, "L1") == [Run(1, 5, CHOSEN), Run(6, 7, NOTHING), Run(8, 8, CHOSEN)]


def test_a_power_cut_takes_a_snapshot_that_was_not_synced(feeder):
    feeder.emit("L1", ev.SnapshotMade("installed", 5, "", 0, mark=1))
    feeder.learn("L1", 6, is_synced=False)
    feeder.emit("L2", ev.SnapshotMade("installed", 9, "", 0, mark=1))
    assert runs(feeder, "L1") == [Run(1, 6, CHOSEN)]
    assert runs(feeder, "L2") == [Run(1, 9, CHOSEN)]
    feeder.emit("L1", ev.Crashed("power cut", ""))
    assert runs(feeder, "L1") == []


def test_a_power_cut_takes_what_a_leader_has_applied_since_its_last_sync(feeder):
    for instance in (1, 2):
        feeder.sync("L1")
        feeder.learn("L1", instance, is_synced=False)
        feeder.emit("L1", ev.Applied(instance, value_of(instance), "", ""))
    feeder.emit("L1", ev.Crashed("power cut", ""))
    assert runs(feeder, "L1") == [Run(1, 1, CHOSEN)]


def test_a_node_has_no_value_that_a_snapshot_or_a_compaction_covers(feeder):
    feeder.learn("L1", 1, 2, 3)
    feeder.learn("L2", 1, 2, 3)
    feeder.emit("L1", ev.SnapshotMade("taken", 2, "", 0))
    feeder.emit("L2", ev.Dropped(2))
    for leader in feeder.view.leaders:
        values = [own_value(feeder.view, leader, Run(it, it, CHOSEN)) for it in (2, 3, 4)]
        assert values == [None, value_of(3), None]


def test_a_leader_s_own_proposal_is_not_taken_for_the_value_that_it_has_learned_unseen(feeder):
    feeder.propose("L2", 1)
    feeder.miss_events()
    feeder.send("L2", Heartbeat(FIRST, 1), "A1")
    (chosen,) = runs(feeder, "L2")
    assert chosen == Run(1, 1, CHOSEN)
    assert own_value(feeder.view, feeder.view.nodes["L2"], chosen) is None


def test_the_older_of_too_many_runs_are_counted(feeder, monkeypatch):
    monkeypatch.setattr(holdings, "MAX_RUNS", 3)
    feeder.vote("A1", 1, 2, 4, 6, 8)
    feeder.vote("A1", 2, is_synced=False)
    counted, *told_apart = runs(feeder, "A1")
    assert counted == Run(1, 5, VOTED, lacking=2, unsynced=1)
    assert told_apart == [Run(6, 6, VOTED, FIRST), Run(7, 7, NOTHING), Run(8, 8, VOTED, FIRST)]
    assert states(feeder, "A1", 4) == ["accepted", "accepted", "empty", "accepted"]


def test_the_holes_of_a_count_stay_apart_from_what_is_applied(feeder, monkeypatch):
    monkeypatch.setattr(holdings, "MAX_RUNS", 1)
    feeder.learn("L1", 1, 3, 5)
    feeder.emit("L1", ev.Applied(1, value_of(1), "", ""))
    assert runs(feeder, "L1")[:2] == [Run(1, 1, CHOSEN), Run(2, 4, CHOSEN, lacking=2)]


def test_a_count_of_chosen_values_leaves_out_proposals(feeder, monkeypatch):
    monkeypatch.setattr(holdings, "MAX_RUNS", 1)
    feeder.lead()
    feeder.propose("L2", 2)
    feeder.learn("L2", 1, 3, 5)
    assert runs(feeder, "L2") == [Run(1, 4, CHOSEN, lacking=2), Run(5, 5, CHOSEN)]


def test_a_snapshot_brings_what_a_count_lacks(feeder, monkeypatch):
    monkeypatch.setattr(holdings, "MAX_RUNS", 1)
    feeder.learn("L1", 1, 5)
    feeder.emit("L1", ev.SnapshotMade("installed", 5, "", 0, mark=feeder.seq))
    assert runs(feeder, "L1") == [Run(1, 5, CHOSEN)]


def test_votes_in_evicted_instances_are_counted_even_if_they_have_lost():
    feeder = PaneFeeder(kept=2)
    feeder.emit("A1", ev.AcceptedValue(2, FIRST._replace(rank=1), NOOP, feeder.seq))
    feeder.vote("A1", 1, 4)
    feeder.choose(1, 2, 3, 4)
    feeder.vote("A2", 7)
    feeder.vote("A1", 6)
    feeder.learn("L1", 7)
    assert feeder.view.matrix.oldest == 5
    assert runs(feeder, "A1") == [
        Run(1, 4, VOTED, lacking=1),
        Run(5, 5, NOTHING),
        Run(6, 6, VOTED, FIRST),
    ]
    assert runs(feeder, "A3") == [Run(1, 4, VOTED)]
    assert runs(feeder, "L1") == [Run(1, 6, NOTHING), Run(7, 7, CHOSEN)]
    feeder.emit("A1", ev.Dropped(3))
    assert runs(feeder, "A1")[:2] == [Run(1, 3, COMPACTED), Run(4, 4, VOTED)]


def test_after_missed_events_no_absence_is_certain_and_a_vote_may_be_old(feeder):
    feeder.choose(1, 2, 3, 4)
    feeder.vote("A1", 2)
    feeder.learn("L1", 2)
    feeder.miss_events()
    stale = Run(2, 2, VOTED, FIRST, is_stale=True)
    assert runs(feeder, "A1") == [Run(1, 1, UNSEEN), stale, Run(3, 4, UNSEEN)]
    assert runs(feeder, "L1") == [Run(1, 1, UNSEEN), Run(2, 2, CHOSEN), Run(3, 4, UNSEEN)]
    assert states(feeder, "A1", 3) == ["not seen", "accepted", "not seen"]


def test_instances_that_begin_after_the_missed_events_are_certain(feeder):
    feeder.vote("A1", 1)
    feeder.miss_events()
    feeder.emit("C1", ev.Submitted("C1", 2, value_of(2)))
    feeder.propose("L2", 2)
    feeder.vote("A1", 2)
    feeder.vote("A2", 3)
    assert runs(feeder, "A1") == [Run(1, 1, VOTED, FIRST, is_stale=True), Run(2, 2, VOTED, FIRST)]
    assert runs(feeder, "A2") == [Run(1, 1, UNSEEN), Run(2, 2, NOTHING), Run(3, 3, VOTED, FIRST)]
    assert runs(feeder, "A3") == [Run(1, 1, UNSEEN)]
    feeder.emit("L1", ev.Restarted(None, 0, 3, 1))
    assert runs(feeder, "A1")[1:] == [Run(2, 2, VOTED, FIRST), Run(3, 3, UNSEEN)]


def test_a_count_with_holes_is_not_certain_after_missed_events(feeder, monkeypatch):
    monkeypatch.setattr(holdings, "MAX_RUNS", 1)
    feeder.learn("L1", 1, 3)
    feeder.miss_events()
    assert runs(feeder, "L1") == [Run(1, 2, UNSEEN), Run(3, 3, CHOSEN)]


def test_a_heartbeat_tells_what_its_leader_has_learned_unseen(feeder):
    feeder.miss_events()
    feeder.send("L2", Heartbeat(FIRST, 6), "A1")
    assert runs(feeder, "L2") == [Run(1, 6, CHOSEN)]
    feeder.emit("L2", ev.SnapshotMade("taken", 8, "", 0))
    feeder.send("L2", Heartbeat(FIRST, 7), "A1")
    assert runs(feeder, "L2") == [Run(1, 8, CHOSEN)], "a late heartbeat takes nothing back"


def test_a_wiped_node_has_nothing_whatever_was_missed(feeder):
    feeder.vote("A1", 1, 2)
    feeder.miss_events()
    feeder.emit("A1", ev.Crashed("wipe", ""))
    assert runs(feeder, "A1") == []


def test_votes_from_before_the_trace_are_not_seen_but_a_leader_says_what_it_has(feeder):
    feeder.emit("L1", ev.Restarted(None, 0, 3, 1))
    assert runs(feeder, "A1") == [Run(1, 3, UNSEEN)]
    feeder.vote("A3", 1)
    assert runs(feeder, "A3") == [Run(1, 1, VOTED, FIRST), Run(2, 3, UNSEEN)]
    feeder.vote("A4", 3)
    assert runs(feeder, "A4") == [Run(1, 2, UNSEEN), Run(3, 3, VOTED, FIRST)]
    feeder.vote("A1", 3, 5)
    feeder.vote("A2", 5)
    last = [Run(4, 4, NOTHING), Run(5, 5, VOTED, FIRST)]
    assert runs(feeder, "A1") == [Run(1, 2, UNSEEN), Run(3, 3, VOTED, FIRST), *last]
    assert runs(feeder, "A2") == [Run(1, 3, UNSEEN), *last]
    assert runs(feeder, "L1") == [Run(1, 3, CHOSEN)]
    assert runs(feeder, "L2") == []


def test_the_full_list_of_an_acceptor_never_says_chosen(feeder):
    feeder.choose(1, 3)
    feeder.promise("A3")
    assert feeder.view.cell("A2", 1).state is CellState.CHOSEN
    assert states(feeder, "A2", 4) == ["accepted", "empty", "accepted", "empty"]
    assert states(feeder, "A3", 2) == ["accepted", "promised"]
    assert cells(feeder, "A2", 1) == [(CellState.ACCEPTED, FIRST, value_of(1))]


def test_the_full_list_of_a_leader_has_gaps_only_below_what_it_knows(feeder):
    feeder.choose(1, 2, 3, 4)
    feeder.learn("L1", 2)
    assert states(feeder, "L1", 4) == ["gap", "chosen", "empty", "empty"]


def test_a_split_keeps_what_a_run_says_of_each_instance():
    whole = Run(2, 6, VOTED, FIRST, unsynced=5, is_stale=True)
    assert split([whole], [1, 2, 3, 6, 7]) == [
        whole._replace(first=2, last=2, unsynced=1),
        whole._replace(first=3, last=5, unsynced=3),
        whole._replace(first=6, last=6, unsynced=1),
    ]


@pytest.mark.parametrize("count", [{"lacking": 1}, {"unsynced": 1}])
def test_a_run_that_only_counts_cannot_be_split(count):
    counted = Run(1, 4, VOTED, **count)
    assert split([counted], [3]) == [counted]
