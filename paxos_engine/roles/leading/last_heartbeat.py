"""What an acceptor tells a pre-vote: which primary it heard last, and when.

Heartbeats that have waited in a queue are old news, so they are dated by their interval.
"""

import math

from paxos_engine.roles.leading.election import NEWER_HEARTBEAT_MARGIN, Timing
from paxos_engine.roles.messages import PreVoteReply
from paxos_engine.roles.values import ZERO, ProposalNumber


class LastHeartbeat:
    """Dates the last heartbeat of a primary that says that it leads.

    An acceptor that has stalled finds heartbeats in its queue, and their sender may have failed
    since. They were sent an interval apart, so each proves only one more interval of life.

    Args:
        timing: the leaders' intervals and timeouts; None for the defaults.
    """

    __slots__ = ("_active_at", "_heard_at", "_number", "_quorum_lost_at", "_timing", "_woke_at")

    def __init__(self, timing: Timing | None = None) -> None:
        self._timing = timing or Timing()
        self._number = ZERO
        self._heard_at = 0.0
        self._active_at = math.inf  # the time of the last message of any kind
        self._woke_at = -math.inf  # the end of the last silence that may have been a stall
        self._quorum_lost_at = math.inf  # since then, no heartbeat has said "I lead"

    def on_message(self, now: float) -> None:
        """Record that the acceptor runs."""
        if now - self._active_at > self._timing.election_timeout:
            self._woke_at = now
        self._active_at = now

    def on_heartbeat(self, number: ProposalNumber, now: float) -> None:
        """Record a heartbeat under `number`, after `on_message`."""
        self._quorum_lost_at = math.inf
        self._date_heartbeat(number, now)

    def _date_heartbeat(self, number: ProposalNumber, now: float) -> None:
        timing = self._timing
        if self._may_be_queued(number, now, timing):
            self._heard_at = min(now, self._heard_at + timing.heartbeat_every)
        else:
            self._heard_at = now
        self._number = number

    def on_heartbeat_without_quorum(self, number: ProposalNumber, now: float) -> None:
        """Count a heartbeat that does not say "I lead" only if our own stall may be the reason."""
        if number != self._number:
            return
        self._quorum_lost_at = min(self._quorum_lost_at, now)
        if self._has_lost_quorum_in_this_stall() and self._may_be_queued(number, now, self._timing):
            self._date_heartbeat(number, now)

    def _has_lost_quorum_in_this_stall(self) -> bool:
        """Return False if we have answered the primary since, and that has not helped it."""
        return self._quorum_lost_at >= self._woke_at

    def _may_be_queued(self, number: ProposalNumber, now: float, timing: Timing) -> bool:
        if number != self._number:  # a takeover ends a silence too, but it takes several turns
            return now == self._woke_at
        return now - self._woke_at < NEWER_HEARTBEAT_MARGIN * timing.heartbeat_every

    def reply(self, now: float) -> PreVoteReply:
        """Return the answer to a pre-vote."""
        milliseconds_ago = max(0, round((now - self._heard_at) * 1000))
        return PreVoteReply(self._number, milliseconds_ago)
