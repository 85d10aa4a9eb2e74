"""Thrifty accepts go to one quorum first, and to the other acceptors only on a timeout."""

from collections import Counter

from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import Command
from tests.roles.stage import Stage

FIVE = Quorums.majorities(["A1", "A2", "A3", "A4", "A5"])


def with_primary(**options: bool) -> Stage:
    """Return a stage of five acceptors on which L2 leads, with a session open."""
    stage = Stage(5, 2, thrifty=True, **options)
    stage.lead("L2")
    stage.settle()
    return stage


def accept_receivers(stage: Stage) -> set[str]:
    """Return the receivers of the accepts in flight."""
    return {envelope.to for envelope in stage.waiting("accept")}


def test_thrifty_accept_goes_to_one_quorum_and_the_other_leader() -> None:
    stage = with_primary()
    stage.submit("x")
    stage.deliver("request")
    assert len(accept_receivers(stage) - {"L1"}) == 3
    assert "L1" in accept_receivers(stage)
    stage.settle()
    assert [c.value for c in stage.chosen.values() if isinstance(c, Command)] == ["x"]
    assert stage.history("L1") == stage.history("L2")


def test_a_retransmission_goes_to_every_acceptor_that_has_not_voted() -> None:
    stage = with_primary()
    stage.submit("x")
    stage.deliver("request")
    first = sorted(accept_receivers(stage) - {"L1"})
    stage.drop("accept", to=first[0])
    stage.deliver("accept")
    stage.deliver("accepted")
    assert not stage.chosen
    stage.wait(0.3)
    everyone = {"A1", "A2", "A3", "A4", "A5"}
    assert accept_receivers(stage) - {"L1"} == everyone - set(first[1:])
    stage.settle()
    assert stage.history("L1") == stage.history("L2") != []


def test_prepare_still_goes_to_every_acceptor() -> None:
    stage = with_primary(classic=True)
    stage.submit("x")
    stage.deliver("request")
    assert {e.to for e in stage.waiting("prepare")} == {"A1", "A2", "A3", "A4", "A5"}
    stage.deliver("prepare")
    stage.deliver("promise")
    assert len(accept_receivers(stage) - {"L1"}) == 3


def test_quorums_rotate_so_that_acceptors_share_the_load_evenly() -> None:
    everyone = FIVE.acceptors
    work = Counter(a for instance in range(1, 11) for a in FIVE.pick_phase2(instance, everyone))
    assert work == dict.fromkeys(everyone, 6)


def test_a_silent_acceptor_is_used_only_if_the_quorum_needs_it() -> None:
    for instance in range(1, 11):
        assert set(FIVE.pick_phase2(instance, {"A1", "A3", "A4"})) == {"A1", "A3", "A4"}
        assert {"A2", "A5"} < set(FIVE.pick_phase2(instance, {"A2", "A5"}))


def test_failed_acceptor_is_left_out_of_the_thrifty_quorum() -> None:
    stage = with_primary()
    stage.fail("A2")
    stage.run(2.0)
    stage.submit("x")
    stage.deliver("request")
    assert "A2" not in accept_receivers(stage)


def test_thrifty_quorum_has_the_flexible_phase_2_size() -> None:
    flexible = Quorums(FIVE.acceptors, phase1=4, phase2=2)
    assert len(flexible.pick_phase2(7, FIVE.acceptors)) == 2
