"""Raw streams for standard output and standard error, whose reader may be slow or gone."""

import contextlib
import io
import select
import sys
from typing import Any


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


def ignore_write_errors() -> None:
    """Make standard output and standard error discard what they cannot write.

    Only their lowest `write` is replaced. A new stream would have other buffering and attributes,
    and would close its buffer once a program has wrapped that anew.
    """
    for stream in (sys.stdout, sys.stderr):
        buffer = getattr(stream, "buffer", None)
        raw = getattr(buffer, "raw", buffer)  # PYTHONUNBUFFERED leaves out a layer
        if type(raw) is io.FileIO and not raw.closed and raw.fileno() in (1, 2):
            with contextlib.suppress(OSError):  # a program has closed the descriptor
                lossy = LossyOutput(raw.fileno(), "w", closefd=False)
                raw.write = lossy.write  # type: ignore[method-assign]
