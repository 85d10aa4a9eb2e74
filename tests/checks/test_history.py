"""Learned values were chosen, leaders apply the same log, and replies match that log."""

import pytest

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import digest
from paxos_engine.checks.history import (
    ANSWER_IS_TRUE,
    APPLIED_ONCE,
    IN_ORDER,
    LEARNED_IS_CHOSEN,
    ONE_ANSWER,
    SAME_PREFIX,
    SUBMISSION_ORDER,
    VOTERS_ARE_QUORUM,
    ApplyOrderCheck,
    LearnerCheck,
    ReplyOnceCheck,
)
from paxos_engine.roles.events import Applied, Crashed, Header, Restarted, SnapshotMade
from paxos_engine.roles.values import ORDERED_SESSION, Batch, Command, commands_of, opening_command
from tests.checks.histories import QUORUMS, History, cmd, n, rules

X = cmd("x", 1)
Y = cmd("y", 2)
Z = cmd("z", 3)


def learning(history: History) -> set[str]:
    agreement = AgreementChecker(QUORUMS)
    return rules([agreement, LearnerCheck(QUORUMS, agreement)], history)


def applying(history: History) -> set[str]:
    return rules([ApplyOrderCheck()], history)


def answering(history: History) -> set[str]:
    agreement = AgreementChecker(QUORUMS)
    return rules([agreement, ReplyOnceCheck(agreement)], history)


def test_learning_what_was_chosen_is_right() -> None:
    assert not learning(History().choose(1, X).learn("L1", 1, X, "A1", "A2"))


@pytest.mark.parametrize("source", ["votes", "catch-up", "snapshot"])
def test_learning_another_value_than_the_chosen_one_is_caught(source: str) -> None:
    history = History().choose(1, X).learn("L1", 1, Y, "A1", "A2", source=source)
    assert learning(history) == {LEARNED_IS_CHOSEN}


def test_instances_are_counted_from_one_and_nothing_is_chosen_below() -> None:
    assert learning(History().choose(1, X).learn("L1", 0, X, source="catch-up")) == {
        LEARNED_IS_CHOSEN
    }


def test_learning_what_is_not_chosen_yet_is_caught() -> None:
    history = History().vote("A1", n(1), 1, X).learn("L1", 1, X, source="catch-up")
    assert learning(history) == {LEARNED_IS_CHOSEN}


def test_a_quorum_is_made_of_distinct_acceptors() -> None:
    twice = History().choose(1, X).learn("L1", 1, X, "A1", "A1")
    assert learning(twice) == {VOTERS_ARE_QUORUM}
    strangers = History().choose(1, X).learn("L1", 1, X, "A1", "L2")
    assert learning(strangers) == {VOTERS_ARE_QUORUM}


def test_a_value_learned_from_a_peer_needs_no_voters() -> None:
    assert not learning(History().choose(1, X).learn("L2", 1, X, source="catch-up"))


def test_a_hole_in_what_a_leader_applies_is_caught() -> None:
    assert applying(History().apply("L1", 1, X).apply("L1", 3, Y)) == {IN_ORDER}
    assert applying(History().apply("L1", 2, X)) == {IN_ORDER}


def test_an_instance_that_is_applied_again_is_caught() -> None:
    assert IN_ORDER in applying(History().apply("L1", 1, X).apply("L1", 1, X))


def test_leaders_apply_in_order_each_at_its_own_pace() -> None:
    history = History().apply("L1", 1, X).apply("L1", 2, None).apply("L2", 1, X)
    assert not applying(history.apply("L2", 2, None))


def test_a_leader_that_crashed_goes_on_from_wherever_its_disk_is() -> None:
    history = History().apply("L1", 1, X).apply("L1", 2, Y).emit("L1", Crashed("kill", "memory"))
    history.emit("L1", Restarted(None, 0, 1, 1))
    assert not applying(history.apply("L1", 2, Y).apply("L1", 3, None))
    assert applying(history.emit("L1", Crashed("kill", "memory")).apply("L1", 3, None)) == {
        IN_ORDER
    }


def test_two_leaders_that_apply_different_commands_in_one_instance_are_caught() -> None:
    """Also where both come to the same state, as after two reads."""
    history = History().apply("L1", 1, X).apply("L2", 1, Y)
    assert applying(history) == {SAME_PREFIX}
    assert applying(History().apply("L1", 1, None).apply("L2", 1, Y)) == {SAME_PREFIX}


def test_two_leaders_in_different_states_after_one_instance_are_caught() -> None:
    history = History().apply("L1", 1, X).apply("L2", 1, X, state="other")
    assert applying(history) == {SAME_PREFIX}


HEART = "\U0001fa77"  # Python 3.11 escapes it in `repr`, and 3.12 does not


@pytest.mark.parametrize(("command", "result"), [(cmd(HEART, 1), "ok"), (X, HEART)])
def test_hashes_that_two_pythons_may_compute_differently_prove_nothing(command, result) -> None:
    history = History().apply("L1", 1, command, result=result).apply("L1", 2, Y)
    history.apply("L2", 1, command, "other", result=result).apply("L2", 2, Y, "other")
    assert not applying(history.emit("L2", SnapshotMade("taken", 2, "other", 10)))
    assert applying(history.apply("L1", 3, Z).apply("L2", 3, Z, result="no")) == {SAME_PREFIX}


def test_hashes_count_before_a_new_character_and_after_an_old_one() -> None:
    old = cmd("Zürich 東京", 1)
    history = History().apply("L1", 1, old).apply("L1", 2, cmd(HEART, 2))
    assert applying(history.apply("L2", 1, old, state="other")) == {SAME_PREFIX}


def test_hashes_count_after_an_emoji_that_every_python_knows() -> None:
    thanks = cmd("\U0001f44d", 1)
    history = History().apply("L1", 1, thanks).apply("L2", 1, thanks, "other")
    assert applying(history) == {SAME_PREFIX}


@pytest.mark.parametrize("states", [("1" * 18, "2" * 18), ("1" * 18, "other"), ("other", "1" * 18)])
def test_a_portable_hash_counts_after_any_character(states) -> None:
    history = History().apply("L1", 1, cmd(HEART, 1)).apply("L2", 1, cmd(HEART, 1))
    history.apply("L1", 2, Y, states[0]).apply("L2", 2, Y, states[1])
    assert applying(history) == {SAME_PREFIX}


@pytest.mark.parametrize(
    ("header", "states", "counts"),
    [
        ({"version": 3, "ports": {}}, ("1" * 16, "2" * 16), False),
        ({"version": 3, "ports": {}}, ("1" * 18, "2" * 18), True),
        ({"version": 2, "ports": {}}, ("1" * 16, "2" * 16), True),
        ({"version": 2, "ports": {}}, ("1" * 16, "f" * 16), False),
        ({"version": 2, "ports": {}}, ("f" * 16, "1" * 16), False),
        ({"version": 3}, ("1" * 16, "2" * 16), True),
    ],
    ids=["upgraded", "portable", "of 2.x", "unknown", "first unknown", "of another program"],
)
def test_which_hashes_count_in_a_trace_that_begins_late(header, states, counts) -> None:
    history = History().emit("", Header(("A1",), ("L1", "L2"), (1, 1), "multi", 0, {}, **header))
    for leader, state in zip(("L1", "L2"), states, strict=True):
        history.emit(leader, SnapshotMade("installed", 5, "earlier", 10)).apply(leader, 6, X, state)
    assert applying(history) == ({SAME_PREFIX} if counts else set())


def test_a_command_that_is_applied_in_two_instances_is_caught() -> None:
    assert applying(History().apply("L1", 1, X).apply("L1", 2, X)) == {APPLIED_ONCE}


def test_a_command_that_is_chosen_twice_is_applied_as_a_duplicate() -> None:
    assert not applying(History().apply("L1", 1, X).apply("L1", 2, X, duplicate_of=1))


FIRST, SECOND, THIRD = (Command("C1", sequence, "x", 1, session=1) for sequence in (1, 2, 3))


def session(in_order: bool) -> History:
    return History().apply("L1", 1, opening_command("C1", ORDERED_SESSION if in_order else 0))


@pytest.mark.parametrize(("in_order", "broken"), [(True, {SUBMISSION_ORDER}), (False, set())])
def test_a_command_after_a_later_one_is_caught_only_in_an_ordered_session(
    in_order: bool, broken: set[str]
) -> None:
    assert applying(session(in_order).apply("L1", 2, SECOND).apply("L1", 3, FIRST)) == broken
    in_one_batch = session(in_order).apply("L1", 2, THIRD, more=True).apply("L1", 2, FIRST)
    assert applying(in_one_batch) == broken


def test_an_early_command_counts_neither_for_the_order_nor_as_applied() -> None:
    history = session(in_order=True).emit("L1", Applied(2, SECOND, "", "s2", early=True))
    assert not applying(history.apply("L1", 3, FIRST).apply("L1", 4, SECOND))


def test_an_ordered_session_may_leave_out_a_command_that_was_given_up() -> None:
    assert not applying(session(in_order=True).apply("L1", 2, FIRST).apply("L1", 3, THIRD))


def test_a_command_whose_session_had_expired_is_not_applied() -> None:
    history = History().apply("L1", 1, X)
    expired = Applied(2, X, "session expired, outcome unknown", "s2", expired=True)
    assert not applying(history.emit("L1", expired))


def batch(leader: str, history: History, *, instance: int = 1, state: str = "") -> History:
    """Let a leader apply x and y in one instance."""
    history.apply(leader, instance, X, "half", more=True)
    return history.apply(leader, instance, Y, state)


def test_leaders_may_interleave_the_commands_of_a_batch() -> None:
    history = History().apply("L1", 1, X, more=True).apply("L2", 1, X, more=True)
    history.apply("L1", 1, Y).apply("L2", 1, Y).apply("L1", 2, None)
    assert not applying(history.apply("L2", 2, None))


def test_a_leader_that_applies_half_of_an_instance_is_caught() -> None:
    history = batch("L1", History())
    assert applying(history.apply("L2", 1, X)) == {SAME_PREFIX}


def test_a_leader_that_goes_on_before_the_instance_is_done_is_caught() -> None:
    assert applying(History().apply("L1", 1, X, more=True).apply("L1", 2, Y)) == {IN_ORDER}


def test_the_same_commands_in_another_order_are_caught() -> None:
    history = batch("L1", History()).apply("L2", 1, Y, more=True)
    assert applying(history.apply("L2", 1, X)) == {SAME_PREFIX}


def test_another_state_after_the_last_command_of_an_instance_is_caught() -> None:
    history = batch("L2", batch("L1", History()), state="other")
    assert applying(history) == {SAME_PREFIX}


def test_a_command_that_is_applied_twice_within_one_instance_is_caught() -> None:
    assert applying(History().apply("L1", 1, X, more=True).apply("L1", 1, X)) == {APPLIED_ONCE}


def test_a_crash_discards_a_partly_applied_instance() -> None:
    history = History().apply("L1", 1, X, more=True).emit("L1", Crashed("kill", "memory"))
    history.emit("L1", Restarted(None, 0, 0, 0))
    assert not applying(batch("L2", batch("L1", history)))


def test_an_answer_names_the_instance_that_holds_its_command_among_others() -> None:
    history = History().submit(X).submit(Y).choose(1, Batch((X, Y)))
    assert not answering(history.answer(Y, 1).answer(X, 1))
    other = History().submit(X).submit(Z).choose(1, Batch((X, Y)))
    assert answering(other.answer(Z, 1)) == {ANSWER_IS_TRUE}


def test_an_answer_is_not_taken_from_the_batch_that_was_answered_before() -> None:
    history = History().submit(X).submit(Y).submit(Z).choose(1, Batch((X, Y))).choose(2, Z)
    assert answering(history.answer(X, 1).answer(Y, 2)) == {ANSWER_IS_TRUE}


def test_a_batch_is_scanned_once_for_all_its_answers(monkeypatch) -> None:
    scanned = []

    def scan(value):
        scanned.append(value)
        return commands_of(value)

    monkeypatch.setattr("paxos_engine.checks.history.commands_of", scan)
    history = History().submit(X).submit(Y).submit(Z).choose(1, Batch((X, Y, Z)))
    assert not answering(history.answer(X, 1).answer(Y, 1).answer(Z, 1))
    assert len(scanned) == 1


def test_digests_of_batches_differ_by_order_length_and_the_type_of_each_value() -> None:
    batches = [(X, Y), (Y, X), (X, Y, Z), (cmd(b"x", 1), Y), (X, cmd(b"y", 2))]
    assert len({digest(Batch(commands)) for commands in batches * 2}) == len(batches)


def test_one_true_answer_to_a_command_is_right() -> None:
    assert not answering(History().submit(X).choose(1, X).answer(X, 1))


def test_a_second_answer_is_caught() -> None:
    history = History().submit(X).choose(1, X).answer(X, 1).answer(X, 1)
    assert answering(history) == {ONE_ANSWER}


def test_an_answer_to_what_nobody_asked_is_caught() -> None:
    assert answering(History().choose(1, X).answer(X, 1)) == {ANSWER_IS_TRUE}


def test_an_answer_that_names_an_instance_with_another_command_is_caught() -> None:
    history = History().submit(X).choose(1, Y)
    assert answering(history.answer(X, 1)) == {ANSWER_IS_TRUE}


def test_an_answer_before_the_command_is_chosen_is_caught() -> None:
    assert answering(History().submit(X).answer(X, 1)) == {ANSWER_IS_TRUE}
