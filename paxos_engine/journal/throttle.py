"""Limits how often an expensive operation, such as a checkpoint, runs, based on its CPU cost."""

import time

from paxos_engine.runner import thread_time


class Throttle:
    """Limits a repeated operation to a small fraction of a thread's time.

    Args:
        part: the operation gets at most 1/`part` of the time.
    """

    def __init__(self, part: int) -> None:
        self._ratio = part
        self._next_allowed = 0.0  # on the `perf_counter` clock
        self._last_cost = 0.0  # in CPU seconds
        self._began = 0.0

    @property
    def may(self) -> bool:
        """Whether the operation may run again."""
        return time.perf_counter() >= self._next_allowed

    def begin(self) -> None:
        """Start timing the operation."""
        self._began = thread_time()

    def end(self) -> None:
        """Stop timing, and block the operation for a period proportional to its cost."""
        cost = thread_time() - self._began
        # Use the lower of the last two costs: a run that included a GC pause is an outlier.
        self._next_allowed = time.perf_counter() + self._ratio * min(cost, self._last_cost)
        self._last_cost = cost
