"""Tracks the leaders that the user has written off as permanently lost."""

import threading
from collections.abc import Callable, Iterable

from paxos_engine.roles.events import WrittenOff


class WriteOffs:
    """The set of leaders whose snapshots compaction does not wait for.

    Args:
        leaders: all leaders.
        initial: the leaders that are written off from the start.
        publish: publishes each change to the trace.
        notify_leaders: passes the new set to the running leaders.
    """

    def __init__(
        self,
        leaders: Iterable[str],
        initial: Iterable[str],
        publish: Callable[[WrittenOff], None],
        notify_leaders: Callable[[tuple[str, ...]], None],
    ) -> None:
        self.names = tuple(sorted(set(initial)))
        self.lock = threading.RLock()  # for changing or reading these together with a status
        self._leaders = tuple(leaders)
        self._publish = publish
        self._notify_leaders = notify_leaders

    def begin(self) -> None:
        """Publish the initial set to the trace, unless it is empty."""
        if self.names:
            self._publish(WrittenOff(self.names, "from the start"))

    def check_add(self, leader: str, is_up: bool) -> None:
        """Raise ValueError if that leader cannot be written off."""
        if leader not in self._leaders:
            raise ValueError(f"{leader} is not a leader: choose from {', '.join(self._leaders)}")
        if is_up:
            raise ValueError(f"{leader} is up, so it need not be written off")
        if not self.remaining_without(leader):
            raise ValueError(f"{leader} is the last leader that may have the history")

    def remaining_without(self, leader: str) -> list[str]:
        """Return the leaders whose snapshots still count if that one is written off."""
        return [name for name in self._leaders if name not in {*self.names, leader}]

    def add(self, leader: str, reason: str, *, by_wipe: bool = False) -> None:
        """Write a leader off."""
        self._change({*self.names, leader}, reason, by_wipe)

    def remove(self, leader: str, reason: str) -> None:
        """Cancel the write-off of `leader`, if there is one."""
        if leader in self.names:
            self._change(set(self.names) - {leader}, reason)

    def _change(self, names: set[str], reason: str, by_wipe: bool = False) -> None:
        self.names = tuple(sorted(names))
        # Publish first, so that any compaction that this allows comes later in the trace.
        self._publish(WrittenOff(self.names, reason, by_wipe))
        self._notify_leaders(self.names)
