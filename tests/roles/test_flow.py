"""Client flow control: the retry timeout and the window adapt to reply latency.

A timeout that is too short sends everything twice, and a window that ignores slow replies overloads
the cluster.
"""

from __future__ import annotations

import random

import pytest

from paxos_engine.roles.client import PaxosClient
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.flow import ENOUGH, FIRST_WINDOW, LEAST_WINDOW, OVERHEAD, QUICKEST, Flow
from paxos_engine.roles.messages import Envelope, Redirect, Reply, Request
from paxos_engine.roles.patience import LONGEST_WAIT

LEADERS = ("L1", "L2")
LEAST, LONGEST = 0.3, 1.0


def new_client(window: int = 1024) -> PaxosClient:
    """Return a client with an open session."""
    return PaxosClient("C1", LEADERS, random.Random(0), retry_after=LEAST, window=window, session=1)


def submit(client: PaxosClient, count: int, now: float = 0.0) -> int:
    """Submit `count` commands; return how many were sent."""
    return sum(len(client.submit("x", now)[1].messages) for _ in range(count))


def answer(client: PaxosClient, leader: str, sequence: int, now: float) -> Effects:
    """Let a leader answer a command."""
    reply = Reply("C1", sequence, sequence, "ok")
    return client.receive(Envelope(f"{leader}.1", leader, "C1", reply), now)


def miss(client: PaxosClient) -> float:
    """Advance time until a command is retransmitted; return that time."""
    while True:  # what was due for answered commands asks nobody
        due = client.deadline
        assert due is not None
        if client.tick(due).messages:
            return due


def say_in_hand(client: PaxosClient, leader: str, sequence: int, now: float) -> None:
    """Deliver a primary's redirect to itself, which means that it already has the command."""
    redirect = Redirect("C1", sequence, leader)
    assert client.receive(Envelope(f"{leader}.1", leader, "C1", redirect), now).messages == []


def test_where_answers_take_long_the_wait_is_longer_than_they_take() -> None:
    flow = Flow(LEAST, LONGEST)
    for _ in range(ENOUGH):
        flow.answered(1.0)
    for _ in range(100):
        for seconds in (0.8, 1.2):
            flow.answered(seconds)
            assert flow.wait > 1.2


def test_the_first_answers_say_nothing_since_nobody_may_have_led_yet() -> None:
    flow = Flow(LEAST, LONGEST)
    for _ in range(ENOUGH - 1):
        flow.answered(0.5)
        assert flow.wait == LEAST
    flow.answered(0.5)
    assert 0.5 < flow.wait < 1.5


def test_the_wait_is_bounded_and_short_again_when_answers_are_quick_again() -> None:
    flow = Flow(LEAST, LONGEST)
    for _ in range(20):
        flow.answered(60.0)
    assert flow.wait == LONGEST_WAIT
    for _ in range(100):
        flow.answered(0.001)
    assert flow.wait == QUICKEST * LEAST


# --- the window ----------------------------------------------------------------------------------


def test_every_answer_widens_the_window_by_one_and_after_a_slow_one_every_windowful() -> None:
    flow = Flow(LEAST, LONGEST, 1024)
    for _ in range(600):
        flow.answered(0.001)
    assert flow.window == FIRST_WINDOW + 600
    flow.narrow(1, newest=1)
    narrow = flow.window
    for _ in range(narrow + 1):
        flow.answered(0.001)
    assert flow.window == narrow + 1


def test_a_slow_answer_halves_the_window_once_for_all_that_was_under_way() -> None:
    flow = Flow(LEAST, LONGEST, 1024)
    for _ in range(1_000):
        flow.answered(0.001)
    for sequence in range(1, 201):
        flow.narrow(sequence, newest=200)
    assert flow.window == 512
    flow.narrow(201, newest=250)
    assert flow.window == 256


@pytest.mark.parametrize("most", [1, 4, 16, 128])
def test_the_window_stays_within_its_bounds(most: int) -> None:
    flow = Flow(LEAST, LONGEST, most)
    for _ in range(500):
        flow.answered(0.001)
    assert flow.window == most
    for sequence in range(1, 50):
        flow.narrow(sequence, newest=sequence)
    assert flow.window == min(LEAST_WINDOW, most)


def test_a_burst_is_sent_by_the_window_and_each_answer_makes_room_for_two() -> None:
    client = new_client()
    assert submit(client, 1_000) == FIRST_WINDOW
    assert len(answer(client, "L2", 1, 0.001).messages) == 2


# --- loss, slowness and silence ------------------------------------------------------------------


def used(client: PaxosClient) -> float:
    """Widen a client's window with many fast replies; return the time."""
    for sequence in range(1, 401):
        submit(client, 1, 0.0)
        answer(client, "L2", sequence, 0.01)
    return 0.01


def test_a_lost_message_is_no_reason_to_wait_longer_or_to_have_less_under_way() -> None:
    client = new_client()
    now = used(client)
    window, wait = client.flow.window, client.flow.wait
    for sequence in range(401, 421):
        submit(client, 1, now)
        now = miss(client) + 0.01
        answer(client, "L2", sequence, now)  # quick, as ever, once the request is there
        assert client.flow.wait == wait
    assert client.flow.window == window + 20


def test_a_primary_that_has_it_in_hand_is_slow_so_less_goes_to_it_and_the_wait_is_longer() -> None:
    client = new_client()
    now = used(client)
    window = client.flow.window
    submit(client, 50, now)
    due = miss(client)
    for sequence in (401, 402):
        say_in_hand(client, "L2", sequence, due + 0.01)
    assert client.flow.window == window // 2
    answer(client, "L2", 401, now + 1.0)  # since it was first sent: that one is answered
    assert client.flow.wait > 0.3


def test_a_request_that_the_network_delivers_twice_says_nothing_of_the_kind() -> None:
    client = new_client()
    now = used(client)
    window = client.flow.window
    submit(client, 1, now)
    say_in_hand(client, "L2", 401, now + 0.01)
    assert client.flow.window == window


def test_the_wait_doubles_while_nobody_answers_until_any_leader_is_heard() -> None:
    client = new_client()
    submit(client, 1)
    for _ in range(5):
        miss(client)
    assert client.flow.wait == LONGEST
    client.receive(Envelope("L1.1", "L1", "C1", Redirect("C1", 1, "L2")), 5.0)
    assert client.flow.wait == LEAST


def test_a_leader_that_is_gone_says_nothing_of_how_long_answers_take() -> None:
    client, now, leaders = new_client(), 0.0, ["L2", "L1"]
    for sequence in range(1, 2 * ENOUGH):
        submit(client, 1, now)
        now = miss(client) + 0.5
        leaders.reverse()
        answer(client, leaders[0], sequence, now)
    assert client.flow.wait == LEAST


def test_to_be_led_on_is_no_missed_answer() -> None:
    client = new_client()
    submit(client, 1)
    before = client.flow.window
    redirect = Redirect("C1", 1, "L1")
    client.receive(Envelope("L2.1", "L2", "C1", redirect), 0.01)
    assert client.flow.window == before
    answer(client, "L1", 1, 0.02)
    assert client.flow.wait == LEAST


def test_a_command_that_is_led_on_is_not_waited_for_any_longer() -> None:
    client = new_client()
    submit(client, 1)
    redirect = Redirect("C1", 1, "L1")
    client.receive(Envelope("L2.1", "L2", "C1", redirect), 0.01)
    assert client.deadline is not None
    assert miss(client) <= 0.01 + 1.25 * LEAST


def test_commands_name_the_oldest_one_under_way_though_answers_come_in_any_order() -> None:
    client = new_client(window=4)
    submit(client, 40)
    under_way, rng = [1, 2, 3, 4], random.Random(1)
    while under_way:
        answered = under_way.pop(rng.randrange(len(under_way)))
        for outgoing in answer(client, "L2", answered, 0.001).messages:
            assert isinstance(outgoing.message, Request)
            command = outgoing.message.command
            under_way.append(command.sequence)
            assert command.oldest == min(under_way)


# --- bytes: what the buffers on the way hold -----------------------------------------------------


def with_room(room: int) -> PaxosClient:
    """Return a client with an open session and at most `max_bytes` in flight."""
    return PaxosClient("C1", LEADERS, random.Random(0), session=1, room=room)


def sent_of(client: PaxosClient, values: list[str]) -> list[int]:
    """Submit values together; return the sequences of those that were sent."""
    return sequences(client.submit_all(values, 0.0)[1])


def sequences(effects: Effects) -> list[int]:
    """Return the sequences of the requests among some effects."""
    messages = [outgoing.message for outgoing in effects.messages]
    return [message.command.sequence for message in messages if isinstance(message, Request)]


def test_no_more_bytes_are_under_way_than_the_buffers_hold_and_the_rest_waits_in_order() -> None:
    client = with_room(3 * (4_000 + OVERHEAD))
    assert sent_of(client, ["x" * 4_000] * 5) == [1, 2, 3]
    assert sequences(answer(client, "L2", 1, 0.1)) == [4]
    assert sequences(answer(client, "L2", 2, 0.1)) == [5]


def test_short_commands_count_for_what_a_datagram_takes_beside_its_bytes() -> None:
    client = with_room(10 * OVERHEAD)
    assert len(sent_of(client, ["x"] * 100)) == 9


def test_letters_count_for_their_bytes() -> None:
    client = with_room(3 * (4_000 + OVERHEAD))
    assert sent_of(client, ["\U0001f600" * 1_000] * 5) == [1, 2, 3]


def test_a_command_that_is_larger_than_the_room_goes_alone() -> None:
    client = with_room(1_000)
    assert sent_of(client, ["x" * 30_000, "y" * 30_000, "z"]) == [1]
    assert sequences(answer(client, "L2", 1, 0.1)) == [2]
    assert sequences(answer(client, "L2", 2, 0.1)) == [3]


def test_where_answers_are_long_the_next_ones_are_expected_to_be() -> None:
    client = with_room(8 * (4_000 + OVERHEAD))
    many = sent_of(client, ["get k"] * 200)
    assert len(many) > 60
    for sequence in many:
        long = Reply("C1", sequence, sequence, "x" * 4_000)
        client.receive(Envelope("L2.1", "L2", "C1", long), 0.1)
    assert 0 < len(client._out) <= 8


def test_where_answers_are_short_again_more_is_under_way_again() -> None:
    client = with_room(8 * (4_000 + OVERHEAD))
    [first] = sent_of(client, ["get k"])
    client.receive(Envelope("L2.1", "L2", "C1", Reply("C1", first, first, "x" * 4_000)), 0.1)
    assert len(sent_of(client, ["set k"] * 1_000)) == 8
    for sequence in range(2, 800):
        answer(client, "L2", sequence, 0.1)
    assert len(client._out) > 60


def test_what_is_given_up_leaves_its_room_to_what_comes_next() -> None:
    client = with_room(2 * (4_000 + OVERHEAD))
    assert sent_of(client, ["x" * 4_000] * 5) == [1, 2]
    client.give_up(0.1)
    assert sent_of(client, ["y" * 4_000] * 5) == [6, 7]


def test_an_answer_that_comes_twice_frees_its_room_once() -> None:
    client = with_room(2 * (4_000 + OVERHEAD))
    assert sent_of(client, ["x" * 4_000] * 5) == [1, 2]
    answer(client, "L2", 1, 0.1)
    assert sequences(answer(client, "L2", 1, 0.1)) == []
    assert len(client._out) == 2
