"""Client flow control: the retry timeout and the window adapt to reply latency.

A timeout that is too short sends everything twice, and a window that ignores slow replies overloads
the cluster.
"""

import random

import pytest

from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.clients.flow import (
    DATAGRAM_OVERHEAD,
    INITIAL_WINDOW,
    MIN_RTT_SAMPLES,
    MIN_TIMEOUT_FRACTION,
    MIN_WINDOW,
    FlowControl,
)
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.messages import Envelope, Redirect, Reply, Request
from paxos_engine.roles.network.rtt import MAX_BASE_TIMEOUT

LEADERS = ("L1", "L2")
MIN_TIMEOUT = 0.3
MAX_TIMEOUT = 1.0


def new_client(window: int = 1024) -> PaxosClient:
    """Return a client with an open session."""
    return PaxosClient(
        "C1", LEADERS, random.Random(0), retry_after=MIN_TIMEOUT, window=window, session=1
    )


def submit(client: PaxosClient, count: int, now: float = 0.0) -> int:
    """Submit `count` commands; return how many were sent."""
    return sum(len(client.submit("x", now)[1].messages) for _ in range(count))


def answer(client: PaxosClient, leader: str, sequence: int, now: float) -> Effects:
    """Let a leader answer a command."""
    reply = Reply("C1", sequence, sequence, "ok")
    return client.receive(Envelope(f"{leader}.1", leader, "C1", reply), now)


def time_out(client: PaxosClient) -> float:
    """Advance time until a command is retransmitted; return that time."""
    while True:  # what was due for answered commands asks nobody
        due = client.deadline
        assert due is not None
        if client.tick(due).messages:
            return due


def report_in_progress(client: PaxosClient, leader: str, sequence: int, now: float) -> None:
    """Deliver a primary's redirect to itself, which means that it already has the command."""
    redirect = Redirect("C1", sequence, leader)
    assert client.receive(Envelope(f"{leader}.1", leader, "C1", redirect), now).messages == []


def test_timeout_exceeds_the_latency_of_slow_replies() -> None:
    flow = FlowControl(MIN_TIMEOUT, MAX_TIMEOUT)
    for _ in range(MIN_RTT_SAMPLES):
        flow.on_reply(1.0)
    for _ in range(100):
        for seconds in (0.8, 1.2):
            flow.on_reply(seconds)
            assert flow.timeout > 1.2


def test_the_first_replies_do_not_set_the_timeout() -> None:
    flow = FlowControl(MIN_TIMEOUT, MAX_TIMEOUT)
    for _ in range(MIN_RTT_SAMPLES - 1):
        flow.on_reply(0.5)
        assert flow.timeout == MIN_TIMEOUT
    flow.on_reply(0.5)
    assert 0.5 < flow.timeout < 1.5


def test_timeout_is_capped_and_shrinks_when_replies_are_fast_again() -> None:
    flow = FlowControl(MIN_TIMEOUT, MAX_TIMEOUT)
    for _ in range(20):
        flow.on_reply(60.0)
    assert flow.timeout == MAX_BASE_TIMEOUT
    for _ in range(100):
        flow.on_reply(0.001)
    assert flow.timeout == MIN_TIMEOUT_FRACTION * MIN_TIMEOUT


# --- the window ----------------------------------------------------------------------------------


def test_window_uses_slow_start_then_additive_increase_after_congestion() -> None:
    flow = FlowControl(MIN_TIMEOUT, MAX_TIMEOUT, 1024)
    for _ in range(600):
        flow.on_reply(0.001)
    assert flow.window == INITIAL_WINDOW + 600
    flow.on_congestion(1, newest=1)
    narrow = flow.window
    for _ in range(narrow + 1):
        flow.on_reply(0.001)
    assert flow.window == narrow + 1


def test_congestion_halves_the_window_once_for_all_commands_in_flight() -> None:
    flow = FlowControl(MIN_TIMEOUT, MAX_TIMEOUT, 1024)
    for _ in range(1_000):
        flow.on_reply(0.001)
    for sequence in range(1, 201):
        flow.on_congestion(sequence, newest=200)
    assert flow.window == 512
    flow.on_congestion(201, newest=250)
    assert flow.window == 256


@pytest.mark.parametrize("most", [1, 4, 16, 128])
def test_the_window_stays_within_its_bounds(most: int) -> None:
    flow = FlowControl(MIN_TIMEOUT, MAX_TIMEOUT, most)
    for _ in range(500):
        flow.on_reply(0.001)
    assert flow.window == most
    for sequence in range(1, 50):
        flow.on_congestion(sequence, newest=sequence)
    assert flow.window == min(MIN_WINDOW, most)


def test_burst_fills_the_initial_window_and_a_reply_releases_two_commands() -> None:
    client = new_client()
    assert submit(client, 1_000) == INITIAL_WINDOW
    assert len(answer(client, "L2", 1, 0.001).messages) == 2


# --- loss, slowness and silence ------------------------------------------------------------------


def warm_up(client: PaxosClient) -> float:
    """Widen a client's window with many fast replies; return the time."""
    for sequence in range(1, 401):
        submit(client, 1, 0.0)
        answer(client, "L2", sequence, 0.01)
    return 0.01


def test_message_loss_neither_raises_the_timeout_nor_shrinks_the_window() -> None:
    client = new_client()
    now = warm_up(client)
    window = client.flow.window
    wait = client.flow.timeout
    for sequence in range(401, 421):
        submit(client, 1, now)
        now = time_out(client) + 0.01
        answer(client, "L2", sequence, now)  # quick, as ever, once the request is there
        assert client.flow.timeout == wait
    assert client.flow.window == window + 20


def test_an_in_progress_reply_shrinks_the_window_and_raises_the_timeout() -> None:
    client = new_client()
    now = warm_up(client)
    window = client.flow.window
    submit(client, 50, now)
    due = time_out(client)
    for sequence in (401, 402):
        report_in_progress(client, "L2", sequence, due + 0.01)
    assert client.flow.window == window // 2
    answer(client, "L2", 401, now + 1.0)  # since it was first sent: that one is answered
    assert client.flow.timeout > 0.3


def test_a_duplicated_request_is_no_congestion_signal() -> None:
    client = new_client()
    now = warm_up(client)
    window = client.flow.window
    submit(client, 1, now)
    report_in_progress(client, "L2", 401, now + 0.01)
    assert client.flow.window == window


def test_timeout_backs_off_until_any_leader_responds() -> None:
    client = new_client()
    submit(client, 1)
    for _ in range(5):
        time_out(client)
    assert client.flow.timeout == MAX_TIMEOUT
    client.receive(Envelope("L1.1", "L1", "C1", Redirect("C1", 1, "L2")), 5.0)
    assert client.flow.timeout == MIN_TIMEOUT


def test_reply_from_another_leader_after_a_timeout_is_not_an_rtt_sample() -> None:
    client = new_client()
    now = 0.0
    leaders = ["L2", "L1"]
    for sequence in range(1, 2 * MIN_RTT_SAMPLES):
        submit(client, 1, now)
        now = time_out(client) + 0.5
        leaders.reverse()
        answer(client, leaders[0], sequence, now)
    assert client.flow.timeout == MIN_TIMEOUT


def test_redirect_changes_neither_the_window_nor_the_timeout() -> None:
    client = new_client()
    submit(client, 1)
    before = client.flow.window
    redirect = Redirect("C1", 1, "L1")
    client.receive(Envelope("L2.1", "L2", "C1", redirect), 0.01)
    assert client.flow.window == before
    answer(client, "L1", 1, 0.02)
    assert client.flow.timeout == MIN_TIMEOUT


def test_redirected_command_is_retried_without_backoff() -> None:
    client = new_client()
    submit(client, 1)
    redirect = Redirect("C1", 1, "L1")
    client.receive(Envelope("L2.1", "L2", "C1", redirect), 0.01)
    assert client.deadline is not None
    assert time_out(client) <= 0.01 + 1.25 * MIN_TIMEOUT


def test_commands_carry_the_oldest_sequence_in_flight_despite_reordered_replies() -> None:
    client = new_client(window=4)
    submit(client, 40)
    in_flight = [1, 2, 3, 4]
    rng = random.Random(1)
    while in_flight:
        answered = in_flight.pop(rng.randrange(len(in_flight)))
        for outgoing in answer(client, "L2", answered, 0.001).messages:
            assert isinstance(outgoing.message, Request)
            command = outgoing.message.command
            in_flight.append(command.sequence)
            assert command.oldest == min(in_flight)


# --- bytes: what the buffers on the way hold -----------------------------------------------------


def with_capacity(max_bytes: int) -> PaxosClient:
    """Return a client with an open session and at most `max_bytes` in flight."""
    return PaxosClient("C1", LEADERS, random.Random(0), session=1, room=max_bytes)


def submit_all(client: PaxosClient, values: list[str]) -> list[int]:
    """Submit values together; return the sequences of those that were sent."""
    return sequences(client.submit_all(values, 0.0)[1])


def sequences(effects: Effects) -> list[int]:
    """Return the sequences of the requests among some effects."""
    messages = [outgoing.message for outgoing in effects.messages]
    return [message.command.sequence for message in messages if isinstance(message, Request)]


def test_commands_beyond_the_byte_limit_are_queued_in_order() -> None:
    client = with_capacity(3 * (4_000 + DATAGRAM_OVERHEAD))
    assert submit_all(client, ["x" * 4_000] * 5) == [1, 2, 3]
    assert sequences(answer(client, "L2", 1, 0.1)) == [4]
    assert sequences(answer(client, "L2", 2, 0.1)) == [5]


def test_datagram_overhead_counts_toward_the_byte_limit() -> None:
    client = with_capacity(10 * DATAGRAM_OVERHEAD)
    assert len(submit_all(client, ["x"] * 100)) == 9


def test_text_is_measured_in_bytes() -> None:
    client = with_capacity(3 * (4_000 + DATAGRAM_OVERHEAD))
    assert submit_all(client, ["\U0001f600" * 1_000] * 5) == [1, 2, 3]


def test_command_larger_than_the_byte_limit_is_sent_alone() -> None:
    client = with_capacity(1_000)
    assert submit_all(client, ["x" * 30_000, "y" * 30_000, "z"]) == [1]
    assert sequences(answer(client, "L2", 1, 0.1)) == [2]
    assert sequences(answer(client, "L2", 2, 0.1)) == [3]


def test_large_replies_reduce_the_commands_in_flight() -> None:
    client = with_capacity(8 * (4_000 + DATAGRAM_OVERHEAD))
    many = submit_all(client, ["get k"] * 200)
    assert len(many) > 60
    for sequence in many:
        long = Reply("C1", sequence, sequence, "x" * 4_000)
        client.receive(Envelope("L2.1", "L2", "C1", long), 0.1)
    assert 0 < len(client._in_flight) <= 8


def test_the_window_recovers_when_replies_are_small_again() -> None:
    client = with_capacity(8 * (4_000 + DATAGRAM_OVERHEAD))
    [first] = submit_all(client, ["get k"])
    client.receive(Envelope("L2.1", "L2", "C1", Reply("C1", first, first, "x" * 4_000)), 0.1)
    assert len(submit_all(client, ["set k"] * 1_000)) == 8
    for sequence in range(2, 800):
        answer(client, "L2", sequence, 0.1)
    assert len(client._in_flight) > 60


def test_abandoned_commands_free_their_capacity() -> None:
    client = with_capacity(2 * (4_000 + DATAGRAM_OVERHEAD))
    assert submit_all(client, ["x" * 4_000] * 5) == [1, 2]
    client.give_up(0.1)
    assert submit_all(client, ["y" * 4_000] * 5) == [6, 7]


def test_duplicate_reply_frees_capacity_only_once() -> None:
    client = with_capacity(2 * (4_000 + DATAGRAM_OVERHEAD))
    assert submit_all(client, ["x" * 4_000] * 5) == [1, 2]
    answer(client, "L2", 1, 0.1)
    assert sequences(answer(client, "L2", 1, 0.1)) == []
    assert len(client._in_flight) == 2
