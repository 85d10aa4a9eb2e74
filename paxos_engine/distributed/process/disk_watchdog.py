"""Lets a node report a write that hangs, while its only other thread waits for that write."""

import threading
from collections.abc import Callable
from pathlib import Path
from typing import Final

from paxos_engine.distributed.disk_worker import HANG_SECONDS

CHECKS: Final = 4
"""How many checks a call must outlast. A clock would count a pause of the machine too."""


class DiskWatchdog:
    """Calls `on_hang` on a thread of its own, with the directory of a call that does not return.

    The supervisor cannot see such a call: it only reads, and a cache may answer that.
    """

    def __init__(self, on_hang: Callable[[Path], None]) -> None:
        self._on_hang = on_hang
        self._directory: Path | None = None
        self._checks = 0
        self._lock = threading.Lock()  # the node does not go on during `on_hang`
        self._closed = threading.Event()
        threading.Thread(target=self._watch, name="paxos-disk-watchdog", daemon=True).start()

    def call[**P, T](
        self, directory: Path, function: Callable[P, T], *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Return the result of a function that writes to `directory`."""
        self._directory = directory
        try:
            return function(*args, **kwargs)
        finally:
            with self._lock:
                self._directory = None
                self._checks = 0

    def close(self) -> None:
        """End the thread."""
        self._closed.set()

    def _watch(self) -> None:
        while not self._closed.wait(HANG_SECONDS / CHECKS):
            with self._lock:
                if self._directory is not None:
                    if self._checks == CHECKS:
                        self._on_hang(self._directory)
                    self._checks += 1
