"""What leaders apply, pass on and reply is compared with the votes, not with their own account."""

import pytest

from paxos_engine.roles.events import SnapshotMade
from paxos_engine.roles.messages import CatchUpReply, Reply
from tests.checks.histories import History, check_all, cmd, n

X = cmd("x")
Y = cmd("y", 2)

ABOUT_INSTANCE_2 = {
    "applied unchosen": lambda history: history.apply("L1", 2, Y),
    "sent unchosen": lambda history: history.send("L1", "L2", CatchUpReply(2, ((n(1), Y),), 2)),
    "snapshot unchosen": lambda history: history.emit("L1", SnapshotMade("taken", 2, "s2", 9)),
}


def kinds(history: History) -> list[str]:
    return [violation.kind for violation in check_all(history).violations]


def learned() -> History:
    history = History().submit(X).lead(n(1)).propose("L1", n(1), 1, X).choose(1, X)
    return history.learn("L1", 1, X, "A1", "A2")


def test_a_single_leader_must_apply_what_it_has_learned() -> None:
    assert not kinds(learned().apply("L1", 1, X))
    assert kinds(learned().apply("L1", 1, None)) == ["applied unchosen"]


@pytest.mark.parametrize("kind", ABOUT_INSTANCE_2)
def test_an_instance_without_votes_is_unchosen_unless_a_disk_is_older_than_the_trace(kind) -> None:
    act = ABOUT_INSTANCE_2[kind]
    assert kinds(act(learned().apply("L1", 1, X))) == [kind]
    assert not kinds(act(learned().restart("L2", None, mark=5).apply("L1", 1, X)))


def test_leaders_with_the_same_state_hash_must_have_the_same_results() -> None:
    history = learned().apply("L1", 1, X).apply("L2", 1, X, result="other")
    assert kinds(history) == ["result differs"]


@pytest.mark.parametrize(
    ("results", "expected"), [([], []), (["other", "ok"], []), (["other"], ["answer unsent"])]
)
def test_an_answer_is_one_of_the_replies_if_there_are_any(results, expected) -> None:
    history = learned().apply("L1", 1, X)
    for result in results:
        history.send("L1", "C1", Reply("C1", 1, 1, result))
    assert kinds(history.answer(X, 1)) == expected
