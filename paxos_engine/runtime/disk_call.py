"""Opens and reads a data directory on another thread, because a disk may never answer."""

import threading
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Final

from paxos_engine.runner import timed_join
from paxos_engine.runtime.shutdown import POLL_SECONDS, in_background
from paxos_engine.storage.disk import StorageError

MAX_POLLS: Final = round(60 / POLL_SECONDS)
"""A minute for each node. A clock would also count the time in which the program does not run."""


class DiskCall:
    """One call that uses the data directory `path`, beginning with the disk of `node`, if any."""

    def __init__(self, path: Path, node: str = "") -> None:
        self._path = path
        self._node = node
        self._polls = 0
        self._is_abandoned = False

    def on_node(self, node: str) -> None:
        """Note that the call turns to `node`, or with "" to none. Ends an abandoned call."""
        if node and self._is_abandoned:
            raise StorageError("the start was given up")
        self._polls = 0
        self._node = node

    def run[T](self, function: Callable[[], T], discard: Callable[[T], None] = lambda _: None) -> T:
        """Return the result of `function`. One that comes too late is passed to `discard`.

        Raises:
            StorageError: a disk does not answer.
        """
        future: Future[T] = Future()

        def call() -> None:
            try:
                future.set_result(function())
            except BaseException as error:
                future.set_exception(error)

        def discard_result(late: Future[T]) -> None:
            if late.exception() is None:
                discard(late.result())

        try:
            self._wait_for(in_background(call, "paxos-open"))
        except BaseException:  # also Ctrl-C
            self._is_abandoned = True
            future.add_done_callback(discard_result)
            raise
        return future.result()

    def _wait_for(self, thread: threading.Thread | None) -> None:
        while thread is not None and thread.is_alive():
            if self._polls >= MAX_POLLS:
                disk = f"the disk of {self._node}" if self._node else "a disk"
                raise StorageError(
                    f"{disk} does not answer ({self._path / self._node}): mend or unmount that"
                    " volume first"
                )
            self._polls += 1
            timed_join(thread, POLL_SECONDS)


def read_log_file(path: Path) -> bytes:
    """Return the bytes of a node's log. Raises OSError, or StorageError if its disk hangs."""
    directory = path.parent
    return DiskCall(directory.parent, directory.name).run(path.read_bytes)
