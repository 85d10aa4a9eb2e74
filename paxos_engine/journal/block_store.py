"""A size-limited store of byte blocks in temporary files; the oldest are dropped first."""

from __future__ import annotations

import tempfile
import weakref
from collections import deque
from collections.abc import Iterable
from typing import IO, Final, NamedTuple

SEGMENT_COUNT: Final = 8
"""The number of segment files that share the space; the oldest is dropped as a unit."""


class _BlockLocation(NamedTuple):
    file: IO[bytes]
    start: int
    length: int


def _close(files: Iterable[tuple[IO[bytes], int]]) -> None:
    for file, _ in files:
        file.close()


class BlockStore:
    """An append-only sequence of blocks, numbered from 0.

    The files are anonymous, so nothing is left behind however the program ends.

    Args:
        max_bytes: the disk space that the store may use.
    """

    def __init__(self, max_bytes: int) -> None:
        self.first = 0  # the number of the oldest block that is still there
        self._max_bytes = max_bytes
        self._total_bytes = 0
        self._files: deque[tuple[IO[bytes], int]] = deque()  # each with its first block
        self._locations: deque[_BlockLocation | None] = deque()  # None for a block that was lost
        self._end = 0
        weakref.finalize(self, _close, self._files)

    def __len__(self) -> int:
        return self.first + len(self._locations)

    def append(self, block: bytes) -> None:
        """Append a block, dropping the oldest segments if necessary.

        Raises:
            OSError: it could not be written. It keeps its number, so that readers notice the loss.
        """
        location = None
        try:
            location = self._write(block)
        finally:
            self._locations.append(location)

    def _write(self, block: bytes) -> _BlockLocation:
        if not self._files or (
            self._end and self._end + len(block) > self._max_bytes // SEGMENT_COUNT
        ):
            # Unbuffered: the rest of a failed write must not be flushed by a later read.
            self._files.append((tempfile.TemporaryFile(buffering=0), len(self)))  # noqa: SIM115
            self._end = 0
        while len(self._files) > 1 and self._total_bytes + len(block) > self._max_bytes:
            self._drop_oldest()
        file, _ = self._files[-1]
        start, written = file.seek(self._end), 0
        while written < len(block):
            written += file.write(block[written:])
        self._end += written
        self._total_bytes += written
        return _BlockLocation(file, start, written)

    def read(self, number: int) -> bytes:
        """Return a block. LookupError if it was dropped or lost, or is not there yet."""
        index = number - self.first
        location = self._locations[index] if 0 <= index < len(self._locations) else None
        if location is None:
            raise LookupError(f"no block {number}")
        location.file.seek(location.start)
        return location.file.read(location.length)

    def close(self) -> None:
        """Close and delete the files; idempotent."""
        _close(self._files)
        self._locations.clear()

    def _drop_oldest(self) -> None:
        file, _ = self._files.popleft()
        file.close()
        _, first = self._files[0]
        for _ in range(first - self.first):
            if location := self._locations.popleft():
                self._total_bytes -= location.length
        self.first = first
