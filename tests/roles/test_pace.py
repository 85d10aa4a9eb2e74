"""A primary's retransmission timers: one per acceptor, since links and disks differ.

Retransmitting early adds load to a slow cluster; retransmitting late leaves a lossy one idle.
"""

from __future__ import annotations

import heapq
import random
from collections import Counter
from collections.abc import Mapping
from itertools import pairwise

import pytest

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.election import Timing
from paxos_engine.roles.leader_protocol import (
    AcceptedHeard,
    PaxosLeaderProtocol,
    PromiseHeard,
    ProposalState,
)
from paxos_engine.roles.messages import Accept, Accepted, Envelope, HeartbeatReply
from paxos_engine.roles.pace import QUICKEST, Pace
from paxos_engine.roles.proposer import Proposals, send
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, ProposalNumber

TIMING = Timing()
FIRST, MOST = TIMING.retransmit_after, TIMING.retransmit_at_most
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
        takes: acceptor -> seconds from an accept to its vote.
    """

    def __init__(self, takes: Mapping[str, float]) -> None:
        self.now = 0.0
        self.takes = dict(takes)
        self.sent: list[tuple[float, str, int]] = []  # when, to whom, for which instance
        self.quorums = Quorums.majorities(tuple(takes))
        self.proposals = Proposals({name: Pace(TIMING, NoJitter()) for name in takes})
        self._instance = 0
        self._votes: list[tuple[float, int, Envelope]] = []
        self._count = 0

    def propose(self, count: int = 1) -> list[int]:
        """Propose in `count` new instances at once."""
        effects, instances = Effects(), []
        for _ in range(count):
            self._instance += 1
            proposal = PaxosLeaderProtocol(self._instance, NUMBER, self.quorums)
            for acceptor in self.takes:
                proposal.transition(PromiseHeard(acceptor, None))
            proposal.propose(NOOP)
            send(proposal, self.takes, (), 0, effects)
            self.proposals.begin(proposal, self.now)
            instances.append(self._instance)
        self._carry_out(effects)
        return instances

    def window(self, count: int = 64) -> Counter[str]:
        """Get `count` instances chosen; return how often each acceptor was sent each accept."""
        instances = self.propose(count)
        while self.proposals.under_way:
            self._step()
        told = Counter(to for _, to, instance in self.sent if instance == instances[0])
        assert told == Counter(to for _, to, instance in self.sent if instance == instances[-1])
        return told

    def wait(self, seconds: float) -> None:
        """Let time pass."""
        end = self.now + seconds
        while self._next <= end:
            self._step()
        self.now = end

    def hear(self, acceptor: str, message: Accepted | HeartbeatReply, again: str = "") -> None:
        """Receive a message from an acceptor; `again` reuses an id, to make a duplicate."""
        self._count += 1
        envelope = Envelope(again or f"{acceptor}.{self._count}", acceptor, "L1", message)
        self.proposals.hear(envelope, self.now)

    def asked(self, acceptor: str, instance: int = 1) -> list[float]:
        """Return the times at which the accept for `instance` was sent to `acceptor`."""
        return [at for at, to, each in self.sent if (to, each) == (acceptor, instance)]

    @property
    def _next(self) -> float:
        due = self.proposals.deadline
        return min(NEVER if due is None else due, self._votes[0][0] if self._votes else NEVER)

    def _step(self) -> None:
        self.now = max(self.now, self._next)
        if self._votes and self._votes[0][0] <= self.now:
            self._take_vote(heapq.heappop(self._votes)[2])
        else:
            effects = Effects()
            self.proposals.retransmit(self.now, (), 0, effects)
            self._carry_out(effects)

    def _take_vote(self, envelope: Envelope) -> None:
        self.proposals.hear(envelope, self.now)
        assert isinstance(envelope.message, Accepted)
        for first, last in envelope.message.intervals:
            for instance in range(first, last + 1):
                proposal = self.proposals.under_way.get(instance)
                heard = AcceptedHeard(envelope.sender)
                if proposal and proposal.transition(heard) is ProposalState.CHOSEN:
                    self.proposals.decided(instance, NOOP)

    def _carry_out(self, effects: Effects) -> None:
        told: dict[str, list[int]] = {}
        for outgoing in effects.messages:
            assert isinstance(outgoing.message, Accept)
            told.setdefault(outgoing.to, []).append(outgoing.message.instance)
        for acceptor, instances in told.items():
            self.sent += [(self.now, acceptor, instance) for instance in instances]
            if self.takes[acceptor] < NEVER:  # it votes for all that came together at once
                self._count += 1
                vote = Accepted(NUMBER, ((instances[0], instances[-1]),))
                envelope = Envelope(f"{acceptor}.{self._count}", acceptor, "L1", vote)
                heapq.heappush(
                    self._votes, (self.now + self.takes[acceptor], self._count, envelope)
                )


def test_a_cluster_slower_than_expected_is_soon_told_everything_once_only() -> None:
    # Answering the same twice is what a slow cluster has no time for: it would never catch up.
    primary = Primary({"A1": 1.0, "A2": 1.0, "A3": 1.0})
    assert max(primary.window().values()) > 1
    primary.window()
    for _ in range(6):
        assert primary.window() == {"A1": 1, "A2": 1, "A3": 1}


def test_a_slow_acceptor_is_waited_for_while_a_quick_one_is_asked_again_soon() -> None:
    primary = Primary({"A1": 0.001, "A2": 0.5, "A3": NEVER})
    for _ in range(4):
        primary.window()
    told = primary.window()
    assert (told["A1"], told["A2"]) == (1, 1)
    primary.takes = {"A1": NEVER, "A2": 0.5, "A3": NEVER}  # what A1 is told now is lost
    (lost,) = primary.propose()
    primary.wait(0.45)
    first, second, *_ = primary.asked("A1", lost)
    assert second - first == pytest.approx(QUICKEST * TIMING.retransmit_after)
    assert len(primary.asked("A2", lost)) == 1


def test_a_silent_acceptor_is_asked_ever_more_rarely_and_at_once_when_it_is_heard() -> None:
    primary = Primary({"A1": 0.01, "A2": NEVER, "A3": NEVER})
    primary.propose()
    primary.wait(3.7)
    waits = [after - before for before, after in pairwise(primary.asked("A2"))]
    assert waits[:5] == pytest.approx([FIRST, 2 * FIRST, 4 * FIRST, MOST, MOST])
    # Any sign of life will do: what it has not answered was lost, and it is no longer down.
    heard_at = primary.now
    primary.hear("A2", HeartbeatReply(NUMBER, NUMBER))
    primary.wait(0.01)
    assert primary.asked("A2")[-1] == heard_at
    assert primary.asked("A3")[-1] < heard_at


def test_what_is_nearly_as_late_is_asked_again_together_with_what_is() -> None:
    # Where a datagram was lost all of it was, and one that goes anyhow has room.
    primary = Primary({"A1": NEVER, "A2": NEVER, "A3": NEVER})
    for _ in range(3):
        primary.propose()
        primary.wait(0.3 * FIRST)
    primary.wait(0.1 * FIRST)
    again = sorted(
        (to, instance) for at, to, instance in primary.sent if at == pytest.approx(FIRST)
    )
    assert again == [(to, instance) for to in primary.takes for instance in (1, 2)]


def test_which_of_two_sendings_a_vote_answers_is_known_only_if_there_are_two_votes() -> None:
    def wait_after(*votes: tuple[float, str]) -> float:
        """Return how long A1 is waited for after votes for what it was asked twice."""
        primary = Primary({"A1": NEVER, "A2": NEVER, "A3": NEVER})
        primary.propose()
        primary.wait(1.2 * FIRST)
        for after, message in votes:
            primary.now += after
            primary.hear("A1", Accepted(NUMBER, ((1, 1),)), message)
        return primary.proposals.paces["A1"].wait

    assert wait_after((0.3, "A1.1")) == FIRST, "the first was lost, perhaps"
    assert wait_after((0.3, "A1.1"), (0.1, "A1.1")) == FIRST, "that is one vote, delivered twice"
    assert wait_after((0.3, "A1.1"), (0.1, "A1.2")) > 1.2 * FIRST + 0.3
