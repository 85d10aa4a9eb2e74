"""The checks look at the second vote, interval or number as closely as at the first."""

import pytest

from paxos_engine.checks import agreement as agreement_module
from paxos_engine.checks import proposals
from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import ONE_PER_NUMBER, ONE_VALUE, AgreementChecker
from paxos_engine.checks.compaction import COVERED, CompactionCheck
from paxos_engine.checks.durability import RECORDED, WriteAheadCheck
from paxos_engine.checks.history import ReplyOnceCheck
from paxos_engine.checks.linearizability import check_linearizable
from paxos_engine.checks.numbers import ONE_USE, ProposalNumberCheck
from paxos_engine.checks.outcomes import OutcomeCheck
from paxos_engine.checks.promises import NOT_BELOW, PromiseCheck
from paxos_engine.checks.proposals import NUMBERS_KEPT, QUORUM_PROMISED, ProposalValueCheck
from paxos_engine.checks.restarts import RestartCheck
from paxos_engine.checks.results import RIGHT_RESULT, ReplyResultCheck
from paxos_engine.roles.events import Crashed, Dropped, Header, NewDisk, SnapshotMade, Synced
from paxos_engine.roles.messages import Accepted
from tests.checks.histories import (
    QUORUMS,
    History,
    check_all,
    cmd,
    find_violations,
    n,
    report,
    rules,
)

X = cmd("x")
Y = cmd("y", 2)


def test_votes_from_before_a_decision_still_count_towards_a_second_value() -> None:
    history = History().vote("A3", n(2), 1, Y).choose(1, X).vote("A2", n(2), 1, Y)
    assert rules([AgreementChecker(QUORUMS)], history) == {ONE_VALUE}


def test_every_vote_of_one_sync_counts_in_the_textbook_case() -> None:
    history = History()
    for acceptor in ("A1", "A2"):
        history.vote(acceptor, n(1), 1, X, sync=False).vote(acceptor, n(2), 1, Y)
    assert rules([OutcomeCheck(AgreementChecker(QUORUMS), 2)], history) == {ONE_VALUE}


def test_every_promise_of_one_sync_binds_after_a_restart() -> None:
    history = (
        History().promise("A1", n(1), sync=False).promise("A1", n(3)).restart("A1", n(3), mark=2)
    )
    assert rules([PromiseCheck()], history.vote("A1", n(2), 1, X)) == {NOT_BELOW}


def test_a_vote_below_the_range_of_its_promise_is_a_promise_of_its_own() -> None:
    history = History().promise("A1", n(3), first=5).vote("A1", n(3), 1, X).vote("A1", n(2), 1, X)
    assert rules([PromiseCheck()], history) == {NOT_BELOW}


@pytest.mark.parametrize(("second", "expected"), [(3, set()), (4, {RECORDED})])
def test_every_interval_of_an_acknowledgement_rests_on_votes(second: int, expected) -> None:
    history = History().vote("A1", n(1), 1, X).vote("A1", n(1), 3, Y).vote("A1", n(2), 3, Y)
    history.send("A1", "L1", Accepted(n(1), ((1, 1), (second, second))), after=2)
    tracker = AcceptorTracker()
    assert rules([tracker, WriteAheadCheck(tracker)], history) == expected


def test_every_vote_from_before_the_trace_is_inherited() -> None:
    votes = (report(1, n(1), X), report(2, n(1), Y))
    tracker = AcceptorTracker()
    find_violations(
        [tracker], History().restart("A1", n(1), 2, mark=2).promise("A1", n(2), reported=votes)
    )
    assert (tracker.is_inherited(Y), tracker.inherited_up_to) == (True, 2)


def test_not_even_the_first_instance_is_dropped_without_a_snapshot() -> None:
    history = History().emit("cluster", Header(QUORUMS.acceptors, ("L1",), (2, 2), "multi", 0, {}))
    assert rules([CompactionCheck()], history.emit("A1", Dropped(1))) == {COVERED}


@pytest.mark.parametrize(("rank", "expected"), [(1, set()), (2, {QUORUM_PROMISED})])
def test_a_number_goes_unchecked_only_after_later_ones_of_its_own_leader(
    rank: int, expected
) -> None:
    history = History().prepare("L1", n(1))
    for round_ in range(2, 2 + NUMBERS_KEPT):
        history.prepare(f"L{rank}", n(round_, rank))
    assert rules([ProposalValueCheck(QUORUMS)], history.propose("L1", n(1), 1, X)) == expected


def test_what_a_check_has_evicted_is_not_held_against_a_run(monkeypatch) -> None:
    monkeypatch.setattr(proposals, "MESSAGES_KEPT", 1)
    monkeypatch.setattr(agreement_module, "MAX_RECENT_DECISIONS", 1)
    history = History().submit(X).lead(n(1)).propose("L1", n(1), 1, X).choose(1, X).choose(2, Y)
    agreement = AgreementChecker(QUORUMS)
    checks = [ProposalValueCheck(QUORUMS), agreement, ReplyOnceCheck(agreement)]
    assert rules(checks, history.answer(X, 1)) == set()


def test_a_command_whose_number_is_used_again_may_still_take_effect() -> None:
    read = cmd("get k", 1)
    history = History().submit(cmd("set k 1", 1)).submit(read).answer(read, 2, "1")
    assert check_linearizable(history.entries) is None


def test_the_first_violation_is_explained_with_its_rule_and_all_its_events() -> None:
    history = History().prepare("L1", n(1)).prepare("L1", n(2)).prepare("L1", n(1))
    lines = check_all(history).explanation
    assert "Paxos Made Simple" in lines[0]
    assert [line.split(",")[0] for line in lines[3:]] == ["Event 1", "Event 3"]


def test_a_compacted_value_that_is_evicted_is_taken_to_match_and_a_kept_one_compared(
    monkeypatch,
) -> None:
    monkeypatch.setattr(agreement_module, "MAX_RECENT_DECISIONS", 1)
    history = History().choose(1, X).choose(2, Y)
    agreement = AgreementChecker(QUORUMS)
    for acceptor in QUORUMS.acceptors:
        history.emit(acceptor, Dropped(2))
    find_violations([agreement], history)
    assert [agreement.is_chosen(instance, X) for instance in (1, 2, 3)] == [True, False, None]
    assert agreement.agreed == 2


@pytest.mark.parametrize(("chosen", "other"), [(X, Y), (Y, X)], ids=str)
def test_a_late_vote_for_another_value_is_found_also_if_its_sync_has_more_votes(
    chosen, other
) -> None:
    history = History().vote("A1", n(2), 1, chosen).vote("A2", n(2), 1, chosen)
    history.vote("A3", n(2), 1, other, sync=False).vote("A3", n(2), 2, X)
    agreement = AgreementChecker(QUORUMS)
    assert rules([agreement], history) == {ONE_PER_NUMBER}
    assert (agreement.is_chosen(1, other), agreement.chosen_number(1)) == (False, n(2))


def test_an_instance_is_settled_once_too_few_acceptors_can_vote_in_it() -> None:
    history = History().choose(1, X).choose(2, Y).vote("A3", n(2), 1, Y).vote("A3", n(2), 2, X)
    undecided = []
    for acceptor in ("A1", "A2"):
        agreement = AgreementChecker(QUORUMS)
        find_violations([agreement], history.emit(acceptor, Dropped(2)))
        undecided.append((len(agreement._open), agreement.chosen_number(2)))
    assert undecided == [(2, n(1)), (0, None)]


def test_a_promise_that_is_repeated_for_a_wider_range_binds_all_of_it() -> None:
    history = (
        History().promise("A1", n(1)).promise("A1", n(3), first=5).promise("A1", n(3), first=2)
    )
    assert rules([PromiseCheck()], history.vote("A1", n(2), 3, X)) == {NOT_BELOW}


def test_a_restart_may_find_a_record_that_the_last_sync_did_not_cover() -> None:
    history = History().promise("A1", n(1), sync=False).promise("A1", n(2), sync=False)
    history.emit("A1", Synced(1, 1, 0)).restart("A1", n(2), mark=2)
    tracker = AcceptorTracker()
    assert rules([RestartCheck(tracker), tracker], history) == set()


def test_an_answer_from_before_the_trace_stays_right_after_another_node_restarts() -> None:
    history = History().restart("L1", None, applied=3).restart("A1", n(1)).answer(X, 3)
    assert rules([ReplyResultCheck()], history) == set()


def test_the_first_answer_that_cannot_be_explained_is_blamed_and_not_a_slow_one() -> None:
    slow = cmd("get k", 1)
    write = cmd("set k 1", 2)
    read = cmd("get k", 3)
    history = (
        History().submit(slow).submit(write).answer(write, 1).submit(read).answer(read, 2, "1")
    )
    assert "C1#1" in check_linearizable(history.answer(slow, 3, "never set").entries).text


@pytest.mark.parametrize("order", [1, -1], ids=["first", "last"])
@pytest.mark.parametrize(("result", "expected"), [("1", set()), ("2", {RIGHT_RESULT})])
def test_each_answer_from_a_batch_is_compared_with_its_own_result(
    order: int, result: str, expected
) -> None:
    history = History().apply("L1", 1, Y, result="2", more=True).apply("L1", 1, X, result="1")
    for command, answer in [(X, result), (Y, "2")][::order]:
        history.answer(command, 1, answer)
    assert rules([ReplyResultCheck()], history) == expected


def test_an_unknown_outcome_needs_no_result() -> None:
    assert rules([ReplyResultCheck()], History().answer(X, 5, "expired", "unknown")) == set()


def test_a_new_disk_frees_no_number_of_another_leader() -> None:
    history = History().prepare("L1", n(1)).prepare("L1", n(2)).emit("L2", NewDisk(2))
    assert rules([ProposalNumberCheck()], history.prepare("L1", n(2))) == {ONE_USE}


def test_a_power_cut_frees_every_number_that_was_not_synced() -> None:
    history = History().prepare("L1", n(1)).prepare("L1", n(2)).emit("L1", Crashed("power cut", ""))
    assert rules([ProposalNumberCheck()], history.prepare("L1", n(2))) == set()


def test_the_snapshot_of_one_leader_in_two_covers_not_even_the_first_instance() -> None:
    history = History().emit(
        "cluster", Header(QUORUMS.acceptors, ("L1", "L2"), (2, 2), "multi", 0, {})
    )
    history.emit("L1", SnapshotMade("taken", 5, "", 0))
    assert rules([CompactionCheck()], history.emit("A1", Dropped(1))) == {COVERED}
