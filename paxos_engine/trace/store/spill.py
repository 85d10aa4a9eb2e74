"""Byte strings that live in a temporary file instead of memory.

All of them share one file, because a long run has more than a process may open.
"""

from __future__ import annotations

import logging
import os
import tempfile
import weakref
from functools import cache
from itertools import count
from typing import Final

CHUNK_BYTES: Final = 16 << 10

_log = logging.getLogger(__name__)


class _SpillFile:
    """An anonymous file of chunks. It needs no lock: each change is one atomic operation."""

    def __init__(self) -> None:
        with tempfile.TemporaryFile(buffering=0) as file:
            self.descriptor = os.dup(file.fileno())
        # Not at exit, when a daemon thread may still be writing.
        weakref.finalize(self, os.close, self.descriptor).atexit = False
        self._free: list[int] = []
        self._unused = count(0, CHUNK_BYTES)

    def allocate(self) -> int:
        try:
            return self._free.pop()
        except IndexError:
            return next(self._unused)

    def release(self, offsets: list[int]) -> None:
        self._free.extend(offsets)


_open_files: Final[weakref.WeakValueDictionary[int, _SpillFile]] = weakref.WeakValueDictionary()
"""By process id, because a forked process must not write to its parent's file."""


@cache
def _warn_once(reason: str) -> None:
    _log.warning("old checkpoints stay in memory, because a temporary file failed: %s", reason)


class SpilledBytes:
    """Bytes in the temporary file, whose space is reused once this object is dropped.

    What does not fill a chunk stays in memory, and so does what cannot be written.
    """

    def __init__(self, data: bytes) -> None:
        self._offsets: list[int] = []
        if len(data) >= CHUNK_BYTES:
            try:
                self._write(memoryview(data))
            except OSError as error:
                _warn_once(error.strerror or str(error))
        self._rest = data[len(self._offsets) * CHUNK_BYTES :]

    def read(self) -> bytes:
        """Return the bytes."""
        chunks = [os.pread(self._spill.descriptor, CHUNK_BYTES, at) for at in self._offsets]
        return b"".join([*chunks, self._rest])

    def _write(self, data: memoryview) -> None:
        spill = _open_files.get(os.getpid()) or _SpillFile()
        self._spill = spill
        _open_files[os.getpid()] = spill
        weakref.finalize(self, spill.release, self._offsets)
        for end in range(CHUNK_BYTES, len(data) + 1, CHUNK_BYTES):
            offset = spill.allocate()
            written = 0
            try:
                written = os.pwrite(spill.descriptor, data[end - CHUNK_BYTES : end], offset)
            finally:
                if written < CHUNK_BYTES:
                    spill.release([offset])
            if written < CHUNK_BYTES:
                return
            self._offsets.append(offset)
