"""A closed-loop load generator, which keeps a fixed number of commands outstanding.

Each reply triggers the next command, so no backlog can build up. That command is submitted from the
reply callback; a waiting thread would add thread switches to the measurement.
"""

import threading
import time
from collections.abc import Callable
from typing import Protocol

from benchmarks.measuring.harness import percentile

TIMEOUT = 60.0
"""Seconds to wait for outstanding commands at the end."""

MIN_REPLIES = 20
"""The minimum number of replies from which a rate is computed."""

type OnReply = Callable[[BaseException | None], None]
"""Called once per command, with None on success and the exception on failure."""

type Submit = Callable[[OnReply], None]
"""Submits one command."""

type Clock = Callable[[], float]


class Collector(Protocol):
    """Records replies and decides when the load ends."""

    def wants_more(self) -> bool:
        """Return whether to submit another command."""

    def on_reply(self, seconds: float) -> None:
        """Record the latency of one command."""


class Window:
    """Collects latencies during a time window in the steady state.

    The first `outstanding` replies and those during the warm-up are skipped. The window is extended
    until it has at least `outstanding` replies, and at least `MIN_REPLIES`.

    Args:
        warm_up: seconds to skip.
        seconds: the minimum length of the window.
        outstanding: the number of commands in flight.
        clock: a monotonic clock in seconds.
    """

    def __init__(
        self,
        warm_up: float,
        seconds: float,
        outstanding: int = 1,
        clock: Clock = time.perf_counter,
    ) -> None:
        self._clock = clock
        self._seconds = seconds
        self._warm_from = clock() + warm_up
        self._deadline = self._warm_from + seconds + TIMEOUT
        self._to_skip = outstanding
        self._min_replies = max(MIN_REPLIES, outstanding)
        self._begin: float | None = None
        self._last = 0.0
        self.latencies: list[float] = []

    def wants_more(self) -> bool:
        """Return whether the window is still open."""
        return self._is_open(self._clock())

    def on_reply(self, seconds: float) -> None:
        """Record the latency of one command."""
        now = self._clock()
        if self._begin is None:
            self._to_skip -= 1
            if self._to_skip <= 0 and now >= self._warm_from:
                self._begin = now
        elif self._is_open(now):
            self.latencies.append(seconds)
            self._last = now

    def figures(self) -> dict[str, float]:
        """Return rate and latencies; RuntimeError if nothing was answered."""
        if self._begin is None or not self.latencies:
            raise RuntimeError(f"too few replies within {TIMEOUT:.0f} seconds")
        return {
            "commands/s": len(self.latencies) / (self._last - self._begin),
            "p50 us": percentile(self.latencies, 0.5) * 1e6,
            "p99 us": percentile(self.latencies, 0.99) * 1e6,
        }

    def _is_open(self, now: float) -> bool:
        if self._begin is None or len(self.latencies) < self._min_replies:
            return now < self._deadline
        return now < self._begin + self._seconds


def closed_loop(
    submit: Submit, outstanding: int, collector: Collector, clock: Clock = time.perf_counter
) -> None:
    """Keep `outstanding` commands in flight for as long as `collector` wants more.

    Raises:
        BaseException: the error of the first command that failed.
        RuntimeError: a command was never answered.
    """
    ended = threading.Semaphore(0)
    failures: list[BaseException] = []

    def submit_next() -> None:
        start = clock()

        def done(failure: BaseException | None) -> None:
            if failure is not None:
                failures.append(failure)
            else:
                collector.on_reply(clock() - start)
            if failures or not collector.wants_more():
                ended.release()
            else:
                submit_next()

        submit(done)

    for _ in range(outstanding):
        submit_next()
    for _ in range(outstanding):
        while not ended.acquire(timeout=TIMEOUT):
            if not collector.wants_more():
                raise RuntimeError(f"a command was not answered within {TIMEOUT:.0f} seconds")
    if failures:
        raise failures[0]
