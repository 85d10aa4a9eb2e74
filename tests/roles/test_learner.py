"""A leader's log stays the same through checkpoints, compaction and catching up."""

from itertools import product

import pytest

from paxos_engine.roles.effects import ChosenRecord, SnapshotRecord
from paxos_engine.roles.history.machine import StateMachineError
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.leader_protocol import (
    AcceptSeen,
    PaxosLeaderProtocol,
    PromiseReceived,
    ProposalState,
)
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    AcceptedReport,
    Accepts,
    CatchUpReply,
    CatchUpRequest,
    Heartbeat,
    SnapshotRequest,
)
from paxos_engine.roles.network.coalesce import acknowledgements
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import Command, ProposalNumber
from tests.roles.by_hand import ONE, TWO, give, restored, sent

RIVAL = ProposalNumber(1, 2)


def value(instance: int) -> Command:
    return Command("C1", instance, f"value {instance}")


def compacted_leader():
    """Return L1 with 1 to 6 and 8 chosen, a snapshot of 3, and 1 and 2 dropped."""
    leader = restored("L1", [ChosenRecord(i, RIVAL, value(i)) for i in (1, 2, 3)])
    leader.take_snapshot(0.0)
    for first, last in ((4, 6), (8, 8)):
        entries = tuple((RIVAL, value(i)) for i in range(first, last + 1))
        give(leader, "L2", CatchUpReply(first, entries, 6))
    give(leader, "L2", Heartbeat(RIVAL, 6, 2))
    return leader


def test_each_entry_keeps_its_instance_after_a_compaction() -> None:
    log = compacted_leader().log
    found = {i: log.chosen(i).value for i in range(10) if log.chosen(i)}
    assert found == {i: value(i) for i in (3, 4, 5, 6, 8)}
    assert ([*log.holes()], [report.instance for report in log.newest()]) == ([7], [8, 6, 5, 4, 3])


def test_a_checkpoint_restores_the_snapshot_and_every_entry_after_it() -> None:
    leader = compacted_leader()
    again = restored("L1", leader.checkpoint())
    assert (again.learner.snapshot_applied, again.log.state) == (3, leader.log.state)
    assert [instance for instance, _ in again.log.all_chosen()] == [4, 5, 6, 8]


def test_a_leader_drops_no_more_than_its_own_snapshot_covers() -> None:
    without = restored("L1", [ChosenRecord(1, RIVAL, value(1))])
    for leader, covered in ((compacted_leader(), 3), (without, 0)):
        give(leader, "L2", Heartbeat(RIVAL, 6, 5))
        assert leader.log.compacted == covered


@pytest.mark.parametrize(
    ("first", "last", "expected"), [(3, 4, (3, 4)), (5, 9, (5, 6)), (7, 8, ())]
)
def test_a_peer_gets_the_entries_that_it_asks_for_as_far_as_they_have_no_hole(
    first: int, last: int, expected: tuple[int, ...]
) -> None:
    reply = sent(give(compacted_leader(), "L2", CatchUpRequest(first, last)), CatchUpReply)["L2"]
    assert reply == CatchUpReply(first, tuple((RIVAL, value(i)) for i in expected), 6)


def test_a_peer_that_asks_for_a_dropped_entry_fetches_the_snapshot_instead() -> None:
    reply = sent(give(compacted_leader(), "L2", CatchUpRequest(2, 4)), CatchUpReply)["L2"]
    assert reply == CatchUpReply(2, (), 6, 2)
    assert sent(give(restored("L2", []), "L1", reply), SnapshotRequest)


def test_votes_choose_only_the_instances_that_they_name_under_their_number() -> None:
    leader = restored("L1", [])
    for instance in range(1, 7):
        give(leader, "L2", Accept(RIVAL, instance, value(instance), 0))
    give(leader, "A1", Accepted(RIVAL, ((1, 6),)))
    give(leader, "A2", Accepted(ProposalNumber(2, 2), ((1, 6),)))
    give(leader, "A3", Accepted(RIVAL, ((2, 3), (5, 5))))
    assert [instance for instance, _ in leader.log.all_chosen()] == [2, 3, 5]


def test_acknowledgements_never_move_a_vote_to_another_number_or_instance() -> None:
    for votes in product(product((ONE, TWO), (1, 2, 4)), repeat=3):
        packed = acknowledgements((number, at, at) for number, at in votes)
        ranges = [(decision.number, *ends) for decision in packed for ends in decision.intervals]
        assert [(n, i) for n, low, high in ranges for i in range(low, high + 1)] == [*votes]


def test_a_restart_from_two_snapshots_keeps_each_later_entry_in_its_instance() -> None:
    leader = restored("L1", [])
    log = []
    snapshots = []
    for instance in range(1, 6):
        log += give(leader, "L2", CatchUpReply(instance, ((RIVAL, value(instance)),), 0)).records
        if instance <= 2:
            leader.take_snapshot(0.0)
            snapshots.append(SnapshotRecord(leader.log.snapshot))
    again = restored("L1", [*log, *snapshots])
    assert [*again.log.all_chosen()] == [(i, (RIVAL, value(i))) for i in (3, 4, 5)]


def test_a_snapshot_replaces_the_entries_that_it_covers_and_keeps_those_after_a_hole() -> None:
    log = restored("L2", [ChosenRecord(i, RIVAL, value(i)) for i in (2, 3, 4, 6)]).log
    log.install(compacted_leader().log.snapshot)
    assert ([instance for instance, _ in log.all_chosen()], log.chosen_up_to) == ([4, 6], 4)


def test_a_log_knows_exactly_its_chosen_instances_and_every_hole() -> None:
    log = restored("L1", [ChosenRecord(i, RIVAL, value(i)) for i in (1, 2, 7, 5)]).log
    assert [instance for instance in range(1, 9) if log.knows(instance)] == [1, 2, 5, 7]
    assert ([*log.holes()], log.highest_chosen) == ([3, 4, 6], 7)


def test_a_second_compaction_keeps_each_entry_and_what_was_skipped_in_its_instance() -> None:
    log = compacted_leader().log  # no command has a session, so all are skipped
    log.compact(3)
    assert [row.value for row in log.tail.rows] == [value(i) for i in (4, 5, 6)]
    assert log.tail.skipped == {(4, 0), (5, 0), (6, 0)}


def test_only_a_newer_snapshot_is_installed_and_its_instances_count_as_chosen() -> None:
    ahead = compacted_leader().log
    empty = restored("L2", []).log
    assert [log.install(ahead.snapshot) for log in (ahead, empty, empty)] == [False, True, False]
    assert (ahead.applied_up_to, empty.highest_chosen) == (6, 3)


def test_a_proposal_keeps_its_first_value_and_the_promises_of_its_quorum() -> None:
    proposal = PaxosLeaderProtocol(1, TWO, Quorums.majorities(["A1", "A2", "A3"]))
    for acceptor, number in (("A1", RIVAL), ("A2", ONE)):
        assert proposal.awaits(acceptor)
        proposal.transition(
            PromiseReceived(acceptor, AcceptedReport(1, number, value(number.rank)))
        )
    assert (proposal.propose(value(9)), proposal.highest_report.number) == (value(2), RIVAL)
    for late in (AcceptSeen(value(9)), PromiseReceived("A3", None)):
        assert proposal.transition(late) is ProposalState.ACCEPTING
    assert (proposal.value, [*proposal.promises]) == (value(2), ["A1", "A2"])


def test_a_leader_does_not_start_without_the_snapshot_that_it_cannot_read() -> None:
    with pytest.raises(StateMachineError, match="restore"):
        restored("L1", [SnapshotRecord(Snapshot(3, "00" * 8, b"no snapshot"))])


def test_a_late_vote_or_accept_does_not_hide_the_new_ones_in_its_message() -> None:
    leader = restored("L1", [ChosenRecord(1, RIVAL, value(1))])
    give(leader, "L2", Accepts(RIVAL, 1, (value(1), value(2), value(3)), 0))
    for acceptor in ("A1", "A2"):
        give(leader, acceptor, Accepted(RIVAL, ((1, 1), (3, 3))))
    assert (leader.log.knows(3), [*leader.learner.records]) == (True, [2])
