"""An asyncio event loop that stays responsive while sharing the GIL with a busy cluster."""

from __future__ import annotations

import asyncio
import selectors
import time
from collections.abc import Callable
from typing import Final

POLL_INTERVAL: Final = 0.002
"""Minimum seconds between non-blocking polls for I/O."""


class ThrottledSelector(selectors.DefaultSelector):
    """A selector that rate-limits non-blocking polls.

    asyncio polls for I/O between any two rounds of callbacks. Each poll releases the GIL to the
    node threads, and reacquiring it takes at least one switch interval. A key press needs a dozen
    rounds to reach the screen.

    Args:
        clock: a monotonic clock in seconds.
    """

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__()
        self._clock = clock
        self._next_poll = float("-inf")

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Return the ready descriptors; skip a non-blocking poll if the last one was recent."""
        if timeout is not None and timeout <= 0 and self._clock() < self._next_poll:
            return []
        found = super().select(timeout)
        self._next_poll = self._clock() + POLL_INTERVAL
        return found


def throttled_loop() -> asyncio.AbstractEventLoop:
    """Return a new event loop that rarely releases the GIL while callbacks are ready."""
    return asyncio.SelectorEventLoop(ThrottledSelector())
