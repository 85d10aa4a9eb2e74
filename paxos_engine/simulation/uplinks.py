"""Simulated links with a bandwidth and a queue.

Nodes with the same number, such as L1, A1 and C1, share a host. The connections that leave a host
share its bandwidth equally, as under TCP, and each sends its datagrams in order.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final, NamedTuple

from paxos_engine.roles.messages import Envelope
from paxos_engine.wire.codec import Codec

BYTES_PER_MBIT: Final = 125_000

PACKET_OVERHEAD: Final = 60
"""The bytes that the network's headers add to a datagram."""


class Bandwidth(NamedTuple):
    """What each host can send, and how many datagrams may wait on each of its connections."""

    bytes_per_second: float
    max_queued: int = 512


@dataclass(slots=True)
class _Datagram:
    envelopes: list[Envelope]
    unsent_bytes: float


def host_of(node: str) -> str:
    """Return the name of a node's host."""
    return node[1:]


class Uplink:
    """The outgoing link of one host."""

    def __init__(self, bandwidth: Bandwidth) -> None:
        self.offered_bytes = 0  # including what a full queue has dropped
        self._bandwidth = bandwidth
        self._queues: dict[tuple[str, str], deque[_Datagram]] = {}  # none is empty
        self._updated_at = 0.0
        self._codec = Codec("", b"")

    @property
    def next_departure(self) -> float | None:
        """When the next datagram will have left; None if the link is idle."""
        if not self._queues:
            return None
        fewest_bytes = min(queue[0].unsent_bytes for queue in self._queues.values())
        return self._updated_at + max(0.0, fewest_bytes) / self._share

    def enqueue(
        self, sender: str, to: str, envelopes: list[Envelope], now: float
    ) -> list[Envelope]:
        """Queue messages; return those that find the queue full."""
        self._advance(now)
        dropped = []
        for size, part in self._split(sender, to, envelopes):
            self.offered_bytes += size
            queue = self._queues.setdefault((sender, to), deque())
            if len(queue) < self._bandwidth.max_queued:
                queue.append(_Datagram(part, size))
            else:
                dropped += part
        return dropped

    def depart(self, now: float) -> list[Envelope]:
        """Remove and return the messages that leave at the time `next_departure`."""
        self._advance(now)
        queues = self._queues
        connection = min(queues, key=lambda connection: queues[connection][0].unsent_bytes)
        datagram = queues[connection].popleft()
        if not queues[connection]:
            del queues[connection]
        return datagram.envelopes

    @property
    def _share(self) -> float:
        return self._bandwidth.bytes_per_second / len(self._queues)

    def _advance(self, now: float) -> None:
        for queue in self._queues.values():
            queue[0].unsent_bytes -= (now - self._updated_at) * self._share
        self._updated_at = now

    def _split(
        self, sender: str, to: str, envelopes: list[Envelope]
    ) -> Iterator[tuple[int, list[Envelope]]]:
        """Yield the size and the messages of each datagram that a real node would send."""
        messages = [envelope.message for envelope in envelopes]
        start = 0
        for data, count in self._codec.iter_encode(sender, 1, (to,), messages):
            yield len(data) + PACKET_OVERHEAD, envelopes[start : start + count]
            start += count
