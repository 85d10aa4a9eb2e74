"""Makes a leader wait before it fetches a snapshot again, after it could not load one.

A mistake in the state machine's `restore` fails every time, and each attempt costs a whole
transfer. But the cause may pass, such as a lack of memory, so the leader never gives up.
"""

from typing import Final, NamedTuple

FIRST_DELAY: Final = 1.0
"""Seconds to wait after the first failure. Each further one doubles the wait."""

MAX_DELAY: Final = 30.0


class _Wait(NamedTuple):
    delay: float
    until: float


class SnapshotBackoff:
    """An exponential backoff for each peer, because another peer's snapshot may be readable."""

    def __init__(self) -> None:
        self._waits: dict[str, _Wait] = {}

    def allows(self, peer: str, now: float) -> bool:
        """Return whether a snapshot may be fetched from `peer` now."""
        wait = self._waits.get(peer)
        return wait is None or now >= wait.until

    def on_failure(self, peer: str, now: float) -> None:
        """Begin a longer wait, because the snapshot from `peer` could not be loaded."""
        last = self._waits.get(peer)
        delay = FIRST_DELAY if last is None else min(2 * last.delay, MAX_DELAY)
        self._waits[peer] = _Wait(delay, now + delay)

    def reset(self) -> None:
        """Forget all failures, because a snapshot has been loaded."""
        self._waits.clear()
