"""Runs a safety checker on a live cluster's trace.

A background thread checks whatever has arrived, ten times a second. Under a load that is a long
batch, for which it holds the GIL while a command waits. So a busy node loop checks its own events
in small slices between its turns, and leaves little to the thread.
"""

import threading
from collections.abc import Callable, Sequence

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.roles.history.machine import error_text
from paxos_engine.runner import THREADS, Runner
from paxos_engine.trace.hub import TraceReader
from paxos_engine.trace.poller import Poller

POLL_SECONDS = 0.1

CHUNK = 5_000
"""Maximum entries per drain; small enough to keep `backlog` nearly accurate."""

MIN_SLICE = 250
"""The backlog at which `check_slice` begins: the events of about five single commands.

Smaller slices would delay the median command, and larger ones the slowest.
"""

YIELD_EVERY = 100
"""Entries checked between calls of `yield_cpu`."""


class SafetyWatch:
    """A thread that feeds every trace entry to a checker.

    Callbacks and logging can run a user's code, so they happen only on this thread.

    Args:
        reader: a lossless reader.
        checker: the checker to run.
        on_violation: called once, with the first violation.
    """

    def __init__(
        self,
        reader: TraceReader,
        checker: SafetyChecker,
        on_violation: Callable[[Violation], None],
    ) -> None:
        self._reader = reader
        self._checker = checker
        self._on_violation = on_violation
        self.on_checked: Callable[[Sequence[Entry]], object] | None = None
        self.yield_cpu: Callable[[], object] = lambda: None  # lets other threads run
        self._notified = False
        self._lock = threading.Lock()  # guards the reader and the checker
        self._exception: Exception | None = None  # what the checker raised
        self.error = ""  # set if the checker raised an exception
        self._poller = Poller("paxos-watch", POLL_SECONDS, self._poll, self._on_failure)

    @property
    def agreed(self) -> int:
        """How many instances have been seen chosen, each with one value."""
        return self._checker.agreed

    @property
    def unchecked(self) -> str:
        """Why the run cannot be declared safe; empty if every entry was checked."""
        return self.error or self._checker.unchecked

    @property
    def events(self) -> int:
        """The number of entries checked."""
        return self._checker.events

    @property
    def explanation(self) -> list[str]:
        """The first violation in plain words, line by line; empty while there is none."""
        return self._checker.explanation

    @property
    def backlog(self) -> int:
        """The number of entries waiting to be checked."""
        return self._reader.backlog

    def start(self, runner: Runner = THREADS) -> None:
        """Start the checker thread."""
        self._poller.start(runner)

    def check_slice(self) -> None:
        """Check up to `CHUNK` entries on the calling thread, if at least `MIN_SLICE` are waiting.

        It never waits for the checker thread, and does not raise if the checker does. It leaves
        all entries to that thread if `on_checked` needs them.
        """
        if self._reader.backlog < MIN_SLICE or self.on_checked is not None:
            return
        if self._lock.acquire(blocking=False):
            try:
                self._check(self._reader.drain(CHUNK))
            finally:
                self._lock.release()

    def stop(self) -> None:
        """Check the remaining entries and stop the thread. Idempotent."""
        self._poller.stop()
        self._reader.close()

    def _on_failure(self, error: Exception) -> None:
        self.error = f"the checker stopped: {error_text(error)}"

    def _poll(self) -> None:
        while self._check_chunk():
            self._report()
        self._report()  # a slice may have found something

    def _check_chunk(self) -> bool:
        """Check up to `CHUNK` entries; return whether there were any."""
        with self._lock:
            entries = self._reader.drain(CHUNK)
            self._check(entries)
        if entries and self.on_checked is not None:
            self.on_checked(entries)
        return bool(entries)

    def _report(self) -> None:
        """Report the checker's exception and the first violation, each once."""
        if self._exception is not None:
            self._poller.fail(self._exception)
        violation = self._checker.violation
        if violation is not None and not self._notified:
            self._notified = True
            self._on_violation(violation)

    def _check(self, entries: Sequence[Entry]) -> None:
        """Check `entries`; if the checker raises, disable it and mark the run unchecked.

        Entries are still drained after that, so that the backlog does not block new commands.
        """
        if self.error:
            return
        try:
            for start in range(0, len(entries), YIELD_EVERY):
                self.yield_cpu()
                for entry in entries[start : start + YIELD_EVERY]:
                    self._checker.observe(entry)
        except Exception as error:
            self._exception = error
            self._on_failure(error)
