"""Adaptive frame rate: repaint changes promptly, idle views rarely, and keep keys responsive."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Final

from paxos_engine import ClusterView

IDLE_INTERVAL: Final = 0.5
"""Seconds between repaints while there are only heartbeats."""

MAX_PAINT_SHARE: Final = 0.25
"""Maximum fraction of the time spent repainting; a key has to wait during a repaint."""

MAX_INTERVAL: Final = 0.5
"""Maximum seconds between repaints of a changing view, however slow they are.

Also the interval while a dialog is open, because the whole background must be tinted again.
"""

TYPING_SECONDS: Final = 0.3
"""Seconds after a key press during which the user counts as typing."""

AFTER_KEY_SECONDS: Final = 0.025
"""Seconds after a key press in which slow work may start: it ends before the next key comes."""

TYPING_INTERVAL: Final = 2.0
"""Seconds between background repaints while the user types into a dialog.

A repaint waits up to as long again for a frame right after a key.
"""

Clock = Callable[[], float]


class FrameRateLimiter:
    """Decides at each frame whether to repaint.

    A repaint costs about the same however little has changed, and takes several times longer when
    the node threads are busy. So the interval scales with the duration of the last repaint.

    Args:
        clock: a monotonic clock in seconds.
    """

    def __init__(self, clock: Clock = time.monotonic) -> None:
        self._clock = clock
        self._fingerprint: object = None
        self._paint_started = float("-inf")
        self._not_before = float("-inf")
        self._typed_at = float("-inf")

    @property
    def is_typing(self) -> bool:
        """Whether a key was pressed in the last `TYPING_SECONDS`."""
        return self._clock() - self._typed_at < TYPING_SECONDS

    @property
    def expects_key(self) -> bool:
        """Whether the user is typing, and the next key may come at any moment."""
        return AFTER_KEY_SECONDS < self._clock() - self._typed_at < TYPING_SECONDS

    def record_key(self) -> None:
        """Record the time of a key press."""
        self._typed_at = self._clock()

    def is_due(self, fingerprint: object, *, covered: bool = False) -> bool:
        """Return whether to repaint now; if so, record the repaint as started.

        Args:
            fingerprint: a value that changes on any activity other than heartbeats.
            covered: whether a dialog covers the main screen.
        """
        now = self._clock()
        not_before = self._not_before
        if covered:
            interval = TYPING_INTERVAL if self.is_typing else MAX_INTERVAL
            not_before = self._paint_started + (2 * interval if self.expects_key else interval)
        if now < not_before or (
            fingerprint == self._fingerprint and now - self._paint_started < IDLE_INTERVAL
        ):
            return False
        self._fingerprint, self._paint_started = fingerprint, now
        return True

    def record_paint(self) -> None:
        """Record that the repaint has reached the terminal, and set the earliest next one."""
        duration = self._clock() - self._paint_started
        self._not_before = self._paint_started + min(MAX_INTERVAL, duration / MAX_PAINT_SHARE)


def view_fingerprint(view: ClusterView) -> object:
    """Return a value that changes on any activity in `view` other than heartbeats."""
    nodes = [
        (
            *(node.standing, node.status_reason, node.phase, node.number, node.is_primary),
            *(node.applied_up_to, node.fetched, node.written, node.synced),
        )
        for node in view.nodes.values()
    ]
    commands = (view.answered, view.unknown, view.retried, len(view.pending))
    versions = (view.matrix.version, view.messages.version, len(view.gaps), len(view.open_gaps))
    return (nodes, commands, versions, view.fault_text, view.written_off, view.skipped)
