"""Runs one worker process for each solution, a few at a time and each within a time limit."""

import contextlib
import errno
import json
import os
import selectors
import site
import subprocess
import sys
import tempfile
import time
from collections import deque
from collections.abc import Generator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from paxos_engine.grader.environment import grading_environment
from paxos_engine.grader.source import MAX_FILE_BYTES
from paxos_tui.marking.files import UnreadableError
from paxos_tui.marking.mark import Mark, as_sentence
from paxos_tui.marking.solutions import Solution
from paxos_tui.marking.work import Item, Kind

WORKER: Final = (sys.executable, "-BPm", "paxos_tui.marking.worker")

POLL_SECONDS: Final = 0.2
STOP_SECONDS: Final = 5
"""How long a worker may take to end its processes."""

MAX_DATA_BYTES: Final = 10_000_000
"""How much is copied for one solution of the files beside it that are not Python."""

_READ_BYTES: Final = 65_536

_BAD_NAME: Final = frozenset({errno.EEXIST, errno.ENOTDIR, errno.ENAMETOOLONG, errno.EILSEQ})
"""An archive may have names that a file system refuses, or a file and a folder of one name."""


def mark_all(
    solutions: Sequence[Solution], jobs: int, time_limit: float, effort: int = 1
) -> Generator[tuple[int, Mark]]:
    """Yield the index and the mark of each solution as it is done. Closing ends all workers."""
    waiting = deque(enumerate(solutions))
    running: dict[_Job, int] = {}
    selector = selectors.DefaultSelector()
    try:
        while waiting or running:
            if waiting and len(running) < jobs:
                index, solution = waiting.popleft()
                job = _Job(time_limit, effort)
                running[job] = index
                job.start(solution, selector)
            else:
                for key, _ in selector.select(POLL_SECONDS):
                    key.data.read()
            finished = [job for job in running if job.is_over()]
            for job in finished:
                job.stop()
                yield running.pop(job), job.mark
    finally:
        with selector, contextlib.ExitStack() as stops:  # a second Ctrl-C skips none of them
            for job in running:
                stops.callback(job.stop)


class _Job:
    """One worker, in a temporary folder with a copy of the solution.

    So what the code writes beside itself reaches neither the original nor another student's run.
    """

    def __init__(self, time_limit: float, effort: int) -> None:
        self.mark = Mark()
        self._time_limit = time_limit
        self._effort = effort
        self._deadline = time.monotonic() + time_limit
        self._resources = contextlib.ExitStack()
        self._unread = b""

    def start(self, solution: Solution, selector: selectors.BaseSelector) -> None:
        """Start the worker, unless the solution cannot be graded."""
        if problem := solution.problem:
            # No level is known to be missed: a solution may be in what cannot be read.
            self.mark = Mark("invalid", as_sentence(problem), is_done=True)
            return
        try:
            folder = tempfile.TemporaryDirectory(prefix="paxos-grade-", ignore_cleanup_errors=True)
            home = self._resources.enter_context(folder)
            file = _copy(solution, Path(home, "files"))
            self._worker = subprocess.Popen(
                [*WORKER, f"./{file.name}", str(self._effort)],
                bufsize=0,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                cwd=file.parent,
                env={**_environment(), "HOME": home, "TMPDIR": home},
                start_new_session=True,
            )
        except UnreadableError as error:
            self._end("error", f"the file has changed ({error})")
            return
        except OSError as error:
            self._end("error", f"the grader cannot start ({error.strerror or error})")
            return
        assert self._worker.stdout is not None
        self._resources.callback(self._stop_worker)
        selector.register(self._worker.stdout, selectors.EVENT_READ, self)
        self._resources.callback(selector.unregister, self._worker.stdout)

    def read(self) -> None:
        """Read what the worker has printed. Each line is its mark so far."""
        assert self._worker.stdout is not None
        data = self._worker.stdout.read(_READ_BYTES)
        if not data:
            self._end("error", "the process that graded it has ended early")
        *lines, self._unread = (self._unread + data).split(b"\n")
        for line in lines:
            self.mark = msgspec.convert(json.loads(line), Mark)

    def is_over(self) -> bool:
        """Return whether the worker is done, has ended or has used up its time."""
        if time.monotonic() > self._deadline:
            unit = "second" if self._time_limit == 1 else "seconds"
            self._end("incomplete", f"the time limit of {self._time_limit:g} {unit} was reached")
        return self.mark.is_done

    def stop(self) -> None:
        """End the worker with all that it has started, and remove its folder."""
        self._resources.close()

    def _end(self, verdict: str, reason: str) -> None:
        self.mark = self.mark.unfinished(verdict, reason)

    def _stop_worker(self) -> None:
        assert self._worker.stdin is not None
        with self._worker:
            self._worker.stdin.close()
            try:
                self._worker.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                self._worker.kill()


def _copy(solution: Solution, target: Path) -> Path:
    """Copy a solution with its neighbours, and return the copy of its file."""
    main, *neighbours = solution.files().values()
    copy = _write(main, target)
    data_bytes = 0
    for item in neighbours:
        if item.kind is Kind.DATA and item.file:
            size = item.file.size
            if size > MAX_FILE_BYTES or data_bytes + size > MAX_DATA_BYTES:
                continue
            data_bytes += size
        try:
            _write(item, target)
        except UnreadableError:
            continue  # if the code needs it, its error says so
        except OSError as error:
            if error.errno not in _BAD_NAME:
                raise
    return copy


def _write(item: Item, target: Path) -> Path:
    """Write an item to its place below `target`, and return the path of the copy."""
    safe_parts = [part for part in item.name.parts if part not in ("/", "..")]
    copy = target.joinpath(*safe_parts)
    data = item.read()
    copy.parent.mkdir(parents=True, exist_ok=True)
    with copy.open("xb") as file:  # on macOS, Mine.py would replace mine.py
        file.write(data)
    return copy


def _environment() -> dict[str, str]:
    """Return a worker's variables, so that they also work in another folder and home."""
    variables = grading_environment() | {"PYTHONUSERBASE": site.getuserbase()}
    # Numerical libraries reserve memory for a thread on each core, which would exceed the limit.
    variables["OMP_NUM_THREADS"] = "1"
    if search_path := variables.get("PYTHONPATH"):
        folders = [os.path.abspath(folder) for folder in search_path.split(os.pathsep)]
        variables["PYTHONPATH"] = os.pathsep.join(folders)
    return variables
