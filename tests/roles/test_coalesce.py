"""Coalescing one turn's messages to a peer reduces their number and preserves their content."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.messages import (
    MAX_INTERVALS,
    Accept,
    Accepted,
    Accepts,
    Heartbeat,
    Message,
    Replies,
    Reply,
    Request,
    Requests,
)
from paxos_engine.roles.network.coalesce import (
    MAX_COALESCED_BYTES,
    MIN_COALESCED,
    acknowledgements,
    coalesce,
    coalesce_outbox,
)
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.wire.codec import MAX_DATAGRAM, Codec

ONE = ProposalNumber(1, 1)
TWO = ProposalNumber(2, 2)


def request(sequence: int, value: str = "x") -> Request:
    return Request(Command("C1", sequence, value, 1, 1))


def reply(sequence: int) -> Reply:
    return Reply("C1", sequence, sequence + 1, "ok")


def accept(instance: int, number: ProposalNumber = ONE, chosen_up_to: int = 0) -> Accept:
    return Accept(number, instance, Command("C1", instance, "x", 1, 1), chosen_up_to)


def outbox_of(*messages: Message) -> list[Outgoing]:
    """Address the messages to L1, with marks that increase by one."""
    return [Outgoing("L1", message, mark) for mark, message in enumerate(messages)]


def expand(outgoing: list[Outgoing]) -> list[Message]:
    """Split coalesced messages back into single ones."""
    alone: list[Message] = []
    for message in (item.message for item in outgoing):
        match message:
            case Requests(commands):
                alone += map(Request, commands)
            case Replies(replies):
                alone += replies
            case Accepts():
                alone += message.each()
            case Accepted(number, intervals):
                for low, high in intervals:
                    alone += (Accepted(number, ((n, n),)) for n in range(low, high + 1))
            case other:
                alone.append(other)
    return alone


def test_requests_are_coalesced_only_from_a_minimum_count() -> None:
    many = [request(n) for n in range(1, MIN_COALESCED + 1)]
    assert coalesce(outbox_of(*many)) == [
        Outgoing("L1", Requests(tuple(r.command for r in many)), MIN_COALESCED - 1)
    ]
    assert coalesce(outbox_of(*many[1:])) == outbox_of(*many[1:])


def test_replies_are_coalesced_into_one_message() -> None:
    many = [reply(n) for n in range(1, MIN_COALESCED + 1)]
    assert [outgoing.message for outgoing in coalesce(outbox_of(*many))] == [Replies(tuple(many))]


def test_accepts_for_consecutive_instances_are_coalesced() -> None:
    many = [accept(n) for n in range(3, 3 + MIN_COALESCED)]
    values = tuple(accept.value for accept in many)
    assert coalesce(outbox_of(*many)) == [
        Outgoing("L1", Accepts(ONE, 3, values, 0), MIN_COALESCED - 1)
    ]
    assert coalesce(outbox_of(*many[1:])) == outbox_of(*many[1:])


@pytest.mark.parametrize(
    "other",
    [accept(20), accept(3 + MIN_COALESCED, TWO), accept(3 + MIN_COALESCED, chosen_up_to=1)],
    ids=["not the next instance", "another number", "more is known as chosen"],
)
def test_nonconsecutive_or_mismatched_accept_is_not_coalesced(other: Accept) -> None:
    many = [accept(n) for n in range(3, 3 + MIN_COALESCED)]
    sent = coalesce(outbox_of(*many, other))
    assert [type(outgoing.message) for outgoing in sent] == [Accepts, Accept]
    assert expand(sent) == [*many, other]


def test_identical_messages_to_several_peers_are_coalesced_once() -> None:
    many = [accept(n) for n in range(1, MIN_COALESCED + 1)]
    outbox = {to: [Outgoing(to, message, 7) for message in many] for to in ("A1", "A2", "L2")}
    outbox["L2"] = outbox["L2"][:3]
    sent = coalesce_outbox(outbox)
    assert [sent[to][0].to for to in sent] == ["A1", "A2", "L2"]
    assert sent["A1"][0].message is sent["A2"][0].message
    assert [outgoing.message for outgoing in sent["L2"]] == many[:3]


def test_coalesced_messages_keep_each_peers_durability_mark() -> None:
    many = [accept(n) for n in range(1, MIN_COALESCED + 1)]
    outbox = {
        to: [Outgoing(to, message, mark) for message in many] for to, mark in (("A1", 3), ("A2", 5))
    }
    assert [item.after for item in coalesce_outbox(outbox)["A2"]] == [5]


def test_coalesced_message_takes_the_highest_durability_mark_of_its_parts() -> None:
    votes = [Accepted(ONE, ((n, n),)) for n in (1, 2, 3)]
    assert coalesce(outbox_of(*votes)) == [Outgoing("L1", Accepted(ONE, ((1, 3),)), 2)]


def test_oversized_run_of_requests_is_split_into_several_messages() -> None:
    long = "x" * (MAX_COALESCED_BYTES // (2 * MIN_COALESCED))
    sent = coalesce(outbox_of(*(request(n, long) for n in range(1, 8 * MIN_COALESCED))))
    joined = [outgoing.message for outgoing in sent if isinstance(outgoing.message, Requests)]
    assert len(joined) > 1
    assert expand(sent) == [request(n, long) for n in range(1, 8 * MIN_COALESCED)]


@pytest.mark.parametrize("letter", ["x", "ä", "漢", "\U0001f600", "\udc80"])
@pytest.mark.parametrize("kind", [Requests, Replies, Accepts])
def test_a_coalesced_message_fits_a_datagram_for_any_characters(
    letter: str, kind: type[Message]
) -> None:
    codec = Codec("here", b"key")
    for length in (100, 3_000, 7_000, 14_000):
        long = letter * length
        asked = [request(n, long) for n in range(1, 41)]
        messages: dict[type[Message], list[Message]] = {
            Requests: [*asked],
            Replies: [Reply("C1", n, n, long) for n in range(1, 41)],
            Accepts: [Accept(ONE, n, request.command, 0) for n, request in enumerate(asked, 1)],
        }
        sent = coalesce(outbox_of(*messages[kind]))
        datagrams = codec.encode("C1", 1, ["L1"], [outgoing.message for outgoing in sent])
        assert all(len(data) <= MAX_DATAGRAM for data, _ in datagrams)
        assert length > 100 or any(type(outgoing.message) is kind for outgoing in sent)


def consecutive_accepts(first: int, count: int, number: ProposalNumber) -> list[Message]:
    return [accept(instance, number) for instance in range(first, first + count)]


@given(
    st.lists(
        st.one_of(
            st.integers(1, 9).map(lambda n: [request(n)]),
            st.integers(1, 9).map(lambda n: [reply(n)]),
            st.integers(1, 9).map(lambda n: [Accepted(ONE, ((n, n),))]),
            st.builds(
                consecutive_accepts,
                st.integers(1, 20),
                st.integers(1, 12),
                st.sampled_from([ONE, TWO]),
            ),
            st.just([Heartbeat(ONE, 7)]),
        ),
        max_size=40,
    )
)
def test_coalescing_preserves_content_and_order(
    parts: list[list[Message]],
) -> None:
    messages = [message for part in parts for message in part]
    assert expand(coalesce(outbox_of(*messages))) == messages


def joined(*votes: tuple[int, int], number: ProposalNumber = ONE) -> list[Accepted]:
    """Return the acknowledgements of these intervals."""
    return [*acknowledgements((number, low, high) for low, high in votes)]


def test_accepted_intervals_do_not_span_gaps() -> None:
    assert joined((1, 1), (3, 4)) == [Accepted(ONE, ((1, 1), (3, 4)))]


@pytest.mark.parametrize("second", [(2, 2), (3, 3)])
def test_out_of_order_or_duplicate_vote_starts_a_new_accepted_message(
    second: tuple[int, int],
) -> None:
    assert joined((3, 3), second) == [Accepted(ONE, ((3, 3),)), Accepted(ONE, (second,))]


def test_accepted_message_is_split_at_max_intervals() -> None:
    first, second = joined(*((2 * n, 2 * n) for n in range(1, MAX_INTERVALS + 2)))
    assert len(first.intervals) == MAX_INTERVALS
    assert second.intervals == ((2 * MAX_INTERVALS + 2, 2 * MAX_INTERVALS + 2),)


@given(st.lists(st.tuples(st.sampled_from([ONE, TWO]), st.integers(1, 12))))
def test_coalesced_acknowledgements_preserve_votes_and_order(
    votes: list[tuple[ProposalNumber, int]],
) -> None:
    expanded = [
        (accepted.number, instance)
        for accepted in acknowledgements((number, at, at) for number, at in votes)
        for low, high in accepted.intervals
        for instance in range(low, high + 1)
    ]
    assert expanded == votes
