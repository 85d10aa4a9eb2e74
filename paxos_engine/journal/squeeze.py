"""Fast compression: several nodes often get the same messages."""

from __future__ import annotations

import zlib
from typing import Final

from paxos_engine.journal.form import JournalError
from paxos_engine.trace.zstandard import HAS_ZSTD, zstd

MOST: Final = 64 << 20
"""The limit on a block's decompressed size, against decompression bombs; ours are far smaller."""

_ZLIB: Final = b"x"
"""The first byte of a zlib block, and never of a zstd block."""


def squeeze(data: bytes) -> bytes:
    """Compress with zstd, or with the slower zlib; several nodes often get the same messages."""
    return zstd.compress(data, 1) if HAS_ZSTD else zlib.compress(data, 1)


def unsqueeze(data: bytes) -> bytes:
    """Decompress a zstd or zlib block.

    Raises:
        JournalError: it is damaged, larger than any block of ours, or needs the missing zstd.
    """
    try:
        block = zlib.decompressobj() if data.startswith(_ZLIB) else zstd.ZstdDecompressor()
        whole = block.decompress(data, MOST + 1)
    except OSError as error:
        raise JournalError(f"{error.strerror}") from error
    except (zlib.error, zstd.ZstdError) as error:
        raise JournalError(f"a damaged block ({error!s:.80})") from error
    if len(whole) > MOST or not block.eof:
        raise JournalError("a block that is cut off, or too long")
    return whole
