"""A virtual clock on which clusters, consoles and asyncio all run in the test's own thread.

Time passes only when nothing can run, and then jumps to the next timer. So a test takes the same
course on any machine, and waiting costs nothing. Sockets and files are real.
"""

import asyncio
import math
import selectors
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from paxos_engine.runner import THREADS, Runner, Worker

TURN_SECONDS = 0.0001
"""The time that a round of turns takes. Without it, endless work would stop the clock."""


class VirtualTime(Runner):
    """A runner without threads. Workers run while the test waits.

    Attributes:
        now: the time in seconds.
        call_seconds: how long a background call takes, such as a job of the lab.
        turn_seconds: how long a round of turns takes.
    """

    has_threads = False

    def __init__(self) -> None:
        self.now = 1000.0
        self.call_seconds = 0.0
        self.turn_seconds = TURN_SECONDS
        self.clock = lambda: self.now
        self.cpu_clock = self.clock
        self.process_cpu_clock = lambda: 0.0
        self._workers: list[Worker] = []
        self._thread_id = threading.get_ident()
        self._is_stepping = False
        self._echo: socket.socket | None = None

    def start(self, worker: Worker) -> Callable[[], None]:
        """Step `worker` from now on."""

        def join() -> None:
            if worker in self._workers:
                self._workers.remove(worker)
                worker.run()  # it has been stopped, so it only finishes

        self._workers.append(worker)
        return join

    def call(self, name: str, function: Callable[[], None], timeout: float) -> None:
        """Call `function` now, or from the event loop if `call_seconds` exceeds the timeout."""
        if self.call_seconds > timeout:
            asyncio.get_running_loop().call_later(self.call_seconds, function)
        else:
            function()

    def wait(self, event: threading.Event, timeout: float) -> None:
        """Run the workers until one sets `event`. Nothing waits within a step, or on a thread."""
        if not self._is_stepping and threading.get_ident() == self._thread_id:
            self.run_until(event.is_set, timeout)

    def sleep(self, seconds: float) -> None:
        """Let `seconds` pass."""
        self.run_until(bool, seconds)

    def run_until(self, holds: Callable[[], object], timeout: float) -> bool:
        """Let time pass until `holds()` is true; return False if `timeout` seconds do not do."""
        end = self.now + timeout
        while not holds():
            if self.now >= end:
                return False
            idle = min(map(self._step, list(self._workers)), default=math.inf)
            self.now = min(end, self.now + max(idle, self.turn_seconds))
        return True

    def new_event_loop(self) -> asyncio.AbstractEventLoop:
        """Return an event loop on this clock, which runs the workers whenever it would sleep."""
        return _EventLoop(self)

    def close(self) -> None:
        """Close its socket."""
        if self._echo is not None:
            self._echo.close()

    def _step(self, worker: Worker) -> float:
        self._is_stepping = True
        try:
            idle = worker.step()
        finally:
            self._is_stepping = False
        if not idle:
            self._wait_for_datagrams()
        return idle

    def _wait_for_datagrams(self) -> None:
        """Send a datagram after those of the nodes. macOS delivers them later, but in order."""
        if self._echo is None:
            self._echo = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            self._echo.bind(("127.0.0.1", 0))
            self._echo.connect(self._echo.getsockname())
        self._echo.send(b"?")
        self._echo.recv(1)


class _Selector(selectors.DefaultSelector):
    def __init__(self, time: VirtualTime) -> None:
        super().__init__()
        self._time = time

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Let `timeout` pass, unless a callback of a node wakes the loop earlier."""
        poll = super().select
        if timeout is None and not self._time._workers:
            return poll(None)
        if timeout != 0:
            self._time.run_until(lambda: poll(0), timeout or 1.0)
        return poll(0)


class _EventLoop(asyncio.SelectorEventLoop):
    def __init__(self, time: VirtualTime) -> None:
        super().__init__(_Selector(time))
        self.time = time.clock


_runners: list[Runner] = [THREADS]


def current_runner() -> Runner:
    """Return the runner of this test: a `VirtualTime`, unless the test is marked `real_time`."""
    return _runners[-1]


@contextmanager
def on_virtual_time() -> Iterator[VirtualTime]:
    """Make a new virtual clock the current runner."""
    time = VirtualTime()
    _runners.append(time)
    try:
        yield time
    finally:
        _runners.pop()
        time.close()
