"""The system calls that durability depends on (write, fsync, rename), behind one protocol.

Every change of a file or of a name goes through a `Device`, so that a test can stop after each of
them, or let any of them fail.
"""

import contextlib
import errno
import fcntl
import os
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Final, Protocol

from paxos_engine.storage.disk import InUse, MissingLog, StorageError
from paxos_engine.system.private_files import FILE_MODE

UNSUPPORTED: Final = frozenset({errno.ENOTSUP, errno.EOPNOTSUPP, errno.ENOTTY, errno.EINVAL})
"""The errno values of a file system that does not support `F_FULLFSYNC`."""


class Device(Protocol):
    """File operations that may raise OSError; tests inject failing implementations."""

    def create(self, path: Path) -> int:
        """Create or empty a file, and return its descriptor for reading and writing."""

    def write(self, descriptor: int, data: bytes | memoryview, offset: int) -> None:
        """Write all of `data` at `offset`."""

    def truncate(self, descriptor: int, size: int) -> None:
        """Truncate a file to `size` bytes."""

    def sync(self, descriptor: int) -> None:
        """Flush the file's data to the device (fsync)."""

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file within its directory, replacing any existing `new`."""

    def unlink(self, path: Path) -> None:
        """Remove a file."""

    def mkdir(self, path: Path, mode: int) -> None:
        """Make a directory."""

    def sync_directory(self, path: Path) -> None:
        """Fsync a directory; otherwise a crash can lose a newly created or renamed file."""

    def open_directory(self, path: Path) -> contextlib.AbstractContextManager[Callable[[], None]]:
        """Yield a function that fsyncs the directory, and needs no path or further descriptor."""


class SystemDevice:
    """The `Device` that makes real system calls."""

    def create(self, path: Path) -> int:
        """Create or empty a file, and return its descriptor for reading and writing."""
        return self._open(path, os.O_RDWR | os.O_CREAT | os.O_TRUNC)

    def write(self, descriptor: int, data: bytes | memoryview, offset: int) -> None:
        """Write all of `data` at `offset`."""
        remaining = memoryview(data)
        while remaining:
            written = os.pwrite(descriptor, remaining, offset)
            offset += written
            remaining = remaining[written:]

    def truncate(self, descriptor: int, size: int) -> None:
        """Truncate a file to `size` bytes."""
        os.ftruncate(descriptor, size)

    def sync(self, descriptor: int) -> None:
        """Flush the file's data to the device (fdatasync, or `F_FULLFSYNC` on macOS)."""
        if hasattr(fcntl, "F_FULLFSYNC"):  # macOS: fsync does not flush the drive's cache
            try:
                fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            except OSError as error:
                if error.errno not in UNSUPPORTED:
                    raise  # a second sync might succeed although the data is lost
                os.fsync(descriptor)
        else:
            getattr(os, "fdatasync", os.fsync)(descriptor)

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file within its directory, replacing any existing `new`."""
        old.rename(new)

    def unlink(self, path: Path) -> None:
        """Remove a file."""
        path.unlink()

    def mkdir(self, path: Path, mode: int) -> None:
        """Make a directory."""
        path.mkdir(mode)

    def sync_directory(self, path: Path) -> None:
        """Fsync a directory; otherwise a crash can lose a newly created or renamed file."""
        with self.open_directory(path) as sync:
            sync()

    @contextlib.contextmanager
    def open_directory(self, path: Path) -> Iterator[Callable[[], None]]:
        """Yield a function that fsyncs the directory, and needs no path or further descriptor."""
        descriptor = self._open(path, os.O_RDONLY)
        try:
            yield partial(os.fsync, descriptor)
        finally:
            os.close(descriptor)

    def _open(self, path: Path, flags: int) -> int:
        return os.open(path, flags | os.O_CLOEXEC, FILE_MODE)


def make_directory(path: Path, device: Device, mode: int = 0o777) -> None:
    """Create a directory with `mode`, and its missing parents, and fsync each new entry."""
    if path.is_dir():
        return
    make_directory(path.parent, device)
    device.mkdir(path, mode)
    device.sync_directory(path.parent)


def sync_tree(path: Path, device: Device) -> None:
    """Fsync a file, or a directory and everything in it."""
    if path.is_dir():
        for entry in path.iterdir():
            sync_tree(entry, device)
        device.sync_directory(path)
    else:
        with path.open("rb") as file:
            device.sync(file.fileno())


def write_atomically(path: Path, data: bytes, device: Device, mode: int = FILE_MODE) -> None:
    """Replace a file durably, through a temporary file whose name ends in `.new`."""
    temp = path.with_name(f"{path.name}.new")
    descriptor = os.open(temp, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, mode)
    try:
        device.write(descriptor, data, 0)
        device.sync(descriptor)
    finally:
        os.close(descriptor)
    device.rename(temp, path)
    device.sync_directory(path.parent)


def lock_directory(directory: Path, node: str) -> int:
    """Return a descriptor that holds the lock of a directory until it is closed.

    Raises:
        InUse: another cluster holds it.
        StorageError: the directory is missing or cannot be used.
    """
    try:
        descriptor = os.open(directory / "lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, FILE_MODE)
    except FileNotFoundError as error:
        raise MissingLog(
            f"{directory} is missing, and {node} is known in this cluster: it may have voted"
            " or led before and forgotten it, so it does neither; put back its very disk (never"
            " an older copy), or use the unsafe --allow-empty-disk"
        ) from error
    except OSError as error:
        raise StorageError(f"{directory} cannot be used: {error.strerror}") from error
    try:
        # Two processes with the same log would overwrite each other's votes.
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError) as error:  # SMB reports a held lock as EACCES
        os.close(descriptor)
        raise InUse(
            f"{directory} is in use by another cluster: stop that one, or give another --data-dir"
        ) from error
    except OSError as error:
        os.close(descriptor)
        raise StorageError(
            f"{directory} cannot be locked ({error.strerror or error}): keep it on a file system"
            " whose locks work"
        ) from error
    return descriptor


def unlock_directory(descriptor: int) -> None:
    """Release the directory lock, even if a forked process shares the descriptor."""
    fcntl.flock(descriptor, fcntl.LOCK_UN)
    os.close(descriptor)
