"""The log of `up` and its nodes. Exceptions quote values, which must not control the terminal."""

import contextlib
import io
import logging
from typing import TextIO

from paxos_engine.system.raw_output import LossyOutput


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


class _StderrHandler(logging.StreamHandler[TextIO]):
    """Writes to `sys.stderr` as it is now, and opens it anew once that is detached or closed."""

    def emit(self, record: logging.LogRecord) -> None:
        if not _is_open(self.stream):  # a later `sys.stderr` may itself write to the log
            with contextlib.suppress(OSError):  # the descriptor is closed too
                raw = LossyOutput(2, "w", closefd=False)
                self.stream = io.TextIOWrapper(io.BufferedWriter(raw), errors="backslashreplace")
        super().emit(record)

    def flush(self) -> None:
        if _is_open(self.stream):
            super().flush()


def _is_open(stream: TextIO) -> bool:
    try:
        return not getattr(stream, "closed", False)
    except ValueError:  # it is detached
        return False


def log_to_stderr(level: int = logging.WARNING) -> None:
    """Send this process's log to the present standard error."""
    handler = _StderrHandler()
    handler.setFormatter(LogFormatter())
    logging.basicConfig(level=level, handlers=[handler])
