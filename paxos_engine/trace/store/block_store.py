"""A size-limited store of byte blocks in temporary files; the oldest are dropped first."""

import errno
import tempfile
import weakref
from array import array
from collections import deque
from collections.abc import Iterable
from typing import IO, Final

SEGMENT_COUNT: Final = 8
"""The number of segment files that share the space; the oldest is dropped as a unit."""

MIN_SEGMENT_BYTES: Final = 256 << 10
"""Segments grow with the store from this size on, so that a full disk costs only part of it."""

LOST: Final = -1
"""The length of a block that could not be written."""


def _close(files: Iterable[tuple[IO[bytes], int]]) -> None:
    for file, _ in files:
        file.close()


class BlockStore:
    """An append-only sequence of blocks, numbered from 0.

    The files are anonymous, so nothing is left behind however the program ends. On a full disk,
    as at the limit, the oldest blocks make room.

    Args:
        max_bytes: the disk space that the store may use.
    """

    def __init__(self, max_bytes: int) -> None:
        self.first = 0  # the number of the oldest block that is still there
        self.is_disk_full = False  # whether that, and not the limit, caused the last drop
        self._max_bytes = max_bytes
        self._total_bytes = 0
        self._files: deque[tuple[IO[bytes], int]] = deque()  # each with its first block
        self._offsets = array("q")  # arrays, because an idle day has a million blocks
        self._lengths = array("i")
        self._end = 0
        weakref.finalize(self, _close, self._files)

    def __len__(self) -> int:
        return self.first + len(self._lengths)

    def append(self, block: bytes) -> None:
        """Append a block, dropping the oldest segments if necessary.

        Raises:
            OSError: it could not be written. It keeps its number, so that readers notice the loss.
        """
        offset = 0
        length = LOST
        try:
            offset = self._write_making_room(block)
            length = len(block)
        finally:
            self._offsets.append(offset)
            self._lengths.append(length)

    def _write_making_room(self, block: bytes) -> int:
        try:
            return self._write(block)
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.EDQUOT) or len(self._files) < 2:
                raise
        self._drop_oldest()
        self.is_disk_full = True
        return self._write(block)

    def _write(self, block: bytes) -> int:
        """Write a block to the newest segment, and return its offset there."""
        segment_bytes = max(MIN_SEGMENT_BYTES, self._total_bytes // 3)
        segment_bytes = min(segment_bytes, self._max_bytes // SEGMENT_COUNT)
        if not self._files or (self._end and self._end + len(block) > segment_bytes):
            # Unbuffered: the rest of a failed write must not be flushed by a later read.
            self._files.append((tempfile.TemporaryFile(buffering=0), len(self)))  # noqa: SIM115
            self._end = 0
        while len(self._files) > 1 and self._total_bytes + len(block) > self._max_bytes:
            self._drop_oldest()
            self.is_disk_full = False
        file, _ = self._files[-1]
        start = file.seek(self._end)
        written = 0
        while written < len(block):
            written += file.write(block[written:])
        self._end += written
        self._total_bytes += written
        return start

    def read(self, number: int) -> bytes:
        """Return a block. LookupError if it was dropped or lost, or is not there yet."""
        index = number - self.first
        if not 0 <= index < len(self._lengths) or self._lengths[index] == LOST:
            raise LookupError(f"no block {number}")
        file = next(file for file, first in reversed(self._files) if first <= number)
        file.seek(self._offsets[index])
        return file.read(self._lengths[index])

    def close(self) -> None:
        """Close and delete the files; idempotent."""
        _close(self._files)
        del self._offsets[:], self._lengths[:]

    def _drop_oldest(self) -> None:
        file, _ = self._files.popleft()
        file.close()
        _, first = self._files[0]
        count = first - self.first
        self._total_bytes -= sum(length for length in self._lengths[:count] if length != LOST)
        del self._offsets[:count], self._lengths[:count]
        self.first = first
