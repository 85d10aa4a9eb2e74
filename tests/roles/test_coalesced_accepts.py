"""Coalesced accepts are voted on and learned exactly as separate accepts are."""

from collections.abc import Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import AcceptedValue, Event, Learned, Refused, Rejected
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    Accepts,
    Envelope,
    Message,
    Nack,
    Prepare,
)
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP
from paxos_engine.roles.values import NOOP, Command, ProposalNumber, Value

LEADERS = ("L1", "L2")
SEVERAL = tuple(Command("C1", n, f"v{n}", 1, 1) for n in range(1, 6))

numbers = st.builds(ProposalNumber, st.integers(1, 3), st.integers(1, 2))
instances = st.integers(1, 8)
before = st.lists(
    st.builds(Accept, numbers, instances, st.sampled_from(SEVERAL), st.just(0))
    | st.builds(lambda number, at: Prepare(number, at, at, at), numbers, instances)
    | st.builds(lambda number, at: Prepare(number, at, None, at), numbers, instances),
    max_size=8,
)
together = st.builds(
    Accepts,
    numbers,
    st.integers(1, 4),
    st.lists(st.sampled_from([*SEVERAL, NOOP]), min_size=2, max_size=5).map(tuple),
    st.just(0),
)


def deliver(role: PaxosAcceptor | PaxosLeader, sender: str, messages: Sequence[Message]) -> Effects:
    """Deliver messages to a role in order; return the combined effects."""
    effects = Effects()
    for number, message in enumerate(messages):
        step = role.receive(Envelope(f"{sender}.{number}", sender, role.name, message), 0.0)
        effects.events += step.events
        effects.messages += step.messages
    return effects


def acknowledged(effects: Effects, to: str) -> list[tuple[ProposalNumber, int]]:
    """Return the votes acknowledged to leader `to`."""
    return [
        (outgoing.message.number, instance)
        for outgoing in effects.messages
        if outgoing.to == to and isinstance(outgoing.message, Accepted)
        for low, high in outgoing.message.intervals
        for instance in range(low, high + 1)
    ]


def verdicts(effects: Effects) -> list[Event]:
    return [e for e in effects.events if isinstance(e, AcceptedValue | Rejected)]


def nacks(effects: Effects) -> list[Message]:
    return [message.message for message in effects.messages if isinstance(message.message, Nack)]


@given(before=before, accepts=together)
def test_acceptor_treats_coalesced_accepts_like_separate_ones(
    before: list[Message], accepts: Accepts
) -> None:
    one = PaxosAcceptor("A1", LEADERS)
    other = PaxosAcceptor("A1", LEADERS)
    deliver(one, "L1", before)
    deliver(other, "L1", before)
    joined = deliver(one, "L1", [accepts])
    apart = deliver(other, "L1", [*accepts.each()])
    assert verdicts(joined) == verdicts(apart)
    assert nacks(joined) == nacks(apart)
    for leader in LEADERS:
        assert acknowledged(joined, leader) == acknowledged(apart, leader)
    assert one.checkpoint() == other.checkpoint()


def test_one_accepted_message_lists_only_the_instances_voted_for() -> None:
    acceptor = PaxosAcceptor("A1", LEADERS)
    deliver(acceptor, "L2", [Prepare(ProposalNumber(2, 2), 3, 3, 3)])
    effects = deliver(acceptor, "L1", [Accepts(ProposalNumber(1, 1), 1, SEVERAL, 0)])
    votes = [
        message.message for message in effects.messages if isinstance(message.message, Accepted)
    ]
    assert votes == [Accepted(ProposalNumber(1, 1), ((1, 2), (4, 5)))] * len(LEADERS)


@pytest.mark.parametrize(
    ("first", "chosen_up_to"), [(2 * MAX_INSTANCE_JUMP, 0), (5, 5), (MAX_INSTANCE_JUMP - 2, 0)],
    ids=["far beyond what is chosen", "of what is chosen already", "its end beyond the window"],
)  # fmt: skip
def test_accepts_for_implausible_instances_get_no_vote(first: int, chosen_up_to: int) -> None:
    acceptor = PaxosAcceptor("A1", LEADERS)
    effects = deliver(acceptor, "L1", [Accepts(ProposalNumber(1, 1), first, SEVERAL, chosen_up_to)])
    assert [type(event) for event in effects.events] == [Refused]
    assert not effects.messages
    assert acceptor.votes == 0


def leader(name: str) -> PaxosLeader:
    return ProtocolConfig(leaders=len(LEADERS), acceptors=3).make(name, 1)


def learned(effects: Effects) -> list[tuple[int, Value]]:
    return [(e.instance, e.value) for e in effects.events if isinstance(e, Learned)]


@pytest.mark.parametrize("votes_first", [False, True])
def test_a_leader_learns_each_coalesced_accept_from_the_votes(votes_first: bool) -> None:
    number = ProposalNumber(1, 1)
    follower = leader("L2")
    accepts = Accepts(number, 1, SEVERAL, 0)
    decisions: list[tuple[int, Value]] = []
    for _ in range(2):
        if not votes_first:
            decisions += learned(deliver(follower, "L1", [accepts]))
        for acceptor in ("A1", "A3"):
            decisions += learned(deliver(follower, acceptor, [Accepted(number, ((1, 5),))]))
        votes_first = False
    assert decisions == [*enumerate(SEVERAL, 1)]


def test_leader_refuses_a_peers_accepts_under_its_own_proposal_number() -> None:
    effects = deliver(leader("L1"), "L2", [Accepts(ProposalNumber(1, 1), 1, SEVERAL, 0)])
    [refused] = [event for event in effects.events if isinstance(event, Refused)]
    assert "only L1 proposes under" in refused.reason
