"""A clock under the test's control, so that timers do not depend on machine speed."""

from __future__ import annotations

import time


class Clock:
    """A clock that can be stopped, so that nothing is ever due, or set ahead."""

    def __init__(self) -> None:
        self.stopped_at: float | None = None
        self.ahead = 0.0

    def __call__(self) -> float:
        """Return the time in seconds."""
        return time.monotonic() + self.ahead if self.stopped_at is None else self.stopped_at
