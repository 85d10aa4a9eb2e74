"""Lists the keys of the store in pages, because a result has to fit a datagram.

The exact command `keys: PREFIX START` asks for the keys that begin with PREFIX, from PREFIX + START
on. Its result has them in the exact form, after `keys:`, or after `more:` if others follow.
"""

from bisect import bisect_left
from collections.abc import Callable, Collection
from typing import Final

from paxos_engine.roles.history.store_commands import pack, unpack
from paxos_engine.roles.values import MAX_COMMAND_BYTES, utf8_size

MAX_KEY_BYTES: Final = MAX_COMMAND_BYTES - 100
"""The longest key that can be listed, and the size of a page; the rest is for the exact form."""

MAX_UNREAD_CHANGES: Final = 1_000
"""After so many changes without a listing, writes stop paying for the order of the keys."""

_KEY_OVERHEAD: Final = len('"" 12345,')


class KeyIndex:
    """The sorted keys of a store, kept between listings so that a page need not sort them again."""

    def __init__(self, keys: Collection[str]) -> None:
        self._keys = sorted(keys)
        self.unread_changes = 0

    def toggle(self, key: str) -> None:
        """Add a key that the store has gained, or remove one that it has lost."""
        position = bisect_left(self._keys, key)
        if self._keys[position : position + 1] == [key]:
            del self._keys[position]
        else:
            self._keys.insert(position, key)
        self.unread_changes += 1

    def page(self, prefix: str, start: str) -> str:
        """Return the result of `keys: PREFIX START`."""
        self.unread_changes = 0
        page: list[str] = []
        size = 0
        for position in range(bisect_left(self._keys, prefix + start), len(self._keys)):
            key = self._keys[position]
            if not key.startswith(prefix):
                break
            size += utf8_size(key) + _KEY_OVERHEAD
            if page and size > MAX_KEY_BYTES:
                return pack("more:", page)
            page.append(key)
        return pack("keys:", page)


def list_keys(prefix: str, request: Callable[[str], str]) -> list[str]:
    """Return the sorted keys with `prefix`; `request` submits a command and returns its result."""
    keys: list[str] = []
    start = ""
    while True:
        page = unpack(request(pack("keys:", [prefix, start])))
        if page is None:  # it was cut; only a plain command can store such a key
            raise ValueError(f"a key of over {MAX_KEY_BYTES:,} bytes is too long to be listed")
        keys += page[1:]
        if page[0] != "more:":
            return keys
        start = keys[-1].removeprefix(prefix) + "\0"  # the next text in sorted order
