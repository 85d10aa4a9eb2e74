"""The rules for new disks, with tables of several entries and with third disks."""

import pytest

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import AcceptRecord
from paxos_engine.roles.events import Admitted, Dropped, Promised, Refused
from paxos_engine.roles.history.compaction import SnapshotTracker
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import (
    Accept,
    Admit,
    Heartbeat,
    HeartbeatReply,
    Nack,
    Prepare,
    Promise,
    Rejoin,
)
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP
from paxos_engine.roles.new_disks.disks import describe_table, merge_tables
from paxos_engine.roles.new_disks.rejoin import first_record
from paxos_engine.roles.values import NOOP, ProposalNumber
from tests.roles.by_hand import (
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

THIRD_A1 = (("A1", 3),)
LONG_TABLE = (("A1", 2), ("A2", 3), ("A3", 2), ("L2", 4))


def test_a_merge_keeps_the_higher_disk_of_each_node_in_the_order_of_names() -> None:
    one = (("A1", 3), ("A3", 2), ("L2", 2))
    other = (("A1", 2), ("A2", 2), ("A3", 4))
    both = (("A1", 3), ("A2", 2), ("A3", 4), ("L2", 2))
    assert merge_tables(one, other) == merge_tables(other, one) == both
    assert merge_tables((), (("A1", 1),)) == ()
    assert describe_table(THIRD_A1 + NEW_L2) == "disk 3 of A1, disk 2 of L2"


def test_rule_3_a_prepare_only_adds_to_the_table_in_memory_and_on_disk() -> None:
    acceptor = restored("A2", [])
    log = []
    for number, table in ((ONE, THIRD_A1), (TWO, NEW_A1), (TWO, NEW_L2)):
        log += give(acceptor, "L1", Prepare(number, 1, None, 1, table)).records
    for role in (acceptor, restored("A2", log), restored("A2", acceptor.checkpoint())):
        page = sent(give(role, "L1", Prepare(THREE, 1, None, 1)), Promise)["L1"]
        assert page.disks == THIRD_A1 + NEW_L2


def test_rule_3_a_repeated_number_that_names_a_new_disk_is_a_promise_in_the_trace() -> None:
    acceptor = restored("A2", [])
    give(acceptor, "L1", Prepare(TWO, 1, None, 1))
    effects = give(acceptor, "L1", Prepare(TWO, 1, None, 1, NEW_A1))
    assert effects.events == [Promised(TWO, 1, None, (), 0, effects.mark)]


def test_a_second_disk_refuses_the_prepare_that_names_the_third() -> None:
    acceptor = joining("A1")
    give(acceptor, "L1", Admit(ONE, 0, NEW_A1))
    assert sent(give(acceptor, "L1", Prepare(TWO, 1, None, 1, NEW_A1)), Promise)
    assert not give(acceptor, "L1", Prepare(THREE, 1, None, 1, THIRD_A1)).messages


def test_rule_4_promises_that_name_an_earlier_new_disk_are_not_fresh() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(3))
    assert not sent(complete(leader, NEW_A1), Admit)


@pytest.mark.parametrize("order", [1, -1], ids=["late", "early"])
def test_rule_5_the_promise_of_a_second_disk_is_dropped_too(order: int) -> None:
    leader = claiming()
    for acceptor, table in [("A2", THIRD_A1), ("A1", NEW_A1)][::order]:
        give(leader, acceptor, promise(ONE, table))
    assert leader.state is LeaderState.PREPARING


def test_rule_6_late_replies_of_a_lost_disk_never_count_again() -> None:
    tracker = SnapshotTracker("L1", ["L1", "L2"])
    tracker.update("L1", 9)
    tracker.forget("L2", below=TWO)
    tracker.forget("L2")  # as for a repeated `rejoin`
    tracker.on_reply("L2", HeartbeatReply(ONE, ONE, 9))
    assert tracker.compaction_point == 0


def test_rule_7_an_admission_carries_the_disks_of_the_others() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(2))
    assert sent(complete(leader, LONG_TABLE), Admit)["A1"].disks == LONG_TABLE


@pytest.mark.parametrize("floor", [0, 7])
def test_rule_8_the_trace_shows_the_floor_and_the_promise_of_an_admission(floor: int) -> None:
    effects = give(joining("A1"), "L1", Admit(TWO, floor, NEW_A1))
    assert effects.events == [
        Admitted(2, TWO, floor, effects.mark),
        *([Dropped(floor)] if floor else []),
        Promised(TWO, floor + 1, None, (), floor, effects.mark),
    ]


@pytest.mark.parametrize(
    ("round_", "floor"), [(50 * MAX_ROUND_JUMP, 0), (1, 50 * MAX_INSTANCE_JUMP)]
)
def test_an_admission_with_one_implausible_number_is_refused(round_: int, floor: int) -> None:
    effects = give(joining("A1"), "L1", Admit(ProposalNumber(round_, 1), floor, NEW_A1))
    assert ([*map(type, effects.events)], effects.records) == ([Refused], [])


def test_rule_9_an_admitted_leader_keeps_its_disk_number_in_its_log_and_a_checkpoint() -> None:
    leader = joining("L2")
    log = give(leader, "L1", Admit(TWO, 0, NEW_L2)).records
    assert restored("L2", log).disks == restored("L2", leader.checkpoint()).disks == NEW_L2


@pytest.mark.parametrize("name", ["A1", "L2"])
def test_rules_1_and_2_a_third_disk_begins_with_its_number_and_asks_under_it(name: str) -> None:
    role = restored(name, [first_record(name, 3)])
    assert sent(give(role, "L1", Heartbeat(ONE, 0)), Rejoin) == {"L1": Rejoin(3)}
    assert give(role, "L1", Admit(TWO, 0, ((name, 3),))).events[0].disk == 3


def test_rule_3_every_page_carries_the_whole_table_and_not_only_that_of_the_prepare() -> None:
    acceptor = PaxosAcceptor("A2", ["L1"], page_bytes=1)
    acceptor.restore([AcceptRecord(ONE, instance, NOOP) for instance in (1, 2)], 2)
    give(acceptor, "L1", Prepare(TWO, 1, None, 1, NEW_A1 + NEW_L2))
    for cursor in (1, 2):
        page = sent(give(acceptor, "L1", Prepare(THREE, 1, None, cursor, THIRD_A1)), Promise)["L1"]
        assert page.disks == THIRD_A1 + NEW_L2


def test_rule_3_a_prepare_that_is_sent_again_still_names_the_disk() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(2))
    assert sent(leader.tick(0.4), Prepare)["A2"].disks == NEW_A1


def test_rule_8_the_promise_of_an_admission_has_no_end_and_its_table_is_kept_whole() -> None:
    acceptor = joining("A1")
    log = give(acceptor, "L1", Admit(TWO, 7, LONG_TABLE)).records
    for role in (acceptor, restored("A1", log)):
        assert sent(give(role, "L1", Accept(ONE, 99, NOOP, 0)), Nack)
        assert role.disks == LONG_TABLE
