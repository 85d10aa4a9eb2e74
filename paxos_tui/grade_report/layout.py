"""Lays out the lines of the grader's reports for the width of the terminal."""

import contextlib
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Final

from rich.cells import cell_len

from paxos_tui.text import visible
from paxos_tui.wrapping import output_width, wrap

MIN_WIDTH: Final = 40
MAX_WIDTH: Final = 80

_fixed_width: Final = ContextVar("fixed_width", default=0)


def report_width() -> int:
    """Return the columns that a report may use."""
    columns = output_width(MAX_WIDTH)
    return _fixed_width.get() or max(MIN_WIDTH, min(MAX_WIDTH, columns))


@contextlib.contextmanager
def fixed_width(columns: int) -> Iterator[None]:
    """Lay reports out for this many columns, whatever the terminal has."""
    token = _fixed_width.set(columns)
    try:
        yield
    finally:
        _fixed_width.reset(token)


def fits(line: str) -> bool:
    """Return whether a line needs no wrapping."""
    return cell_len(line) <= report_width()


def labelled(label: str, text: str) -> Iterator[str]:
    """Yield escaped text beside a label, in rows that fit."""
    row = label + visible(text, full=True)
    for line in wrap(row, len(label), width=report_width(), break_long_words=True):
        yield line.rstrip()


def labelled_command(label: str, command: str) -> Iterator[str]:
    """Yield a command beside its label, or below it if there is no room."""
    if fits(line := f"{label} {command}"):
        yield line
    else:
        yield from labelled("", label)
        yield f"  {command}"  # a command that is wrapped cannot be copied
