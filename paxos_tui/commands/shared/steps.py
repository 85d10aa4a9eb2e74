"""Lays out the steps of an advice for the terminal."""

from __future__ import annotations

import shutil
import sys
import textwrap
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from paxos_engine.distributed.advice_text import Step


def output_width() -> int:
    """Return the terminal's width. Lines for a file or a pipe are not wrapped."""
    return shutil.get_terminal_size().columns if sys.stdout.isatty() else sys.maxsize


def steps_text(heading: str, steps: Iterable[Step]) -> str:
    """Return an empty line, the heading, and the list of steps."""
    from paxos_engine.distributed.log_format import printable

    return "\n".join(["", heading, *map(printable, step_lines(steps, output_width()))])


def step_lines(steps: Iterable[Step], width: int) -> Iterator[str]:
    """Yield the lines of the advice. A command is never broken, so that it can be copied."""
    for step in steps:
        if len(line := f"- {step}") <= width:
            yield line
            continue
        yield from textwrap.wrap(f"- {step.text}", width, subsequent_indent="  ")
        if step.command:
            yield f"  {step.command}"
