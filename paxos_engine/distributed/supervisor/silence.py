"""Measures how long a node has been silent, without counting the supervisor's own delays."""

from typing import Final

MAX_STEP_SECONDS: Final = 0.5
"""The most that one check adds. Whatever held up the supervisor may have held up the node too."""


class SilenceTimer:
    """The time for which a supervisor has checked a node's channel and found it empty."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self._checked_at = 0.0

    def reset(self, now: float) -> None:
        """Note that a report has been read."""
        self.seconds = 0.0
        self._checked_at = now

    def advance(self, now: float) -> None:
        """Note that no report was waiting at the time `now`."""
        self.seconds += min(now - self._checked_at, MAX_STEP_SECONDS)
        self._checked_at = now
