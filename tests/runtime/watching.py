"""A dict as the model of the store, against which watches are compared."""

import random
from concurrent.futures import Future
from itertools import groupby

from paxos_engine import Change, Cluster, Connection, Reply, Store, Watch
from paxos_engine.roles.history.store_commands import write_command
from tests.roles.any_text import any_text
from tests.runtime.driving import WAIT_TIMEOUT

PREFIXES = ("", "a", "a ", "b/")


class Model:
    """Writes to a store at random, and predicts what the watches that it starts must yield."""

    def __init__(self, client: Cluster | Connection, rng: random.Random) -> None:
        self.store = Store(client, WAIT_TIMEOUT)
        self._client = client
        self._rng = rng
        self._keys = [prefix + any_text(rng) for prefix in PREFIXES * 2]
        self._items: dict[str, str] = {}
        self._changes: list[tuple[str, str | None, str | None, Future[Reply]]] = []
        self._watches: list[tuple[Watch, str, int]] = []

    def write(self, count: int) -> None:
        """Submit commands without waiting. Those of one thread take effect in order."""
        for _ in range(count):
            key = self._rng.choice(self._keys)
            command, new = self._draw_command(key, self._items.get(key))
            self._record(key, new, self._client.submit(command))

    def watch(self) -> None:
        """Start a watch, which must begin with all that has been submitted."""
        prefix = self._rng.choice(PREFIXES)
        watch = self.store.watch(prefix)
        assert watch.initial == {k: v for k, v in self._items.items() if k.startswith(prefix)}
        self._watches.append((watch, prefix, len(self._changes)))

    def check(self, end, *, may_merge: bool) -> None:
        """Call `end`, which ends the watches, and compare each with the model."""
        self.store.get("")  # after all the others
        end()
        for watch, prefix, first in self._watches:
            expected = [
                Change(key, old, new, future.result().instance)
                for key, old, new, future in self._changes[first:]
                if key.startswith(prefix)
            ]
            found = list(watch)
            if may_merge:
                assert_equal_but_for_merges(found, expected)
            else:
                assert found == expected

    def _record(self, key, new, future) -> None:
        old = self._items.pop(key, None)
        if new is not None:
            self._items[key] = new
        if new != old:
            self._changes.append((key, old, new, future))

    def _draw_command(self, key, old):
        """Return a command, and the value of `key` after it."""
        text = any_text(self._rng)
        match self._rng.choice(["set", "set", "del", "incr", "incr", "cas", "cas", "other"]):
            case "set":
                return write_command("set", [key, text]), text
            case "del":
                return write_command("del", [key]), None
            case "incr":
                is_number = (old or "0").removeprefix("-").isdecimal() and old != ""
                return write_command("incr", [key]), str(int(old or 0) + 1) if is_number else old
            case "cas":
                guess = self._rng.choice([old, None, text])
                return write_command("cas", [key, guess, text]), text if guess == old else old
        return self._rng.choice([write_command("get", [key]), b"set a 1", "delete a"]), old


def assert_equal_but_for_merges(found: list[Change], expected: list[Change]) -> None:
    """Compare the changes; those up to a snapshot may be merged, which can also leave none."""
    start = 0  # in `expected`
    for (instance, is_merged), group in groupby(found, lambda it: (it.instance, it.is_merged)):
        changes = list(group)
        if is_merged:
            end = sum(change.instance <= instance for change in expected)
            assert changes == _merged(expected[start:end], instance)
        else:
            first = max(start, sum(change.instance < instance for change in expected))
            end = first + len(changes)
            assert not _merged(expected[start:first], instance)
            assert changes == expected[first:end]
        start = end
    assert not _merged(expected[start:], 0)


def _merged(changes: list[Change], instance: int) -> list[Change]:
    before = {change.key: change.old for change in reversed(changes)}
    after = {change.key: change.new for change in changes}
    differing = sorted(key for key in after if after[key] != before[key])
    return [Change(key, before[key], after[key], instance, is_merged=True) for key in differing]
