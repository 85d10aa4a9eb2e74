"""Decides when the console collects garbage, so that it neither grows nor stalls.

A full collection visits every row and instance, and stops all threads meanwhile. A console that is
left alone needs none, because reference counting frees whatever it drops. Closed dialogs and labs
are reference cycles, so they are collected once the user pauses. Young objects are collected
often, so that there are few of them, and between two keys. Under heavy load that takes a tenth of
a core, so while the user works with a live cluster they are left to the next full collection.
"""

import ctypes
import gc
import sys
import time
from collections.abc import Callable
from typing import Final

from paxos_tui.console.textual_private.compositor import divide_without_cycles

GC_THRESHOLDS: Final = (100_000, 1, 2**31 - 1)
"""Python itself collects only if that many objects are made between two frames, and never all."""

YOUNG_SECONDS: Final = 1.0
YOUNG_EVENTS: Final = 1_000
"""Young objects are collected after this time, or after this many events if that is sooner."""

MAX_POSTPONED_SECONDS: Final = 0.5
"""The longest time for which keys, such as one that is held, can put off a collection."""

QUIET_SECONDS: Final = 5.0
"""The time without input after which the user is taken to pause."""

QUIET_GROWTH: Final = 1.25
MAX_GROWTH: Final = 2.0
"""The growth of the heap that causes a full collection: in a pause of the user, and at any time."""

MIN_UNATTENDED_BLOCKS: Final = 3_000_000
"""The heap size, some 250 MB, below which growth is not taken for garbage.

That holds without any input. It also holds while the user works with a live cluster, whose load
can double the heap within seconds.
"""

MALLOC_OPTIONS: Final = {-8: 1, -3: 256 << 10}
"""For glibc: one arena (`M_ARENA_MAX`), and large blocks outside it (`M_MMAP_THRESHOLD`).

Otherwise each thread keeps the space that its largest copy of a table has ever taken.
"""


class GarbageCollector:
    """Runs the collections of a console. Call `poll` at every frame.

    Args:
        clock: a monotonic clock in seconds.
        heap_size: returns the number of allocated memory blocks.
    """

    def __init__(
        self,
        clock: Callable[[], float] = time.monotonic,
        heap_size: Callable[[], int] = sys.getallocatedblocks,
    ) -> None:
        self._clock = clock
        self._heap_size = heap_size
        self._collected_size = heap_size()  # after the last full collection
        self._input_at: float | None = None  # None if there was no input since then
        self._is_live = False  # whether all that input went to a live cluster
        self._collected_at = clock()
        self._sized_at = self._collected_at
        self._collected_events = 0
        self._due_since: float | None = None
        self._has_frozen = False

    def note_input(self, *, live: bool = False) -> None:
        """Record a key or a click, which may leave reference cycles behind."""
        self._is_live = live and (self._is_live or self._input_at is None)
        self._input_at = self._clock()

    def poll(self, events: int = 0, *, postpone: bool = False) -> None:
        """Collect the young generations, or all of them, if that is due.

        Args:
            events: the number of events that the console has indexed.
            postpone: whether a key waits, or may come at any moment.
        """
        now = self._clock()
        is_loaded = events >= self._collected_events + YOUNG_EVENTS
        if self._due_since is None:
            if now < self._collected_at + YOUNG_SECONDS and not is_loaded:
                return
            self._due_since = now
        if postpone and now < self._due_since + MAX_POSTPONED_SECONDS:
            return
        self._collected_at = now
        self._collected_events = events
        self._due_since = None
        is_user_active = self._input_at is not None and now < self._input_at + QUIET_SECONDS
        if self._needs_full_collection(now):
            if self._has_frozen:
                gc.unfreeze()
            gc.collect()
            self._collected_size = self._heap_size()
            self._input_at = None
        elif is_loaded and self._is_live and is_user_active:
            gc.freeze()  # empties the young generations without visiting them
            self._has_frozen = True
        else:
            # Python counts allocations minus deallocations. When rows only replace older ones,
            # that count stands still, and the young generation grows to the whole heap.
            gc.collect(1)

    def _needs_full_collection(self, now: float) -> bool:
        if now < self._sized_at + YOUNG_SECONDS:
            return False  # measuring a large heap takes milliseconds
        self._sized_at = now
        limit = MAX_GROWTH * self._collected_size
        if self._input_at is not None and now >= self._input_at + QUIET_SECONDS:
            limit = QUIET_GROWTH * self._collected_size
        elif self._input_at is None or self._is_live:
            limit = max(limit, MIN_UNATTENDED_BLOCKS)
        return self._heap_size() >= limit


def configure_process() -> None:
    """Leave full collections to a `GarbageCollector`, and let memory be reused without them."""
    gc.set_threshold(*GC_THRESHOLDS)
    divide_without_cycles()
    if sys.platform == "linux" and (mallopt := getattr(ctypes.CDLL(None), "mallopt", None)):
        for option, value in MALLOC_OPTIONS.items():
            mallopt(option, value)
