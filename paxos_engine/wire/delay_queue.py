"""The datagrams that a fault has delayed, until they are due."""

import heapq
from typing import NamedTuple


class DelayedDatagram(NamedTuple):
    """A datagram for the node `to`, which carries the messages numbered `ids`."""

    due: float
    order: int  # datagrams that are due together leave in the order in which they were added
    to: str
    data: bytes
    ids: range


class DelayQueue:
    """Holds datagrams, and releases the earliest first."""

    def __init__(self) -> None:
        self.deadline: float | None = None  # when the next datagram is due
        self._heap: list[DelayedDatagram] = []
        self._added = 0

    def add(self, due: float, to: str, data: bytes, ids: range) -> None:
        """Hold a datagram until the time `due`."""
        self._added += 1
        heapq.heappush(self._heap, DelayedDatagram(due, self._added, to, data, ids))
        self.deadline = self._heap[0].due

    def pop_due(self, now: float) -> list[DelayedDatagram]:
        """Remove and return the datagrams that are due at `now`."""
        due = []
        while self.deadline is not None and self.deadline <= now:
            due.append(heapq.heappop(self._heap))
            self.deadline = self._heap[0].due if self._heap else None
        return due
