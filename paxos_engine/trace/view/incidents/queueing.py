"""`Queueing`: how long messages have lately waited for a link of limited bandwidth."""

from math import ceil, log2
from typing import Final, NamedTuple

from paxos_engine.faults.profiles import MAX_DELAY

LONG_QUEUE_SECONDS: Final = 0.1
"""A command crosses several links, so such queues add up to a wait that is reported."""

MEMORY_SECONDS: Final = 2.0
"""The least time for which a wait is remembered. It is measured only as a message leaves."""


class Queueing(NamedTuple):
    """The longest recent wait. It is rounded up to a power of two, so that it seldom changes."""

    seconds: float = 0.0
    until: float = 0.0

    def seconds_at(self, now: float) -> float:
        """Return the wait, or 0 if no message has lately waited long."""
        return self.seconds if now < self.until else 0.0

    def with_wait(self, seconds: float, now: float) -> Queueing:
        """Return the state after a message has left a queue."""
        if not seconds >= LONG_QUEUE_SECONDS:  # a foreign trace may have a NaN
            return self
        rounded = 2.0 ** ceil(log2(min(seconds, MAX_DELAY)))
        if rounded < self.seconds_at(now):
            return self
        return Queueing(rounded, now + max(MEMORY_SECONDS, rounded))
