"""Chunks of a file's content, and the compressed blocks that are kept unpacked."""

from typing import Final, NamedTuple

MAX_KEPT_BYTES: Final = 256 << 20
"""Enough for two blocks of 2,000 large values each, which releases up to 3.1 have written."""


class FileChunk(NamedTuple):
    """A chunk of a file's decompressed content.

    `start` is the file offset to seek to for this chunk, or None in the middle of a compressed
    block. `is_plain` means that the chunk is uncompressed, so reading can start at any byte of it.
    `position` is roughly where it stands in the file, also in the middle of a block.
    """

    start: int | None
    data: bytes
    is_plain: bool = False
    position: int = 0


class Block(NamedTuple):
    """The verified content of a compressed block, its size, and the file offset after it."""

    chunks: list[FileChunk]
    size: int
    end: int


class KeptBlocks(dict[int, Block]):
    """Blocks by their file offsets. The oldest give way beyond `MAX_KEPT_BYTES`."""

    _size = 0

    def add(self, start: int, block: Block) -> None:
        """Keep the block that begins at the offset `start`."""
        self[start] = block
        self._size += block.size
        while self._size > MAX_KEPT_BYTES:
            self._size -= self.pop(next(iter(self))).size

    def clear(self) -> None:
        """Free all blocks."""
        super().clear()
        self._size = 0
