"""Holds the engine's log back while the console or a progress bar uses the terminal."""

import contextlib
import logging
import sys
from collections.abc import Iterator
from typing import Final

from paxos_engine import StorageError
from paxos_engine.runtime.failures import VIOLATION_LOGGER
from paxos_tui.text import displayed

MAX_RECORDS: Final = 20
"""How many log records are printed. The first ones usually hold the cause."""


class _Buffer(logging.Handler):
    def __init__(self) -> None:
        super().__init__(logging.ERROR)  # what warnings report is shown anyway
        self.lines: list[str] = []
        self.count = 0

    def emit(self, record: logging.LogRecord) -> None:
        if record.name == VIOLATION_LOGGER:
            return  # the screen and the report explain it
        error = record.exc_info[1] if record.exc_info else None
        if isinstance(error, OSError):
            return  # a full disk is no bug: the screen and the report name it in a line
        self.count += 1
        if self.count > MAX_RECORDS:
            return
        if isinstance(error, StorageError):
            self.lines.append(f"paxos-tui: {record.getMessage()}")
        else:
            self.lines += self.format(record).split("\n")


@contextlib.contextmanager
def deferred_log() -> Iterator[None]:
    """Collect the engine's tracebacks, and print them to standard error at the end."""
    logger = logging.getLogger("paxos_engine")
    buffer = _Buffer()
    logger.addHandler(buffer)
    try:
        yield
    finally:
        logger.removeHandler(buffer)
        if buffer.count > MAX_RECORDS:
            buffer.lines.append(f"... and {buffer.count - MAX_RECORDS:,} more")
        with contextlib.suppress(OSError):  # the terminal is gone
            for line in buffer.lines:
                print(displayed(line), file=sys.stderr)
