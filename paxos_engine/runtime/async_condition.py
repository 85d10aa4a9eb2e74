"""A condition variable for both threads and asyncio tasks."""

import contextlib
import threading
from collections.abc import Callable


class AsyncCondition(threading.Condition):
    """A condition whose `notify_all` also wakes waiting tasks, on any event loop."""

    def __init__(self) -> None:
        super().__init__()
        self._wakers: set[Callable[[], None]] = set()

    def notify_all(self) -> None:
        """Wake all threads and tasks. The caller holds the lock."""
        super().notify_all()
        while self._wakers:
            self._wakers.pop()()

    async def wait_for_async[T](self, predicate: Callable[[], T]) -> T:
        """Return the first true result of `predicate`, which runs with the lock held.

        The caller must not hold the lock. Nothing is awaited after that result, so cancelling
        cannot lose it.
        """
        import asyncio  # noqa: PLC0415 - slow, and most programs never await

        loop = asyncio.get_running_loop()
        notified = asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # the loop was closed with the task pending
                loop.call_soon_threadsafe(notified.set)

        while True:
            with self:
                if result := predicate():
                    return result
                notified.clear()
                self._wakers.add(wake)
            try:
                await notified.wait()
            finally:
                with self:
                    self._wakers.discard(wake)
