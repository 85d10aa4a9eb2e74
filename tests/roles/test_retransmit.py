"""A primary's retransmission timers: one per acceptor, since links and disks differ.

Retransmitting early adds load to a slow cluster; retransmitting late leaves a lossy one idle.
"""

import heapq
import random
from collections import Counter
from collections.abc import Mapping
from itertools import pairwise

import pytest

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leader_protocol import (
    PaxosLeaderProtocol,
    PromiseReceived,
    ProposalState,
    VoteReceived,
)
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.leading.proposer import Proposals, send_proposal
from paxos_engine.roles.leading.retransmit import MIN_TIMEOUT_FRACTION, RetransmitTimer
from paxos_engine.roles.messages import Accept, Accepted, Envelope, HeartbeatReply
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, ProposalNumber

TIMING = Timing()
INITIAL_TIMEOUT = TIMING.retransmit_after
MAX_TIMEOUT = TIMING.retransmit_at_most
NUMBER = ProposalNumber(1, 1)
NEVER = float("inf")


class NoJitter(random.Random):
    """A random generator that always returns 0.5."""

    def random(self) -> float:
        """Return 0.5."""
        return 0.5


class Primary:
    """A fake primary whose acceptors each vote after a fixed latency.

    Args:
        latencies: acceptor -> seconds from an accept to its vote.
    """

    def __init__(self, latencies: Mapping[str, float]) -> None:
        self.now = 0.0
        self.latencies = dict(latencies)
        self.sent: list[tuple[float, str, int]] = []  # when, to whom, for which instance
        self.quorums = Quorums.majorities(tuple(latencies))
        self.proposals = Proposals(
            {name: RetransmitTimer(TIMING, NoJitter()) for name in latencies}
        )
        self._instance = 0
        self._votes: list[tuple[float, int, Envelope]] = []
        self._count = 0

    def propose(self, count: int = 1) -> list[int]:
        """Propose in `count` new instances at once."""
        effects = Effects()
        instances = []
        for _ in range(count):
            self._instance += 1
            proposal = PaxosLeaderProtocol(self._instance, NUMBER, self.quorums)
            for acceptor in self.latencies:
                proposal.transition(PromiseReceived(acceptor, None))
            proposal.propose(NOOP)
            send_proposal(proposal, self.latencies, (), 0, effects)
            self.proposals.track(proposal, self.now)
            instances.append(self._instance)
        self._apply_effects(effects)
        return instances

    def window(self, count: int = 64) -> Counter[str]:
        """Get `count` instances chosen; return how often each acceptor was sent each accept."""
        instances = self.propose(count)
        while self.proposals.in_flight:
            self._step()
        accepts = Counter(to for _, to, instance in self.sent if instance == instances[0])
        assert accepts == Counter(to for _, to, instance in self.sent if instance == instances[-1])
        return accepts

    def wait(self, seconds: float) -> None:
        """Let time pass."""
        end = self.now + seconds
        while self._next <= end:
            self._step()
        self.now = end

    def receive(self, acceptor: str, message: Accepted | HeartbeatReply, again: str = "") -> None:
        """Receive a message from an acceptor; `again` reuses an id, to make a duplicate."""
        self._count += 1
        envelope = Envelope(again or f"{acceptor}.{self._count}", acceptor, "L1", message)
        self.proposals.on_response(envelope, self.now)

    def send_times(self, acceptor: str, instance: int = 1) -> list[float]:
        """Return the times at which the accept for `instance` was sent to `acceptor`."""
        return [
            at for at, to, sent_instance in self.sent if (to, sent_instance) == (acceptor, instance)
        ]

    @property
    def _next(self) -> float:
        due = self.proposals.deadline
        return min(NEVER if due is None else due, self._votes[0][0] if self._votes else NEVER)

    def _step(self) -> None:
        self.now = max(self.now, self._next)
        if self._votes and self._votes[0][0] <= self.now:
            self._handle_vote(heapq.heappop(self._votes)[2])
        else:
            effects = Effects()
            self.proposals.retransmit(self.now, (), 0, effects)
            self._apply_effects(effects)

    def _handle_vote(self, envelope: Envelope) -> None:
        self.proposals.on_response(envelope, self.now)
        assert isinstance(envelope.message, Accepted)
        for first, last in envelope.message.intervals:
            for instance in range(first, last + 1):
                proposal = self.proposals.in_flight.get(instance)
                received = VoteReceived(envelope.sender)
                if proposal and proposal.transition(received) is ProposalState.CHOSEN:
                    self.proposals.on_decided(instance, NOOP)

    def _apply_effects(self, effects: Effects) -> None:
        accepts: dict[str, list[int]] = {}
        for outgoing in effects.messages:
            assert isinstance(outgoing.message, Accept)
            accepts.setdefault(outgoing.to, []).append(outgoing.message.instance)
        for acceptor, instances in accepts.items():
            self.sent += [(self.now, acceptor, instance) for instance in instances]
            if self.latencies[acceptor] < NEVER:  # it votes for all that came together at once
                self._count += 1
                vote = Accepted(NUMBER, ((instances[0], instances[-1]),))
                envelope = Envelope(f"{acceptor}.{self._count}", acceptor, "L1", vote)
                heapq.heappush(
                    self._votes, (self.now + self.latencies[acceptor], self._count, envelope)
                )


def test_a_slow_cluster_soon_gets_no_retransmissions() -> None:
    # Answering the same twice is what a slow cluster has no time for: it would never catch up.
    primary = Primary({"A1": 1.0, "A2": 1.0, "A3": 1.0})
    assert max(primary.window().values()) > 1
    primary.window()
    for _ in range(6):
        assert primary.window() == {"A1": 1, "A2": 1, "A3": 1}


def test_each_acceptor_has_its_own_retransmit_timeout() -> None:
    primary = Primary({"A1": 0.001, "A2": 0.5, "A3": NEVER})
    for _ in range(4):
        primary.window()
    accepts = primary.window()
    assert (accepts["A1"], accepts["A2"]) == (1, 1)
    primary.latencies = {"A1": NEVER, "A2": 0.5, "A3": NEVER}  # what A1 is told now is lost
    (lost,) = primary.propose()
    primary.wait(0.45)
    first, second, *_ = primary.send_times("A1", lost)
    assert second - first == pytest.approx(MIN_TIMEOUT_FRACTION * TIMING.retransmit_after)
    assert len(primary.send_times("A2", lost)) == 1


def test_retransmits_to_a_silent_acceptor_back_off_until_it_responds() -> None:
    primary = Primary({"A1": 0.01, "A2": NEVER, "A3": NEVER})
    primary.propose()
    primary.wait(3.7)
    waits = [after - before for before, after in pairwise(primary.send_times("A2"))]
    assert waits[:5] == pytest.approx(
        [INITIAL_TIMEOUT, 2 * INITIAL_TIMEOUT, 4 * INITIAL_TIMEOUT, MAX_TIMEOUT, MAX_TIMEOUT]
    )
    # Any sign of life will do: what it has not answered was lost, and it is no longer down.
    received_at = primary.now
    primary.receive("A2", HeartbeatReply(NUMBER, NUMBER))
    primary.wait(0.01)
    assert primary.send_times("A2")[-1] == received_at
    assert primary.send_times("A3")[-1] < received_at


def test_nearly_due_retransmissions_are_sent_with_due_ones() -> None:
    # Where a datagram was lost all of it was, and one that goes anyhow has room.
    primary = Primary({"A1": NEVER, "A2": NEVER, "A3": NEVER})
    for _ in range(3):
        primary.propose()
        primary.wait(0.3 * INITIAL_TIMEOUT)
    primary.wait(0.1 * INITIAL_TIMEOUT)
    again = sorted(
        (to, instance) for at, to, instance in primary.sent if at == pytest.approx(INITIAL_TIMEOUT)
    )
    assert again == [(to, instance) for to in primary.latencies for instance in (1, 2)]


def test_a_retransmitted_accept_gives_an_rtt_sample_only_with_two_votes() -> None:
    def wait_after(*votes: tuple[float, str]) -> float:
        """Return how long A1 is waited for after votes for what it was asked twice."""
        primary = Primary({"A1": NEVER, "A2": NEVER, "A3": NEVER})
        primary.propose()
        primary.wait(1.2 * INITIAL_TIMEOUT)
        for after, message in votes:
            primary.now += after
            primary.receive("A1", Accepted(NUMBER, ((1, 1),)), message)
        return primary.proposals.retransmit_timers["A1"].timeout

    assert wait_after((0.3, "A1.1")) == INITIAL_TIMEOUT, "the first was lost, perhaps"
    assert wait_after((0.3, "A1.1"), (0.1, "A1.1")) == INITIAL_TIMEOUT, (
        "that is one vote, delivered twice"
    )
    assert wait_after((0.3, "A1.1"), (0.1, "A1.2")) > 1.2 * INITIAL_TIMEOUT + 0.3
