"""The primary's heartbeat timer and its check for a live quorum (CheckQuorum in etcd's raft)."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.election import Timing
from paxos_engine.roles.events import FellSilent
from paxos_engine.roles.messages import Accepted, Envelope, HeartbeatReply, Promise
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber

STILL_DEAF: Final = 2
"""Consecutive heartbeats without a quorum before `FellSilent` is emitted."""


class Pulse:
    """Schedules a primary's heartbeats and tracks which acceptors respond.

    Args:
        quorums: the acceptors and the quorum sizes.
        timing: the intervals and timeouts.
    """

    def __init__(self, quorums: Quorums, timing: Timing) -> None:
        self.beat_at = 0.0
        self._quorums: Final = quorums
        self._timing: Final = timing
        self._heard: dict[str, float] = {}  # acceptor -> time
        self._deaf_for = 0  # consecutive
        self._told = False  # whether `FellSilent` is in effect

    def restart(self, now: float) -> None:
        """Make a heartbeat due now, and discard earlier responses as stale."""
        self._heard.clear()
        self.beat_at = now

    def stop(self) -> None:
        """Reset the tracking, because the leader has stepped down."""
        self._heard.clear()
        self._deaf_for, self._told = 0, False

    def begin(self, acceptors: Iterable[str], now: float) -> None:
        """Mark the acceptors of the phase 1 quorum as active."""
        self._heard.update(dict.fromkeys(acceptors, now))

    def hear(self, envelope: Envelope, number: ProposalNumber, now: float) -> None:
        """Mark the sender as active if the message responds to our `number`."""
        message = envelope.message
        if isinstance(message, Promise | Accepted | HeartbeatReply) and message.number == number:
            self._heard[envelope.sender] = now

    def tell(self, number: ProposalNumber, now: float, effects: Effects) -> None:
        """Emit `FellSilent` when the quorum is lost, and again when it is regained.

        One failed check is not enough: after a stall of the whole machine, the responses are about
        to arrive.
        """
        self._deaf_for = 0 if self.hears_quorum(now) else self._deaf_for + 1
        deaf = self._deaf_for >= STILL_DEAF
        if deaf != self._told:
            self._told = deaf
            heard = tuple(sorted(self.heard_lately(now)))
            effects.say(FellSilent(number, heard, self._quorums.phase2, not deaf))

    def beaten(self, now: float) -> None:
        """Schedule the next heartbeat."""
        self.beat_at = now + self._timing.heartbeat_every

    def hears_quorum(self, now: float) -> bool:
        """Return whether a phase 2 quorum responded within the election timeout (S15)."""
        return len(self.heard_lately(now)) >= self._quorums.phase2

    def heard_lately(self, now: float) -> frozenset[str]:
        """Return the acceptors that responded within the election timeout."""
        oldest = now - self._timing.election_timeout
        return self._quorums.distinct(node for node, at in self._heard.items() if at >= oldest)
