"""Sessions: a command is applied once, and any retry to any leader gets the first result."""

import pytest

from paxos_engine.roles.clients.sessions import Session
from tests.roles.stage import Stage


def counter_value(stage: Stage, leader: str) -> str:
    """Return the value of counter `n` on a leader."""
    return stage.leader(leader).log.machine.items.get("n", "0")  # type: ignore[attr-defined,no-any-return]


@pytest.fixture
def unanswered() -> Stage:
    """L2 has applied one `incr` for C1, and the reply was lost."""
    stage = Stage(acceptors=3, leaders=2, session=False)
    stage.lead("L2")
    stage.settle()
    stage.submit("incr n")
    while not stage.waiting("reply", to="C1") or counter_value(stage, "L2") != "1":
        stage.deliver("request")
        stage.deliver("accept")
        stage.deliver("accepted")
        if counter_value(stage, "L2") != "1":
            stage.deliver("reply")
    assert stage.drop("reply") == 1
    return stage


def test_a_retry_to_the_same_leader_is_answered_with_the_first_result(unanswered: Stage) -> None:
    unanswered.run(3.0, step=0.05)
    assert [e.result for e in unanswered.happened("answered")] == ["1"]  # type: ignore[attr-defined]
    assert counter_value(unanswered, "L2") == "1"


def test_a_retry_after_a_takeover_is_answered_by_the_new_leader(unanswered: Stage) -> None:
    unanswered.fail("L2")
    unanswered.run(6.0, step=0.05)
    assert [e.result for e in unanswered.happened("answered")] == ["1"]  # type: ignore[attr-defined]
    assert counter_value(unanswered, "L1") == "1"


@pytest.mark.parametrize("leader", ["L1", "L2"])
def test_sessions_survive_restarts_of_every_node(unanswered: Stage, leader: str) -> None:
    unanswered.settle()
    for node in (*unanswered.acceptors, *unanswered.leaders):
        unanswered.restart(node)
    unanswered.fail("L1" if leader == "L2" else "L2")
    unanswered.run(6.0, step=0.05)
    assert [e.result for e in unanswered.happened("answered")] == ["1"]  # type: ignore[attr-defined]
    assert counter_value(unanswered, leader) == "1"


def test_dropping_cached_replies_handles_a_huge_sequence_jump() -> None:
    session = Session("C1", 1, replies={1: (1, "a"), 2: (2, "b"), 9: (3, "c")})
    session.forget_before(2)
    assert list(session.replies) == [2, 9]
    session.forget_before(2**47)
    assert (session.replies, session.oldest) == ({}, 2**47)
    session.forget_before(5)
    assert session.oldest == 2**47
