"""A file that stays the one that was opened, whatever is written under its name later."""

from __future__ import annotations

import os
import shutil
import stat
import tempfile
import weakref
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO


def _spool(pipe: BinaryIO) -> int:
    """Copy a pipe to a nameless temporary file, and return its descriptor."""
    try:
        with tempfile.TemporaryFile() as copy:
            shutil.copyfileobj(pipe, copy)
            copy.flush()
            return os.dup(copy.fileno())
    except OSError as error:
        cause = f"copying it to a temporary file failed ({error.strerror or error})"
        raise OSError(error.errno, cause) from error


class KeptFile:
    """The bytes of a file, to be read from any place on, for as long as this object lives.

    A pipe gives its bytes once, so they are all copied to a nameless temporary file first.

    Args:
        path: the file.

    Raises:
        OSError: it cannot be read.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        with path.open("rb") as file:
            if stat.S_ISREG(os.fstat(file.fileno()).st_mode):
                self._descriptor = os.dup(file.fileno())
            else:
                self._descriptor = _spool(file)
        weakref.finalize(self, os.close, self._descriptor)

    @property
    def size(self) -> int:
        """How many bytes it has now."""
        return os.fstat(self._descriptor).st_size

    @property
    def written_at(self) -> float:
        """When it was written to last, as `time.time` tells it."""
        return os.fstat(self._descriptor).st_mtime

    def reader(self, start: int) -> Callable[[int], bytes]:
        """Return what gives the next bytes from `start` on, so many at the most."""
        at = start

        def read(size: int) -> bytes:
            nonlocal at
            data = os.pread(self._descriptor, size, at)
            at += len(data)
            return data

        return read
