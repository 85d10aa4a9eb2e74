"""A file that is held open, so that it stays readable when its path is replaced."""

import contextlib
import errno
import os
import shutil
import stat
import tempfile
import weakref
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO

from paxos_engine.trace.recording.chunks import KeptBlocks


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


def _open(path: Path) -> int:
    """Return a descriptor of a file, or of a copy if it is a pipe."""
    with path.open("rb") as file:
        mode = os.fstat(file.fileno()).st_mode
        if stat.S_ISREG(mode):
            return os.dup(file.fileno())
        if (stat.S_ISCHR(mode) or stat.S_ISBLK(mode)) and not file.isatty():
            # A copy of /dev/zero would fill the disk.
            raise OSError(errno.EINVAL, "it is a device, not a file or a pipe")
        return _spool(file)


class PinnedFile:
    """Random read access to a file, through a descriptor that lives as long as this object.

    A pipe can be read only once, so it is first copied to an anonymous temporary file.

    Args:
        path: the file, or a pinned one to share, with positions of its own.

    Attributes:
        position: how far the current pass of `file_chunks` has come, for progress bars.
        finished_bytes: the bytes of all its passes that have reached the end.
        has_failed: whether one of them has met an `OSError`, which the next may not meet.
        kept_blocks: the compressed blocks that no pass has to unpack again.

    Raises:
        OSError: the file cannot be read.
    """

    def __init__(self, path: Path | PinnedFile) -> None:
        self.path: Path = path.path if isinstance(path, PinnedFile) else path
        self.position = 0
        self.finished_bytes = 0
        self.has_failed = False
        self.kept_blocks = KeptBlocks()
        if isinstance(path, PinnedFile):
            self._descriptor: int = os.dup(path.fileno())
            self._last_stat: os.stat_result = path.stat()
        else:
            self._descriptor = _open(path)
            self._last_stat = os.fstat(self._descriptor)
        weakref.finalize(self, os.close, self._descriptor)

    @property
    def size(self) -> int:
        """The current file size in bytes."""
        return self.stat().st_size

    @property
    def mtime(self) -> float:
        """The last modification time, in seconds since the epoch."""
        return self.stat().st_mtime

    def fileno(self) -> int:
        """Return the descriptor, which is closed with this object."""
        return self._descriptor

    def stat(self) -> os.stat_result:
        """Return the status of the open file, whatever its path names by now."""
        # On the Windows drives of WSL, fstat fails once the open file has lost its name.
        with contextlib.suppress(FileNotFoundError):
            self._last_stat = os.fstat(self._descriptor)
        return self._last_stat

    def reader(self, start: int) -> Callable[[int], bytes]:
        """Return a `read(size)` function that starts at the byte offset `start`."""
        offset = start

        def read(size: int) -> bytes:
            nonlocal offset
            data = os.pread(self._descriptor, size, offset)
            offset += len(data)
            return data

        return read
