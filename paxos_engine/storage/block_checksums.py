"""Checksums of what was written to a file, to notice when another program changes it."""

import os
from typing import Final
from zlib import crc32

BLOCK_BYTES: Final = 64 << 10

SCRUB_BLOCKS: Final = 8
"""How many older blocks one verification reads, so that a long file takes no longer."""

MAX_RECENT_BLOCKS: Final = 512
"""How many new blocks it reads. All of a large snapshot at once would hold up the heartbeats."""


class BlockChecksums:
    """The CRC of each block of a file that only grows."""

    def __init__(self) -> None:
        self._crcs: list[int] = []
        self.size = 0
        self._verified_size = 0
        self._size_at_last_check = 0
        self._next_scrubbed = 0

    def append(self, data: bytes | memoryview) -> None:
        """Note that `data` was written at the end."""
        rest = memoryview(data)
        while rest:
            used = self.size % BLOCK_BYTES
            if not used:
                self._crcs.append(0)
            part = rest[: BLOCK_BYTES - used]
            self._crcs[-1] = crc32(part, self._crcs[-1])
            self.size += len(part)
            rest = rest[len(part) :]

    def mark_verified(self) -> None:
        """Leave all but the last block to the scrub, after a long read or write."""
        self._verified_size = self.size
        self._size_at_last_check = self._verified_size

    def matches(self, descriptor: int) -> bool:
        """Return whether the file still holds what was written.

        It reads from the last verified byte to the end. That reveals every truncation, also after
        later writes have made the file long again. Older blocks are read a few at a time, in turn.
        A long write takes several calls, each of which also reads the previous and the present end.

        Raises:
            OSError: the file cannot be read.
        """
        first_recent = _last_block(self._verified_size)
        if self._next_scrubbed >= first_recent:
            self._next_scrubbed = 0
        scrubbed = range(self._next_scrubbed, min(self._next_scrubbed + SCRUB_BLOCKS, first_recent))
        recent = range(first_recent, min(first_recent + MAX_RECENT_BLOCKS, len(self._crcs)))
        ends = (_last_block(self._size_at_last_check), _last_block(self.size))
        for block in {*scrubbed, *recent, *ends}:
            offset = block * BLOCK_BYTES
            length = min(BLOCK_BYTES, self.size - offset)
            if crc32(os.pread(descriptor, length, offset)) != self._crcs[block]:
                return False
        self._next_scrubbed = scrubbed.stop
        self._verified_size = min(recent.stop * BLOCK_BYTES, self.size)
        self._size_at_last_check = self.size
        return True


def _last_block(size: int) -> int:
    return max(size - 1, 0) // BLOCK_BYTES
