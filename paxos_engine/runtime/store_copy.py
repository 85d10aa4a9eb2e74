"""A local copy of some keys of the store, which tells what each item of the history changes."""

from typing import NamedTuple

from paxos_engine.roles.history.machine import KeyValueStore, key_of
from paxos_engine.runtime.subscription import ChosenCommand, StateReached


class Change(NamedTuple):
    """A key has a new value. None means missing."""

    key: str
    old: str | None
    new: str | None
    instance: int
    is_merged: bool = False


class StoreCopy(KeyValueStore):
    """The keys that begin with `prefix`. It needs no others, as a command accesses only one key."""

    def __init__(self, prefix: str) -> None:
        super().__init__()
        self._prefix = prefix

    def restore(self, snapshot: bytes) -> None:
        """Replace the contents with the keys of `snapshot` that have the prefix."""
        super().restore(snapshot)
        self.items = {key: text for key, text in self.items.items() if key.startswith(self._prefix)}

    def follow(self, item: ChosenCommand | StateReached) -> list[Change]:
        """Apply the next item of the history, and return its changes in the order of their keys."""
        if isinstance(item, StateReached):
            return self._merge(item)
        key = key_of(item.value) if isinstance(item.value, str) else None
        if key is None or not key.startswith(self._prefix):
            return []
        old = self.items.get(key)
        self.apply(item.value)
        new = self.items.get(key)
        return [] if new == old else [Change(key, old, new, item.instance)]

    def _merge(self, snapshot: StateReached) -> list[Change]:
        before = self.items
        self.restore(snapshot.state)
        keys = sorted({key for key, _ in before.items() ^ self.items.items()})
        return [
            Change(key, before.get(key), self.items.get(key), snapshot.instance, is_merged=True)
            for key in keys
        ]
