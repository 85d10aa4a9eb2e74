"""Where the subscriptions of a connection fetch: on one event loop, or on greenlets."""

import asyncio
import contextlib
import os
import threading
import time
from collections.abc import Callable, Coroutine
from typing import Any

import zmq

from paxos_engine.distributed.client.greenlets import park_if_forked, wait_for_signal
from paxos_engine.distributed.transport import Socket, is_readable
from paxos_engine.runtime.async_condition import AsyncCondition


class BackgroundLoop:
    """Runs coroutines for any thread. Its own thread exists only while one of them runs."""

    def __init__(self) -> None:
        self.thread: threading.Thread | None = None  # the latest
        self._lock = threading.RLock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._running = 0
        self._tasks: set[asyncio.Task[None]] = set()  # a loop refers to its tasks only weakly

    def start(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run `work()` in the background."""
        with self._lock:
            if self._loop is None:
                loop = asyncio.SelectorEventLoop()
                self.thread = threading.Thread(
                    target=_run, args=[loop], name="paxos-history", daemon=True
                )
                self.thread.start()
                self._loop = loop
            self._running += 1
            self._loop.call_soon_threadsafe(self._create_task, work)

    async def sleep(self, seconds: float) -> None:
        """Let `seconds` pass."""
        await asyncio.sleep(seconds)

    async def wait_for(self, changed: AsyncCondition, predicate: Callable[[], bool]) -> None:
        """Return once `predicate` holds."""
        await changed.wait_for_async(predicate)

    async def wait_readable(self, socket: Socket, timeout: float) -> None:
        """Return when a message waits, or after `timeout` seconds. It may also return early."""
        if is_readable(socket):  # ZeroMQ's descriptor signals only changes
            await asyncio.sleep(0)
            return
        loop = asyncio.get_running_loop()
        descriptor = int(socket.get(zmq.FD))
        woken = asyncio.Event()
        loop.add_reader(descriptor, woken.set)
        timer = loop.call_later(timeout, woken.set)
        try:
            await woken.wait()
        finally:
            timer.cancel()
            loop.remove_reader(descriptor)

    def _create_task(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        task = asyncio.create_task(work())
        self._tasks.add(task)
        task.add_done_callback(self._on_done)

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.remove(task)
        with self._lock:
            self._running -= 1
            if not self._running:
                self._loop = None
                task.get_loop().stop()


class GreenletLoop:
    """Stands in for `BackgroundLoop` under gevent: each coroutine blocks a greenlet of its own.

    All greenlets would see a running asyncio loop as theirs. No second one could start, and
    Django would refuse its queries.
    """

    def __init__(self) -> None:
        self.thread = None
        self._pid = os.getpid()

    def start(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Run `work()` in the background. It may await only the methods of this loop."""

        def run() -> None:
            park_if_forked(self._pid)
            with contextlib.suppress(StopIteration):
                work().send(None)

        threading.Thread(target=run, name="paxos-history", daemon=True).start()

    async def sleep(self, seconds: float) -> None:
        """Let `seconds` pass."""
        time.sleep(seconds)
        park_if_forked(self._pid)

    async def wait_for(self, changed: AsyncCondition, predicate: Callable[[], bool]) -> None:
        """Return once `predicate` holds."""
        with changed:
            changed.wait_for(predicate)
        park_if_forked(self._pid)

    async def wait_readable(self, socket: Socket, timeout: float) -> None:
        """Return when a message waits, or after `timeout` seconds. It may also return early."""
        if not is_readable(socket):
            wait_for_signal([socket], timeout)
        await self.sleep(0)


def _run(loop: asyncio.AbstractEventLoop) -> None:
    try:
        loop.run_forever()
    finally:
        loop.close()
