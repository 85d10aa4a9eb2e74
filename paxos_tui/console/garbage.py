"""Decides when the console collects garbage, so that it neither grows nor stalls.

A full collection visits every row and instance, and stops all threads meanwhile. A console that is
left alone needs none, because reference counting frees whatever it drops. Closed dialogs and labs
are reference cycles, so they are collected once the user pauses.
"""

from __future__ import annotations

import ctypes
import gc
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Final

from textual.strip import Strip

GC_THRESHOLDS: Final = (10_000, 1, 2**31 - 1)
"""A key waits for each collection, so the young generations are small. None is a full one."""

POLL_SECONDS: Final = 1.0

QUIET_SECONDS: Final = 5.0
"""The time without input after which the user is taken to pause."""

QUIET_GROWTH: Final = 1.25
MAX_GROWTH: Final = 2.0
"""The growth of the heap that causes a full collection: in a pause of the user, and at any time."""

MIN_UNATTENDED_BLOCKS: Final = 3_000_000
"""The heap size, some 250 MB, below which growth without any input is not taken for garbage."""

MALLOC_OPTIONS: Final = {-8: 1, -3: 256 << 10}
"""For glibc: one arena (`M_ARENA_MAX`), and large blocks outside it (`M_MMAP_THRESHOLD`).

Otherwise each thread keeps the space that its largest copy of a table has ever taken.
"""


class GarbageCollector:
    """Runs the collections of a console. Call `poll` every `POLL_SECONDS`.

    Args:
        clock: a monotonic clock in seconds.
        heap_size: returns the number of allocated memory blocks.
    """

    def __init__(
        self,
        clock: Callable[[], float] = time.monotonic,
        heap_size: Callable[[], int] = sys.getallocatedblocks,
    ) -> None:
        self._clock, self._heap_size = clock, heap_size
        self._collected_size = heap_size()  # after the last full collection
        self._input_at: float | None = None  # None if there was no input since then

    def note_input(self) -> None:
        """Record a key or a click, which may leave reference cycles behind."""
        self._input_at = self._clock()

    def poll(self) -> None:
        """Collect the young generations, or all of them if that is due."""
        if self._heap_size() < self._limit():
            # Python counts allocations minus deallocations. When rows only replace older ones,
            # that count stands still, and the young generation grows to the whole heap.
            gc.collect(1)
        else:
            gc.collect()
            self._collected_size, self._input_at = self._heap_size(), None

    def _limit(self) -> float:
        if self._input_at is None:
            return max(MAX_GROWTH * self._collected_size, MIN_UNATTENDED_BLOCKS)
        is_quiet = self._clock() >= self._input_at + QUIET_SECONDS
        return (QUIET_GROWTH if is_quiet else MAX_GROWTH) * self._collected_size


def configure_process() -> None:
    """Leave full collections to a `GarbageCollector`, and let memory be reused without them."""
    gc.set_threshold(*GC_THRESHOLDS)
    Strip.divide = _divide_without_cycle  # type: ignore[method-assign]
    if sys.platform == "linux" and (mallopt := getattr(ctypes.CDLL(None), "mallopt", None)):
        for option, value in MALLOC_OPTIONS.items():
            mallopt(option, value)


_divide: Final = Strip.divide


def _divide_without_cycle(self: Strip, cuts: Iterable[int]) -> Sequence[Strip]:
    """Divide a line. Textual would store an undivided one in its own cache, which is a cycle."""
    length = self.cell_length
    within = [cut for cut in cuts if cut <= length]
    return [self] if within == [length] else _divide(self, within)
