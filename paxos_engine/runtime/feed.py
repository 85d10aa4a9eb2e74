"""The ways to read a subscription or a watch: `get`, `for` and `async for`."""

import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from typing import Self

from paxos_engine.runtime.async_condition import AsyncCondition


class Feed[Item: tuple[object, ...]](ABC):
    """Items for any thread or task, each of which is read once.

    Args:
        changed: is notified when `_poll` may have a new result.
    """

    def __init__(self, changed: AsyncCondition) -> None:
        self._changed = changed

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def get(self, timeout: float | None = None) -> Item | None:
        """Return the next item; None after `timeout` seconds without one, or at the end.

        Raises:
            ClusterFailed: all items have been read, and the cluster is too broken to continue.
        """
        self._check_reader()
        end = None if timeout is None else time.monotonic() + timeout
        with self._changed:
            while not (found := self._poll()):
                if timeout != 0:
                    self._check_wait()
                # A wake-up without a new item must not restart the timeout.
                remaining = None if end is None else end - time.monotonic()
                if (remaining is not None and remaining <= 0) or not self._changed.wait(remaining):
                    return None
        return None if isinstance(found, bool) else found

    def __iter__(self) -> Iterator[Item]:
        while (found := self.get()) is not None:
            yield found

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Item:
        """Await the next item. If the task is cancelled, it stays for the next reader."""
        import asyncio  # noqa: PLC0415 - slow, and most programs never await

        self._check_reader()
        self._check_wait()
        await asyncio.sleep(0)  # a long backlog must not starve the other tasks
        found = await self._changed.wait_for_async(self._poll)
        if isinstance(found, bool):
            raise StopAsyncIteration
        return found

    @abstractmethod
    def close(self) -> None:
        """End, and drop the unread items; waiting readers return."""

    @abstractmethod
    def _check_reader(self) -> None:
        """Raise RuntimeError if the caller must not read."""

    @abstractmethod
    def _check_wait(self) -> None:
        """Raise RuntimeError if the caller would wait in vain."""

    @abstractmethod
    def _poll(self) -> Item | bool:
        """Return the next item, or else whether the end is reached. The caller holds the lock."""
