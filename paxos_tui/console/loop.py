"""An asyncio event loop that stays responsive while sharing the GIL with a busy cluster."""

import asyncio
import contextvars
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
        self.before_sleep: Callable[[], bool] = lambda: (
            False
        )  # returns whether it has found more work

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Return the ready descriptors; skip a non-blocking poll if the last one was recent."""
        if (timeout is None or timeout > 0) and self.before_sleep():
            timeout = 0
        if timeout is not None and timeout <= 0 and self._clock() < self._next_poll:
            return []
        found = super().select(timeout)
        self._next_poll = self._clock() + POLL_INTERVAL
        return found


class ThrottledLoop(asyncio.SelectorEventLoop):
    """An event loop that rarely releases the GIL while callbacks are ready."""

    def __init__(self) -> None:
        selector = ThrottledSelector()
        selector.before_sleep = self._schedule_idle_callbacks
        super().__init__(selector)
        self._idle_callbacks: list[tuple[Callable[[], object], contextvars.Context]] = []

    def call_when_idle(self, callback: Callable[[], object]) -> None:
        """Call `callback` once the loop has nothing left to do but wait."""
        self._idle_callbacks.append((callback, contextvars.copy_context()))

    def _schedule_idle_callbacks(self) -> bool:
        callbacks = self._idle_callbacks
        self._idle_callbacks = []
        for callback, context in callbacks:
            self.call_soon(callback, context=context)
        return bool(callbacks)
