"""The background thread of the checker, the recorder and the journal writer."""

import logging
import threading
from collections.abc import Callable

from paxos_engine.runner import THREADS, Runner

_log = logging.getLogger(__name__)


class Poller:
    """A thread that calls `poll` at a fixed interval, and once more when it is stopped.

    The first exception is logged and passed to `on_error`. Polling continues after it, because
    the owner still has to empty its queue: a backlog would fill the memory and block commands.

    Args:
        name: the name of the thread.
        interval: seconds between two calls.
        poll: handles everything that has arrived since the last call.
        on_error: called at most once, on the thread that failed.
    """

    def __init__(
        self,
        name: str,
        interval: float,
        poll: Callable[[], None],
        on_error: Callable[[Exception], None],
    ) -> None:
        self.name = name
        self._interval = interval
        self._poll = poll
        self._on_error = on_error
        self._failed = False
        self._stopping = threading.Event()
        self._clock = THREADS.clock
        self._due = 0.0  # the time of the next poll by `step`
        self._join: Callable[[], None] = lambda: None

    def start(self, runner: Runner = THREADS) -> None:
        """Start the thread."""
        self._clock = runner.clock
        self._join = runner.start(self)

    def stop(self) -> None:
        """Wait for the last poll. Does nothing before `start`, or a second time."""
        self._stopping.set()
        self._join()

    def poll(self) -> None:
        """Poll once on the calling thread."""
        try:
            self._poll()
        except Exception as error:
            self.fail(error)

    def fail(self, error: Exception) -> None:
        """Report `error`, unless an earlier one was reported."""
        if not self._failed:
            self._failed = True
            _log.error("%s failed", self.name, exc_info=error)
            self._on_error(error)

    def step(self) -> float:
        """Poll if that is due; return the seconds until the next poll."""
        now = self._clock()
        if now >= self._due:
            self._due = now + self._interval
            self.poll()
        return self._due - now

    def run(self) -> None:
        """Poll until stopped, and once more."""
        while not self._stopping.wait(self._interval):
            self.poll()
        self.poll()
