"""The invariants of replaced disks."""

import pytest

from paxos_engine.checks.history import ApplyOrderCheck
from paxos_engine.checks.new_disks import (
    FRESH,
    NOT_REPLACED,
    SILENT,
    WITH_HISTORY,
    AdmissionCheck,
    AdmittedHistoryCheck,
    ReplacedDiskCheck,
)
from paxos_engine.checks.numbers import ONE_USE, ProposalNumberCheck
from paxos_engine.checks.promises import PromiseCheck
from paxos_engine.roles.events import (
    Admitted,
    Crashed,
    NewDisk,
    Promised,
    Restarted,
    SnapshotMade,
    Synced,
)
from paxos_engine.roles.quorum import Quorums
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.evidence import Evidence
from tests.checks.histories import QUORUMS, History, cmd, n, report, rules

X = cmd("x")


def broken(history: History, quorums: Quorums = QUORUMS) -> set[str]:
    return rules([AdmissionCheck(quorums), ReplacedDiskCheck(), ProposalNumberCheck()], history)


def joining(node: str = "A1") -> History:
    return History().emit(node, NewDisk(2))


def admit(history: History, floor: int = 0) -> History:
    return history.emit("A1", Admitted(2, n(2), floor, 5))


def admitted() -> History:
    return admit(joining().promise("A2", n(2)).promise("A3", n(2)))


def test_a_new_disk_may_not_promise_vote_or_prepare_before_its_admission() -> None:
    assert broken(joining().promise("A1", n(1))) == {SILENT}
    assert broken(joining().vote("A1", n(1), 1, X)) == {SILENT}
    assert broken(joining("L1").prepare("L1", n(1))) == {SILENT}
    assert broken(admitted().promise("A1", n(2)).vote("A1", n(2), 1, X)) == set()


@pytest.mark.parametrize(("mark", "expected"), [(4, {SILENT}), (5, set())])
def test_a_restart_takes_back_an_unsynced_admission(mark: int, expected: set[str]) -> None:
    history = admitted().emit("A1", Restarted(n(2), 0, 0, mark))
    assert broken(history.vote("A1", n(2), 1, X)) == expected


def test_an_admission_needs_the_larger_quorum_of_promises_after_the_new_disk() -> None:
    assert broken(admit(joining().promise("A2", n(2)).promise("A2", n(2)))) == {FRESH}
    early = joining("L2").promise("A2", n(2)).emit("A1", NewDisk(2)).promise("A3", n(2))
    assert broken(admit(early)) == {FRESH}
    assert broken(admitted(), Quorums(("A1", "A2", "A3", "A4"), 2, 3)) == {FRESH}


@pytest.mark.parametrize(("floor", "expected"), [(3, {FRESH}), (4, set())])
def test_the_floor_covers_what_was_reported_or_not_asked(floor: int, expected: set[str]) -> None:
    voted = joining().promise("A2", n(2), reported=(report(4, n(1), X),)).promise("A3", n(2))
    assert broken(admit(voted, floor)) == expected
    not_asked = joining().promise("A2", n(2), first=5).promise("A3", n(2), first=5)
    assert broken(admit(not_asked, floor)) == expected


@pytest.mark.parametrize(("round_", "expected"), [(1, set()), (3, {NOT_REPLACED})])
def test_an_old_promise_counts_only_below_the_admission(round_: int, expected: set[str]) -> None:
    number = n(round_, 2)
    history = History().page("A1", number).emit("A1", NewDisk(2))
    admit(history.promise("A2", n(2)).promise("A3", n(2)))
    assert broken(history.propose("L2", number, 1, X)) == expected


def test_a_number_is_prepared_once_with_each_disk() -> None:
    def prepared_again(renewed: str) -> set[str]:
        history = History().prepare("L1", n(3)).emit(renewed, NewDisk(2)).prepare("L1", n(3))
        return rules([ProposalNumberCheck()], history)

    assert prepared_again("L1") == set()
    assert prepared_again("L2") == {ONE_USE}


@pytest.mark.parametrize("crashes", [("wipe",), ("power cut", "wipe")])
def test_the_marks_of_a_new_disk_do_not_make_lost_writes_durable(crashes: tuple[str, ...]) -> None:
    history = History().emit("A1", Promised(n(3), 1, None, (), 0, 1))
    for kind in crashes:
        history.emit("A1", Crashed(kind, ""))
    history.emit("A1", NewDisk(2)).emit("A1", Synced(1, 1, 0, "memory"))
    history.emit("A1", Restarted(None, 0, 0, 1)).emit("A1", Promised(n(2), 1, None, (), 0, 3))
    assert rules([PromiseCheck()], history) == set()
    assert Evidence(ClusterView(), history.entries).lost == {history.entries[0].seq}


def test_a_disk_that_waits_at_the_start_of_the_trace_is_checked() -> None:
    def waiting() -> History:
        return History().emit("A1", Restarted(n(0), 0, 0, 1, disk=2))

    assert broken(waiting().vote("A1", n(1), 1, X)) == {SILENT}
    assert broken(admit(waiting().prepare("L1", n(2)).promise("A2", n(2)))) == {FRESH}
    assert broken(admit(waiting())) == set()  # its promises may be older than the trace


@pytest.mark.parametrize(
    ("fetched", "has_history", "expected"),
    [(4, True, set()), (3, True, {WITH_HISTORY}), (3, False, set())],
)
def test_a_leader_needs_the_history_up_to_the_floor_unless_0_3_0_admitted_it(
    fetched: int, has_history: bool, expected: set[str]
) -> None:
    history = History().emit("L2", Restarted(None, 0, 9, 1)).emit("L1", Restarted(None, 0, 9, 1))
    history.emit("L1", NewDisk(2)).emit("L1", Restarted(None, 0, 0, 1))
    history.emit("L1", SnapshotMade("installed", fetched, "", 0, 2))
    history.emit("L1", Admitted(2, n(2), 4, 4, has_history))
    applied = ApplyOrderCheck()
    assert rules([applied, AdmittedHistoryCheck(applied)], history) == expected
