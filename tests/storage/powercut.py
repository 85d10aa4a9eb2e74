"""Crash-point testing: kill a process at any device call, then lose any unsynced changes."""

import contextlib
import fcntl
import os
import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from paxos_engine.storage.device import Device, SystemDevice

type ProcessRun = Callable[[Path, Device], None]
"""The work of one process on a directory, until it finishes or is killed."""


class Killed(BaseException):
    """The process is killed here."""


def path_of(descriptor: int) -> str | bytes:
    """Return a path by which a file can be opened again, also if it is open only for writing."""
    if hasattr(fcntl, "F_GETPATH"):  # macOS
        return fcntl.fcntl(descriptor, fcntl.F_GETPATH, bytes(1024)).partition(b"\0")[0]
    return f"/proc/self/fd/{descriptor}"


class CrashingDevice(SystemDevice):
    """Allows `calls_left` more calls, then raises `Killed`; an interrupted write is half done.

    Everything done and not yet synced can be undone, as a power cut may do: each change by itself,
    as the device may have written them in any order.
    """

    def __init__(self) -> None:
        self.calls_left = 0
        self._unsynced: list[tuple[object, Callable[[], None]]] = []
        self._copies: list[int] = []

    @property
    def changes(self) -> int:
        """How many changes a power cut could undo now."""
        return len(self._unsynced)

    def cut(self, mask: int) -> None:
        """Cut the power: undo the unsynced changes in `mask`, newest first, and keep the rest."""
        for position, (_, undo) in reversed(list(enumerate(self._unsynced))):
            if mask >> position & 1:
                undo()
        self._unsynced.clear()
        for copy in self._copies:
            os.close(copy)
        self._copies.clear()

    # --- the calls -----------------------------------------------------------------------

    def write(self, descriptor: int, data: bytes, offset: int) -> None:
        self._change(descriptor)
        if not self.calls_left:
            super().write(descriptor, data[: len(data) // 2], offset)
        self._count()
        super().write(descriptor, data, offset)

    def truncate(self, descriptor: int, size: int) -> None:
        self._count()
        self._change(descriptor)
        super().truncate(descriptor, size)

    def sync(self, descriptor: int) -> None:
        self._count()  # the real one is not needed: what a power cut takes is decided here
        self._mark_synced(os.fstat(descriptor).st_ino)

    def rename(self, old: Path, new: Path) -> None:
        self._count()
        before = new.read_bytes() if new.exists() else None
        super().rename(old, new)

        def undo() -> None:
            if new.exists():  # its removal may not be among what is undone
                new.rename(old)
            if before is not None:
                new.write_bytes(before)

        self._unsynced.append((new.parent, undo))

    def unlink(self, path: Path) -> None:
        self._count()
        before = path.read_bytes()
        super().unlink(path)
        self._unsynced.append((path.parent, lambda: _restore(path, before)))

    def mkdir(self, path: Path, mode: int) -> None:
        self._count()
        super().mkdir(path, mode)
        self._unsynced.append((path.parent, lambda: shutil.rmtree(path, ignore_errors=True)))

    def sync_directory(self, path: Path) -> None:
        self._count()
        self._mark_synced(path)

    @contextlib.contextmanager
    def open_directory(self, path: Path) -> Iterator[Callable[[], None]]:
        yield lambda: self.sync_directory(path)

    def _count(self) -> None:
        if not self.calls_left:
            raise Killed
        self.calls_left -= 1

    def _change(self, descriptor: int) -> None:
        copy = os.open(path_of(descriptor), os.O_RDWR)
        self._copies.append(copy)
        before = os.pread(copy, os.fstat(copy).st_size, 0)

        def undo() -> None:
            os.pwrite(copy, before, 0)
            os.ftruncate(copy, len(before))

        self._unsynced.append((os.fstat(descriptor).st_ino, undo))

    def _mark_synced(self, key: object) -> None:
        self._unsynced = [change for change in self._unsynced if change[0] != key]


def _restore(path: Path, content: bytes) -> None:
    if path.parent.is_dir() and not path.exists():
        path.write_bytes(content)


@dataclass(frozen=True, slots=True)
class CrashState:
    """The directory left by one combination of crash points and lost changes.

    `finished` holds whether each run completed; `description` identifies the combination.
    """

    path: Path
    finished: tuple[bool, ...]
    changes: int
    description: str


def every_crash_state(base: Path, prepared: Path | None, *runs: ProcessRun) -> Iterator[CrashState]:
    """Yield every state in which the consecutive `runs` can leave the directory.

    Each run is killed after each of its calls, or completes. After the last run the power is cut,
    and every subset of the unsynced changes is lost in turn.

    Args:
        base: an empty working directory.
        prepared: a directory to copy as the initial state, or None.
        runs: the work of each process.
    """
    yield from _crash_states(base, prepared, runs, ())


def _crash_states(
    base: Path, prepared: Path | None, runs: Sequence[ProcessRun], stops: tuple[int, ...]
) -> Iterator[CrashState]:
    if len(stops) == len(runs):
        mask = 0
        while True:
            state = _run_and_crash(base / "data", prepared, runs, stops, mask)
            yield state
            mask += 1
            if mask >= 1 << state.changes:
                return
    stop = 0
    while True:
        for state in _crash_states(base, prepared, runs, (*stops, stop)):
            yield state
        if state.finished[len(stops)]:
            return
        stop += 1


def _run_and_crash(
    path: Path, prepared: Path | None, runs: Sequence[ProcessRun], stops: tuple[int, ...], mask: int
) -> CrashState:
    shutil.rmtree(path, ignore_errors=True)
    if prepared is not None:
        shutil.copytree(prepared, path)
    device = CrashingDevice()
    finished = []
    for run, stop in zip(runs, stops, strict=True):
        device.calls_left = stop
        done = False
        with contextlib.suppress(Killed):
            run(path, device)
            done = True
        finished.append(done)
    changes = device.changes
    device.cut(mask)
    return CrashState(path, tuple(finished), changes, f"stopped after {stops} calls, lost {mask:b}")
