"""The invariants of replaced disks, with several votes, promises and disks."""

from paxos_engine.checks import new_disks
from paxos_engine.checks.new_disks import (
    FRESH,
    NOT_REPLACED,
    SILENT,
    AdmissionCheck,
    ReplacedDiskCheck,
)
from paxos_engine.roles.events import Admitted, NewDisk
from tests.checks.histories import QUORUMS, History, cmd, find_violations, n, report, rules

X = cmd("x")


def replace(history: History, disk: int, round_: int) -> History:
    return history.emit("A1", NewDisk(disk)).emit("A1", Admitted(disk, n(round_), 0, 1))


def test_the_floor_covers_the_last_vote_of_every_promise() -> None:
    votes = (report(1, n(1), X), report(4, n(1), X))
    history = History().emit("A1", NewDisk(2)).promise("A2", n(2), sync=False)
    history.promise("A3", n(2), sync=False, reported=votes).emit("A1", Admitted(2, n(2), 3, 1))
    (found,) = find_violations([AdmissionCheck(QUORUMS)], history)
    assert (found.evidence, found.text) == ((1, 2, 3, 4), "A1 joins with floor 3, below #4")


def test_promises_for_single_instances_admit_nobody() -> None:
    history = History().emit("A1", NewDisk(2))
    history.promise("A2", n(2), last=1).promise("A3", n(2), last=1)
    assert rules([AdmissionCheck(QUORUMS)], history.emit("A1", Admitted(2, n(2), 0, 1))) == {FRESH}


def test_every_cited_promise_is_compared_with_every_replacement() -> None:
    history = replace(History(), 2, 1).page("A2", n(5, 2)).page("A1", n(5, 2))
    replace(history, 3, 2).propose("L2", n(5, 2), 1, X)
    assert rules([ReplacedDiskCheck()], history) == {NOT_REPLACED}


def test_the_oldest_promises_are_forgotten_and_the_latest_still_checked(monkeypatch) -> None:
    monkeypatch.setattr(new_disks, "MESSAGES_KEPT", 2)
    history = History().page("A1", n(3, 2)).page("A2", n(4, 2)).page("A1", n(5, 2))
    replace(history, 2, 2).propose("L2", n(3, 2), 1, X)
    assert rules([ReplacedDiskCheck()], history) == set()
    assert rules([ReplacedDiskCheck()], history.propose("L2", n(5, 2), 1, X)) == {NOT_REPLACED}


def test_a_third_disk_is_silent_again_and_so_is_each_of_two_new_disks() -> None:
    again = replace(History(), 2, 1).emit("A1", NewDisk(3))
    two = History().emit("A1", NewDisk(2)).emit("A2", NewDisk(2))
    for history in (again, two):
        assert SILENT in rules([AdmissionCheck(QUORUMS)], history.vote("A1", n(1), 1, X))


def test_the_floor_covers_what_the_acceptors_have_compacted() -> None:
    history = History().emit("A1", NewDisk(2)).promise("A2", n(2)).promise("A3", n(2), compacted=4)
    assert rules([AdmissionCheck(QUORUMS)], history.emit("A1", Admitted(2, n(2), 3, 1))) == {FRESH}


def test_a_later_replacement_does_not_excuse_a_promise_of_the_first_disk() -> None:
    history = replace(replace(History().page("A1", n(5, 2)), 2, 1), 3, 9)
    assert rules([ReplacedDiskCheck()], history.propose("L2", n(5, 2), 1, X)) == {NOT_REPLACED}
