"""Makes calls to a node's disk on another thread, because they may never return."""

import contextlib
import os
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import Future, wait
from functools import partial
from pathlib import Path
from typing import Any, Final, NamedTuple

from paxos_engine.distributed.log_format import printable
from paxos_engine.distributed.spec import ClusterSpec

HANG_SECONDS: Final = 2.0
"""How long a short call may take before its disk counts as hanging."""

LONG_CALL_SECONDS: Final = 60.0
"""The same for a call that reads a whole log."""

IDLE_SECONDS: Final = 0.5
"""How long a thread waits for another call. An attached console asks many times a second."""


class _Call(NamedTuple):
    directory: Path
    function: Callable[[], Any]
    max_seconds: float
    future: Future[Any]


class DiskWorker:
    """Runs calls in order. Unlike an executor's, its thread never keeps the program from ending.

    Args:
        on_idle: called on that thread whenever all calls are done.
    """

    def __init__(self, on_idle: Callable[[], None] = lambda: None) -> None:
        self._on_idle = on_idle
        self._has_thread = False
        self._calls: deque[_Call] = deque()  # the first one runs
        self._began_at = 0.0
        self._lock = threading.Condition()

    def submit[T](
        self, directory: Path, function: Callable[[], T], *, is_long: bool = False
    ) -> Future[T]:
        """Queue a call that uses `directory`."""
        call = _Call(directory, function, LONG_CALL_SECONDS if is_long else HANG_SECONDS, Future())
        with self._lock:
            if not self._calls:
                self._began_at = time.monotonic()
            if not self._has_thread:
                threading.Thread(target=self._run, name="paxos-disk", daemon=True).start()
                self._has_thread = True
            self._calls.append(call)
            self._lock.notify()
        return call.future

    def probe(self, spec: ClusterSpec, name: str) -> None:
        """Queue a look at each directory of a node, only to see whether it answers."""
        for directory in (spec.data_dir(name), spec.state_dir(name), spec.events_dir(name)):
            self.submit(directory, partial(_look_at, directory))

    @property
    def busy_seconds(self) -> float:
        """How long the present call has taken; 0 if there is none."""
        with self._lock:
            return time.monotonic() - self._began_at if self._calls else 0.0

    @property
    def hanging(self) -> str:
        """The directory of a call that is overdue; empty if there is none."""
        with self._lock:
            if self._calls and time.monotonic() - self._began_at > self._calls[0].max_seconds:
                return printable(str(self._calls[0].directory))
        return ""

    def join(self) -> str:
        """Wait until all calls are done, or one is overdue; return `hanging`."""
        with self._lock:
            futures = [call.future for call in self._calls]
        while wait(futures, timeout=0.02).not_done:
            if directory := self.hanging:
                return directory
        return ""

    def _run(self) -> None:
        while (call := self._next_call()) is not None:
            try:
                call.future.set_result(call.function())
            except BaseException as error:
                call.future.set_exception(error)
            with self._lock:
                self._calls.popleft()
                self._began_at = time.monotonic()
                is_idle = not self._calls
            if is_idle:
                self._on_idle()

    def _next_call(self) -> _Call | None:
        with self._lock:
            self._has_thread = bool(self._lock.wait_for(lambda: self._calls, IDLE_SECONDS))
            return self._calls[0] if self._has_thread else None


def _look_at(directory: Path) -> None:
    with contextlib.suppress(OSError):  # an error is an answer too
        os.statvfs(directory)  # a listing may come from a cache
        os.listdir(directory)


def find_hanging(spec: ClusterSpec, names: Iterable[str]) -> dict[str, str]:
    """Return the directory that does not answer, for each of `names` that has one."""
    workers = {name: DiskWorker() for name in names}
    for name, worker in workers.items():
        worker.probe(spec, name)
    return {name: directory for name, worker in workers.items() if (directory := worker.join())}


def hanging_text(name: str, directory: str) -> str:
    """Say that the disk of a node hangs."""
    return f"the disk of {name} does not answer ({directory})"


def hanging_refusal(hanging: Mapping[str, str]) -> str:
    """Return the error message for a command that needs these directories, by node."""
    problems = ", and ".join(hanging_text(name, path) for name, path in hanging.items())
    return f"{problems}: mend or unmount that volume first"
