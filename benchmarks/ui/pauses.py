"""Runs `paxos-tui` and logs its pauses: `python -m benchmarks.ui.pauses LOG ARGUMENTS...`.

A pause is a garbage collection, which stops every thread, or one callback of the event loop, which
delays the screen. Its CPU time is logged too, because other programs do not inflate that.
"""

import asyncio
import gc
import sys
import time
from pathlib import Path
from typing import Final, NamedTuple, TextIO

from paxos_tui.__main__ import main

COLLECTION: Final = "collection"
CALLBACK: Final = "callback"

MIN_SECONDS: Final = 0.005
"""Shorter pauses are not logged."""


class Pause(NamedTuple):
    """One line of the log. `began` is on the monotonic clock, which processes share."""

    kind: str
    began: float
    seconds: float
    cpu_seconds: float


class Stopwatch:
    """Times the pauses of one kind, which never overlap."""

    def __init__(self, kind: str, log: TextIO) -> None:
        self._kind = kind
        self._log = log
        self._began = 0.0
        self._cpu = 0.0

    def start(self) -> None:
        """Begin a pause."""
        self._began = time.monotonic()
        self._cpu = time.thread_time()

    def stop(self) -> None:
        """End the pause, and log it unless it was short."""
        seconds = time.monotonic() - self._began
        cpu = time.thread_time() - self._cpu
        if seconds >= MIN_SECONDS:
            self._log.write(f"{self._kind} {self._began} {seconds} {cpu}\n")


def read_log(path: Path) -> list[Pause]:
    """Return the pauses in a log."""
    lines = map(str.split, path.read_text(encoding="ascii").splitlines())
    return [Pause(kind, *map(float, times)) for kind, *times in lines]


def watch(path: Path) -> None:
    """Log this process's pauses from now on."""
    # A file each, because a collection may begin while a callback is being logged.
    collection, callback = (
        Stopwatch(kind, path.open("a", buffering=1, encoding="ascii"))
        for kind in (COLLECTION, CALLBACK)
    )
    gc.callbacks.append(lambda at, _: collection.start() if at == "start" else collection.stop())
    run = asyncio.Handle._run  # noqa: SLF001 - asyncio has no public hook

    def timed(self: asyncio.Handle) -> None:
        callback.start()
        run(self)
        callback.stop()

    asyncio.Handle._run = timed  # type: ignore[method-assign]  # noqa: SLF001


if __name__ == "__main__":
    watch(Path(sys.argv.pop(1)))
    main()
