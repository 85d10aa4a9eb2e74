"""A follower defers client requests, and answers them as soon as it becomes primary."""

import pytest

from paxos_engine.roles.clients.requests import MAX_DEFERRED, DeferredRequests
from paxos_engine.roles.messages import Redirect, Reply, Request
from paxos_engine.roles.values import Command
from tests.roles.stage import SESSION, Stage


@pytest.fixture
def led_by_l2() -> Stage:
    """Return a cluster in which L1 receives heartbeats from primary L2."""
    stage = Stage(acceptors=3, leaders=2)
    stage.lead("L2")
    stage.run(0.5)
    return stage


def send_request(stage: Stage, leader: str, sequence: int = 1) -> None:
    """Deliver a request from C1 to a leader."""
    command = Command("C1", sequence, f"v{sequence}", oldest=1, session=SESSION)
    stage.inject("C1", leader, Request(command))


def answers(stage: Stage) -> list[int]:
    """Return the sequences of the replies in flight."""
    return [e.message.sequence for e in stage.waiting("reply") if isinstance(e.message, Reply)]


def take_over(stage: Stage, leader: str) -> None:
    """Make a leader take over, delivering only messages between leaders and acceptors."""
    stage.lead(leader)
    for _ in range(10):
        for kind in ("prepare", "promise", "accept", "accepted", "heartbeat", "heartbeat-reply"):
            stage.deliver(kind)


def test_a_follower_redirects_at_once_and_replies_if_it_becomes_primary(
    led_by_l2: Stage,
) -> None:
    stage = led_by_l2
    stage.fail("L2")
    send_request(stage, "L1")
    (redirect,) = stage.waiting("redirect", to="C1")
    assert redirect.message == Redirect("C1", 1, "L2")
    take_over(stage, "L1")
    assert answers(stage) == [1]


def test_a_command_requested_twice_is_chosen_once(led_by_l2: Stage) -> None:
    stage = led_by_l2
    stage.fail("L2")
    for sequence in (1, 2, 1, 2):
        send_request(stage, "L1", sequence)
    take_over(stage, "L1")
    assert answers(stage) == [1, 2]
    assert len(stage.chosen) == 2


def test_a_command_proposed_by_the_old_primary_takes_no_second_instance(led_by_l2: Stage) -> None:
    stage = led_by_l2
    send_request(stage, "L2")
    stage.deliver("accept", to="A1")
    stage.deliver("accept", to="A2")
    stage.drop()
    stage.fail("L2")
    send_request(stage, "L1")
    take_over(stage, "L1")
    assert answers(stage) == [1]
    assert len(stage.chosen) == 1


def test_a_heartbeat_from_the_primary_clears_deferred_requests(led_by_l2: Stage) -> None:
    stage = led_by_l2
    send_request(stage, "L1")
    stage.drop("redirect")
    stage.run(0.5)
    take_over(stage, "L1")
    assert stage.chosen == {}


def test_a_waiting_client_is_redirected_if_another_leader_takes_over() -> None:
    stage = Stage(acceptors=3, leaders=3)
    stage.lead("L3")
    stage.run(0.5)
    stage.fail("L3")
    send_request(stage, "L1")
    stage.drop("redirect")
    take_over(stage, "L2")
    (redirect,) = stage.waiting("redirect", to="C1")
    assert redirect.message == Redirect("C1", 1, "L2")


def test_a_recovered_leader_has_no_deferred_requests(led_by_l2: Stage) -> None:
    stage = led_by_l2
    send_request(stage, "L1")
    stage.fail("L1")
    stage.recover("L1")
    take_over(stage, "L1")
    assert stage.chosen == {}


def test_the_number_of_deferred_requests_is_bounded() -> None:
    deferred = DeferredRequests()
    for sequence in range(1, MAX_DEFERRED + 10):
        deferred.add("C1", Command("C1", sequence, "x"))
    assert len(list(deferred.drain())) == MAX_DEFERRED
    assert list(deferred.drain()) == []
