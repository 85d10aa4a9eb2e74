"""Gives the UI thread priority by pausing the nodes while it handles a key or paints.

Without `--data-dir`, only one node has a turn at a time. Slow work, such as garbage collection,
runs right after a key has been painted.
"""

import threading
from typing import Final

from paxos_engine.runner import THREADS, Runner

MAX_PAUSE: Final = 0.1
"""The longest single pause, in seconds. A protocol timer may fire that much later."""

MIN_WORK_RATIO: Final = 1 / 3
"""The minimum running time after a pause, as a fraction of that pause."""

ACTIVE_SECONDS: Final = 1.0
"""Seconds after a key for which the user counts as active."""


class UiPriority:
    """Lets the UI thread have the GIL to itself, for up to three quarters of the time.

    A thread that shares the GIL with ten others gets about a tenth of the time, so the user would
    wait ten times as long for a response.

    Args:
        runner: supplies the clock, and does the waiting.
    """

    def __init__(self, runner: Runner = THREADS) -> None:
        self._clock = runner.clock
        self._wait = runner.wait
        self._since = 0.0  # the start of the pause
        self._until = 0.0  # its expiry
        self._not_before = 0.0
        self._released = threading.Event()
        self._key_at = float("-inf")

    def record_key(self) -> None:
        """Note that the user has pressed a key."""
        self._key_at = self._clock()

    def is_user_active(self) -> bool:
        """Return whether more keys are likely, so that work that can wait should not start."""
        return self._clock() < self._key_at + ACTIVE_SECONDS

    def take(self) -> None:
        """Pause the nodes until `leave` is called, or for at most `MAX_PAUSE`.

        This has no effect during a pause. After one, the next begins when the nodes have had their
        minimum running time.
        """
        now = self._clock()
        if now >= self._until:
            self._released.clear()
            self._since = max(now, self._not_before)
            self._until = self._since + MAX_PAUSE
            self._not_before = self._until + MAX_PAUSE * MIN_WORK_RATIO

    def leave(self) -> None:
        """End the pause, or cancel one that has not begun."""
        now = self._clock()
        if now < self._until:
            self._not_before = max(self._since, now + (now - self._since) * MIN_WORK_RATIO)
            self._until = 0.0
        self._released.set()

    @property
    def remaining(self) -> float:
        """The seconds left in the current pause; 0 if there is none."""
        if not self._until:
            return 0.0
        now = self._clock()
        return max(0.0, self._until - now) if now >= self._since else 0.0

    def wait(self) -> None:
        """Block the calling thread until the current pause, if any, ends."""
        if remaining := self.remaining:
            self._wait(self._released, remaining)
