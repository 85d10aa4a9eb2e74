"""Finds out whether a leader with a new disk has fetched the history; it is admitted earlier."""

from __future__ import annotations

from collections.abc import Iterable

from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Envelope, Heartbeat


class HistoryLag:
    """Compares a leader's log with what the primary had chosen when the leader was admitted.

    A fixed target is reached under any load. After a restart it is that of the first heartbeat.
    """

    def __init__(self, leader: PaxosLeader) -> None:
        self._leader = leader
        self._target: int | None = None

    def observe(self, envelopes: Iterable[Envelope]) -> None:
        """Take the target from incoming heartbeats."""
        if self._target is None or self._leader.is_joining:
            for envelope in envelopes:
                if type(envelope.message) is Heartbeat:
                    self._target = max(self._target or 0, envelope.message.chosen_up_to)

    def lags(self, *, is_leading: bool) -> bool:
        """Return whether the leader may still lack a part of the history."""
        if self._target is None and is_leading and self._leader.learner.ask_at is None:
            self._target = 0  # a primary hears no heartbeats, and this one has nothing to fetch
        return self._target is None or self._leader.log.applied_up_to < self._target
