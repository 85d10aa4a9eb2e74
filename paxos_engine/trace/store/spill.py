"""Byte strings that live in a temporary file instead of memory.

All of them share one file, because a long run has more than a process may open.
"""

import logging
import os
import tempfile
import threading
import weakref
from array import array
from collections.abc import Iterable
from functools import cache
from typing import Final

from paxos_engine.trace.store.quota import QUOTA

CHUNK_BYTES: Final = 16 << 10

_log = logging.getLogger(__name__)


class _SpillFile:
    """An anonymous file of chunks. It grows up to its share of the quota."""

    def __init__(self) -> None:
        with tempfile.TemporaryFile(buffering=0) as file:
            self.descriptor = os.dup(file.fileno())
        # Not at exit, when a daemon thread may still be writing.
        weakref.finalize(self, os.close, self.descriptor).atexit = False
        self._free: list[int] = []
        self._size = 0
        self._lock = threading.Lock()

    def write(self, chunk: memoryview) -> int | None:
        """Store a chunk and return its offset, or None if there is no room."""
        with self._lock:
            is_reused = bool(self._free)
            if not is_reused and self._size + CHUNK_BYTES > QUOTA.checkpoint_bytes:
                return None
            offset = self._free.pop() if is_reused else self._size
            written = 0
            try:
                # The padding reserves the space, so that the chunk can be reused on a full disk.
                written = os.pwrite(self.descriptor, bytes(chunk).ljust(CHUNK_BYTES), offset)
            finally:
                if written < CHUNK_BYTES and is_reused:
                    self._free.append(offset)
            if written < CHUNK_BYTES:
                return None
            self._size = max(self._size, offset + CHUNK_BYTES)
            return offset

    def release(self, offsets: Iterable[int]) -> None:
        """Free chunks. This takes no lock, because a finalizer may call it during `write`."""
        self._free.extend(offsets)


_open_files: Final[weakref.WeakValueDictionary[int, _SpillFile]] = weakref.WeakValueDictionary()
"""By process id, because a forked process must not write to its parent's file."""


@cache
def _warn_once(reason: str) -> None:
    _log.warning("fewer checkpoints are kept, because a temporary file failed: %s", reason)


class SpilledBytes:
    """Bytes in the temporary file, whose space is reused once this object is dropped.

    They stay in memory while the file has no room for them.
    """

    def __init__(self, data: bytes) -> None:
        self._length = len(data)
        self._unwritten: bytes | None = data
        self._offsets = array("q")
        self._file: _SpillFile | None = None
        self.spill()

    def read(self) -> bytes:
        """Return the bytes."""
        if (data := self._unwritten) is not None:
            return data
        assert self._file is not None
        chunks = [os.pread(self._file.descriptor, CHUNK_BYTES, at) for at in self._offsets]
        return b"".join(chunks)[: self._length]

    def spill(self) -> bool:
        """Move the bytes to the file, unless they are there; return whether they are now."""
        try:
            if self._unwritten is not None and self._write(memoryview(self._unwritten)):
                self._unwritten = None
        except OSError as error:
            _warn_once(error.strerror or str(error))
        return self._unwritten is None

    def _write(self, data: memoryview) -> bool:
        if self._file is None:
            self._file = _open_files.get(os.getpid()) or _SpillFile()
            _open_files[os.getpid()] = self._file
            weakref.finalize(self, self._file.release, self._offsets)
        for start in range(len(self._offsets) * CHUNK_BYTES, len(data), CHUNK_BYTES):
            offset = self._file.write(data[start : start + CHUNK_BYTES])
            if offset is None:
                return False
            self._offsets.append(offset)
        return True
