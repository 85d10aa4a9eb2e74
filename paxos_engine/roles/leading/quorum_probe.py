"""Defers a primary's phase 1 until enough acceptors have just answered a heartbeat.

A phase 1 cannot be called off: once an acceptor has promised, the old number is useless. If it
needs more acceptors than phase 2, it would stop a primary that still chooses values.
"""

from typing import NamedTuple

from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.quorum import Quorums


class PhaseOneRequest(NamedTuple):
    """The reason for a phase 1, and the new disk that it is to admit, if any."""

    reason: str
    admits: DiskTable = ()


class QuorumProbe:
    """Holds a request until a phase 1 quorum has answered the next heartbeat.

    If too few answer, the request lapses. A joining node and the gap timer then repeat theirs.

    Args:
        quorums: the acceptors and the quorum sizes.
    """

    def __init__(self, quorums: Quorums) -> None:
        self._quorums = quorums
        self._waiting: PhaseOneRequest | None = None  # for the next heartbeat
        self._probed: PhaseOneRequest | None = None  # by the latest heartbeat
        self._answered: set[str] = set()

    def request(self, request: PhaseOneRequest) -> None:
        """Hold `request` for the next heartbeat.

        An admission replaces any other request, because its phase 1 also fills the gaps.
        """
        if request.admits or self._waiting is None:
            self._waiting = request

    def on_heartbeat_sent(self) -> None:
        """Begin to count answers for the waiting request."""
        self._probed = self._waiting
        self._waiting = None
        self._answered.clear()

    def on_reply(self, sender: str) -> PhaseOneRequest | None:
        """Count an answer to a heartbeat; return the request if its phase 1 may begin."""
        if self._probed is None:
            return None
        self._answered.add(sender)
        is_enough = len(self._quorums.distinct(self._answered)) >= self._quorums.phase1
        return self._probed if is_enough else None

    def clear(self) -> None:
        """Drop all requests, because a phase 1 has begun or the primary has stepped down."""
        self._waiting = None
        self._probed = None
