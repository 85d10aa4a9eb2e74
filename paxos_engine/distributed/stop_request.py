"""The request to stop a process, which a second signal makes urgent."""

import time
from typing import Final

REPEAT_SECONDS: Final = 0.2
"""Signals this close together count as one: shells and wrappers pass on what both have received."""


class StopRequest:
    """Whether to stop, and whether to do so without waiting for answers.

    It may be changed by a signal handler or another thread.
    """

    def __init__(self) -> None:
        self.is_set = False
        self.is_urgent = False
        self._signalled_at: float | None = None

    def set(self, *, is_urgent: bool = False) -> None:
        """Ask for the stop. An order may be repeated without becoming urgent."""
        self.is_urgent |= is_urgent
        self.is_set = True

    def on_signal(self) -> None:
        """Ask for the stop, urgently if an earlier signal has asked for it."""
        now = time.monotonic()
        if self._signalled_at is None:
            self._signalled_at = now
        self.set(is_urgent=now - self._signalled_at > REPEAT_SECONDS)
