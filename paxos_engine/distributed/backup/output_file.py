"""The file of a backup, which appears whole or not at all."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import StorageError


@contextlib.contextmanager
def output_file(path: Path, *, overwrite: bool = False) -> Iterator[IO[bytes]]:
    """Yield a private temporary file, which becomes `path` durably if the block succeeds.

    Raises:
        StorageError: `path` exists or cannot be written.
    """
    device = SystemDevice()
    try:
        if path.exists() and not path.is_file():
            raise StorageError(f"{path} is not a regular file: give a file name, or - for a pipe")
        target = Path(os.path.realpath(path))
        if not overwrite:
            _refuse_existing(path)
        prefix = f".{target.name[:40]}."
        descriptor, name = tempfile.mkstemp(".partial", prefix, target.parent)
        try:
            with open(descriptor, "wb") as stream:
                yield stream
                stream.flush()
                device.sync(descriptor)
            if overwrite or not _link(Path(name), target):
                device.rename(Path(name), target)
        finally:
            Path(name).unlink(missing_ok=True)
        device.sync_directory(target.parent)
    except OSError as error:
        raise StorageError(f"{path} cannot be written: {error.strerror or error}") from error


def _link(source: Path, target: Path) -> bool:
    """Name the file without replacing another; False if the file system has no hard links."""
    try:
        os.link(source, target)
    except OSError:
        _refuse_existing(target)
        return False
    return True


def _refuse_existing(path: Path) -> None:
    if os.path.lexists(path):
        raise StorageError(f"{path} exists: give a new name, or --force to replace it")
