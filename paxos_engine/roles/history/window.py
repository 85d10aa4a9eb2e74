"""The window of requests that a leader has in flight while it fetches a snapshot or a log.

The receiver alone controls it. A peer simply answers each request with one message.
"""

import math
from collections.abc import Iterable
from itertools import islice
from typing import Final, NamedTuple

from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.network.rtt import RttEstimator

MAX_REQUESTS: Final = 32
"""The largest window. Its replies take a megabyte, and the sender a few milliseconds."""


class _Request(NamedTuple):
    """A requested range that is in flight."""

    end: int
    sent_at: float
    window: float  # the size of the window at that time
    is_repeated: bool = False


class RequestWindow:
    """Tracks the requested ranges, finds the lost ones, and adapts their number to the delay.

    The window grows by one with each reply. It shrinks if replies queue for longer than a heartbeat
    interval, because heartbeats and commands wait in the same queues. Losses do not shrink it:
    `limit` already fits the socket buffers.

    Args:
        limit: the most requests in flight.
        timing: the heartbeat interval and the retransmission timeout.
    """

    def __init__(self, limit: int, timing: Timing) -> None:
        self._limit = limit
        self._timing = timing
        self._size = 1.0
        self._in_flight: dict[int, _Request] = {}  # by start, in the order of sending
        self._rtt = RttEstimator(timing.retransmit_after, 0.0, timing.retransmit_at_most)
        self._min_rtt: float | None = None
        self._is_silent = False  # nothing has arrived since the last timeout

    @property
    def timeout(self) -> float:
        """The seconds without a reply after which `on_timeout` is due."""
        slow_link = 2 * (self._min_rtt or 0.0) if self._limit > 1 else 0.0
        return max(self._timing.retransmit_after, min(slow_link, self._timing.retransmit_at_most))

    def end_of(self, start: int) -> int | None:
        """Return the end of the range in flight that begins at `start`, if there is one."""
        request = self._in_flight.get(start)
        return None if request is None else request.end

    def fill(self, missing: Iterable[range], now: float) -> list[range]:
        """Return the first of the `missing` ranges, as many as may be requested now."""
        free_places = max(0, math.floor(self._size) - len(self._in_flight))
        unasked = (span for span in missing if span.start not in self._in_flight)
        added = list(islice(unasked, free_places))
        for span in added:
            self._in_flight[span.start] = _Request(span.stop, now, self._size)
        return added

    def on_reply(self, start: int, now: float) -> None:
        """Take note of a reply, and forget the overdue requests that it has overtaken."""
        self._is_silent = False
        answered = self._in_flight.get(start)
        if answered is None:
            return
        rtt = max(0.0, now - answered.sent_at)
        if not answered.is_repeated:
            self._rtt.add_sample(rtt)
        for earlier, request in list(self._in_flight.items()):
            if earlier == start:
                break
            if now - request.sent_at >= self._rtt.base_timeout:
                del self._in_flight[earlier]
        del self._in_flight[start]
        self._resize(answered.window, rtt)

    def on_timeout(self) -> list[int]:
        """Return the starts of the requests to repeat: a quarter at first, and then only one.

        The sender may just be busy, and would answer every copy afterwards.
        """
        count = 1 if self._is_silent else math.ceil(len(self._in_flight) / 4)
        self._is_silent = True
        starts = sorted(self._in_flight)[:count]
        for start in starts:
            self._in_flight[start] = self._in_flight[start]._replace(is_repeated=True)
        return starts

    def _resize(self, window: float, rtt: float) -> None:
        """Adapt the size, given that a reply took `rtt` seconds with this `window`."""
        self._min_rtt = rtt if self._min_rtt is None else min(self._min_rtt, rtt)
        allowed_rtt = self._min_rtt + self._timing.heartbeat_every
        fitting = window * allowed_rtt / rtt if rtt > 0 else math.inf
        self._size = max(1.0, min(self._size + 1, fitting, self._limit))
