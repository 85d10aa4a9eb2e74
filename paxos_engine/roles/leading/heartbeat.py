"""The primary's heartbeat timer and its check for a live quorum (CheckQuorum in etcd's raft)."""

from collections.abc import Iterable
from typing import Any, Final

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import FellSilent
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.messages import Accepted, Envelope, HeartbeatReply, Promise
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber

QUORUM_LOSS_HEARTBEATS: Final = 2
"""Consecutive heartbeats without a quorum before `FellSilent` is emitted."""


class HeartbeatTracker:
    """Schedules a primary's heartbeats and tracks which acceptors respond.

    Args:
        quorums: the acceptors and the quorum sizes.
        timing: the intervals and timeouts.
        needs_phase_one: whether each command needs a quorum of phase 1 too, as in classic mode.
    """

    def __init__(self, quorums: Quorums, timing: Timing, needs_phase_one: bool = False) -> None:
        self.next_at = 0.0
        self.owes_announcement = False  # whether the last heartbeat did not say that we lead
        self._quorums: Final = quorums
        self._timing: Final = timing
        self._needs_phase_one: Final = needs_phase_one
        self._last_response: dict[str, float] = {}  # acceptor -> time
        self._beats_without_quorum = 0  # consecutive
        self._loss_reported = False  # whether `FellSilent` is in effect

    @property
    def _needed(self) -> int:
        """How many acceptors the primary needs to get a command chosen."""
        return self._quorums.both_phases if self._needs_phase_one else self._quorums.phase2

    def restart(self, now: float) -> None:
        """Make a heartbeat due now, and discard earlier responses as stale."""
        self._last_response.clear()
        self.next_at = now

    def stop(self) -> None:
        """Reset the tracking, because the leader has stepped down."""
        self._last_response.clear()
        self._beats_without_quorum = 0
        self._loss_reported = False

    def begin(self, acceptors: Iterable[str], now: float) -> None:
        """Mark the acceptors of the phase 1 quorum as active."""
        self._last_response.update(dict.fromkeys(acceptors, now))

    def on_response(self, envelope: Envelope, number: ProposalNumber, now: float) -> None:
        """Mark the sender as active if the message responds to our `number`."""
        message: Any = envelope.message
        if type(message) in (Accepted, HeartbeatReply, Promise) and message.number == number:
            self._last_response[envelope.sender] = now

    def report_quorum_change(self, number: ProposalNumber, now: float, effects: Effects) -> None:
        """Emit `FellSilent` when the quorum is lost, and again when it is regained.

        One failed check is not enough: after a stall of the whole machine, the responses are about
        to arrive.
        """
        if self.has_quorum(now):
            self._beats_without_quorum = 0
        else:
            self._beats_without_quorum += 1
        quorum_lost = self._beats_without_quorum >= QUORUM_LOSS_HEARTBEATS
        if quorum_lost != self._loss_reported:
            self._loss_reported = quorum_lost
            active = tuple(sorted(self.active_acceptors(now)))
            effects.emit(FellSilent(number, active, self._needed, not quorum_lost))

    def schedule_next(self, now: float, said_that_it_leads: bool) -> None:
        """Schedule the next heartbeat, after one was sent."""
        self.owes_announcement = not said_that_it_leads
        self.next_at = now + self._timing.heartbeat_every

    def has_quorum(self, now: float) -> bool:
        """Return whether enough acceptors responded within the election timeout (scenario S15)."""
        return len(self.active_acceptors(now)) >= self._needed

    def active_acceptors(self, now: float) -> frozenset[str]:
        """Return the acceptors that responded within the election timeout."""
        oldest = now - self._timing.election_timeout
        return self._quorums.distinct(
            node for node, at in self._last_response.items() if at >= oldest
        )
