"""Raw streams for standard output and standard error, whose reader may be slow or gone."""

from __future__ import annotations

import io
import select
from typing import Any, TextIO


class BlockingOutput(io.FileIO):
    """A raw stream that waits for a slow reader, even if the caller made it non-blocking."""

    def write(self, data: Any) -> int:
        """Write some of the bytes, and return how many."""
        while (written := super().write(data)) is None:
            select.select([], [self], [])
        return written


class LossyOutput(BlockingOutput):
    """A raw stream that discards what it cannot write."""

    def write(self, data: Any) -> int:
        """Write bytes, ignoring errors."""
        try:
            return super().write(data)
        except OSError:
            return len(data)


def ignore_write_errors(stream: TextIO) -> None:
    """Make a standard stream discard what it cannot write.

    Only its lowest `write` is replaced. A new stream would have other buffering and attributes,
    and would close its buffer once a program has wrapped that anew.
    """
    if isinstance(stream, io.TextIOWrapper):
        raw: Any = getattr(stream.buffer, "raw", stream.buffer)  # PYTHONUNBUFFERED has no buffer
        raw.write = LossyOutput(stream.fileno(), "w", closefd=False).write
