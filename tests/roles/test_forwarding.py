"""A follower forwards the requests of a client that cannot reach the primary."""

import pytest

from paxos_engine.roles.clients.requests import FORWARDING_PERIOD, MAX_FORWARDED, Forwarder
from paxos_engine.roles.messages import Redirect, Request
from paxos_engine.roles.values import Command
from tests.roles.stage import SESSION, Stage


def led_by(primary: str, leaders: int) -> Stage:
    """Return a cluster that has been led by `primary` for a while."""
    stage = Stage(acceptors=3, leaders=leaders)
    stage.lead(primary)
    stage.run(0.5)
    return stage


def answered_after(stage: Stage, value: str = "x", within: float = 3.0) -> float:
    """Submit a value; return how many seconds its answer takes."""
    before = len(stage.answers())
    begin = stage.now
    stage.submit(value)
    while len(stage.answers()) == before:
        assert stage.now < begin + within, "there is no answer"
        stage.run(0.01)
    return stage.now - begin


def command(sequence: int) -> Command:
    return Command("C1", sequence, f"v{sequence}", oldest=1, session=SESSION)


@pytest.mark.parametrize(
    "cut", [[("C1", "L2")], [("L2", "C1")], [("C1", "L2"), ("L2", "C1")]], ids=str
)
def test_follower_forwards_for_a_client_cut_off_from_the_primary(
    cut: list[tuple[str, str]],
) -> None:
    stage = led_by("L2", leaders=2)
    stage.cut.update(cut)
    took = [answered_after(stage) for _ in range(7)]
    assert took[0] > 0.2, "it has to miss an answer first"
    assert max(took[2:]) < 0.05, "soon it is helped at once"
    assert len(stage.chosen) == 7, "each is chosen once, whoever asked for it"


def test_client_is_redirected_again_after_the_forwarding_period() -> None:
    stage = led_by("L2", leaders=2)
    stage.cut_off("C1", "L2")
    answered_after(stage)
    stage.cut.clear()
    stage.run(FORWARDING_PERIOD)
    assert answered_after(stage) < 0.05
    stage.fail("L1")
    assert answered_after(stage) < 0.05, "it asks the primary itself"


def test_a_client_is_redirected_to_a_new_primary_before_any_forwarding() -> None:
    stage = led_by("L3", leaders=3)
    stage.cut_off("C1", "L3")
    answered_after(stage)
    stage.lead("L2")
    stage.run(0.5)
    stage.inject("C1", "L1", Request(command(2)))
    (redirect,) = stage.waiting(sender="L1")
    assert redirect.message == Redirect("C1", 2, "L2")


def test_forwarded_request_is_answered_despite_an_isolated_stale_primary() -> None:
    # L3 still believes that it leads, and has the command in hand for ever.
    stage = led_by("L3", leaders=3)
    stage.cut_off("L3", "A1", "A2", "A3", "L1", "L2")
    stage.cut_off("C1", "L2")
    stage.lead("L2")
    stage.run(0.3)
    answered_after(stage, within=5.0)
    assert stage.leader("L3").state == stage.leader("L2").state
    assert len(stage.chosen) == 1


def test_followers_do_not_forward_requests_in_a_loop() -> None:
    stage = Stage(acceptors=3, leaders=2)
    for name, other in (("L1", "L2"), ("L2", "L1")):
        stage.leader(name).election.primary = other
    for _ in range(3):
        for name in stage.leaders:
            stage.inject("C1", name, Request(command(1)))
    assert len(stage.waiting("request")) == 4
    stage.deliver("request")
    assert not stage.waiting("request")


def test_the_number_of_forwarded_commands_is_bounded() -> None:
    relay = Forwarder()
    assert not relay.try_forward("C1", command(1), 0.0)
    assert (
        sum(relay.try_forward("C1", command(n), 0.0) for n in range(1, MAX_FORWARDED + 10))
        == MAX_FORWARDED
    )
