"""The outgoing link of a host with a limited bandwidth, for both drivers.

Its connections share the bandwidth equally, as under TCP, and each sends its datagrams in order.

In the simulator, nodes with the same number share one. In a running cluster each node has its own,
because processes cannot share one.
"""

from collections import deque
from collections.abc import Hashable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from paxos_engine.faults.bandwidth import Bandwidth


PACKET_OVERHEAD: Final = 60
"""The bytes that the network's headers add to a datagram."""

MIN_REPORTED_WAIT: Final = 0.01
"""A shorter time on the link gets no event, since every datagram takes some."""


@dataclass(slots=True)
class _Queued[T]:
    datagram: T
    unsent_bytes: float
    since: float


class Uplink[T]:
    """Queues datagrams, and says when each has left. It has no clock of its own.

    Args:
        bandwidth: the limit. With None, whatever is queued leaves at once.
    """

    def __init__(self, bandwidth: Bandwidth | None = None) -> None:
        self.bandwidth = bandwidth
        self.offered_bytes = 0  # including what a full queue has dropped
        self._queues: dict[Hashable, deque[_Queued[T]]] = {}  # by connection; none is empty
        self._updated_at = 0.0

    @property
    def next_departure(self) -> float | None:
        """When the next datagram will have left; None if the link is idle."""
        if not self._queues:
            return None
        if self.bandwidth is None:
            return self._updated_at
        fewest_bytes = min(queue[0].unsent_bytes for queue in self._queues.values())
        share = self.bandwidth.bytes_per_second / len(self._queues)
        return self._updated_at + max(0.0, fewest_bytes) / share

    @property
    def is_busy(self) -> bool:
        """Whether a datagram has yet to leave."""
        return bool(self._queues)

    @property
    def queued(self) -> list[T]:
        """The datagrams that have not left yet."""
        return [waiting.datagram for queue in self._queues.values() for waiting in queue]

    def set_bandwidth(self, bandwidth: Bandwidth | None, now: float) -> None:
        """Change the limit, also for the datagrams that are queued."""
        self._advance(now)
        self.bandwidth = bandwidth

    def enqueue(self, connection: Hashable, datagram: T, size: int, now: float) -> bool:
        """Queue a datagram of `size` bytes; return False if its connection's queue is full."""
        self._advance(now)
        size += PACKET_OVERHEAD
        self.offered_bytes += size
        queue = self._queues.setdefault(connection, deque())
        if self.bandwidth is not None and len(queue) >= self.bandwidth.max_queued:
            return False
        queue.append(_Queued(datagram, size, now))
        return True

    def depart(self) -> tuple[T, float]:
        """Remove the datagram that leaves at `next_departure`; return it and its seconds here."""
        now = self.next_departure
        assert now is not None, "the link is idle"
        self._advance(now)
        queues = self._queues
        connection = min(queues, key=lambda connection: queues[connection][0].unsent_bytes)
        leaving = queues[connection].popleft()
        if not queues[connection]:
            del queues[connection]
        return leaving.datagram, now - leaving.since

    def clear(self) -> None:
        """Drop the queued datagrams."""
        self._queues.clear()

    def _advance(self, now: float) -> None:
        if self._queues and self.bandwidth is not None:
            share = self.bandwidth.bytes_per_second / len(self._queues)
            for queue in self._queues.values():
                queue[0].unsent_bytes -= (now - self._updated_at) * share
        self._updated_at = now
