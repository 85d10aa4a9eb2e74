"""Pre-vote: a follower that misses heartbeats polls the acceptors, in case only a link failed."""

import pytest

from tests.roles.stage import Stage

ACCEPTORS = ("A1", "A2", "A3")


@pytest.fixture
def led_by_l2() -> Stage:
    """Return a cluster in which L2 has been primary for a while."""
    stage = Stage(acceptors=3, leaders=2)
    stage.lead("L2")
    stage.run(1.0)
    return stage


def suspects_at(stage: Stage, leader: str = "L1") -> float:
    """Let time pass until a leader suspects the primary; return when it did."""
    before = len(stage.happened("suspected", leader))
    end = stage.now + 10.0
    while len(stage.happened("suspected", leader)) == before:
        assert stage.now < end, "it suspects nobody"
        stage.run(0.01)
    return stage.now


def test_a_follower_cut_off_from_the_primary_catches_up_from_another_leader() -> None:
    stage = Stage(acceptors=3, leaders=3)
    stage.lead("L3")
    stage.run(0.5)
    stage.cut_off("L3", "L1")
    for value in "abc":
        stage.submit(value)
        stage.run(1.0)
    stage.run(2.0)
    assert len(stage.history("L3")) == 3
    assert stage.history("L1") == stage.history("L3")
    assert not stage.happened("suspected", "L1")


@pytest.mark.parametrize("heard_by", [ACCEPTORS, ("A1", "A2")])
def test_follower_cut_off_only_from_the_primary_starts_no_election(
    led_by_l2: Stage, heard_by: tuple[str, ...]
) -> None:
    stage = led_by_l2
    stage.cut_off("L2", "L1", *{*ACCEPTORS} - {*heard_by})
    for sequence in range(1, 6):
        stage.submit("x")
        stage.run(2.0)
        assert len(stage.answers()) == sequence
    assert not stage.happened("suspected", "L1")
    assert not stage.happened("yielded")


def test_pre_vote_does_not_delay_suspecting_a_failed_primary(led_by_l2: Stage) -> None:
    stage = led_by_l2
    stage.fail("L2")
    due = stage.leader("L1").election.suspect_at
    assert suspects_at(stage) == pytest.approx(due, abs=0.011)
    assert stage.drop() == 0
    assert len(stage.happened("primary", "L1")) == 1


def test_primary_that_can_send_but_not_receive_from_acceptors_is_replaced(led_by_l2: Stage) -> None:
    stage = led_by_l2
    stage.cut |= {(acceptor, "L2") for acceptor in ACCEPTORS}
    stage.submit("x")
    stage.run(3.0)
    assert stage.leader("L1").election.primary == "L1"
    assert len(stage.answers()) == 1


def test_a_leader_starts_no_election_until_it_reaches_a_quorum(
    led_by_l2: Stage,
) -> None:
    stage = led_by_l2
    stage.cut_off("L1", "A2", "A3", "L2")
    stage.fail("L2")
    stage.run(10.0)
    assert not stage.happened("suspected", "L1")
    assert stage.leader("L1").number.round == 0, "its numbers would disturb whoever leads"
    stage.cut.clear()
    assert suspects_at(stage) < 10.0 + 1.0 + 1.1


def test_restarted_acceptors_report_no_primary_and_do_not_delay_the_election(
    led_by_l2: Stage,
) -> None:
    stage = led_by_l2
    for node in (*ACCEPTORS, "L1", "L2"):
        stage.restart(node)
    election = stage.leader("L2").election
    due = election.suspect_at
    stage.run(due - 0.05 - stage.now)
    assert any("pre-vote-reply" in line for line in stage.transcript)
    assert election.primary is None
    assert suspects_at(stage, "L2") == pytest.approx(due, abs=0.011)
