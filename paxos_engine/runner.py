"""The clocks and the threads of a cluster and its console, in one replaceable object.

The tests pass in a subclass that has a virtual clock and runs everything on their own thread.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from typing import Final, Protocol


class Worker(Protocol):
    """Work that goes on until its owner stops it. A runner calls either `run` or `step`."""

    name: str

    def run(self) -> None:
        """Work and sleep in turn until stopped, and then finish."""

    def step(self) -> float:
        """Do what is due, without sleeping; return the seconds until more is due without input."""


class Runner:
    """Runs background work on threads, in real time.

    Attributes:
        clock: a monotonic clock in seconds.
        cpu_clock: the CPU seconds of the calling thread.
    """

    def __init__(self) -> None:
        self.clock: Callable[[], float] = time.monotonic
        self.cpu_clock: Callable[[], float] = time.thread_time

    def start(self, worker: Worker) -> Callable[[], None]:
        """Start `worker`; return a function that waits for its end, once it has been stopped."""
        thread = threading.Thread(target=worker.run, name=worker.name, daemon=True)
        thread.start()
        return thread.join

    def call(self, name: str, function: Callable[[], None], timeout: float) -> None:
        """Call `function` in the background, and wait for it for at most `timeout` seconds."""
        thread = threading.Thread(target=function, name=name, daemon=True)
        thread.start()
        thread.join(timeout)

    def wait(self, event: threading.Event, timeout: float) -> None:
        """Wait until another thread sets `event`, for at most `timeout` seconds."""
        event.wait(timeout)

    def sleep(self, seconds: float) -> None:
        """Let `seconds` pass."""
        time.sleep(seconds)


THREADS: Final = Runner()
