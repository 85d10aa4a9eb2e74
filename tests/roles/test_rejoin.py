"""The nine rules for replacing a disk, as numbered in `roles/new_disks/__init__.py`."""

from typing import Any

import pytest

from paxos_engine.node.node import Node
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import DisksRecord
from paxos_engine.roles.events import PromiseDropped, Refused
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    AcceptedReport,
    Admit,
    CatchUpReply,
    Compacted,
    Heartbeat,
    HeartbeatReply,
    Nack,
    Prepare,
    PreVote,
    Promise,
    Rejoin,
    TakeSnapshot,
)
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.storage.memory import MemoryDisk
from paxos_engine.wire.sim_transport import SimTransport
from tests.roles.by_hand import (
    CONFIG,
    NEW_A1,
    NEW_L2,
    ONE,
    THREE,
    TWO,
    claiming,
    complete,
    give,
    joining,
    primary,
    promise,
    restored,
    sent,
)


def test_rule_1_a_new_disk_has_a_higher_number_and_still_waits_after_a_restart() -> None:
    def ignore(*_: object) -> None:
        pass

    disk = MemoryDisk()
    node = Node(lambda: CONFIG.make("A1", 1), disk, SimTransport("A1", ignore, ignore), ignore)
    with pytest.raises(ValueError, match="A1 is not wiped"):
        node.new_disk(2)
    node.crash("wipe")
    node.new_disk(2)
    node.crash("power cut")
    node.recover()
    assert disk.records() == [DisksRecord(NEW_A1, True)]
    assert restored("A1", node.role.checkpoint()).is_joining
    node.crash("wipe")
    with pytest.raises(ValueError, match="A1 has had disk 2 already"):
        node.new_disk(2)


def test_rule_2_a_joining_acceptor_answers_heartbeats_with_rejoin_and_nothing_else() -> None:
    acceptor = joining("A1")
    for message in (Prepare(ONE, 1, None, 1), Accept(ONE, 1, NOOP, 0), PreVote(ONE)):
        effects = give(acceptor, "L1", message)
        assert (effects.messages, effects.records) == ([], [])
    effects = give(acceptor, "L1", Heartbeat(ONE, 5, 5))
    assert ([out.message for out in effects.messages], effects.records) == ([Rejoin(2)], [])


def test_rule_2_a_joining_leader_learns_and_takes_snapshots_but_never_claims() -> None:
    leader = restored("L2", joining("L2").checkpoint())
    assert sent(give(leader, "L1", Heartbeat(ONE, 0)), Rejoin) == {"L1": Rejoin(2)}
    give(leader, "L1", Accept(ONE, 1, NOOP, 0))
    for acceptor in ("A1", "A2"):
        give(leader, acceptor, Accepted(ONE, ((1, 1),)))
    give(leader, "L1", TakeSnapshot(1))
    assert leader.learner.snapshot_applied == 1
    assert leader.deadline is None
    assert leader.tick(100.0).messages == []


def test_rule_3_the_primary_prepares_a_new_number_that_names_the_disk() -> None:
    prepares = sent(give(primary(), "A1", Rejoin(2)), Prepare)
    assert prepares["A2"] == Prepare(TWO, 1, None, 1, NEW_A1)


def test_rule_3_the_table_is_synced_with_the_promise_and_is_in_every_later_one() -> None:
    acceptor = restored("A2", [])
    effects = give(acceptor, "L1", Prepare(TWO, 1, None, 1, NEW_A1))
    assert [out.after for out in effects.messages] == [len(effects.records)]
    for records in (effects.records, acceptor.checkpoint()):
        later = give(restored("A2", records), "L1", Prepare(THREE, 1, None, 1))
        assert sent(later, Promise) == {"L1": promise(THREE, NEW_A1)}


def test_an_old_disk_refuses_the_prepare_that_names_its_successor() -> None:
    effects = give(restored("A1", []), "L1", Prepare(TWO, 1, None, 1, NEW_A1))
    assert ([*map(type, effects.events)], effects.messages) == ([Refused], [])


def test_no_phase_one_begins_while_too_few_acceptors_answer() -> None:
    leader = claiming()
    for acceptor in ("A1", "A2"):
        give(leader, acceptor, promise(ONE))
    assert give(leader, "A1", Rejoin(2)).messages == []


@pytest.mark.parametrize(("phase1", "phase2"), [(2, 3), (3, 2)])
def test_rule_4_an_admission_needs_the_larger_quorum(phase1: int, phase2: int) -> None:
    leader = primary(ProtocolConfig(acceptors=4, phase1=phase1, phase2=phase2))
    give(leader, "A1", Rejoin(2))
    if phase1 > phase2:
        beat(leader)
        answer(leader, OTHERS[:3])
    assert not sent(complete(leader, NEW_A1), Admit)
    assert sent(give(leader, "A4", promise(TWO, NEW_A1)), Admit) == {"A1": Admit(TWO, 0, NEW_A1)}


def test_rule_4_only_promises_whose_table_names_the_disk_count() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(2))
    assert not sent(complete(leader, ()), Admit)
    assert sent(complete(leader, NEW_A1), Admit)


@pytest.mark.parametrize("old_is_first", [True, False])
def test_rule_5_the_promise_of_a_replaced_disk_is_dropped_and_asked_for_again(
    old_is_first: bool,
) -> None:
    leader = claiming()
    promises = [("A1", promise(ONE, voted=4)), ("A2", promise(ONE, NEW_A1))]
    events = [give(leader, *promise).events for promise in promises[:: 1 if old_is_first else -1]]
    assert events == [[], [PromiseDropped(ONE, "A1", 2)]]
    assert set(sent(leader.tick(10.0), Prepare)) == {"A1", "A3"}
    effects = give(leader, "A1", promise(ONE, NEW_A1))
    assert leader.state is LeaderState.PRIMARY
    assert not sent(effects, Accept), "the report of the old disk is gone too"


def test_rule_5_the_pages_of_two_disks_never_make_one_promise() -> None:
    leader = claiming()
    give(leader, "A2", promise(ONE))
    give(leader, "A1", Promise(ONE, 1, None, 1, 3, False, 0, (AcceptedReport(3, ONE, NOOP),)))
    give(leader, "A1", Promise(ONE, 1, None, 4, None, True, 0, (), NEW_A1))
    assert leader.state is LeaderState.PREPARING
    assert sent(leader.tick(10.0), Prepare)["A1"].cursor == 1


def waiting_for_snapshots() -> Any:
    """Return a primary whose phase 1 for A1 has found a vote in instance 1, now chosen."""
    leader = primary()
    give(leader, "A1", Rejoin(2))
    assert not sent(complete(leader, NEW_A1, voted=1), Admit)
    for acceptor in ("A2", "A3"):
        give(leader, acceptor, Accepted(TWO, ((1, 1),)))
    return leader


def test_rule_6_an_acceptor_is_admitted_once_snapshots_cover_the_floor() -> None:
    leader = waiting_for_snapshots()
    effects = give(leader, "A1", Rejoin(2))
    assert [(out.to, out.message) for out in effects.messages] == [("L2", TakeSnapshot(1))]
    assert leader.learner.snapshot_applied == 1
    give(leader, "L2", HeartbeatReply(TWO, TWO, 1))
    for _ in range(2):
        assert sent(give(leader, "A1", Rejoin(2)), Admit) == {"A1": Admit(TWO, 1, NEW_A1)}


def test_rule_6_the_snapshot_of_a_replaced_disk_does_not_count() -> None:
    leader = waiting_for_snapshots()
    give(leader, "L2", HeartbeatReply(TWO, TWO, 1))
    give(leader, "L2", Rejoin(2))
    assert not sent(give(leader, "A1", Rejoin(2)), Admit)


def test_rule_6_a_late_reply_of_a_replaced_disk_does_not_count() -> None:
    leader = waiting_for_snapshots()
    give(leader, "L2", Rejoin(2))
    complete(leader, NEW_A1 + NEW_L2)
    give(leader, "L2", HeartbeatReply(TWO, TWO, 1))
    assert not sent(give(leader, "A1", Rejoin(2)), Admit)
    give(leader, "L2", HeartbeatReply(THREE, THREE, 1))
    assert sent(give(leader, "A1", Rejoin(2)), Admit)


def test_rule_6_a_leader_that_missed_the_rejoin_forgets_the_snapshot_in_its_next_phase_one() -> (
    None
):
    leader = primary()
    give(leader, "L2", HeartbeatReply(ONE, ONE, 1))
    give(leader, "A1", Rejoin(2))
    complete(leader, NEW_A1 + NEW_L2, voted=1)
    for acceptor in ("A2", "A3"):
        give(leader, acceptor, Accepted(TWO, ((1, 1),)))
    assert not sent(give(leader, "A1", Rejoin(2)), Admit)


def test_rule_6_a_later_phase_one_still_fills_the_log_up_to_the_floor() -> None:
    leader = primary(ProtocolConfig(acceptors=3, pipeline=1))
    give(leader, "A1", Rejoin(2))
    complete(leader, NEW_A1, voted=2)
    give(leader, "L2", Rejoin(2))
    assert sent(complete(leader, NEW_A1 + NEW_L2), Admit)["L2"].floor == 2


@pytest.mark.parametrize("name", ["A1", "L2"])
def test_rule_7_a_node_takes_only_the_admission_for_its_own_disk(name: str) -> None:
    role = joining(name, disk=3)
    for disk in (2, 4):
        assert give(role, "L1", Admit(TWO, 0, ((name, disk),))).records == []
    assert role.is_joining
    give(role, "L1", Admit(TWO, 0, ((name, 3),)))
    assert not role.is_joining
    repeated = give(role, "L1", Admit(THREE, 9, ((name, 3),)))
    assert (repeated.records, repeated.events) == ([], [])


def test_rule_7_a_phase_one_for_an_earlier_disk_does_not_admit_a_later_one() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(2))
    give(leader, "A2", promise(TWO, NEW_A1))
    assert not sent(give(leader, "A3", promise(TWO, (("A1", 3),))), Admit)
    repeated = give(leader, "A1", Rejoin(2))
    assert ([*map(type, repeated.events)], repeated.messages) == ([Refused], [])
    assert sent(give(leader, "A1", Rejoin(3)), Prepare)["A2"].disks == (("A1", 3),)


def test_rule_8_the_acceptor_records_floor_promise_and_table_in_one_step() -> None:
    table = (*NEW_A1, ("A2", 4))
    acceptor = joining("A1")
    effects = give(acceptor, "L1", Admit(TWO, 7, table))
    assert effects.required_mark == effects.mark
    for role in (acceptor, restored("A1", effects.records), restored("A1", acceptor.checkpoint())):
        assert sent(give(role, "L1", Accept(THREE, 7, NOOP, 0)), Compacted)["L1"].up_to == 7
        assert sent(give(role, "L1", Accept(ONE, 8, NOOP, 0)), Nack)["L1"].promised == TWO
        page = sent(give(role, "L1", Prepare(THREE, 1, None, 1)), Promise)["L1"]
        assert (page.compacted, page.disks) == (7, table)


def test_heartbeats_make_the_numbers_of_an_old_cluster_plausible_to_a_new_disk() -> None:
    number = ProposalNumber(50 * MAX_ROUND_JUMP, 1)
    floor = 50 * MAX_INSTANCE_JUMP
    acceptor = joining("A1")
    give(acceptor, "L1", Admit(number, floor, NEW_A1))
    assert acceptor.is_joining
    give(acceptor, "L1", Heartbeat(number, floor))
    give(acceptor, "L1", Admit(number, floor, NEW_A1))
    assert not acceptor.is_joining
    leader = joining("L2")
    give(leader, "L1", Heartbeat(ONE, floor))
    assert leader.learner.admit_instance(floor)


def test_rule_9_a_leader_is_admitted_with_the_history_and_claims_above_that_number() -> None:
    leader = primary()
    give(leader, "L2", Rejoin(2))
    admit = sent(complete(leader, NEW_L2, voted=2), Admit)["L2"]
    admitted = joining("L2")
    written = []
    for instance in (2, 1):  # a log with a hole is not enough
        assert give(admitted, "L1", admit).records == []
        assert sent(give(admitted, "L1", Heartbeat(TWO, 2)), Rejoin)
        written += give(admitted, "L1", CatchUpReply(instance, ((TWO, NOOP),), 2)).records
    effects = give(admitted, "L1", admit)
    assert effects.required_mark == effects.mark, "one sync covers the history too"
    assert restored("L2", written + effects.records).log.applied_up_to == 2
    for role in (admitted, restored("L2", effects.records), restored("L2", admitted.checkpoint())):
        role.election.suspect_at = 0.0
        assert sent(role.tick(0.0), Prepare)["A1"].number == ProposalNumber(3, 2)


def test_rule_6_a_new_primary_forgets_a_replaced_snapshot_before_its_first_heartbeat() -> None:
    leader = claiming()
    give(leader, "L2", Accept(ProposalNumber(0, 2), 1, NOOP, 0))
    for acceptor in ("A1", "A2"):
        give(leader, acceptor, Accepted(ProposalNumber(0, 2), ((1, 1),)))
    leader.take_snapshot(0.0)
    assert leader.learner.snapshot_applied == 1
    leader.snapshot_tracker.update("L2", 1)
    give(leader, "A2", promise(ONE, NEW_L2))
    assert sent(give(leader, "A3", promise(ONE, NEW_L2)), Heartbeat)["A1"].compacted == 0


def test_rule_9_a_log_that_ends_just_below_the_floor_is_not_enough() -> None:
    leader = joining("L2")
    give(leader, "L1", CatchUpReply(1, ((ONE, NOOP),), 1))
    give(leader, "L1", Admit(TWO, 2, NEW_L2))
    assert leader.is_joining


LARGE_PHASE_ONE = ProtocolConfig(acceptors=5, phase1=4, phase2=2)
OTHERS = ("A2", "A3", "A4", "A5")


def beat(leader: Any) -> None:
    assert sent(leader.tick(leader.timers["heartbeat"]), Heartbeat)


def answer(leader: Any, senders: tuple[str, ...], number: ProposalNumber = ONE) -> list[Prepare]:
    """Let the senders answer a heartbeat; return the prepares that A2 gets."""
    replies = [give(leader, sender, HeartbeatReply(number, number)) for sender in senders]
    return [prepares["A2"] for effects in replies if (prepares := sent(effects, Prepare))]


def test_a_larger_phase_one_begins_on_answers_to_a_heartbeat_sent_after_the_rejoin() -> None:
    leader = primary(LARGE_PHASE_ONE)
    assert give(leader, "A1", Rejoin(2)).messages == []
    assert answer(leader, OTHERS) == []
    beat(leader)
    give(leader, "A1", Rejoin(2))
    assert answer(leader, ("A2", "A3", "A4", "A4", "L2")) == []
    assert answer(leader, ("A5",), ProposalNumber(0, 1)) == []
    assert answer(leader, OTHERS[::-1]) == [Prepare(TWO, 1, None, 1, NEW_A1)]
    for acceptor in OTHERS:
        give(leader, acceptor, promise(TWO, NEW_A1))
    beat(leader)
    assert answer(leader, OTHERS, TWO) == [], "one phase 1 serves both requests"


def test_answers_to_different_heartbeats_do_not_add_up() -> None:
    leader = primary(LARGE_PHASE_ONE)
    for senders in (OTHERS[:3], OTHERS[1:]):
        give(leader, "A1", Rejoin(2))
        beat(leader)
        assert answer(leader, senders) == []
    assert leader.phase_one_quorum == 0


def with_a_gap() -> Any:
    leader = primary(LARGE_PHASE_ONE)
    give(leader, "L2", CatchUpReply(2, ((ONE, NOOP),), 0))
    assert leader.log.has_holes
    return leader


@pytest.mark.parametrize("reason", ["gap", "on demand"])
def test_a_gap_does_not_stop_a_primary_that_too_few_answer_for_phase_one(reason: str) -> None:
    leader = with_a_gap()
    for senders in (OTHERS[:3], OTHERS):
        due = leader.timers["gap"]
        effects = leader.tick(due) if reason == "gap" else leader.fill_gaps(0.0)
        assert not sent(effects, Prepare)
        beat(leader)
        assert len(answer(leader, senders)) == (senders == OTHERS)
    assert leader.phase_one_quorum == 4


def test_a_gap_does_not_displace_an_admission() -> None:
    leader = with_a_gap()
    leader.fill_gaps(0.0)
    give(leader, "A1", Rejoin(2))
    leader.fill_gaps(0.0)
    beat(leader)
    assert answer(leader, OTHERS)[0].disks == NEW_A1


def test_a_primary_that_steps_down_or_recovers_begins_no_deferred_phase_one() -> None:
    rival = Heartbeat(ProposalNumber(5, 2), 0)
    for interrupt in (lambda it: give(it, "L2", rival), lambda it: it.start(0.0)):
        leader = primary(LARGE_PHASE_ONE)
        give(leader, "A1", Rejoin(2))
        beat(leader)
        interrupt(leader)
        assert answer(leader, OTHERS) == []
