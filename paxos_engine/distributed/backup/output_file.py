"""The file of a backup, which appears whole or not at all."""

import contextlib
import fcntl
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from paxos_engine.distributed.backup.file_format import MAGIC
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import StorageError


@contextlib.contextmanager
def output_file(path: Path, *, overwrite: bool = False) -> Iterator[IO[bytes]]:
    """Yield a private temporary file, which becomes `path` durably if the block succeeds.

    Raises:
        StorageError: `path` cannot be written, or exists. `overwrite` replaces only a backup.
    """
    device = SystemDevice()
    try:
        if path.exists() and not path.is_file():
            raise StorageError(f"{path} is not a regular file: give a file name, or - for a pipe")
        target = Path(os.path.realpath(path))
        _refuse_other_data(path)
        if not overwrite:
            _refuse_existing(path)
        _remove_abandoned(target.parent)
        with _partial_file(target) as (partial, stream):
            yield stream
            stream.flush()
            device.sync(stream.fileno())
            if overwrite or not _link(partial, target):
                device.rename(partial, target)
        device.sync_directory(target.parent)
    except OSError as error:
        raise StorageError(f"{path} cannot be written: {error.strerror or error}") from error


@contextlib.contextmanager
def _partial_file(target: Path) -> Iterator[tuple[Path, IO[bytes]]]:
    """Yield a temporary file beside `target`. Its lock shows that it is not abandoned."""
    while True:
        descriptor, name = tempfile.mkstemp(".partial", f".{target.name[:40]}.", target.parent)
        try:
            with open(descriptor, "wb") as stream:
                with contextlib.suppress(OSError):  # without locks, nobody removes it either
                    fcntl.flock(descriptor, fcntl.LOCK_EX)
                if os.path.exists(name):  # another backup may have removed it before the lock
                    yield Path(name), stream
                    return
        finally:
            Path(name).unlink(missing_ok=True)


def _remove_abandoned(directory: Path) -> None:
    """Remove the temporary files of backups that were killed."""
    for path in directory.glob(".*.????????.partial"):
        with contextlib.suppress(OSError):
            if path.is_file() and not path.is_symlink():
                with path.open("r+b") as file:
                    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    if _begins_like_backup(file):
                        path.unlink()


def _link(source: Path, target: Path) -> bool:
    """Name the file without replacing another; False if the file system has no hard links."""
    try:
        os.link(source, target)
    except OSError:
        _refuse_existing(target)
        return False
    return True


def _begins_like_backup(file: IO[bytes]) -> bool:
    """Return whether `file` is a backup, perhaps a damaged or an empty one."""
    return MAGIC.startswith(file.read(len(MAGIC)))


def _refuse_other_data(path: Path) -> None:
    with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
        if not _begins_like_backup(file):
            raise StorageError(f"{path} exists and is no backup: give a new name, or delete it")


def _refuse_existing(path: Path) -> None:
    if os.path.lexists(path):
        raise StorageError(f"{path} exists: give a new name, or --force to replace it")
