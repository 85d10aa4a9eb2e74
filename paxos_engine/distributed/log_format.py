"""The log of `up` and its nodes. Exceptions quote values, which must not control the terminal."""

from __future__ import annotations

import logging
import sys
from typing import TextIO


def printable(text: str) -> str:
    """Return `text` as one line, with backslash escapes for what is not printable."""
    return "".join(
        character if character.isprintable() else ascii(character)[1:-1] for character in text
    )


class LogFormatter(logging.Formatter):
    """Escapes each record and indents its further lines, so that none passes for a record."""

    def __init__(self) -> None:
        super().__init__("%(asctime)s %(levelname)s %(message)s")

    def format(self, record: logging.LogRecord) -> str:
        """Return the text of a record, with its traceback if it has one."""
        return "\n  ".join(map(printable, super().format(record).split("\n")))


class LogStream:
    """Writes to the buffer of `stream`, which stays usable if a state machine detaches it."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._buffer = getattr(stream, "buffer", None)

    def write(self, text: str) -> None:
        """Write `text` at once."""
        if self._buffer is None:  # a stream in memory
            self._stream.write(text)
            return
        self._buffer.write(text.encode(self._stream.encoding, "backslashreplace"))
        self._buffer.flush()


def log_to_stderr(level: int = logging.WARNING) -> logging.StreamHandler[LogStream]:
    """Send this process's log to the present standard error, and return the handler."""
    handler = logging.StreamHandler(LogStream(sys.stderr))
    handler.setFormatter(LogFormatter())
    logging.basicConfig(level=level, handlers=[handler])
    return handler
