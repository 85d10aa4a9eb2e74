"""Shows on a terminal how much of a recording has been read."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator
from typing import Final

UPDATE_EVERY: Final = 1_000
"""Events between two updates."""


@contextlib.contextmanager
def event_progress() -> Iterator[Callable[[int], None]]:
    """Show a spinner on a terminal; yield a callback that takes the number of events read."""
    if sys.stderr is None or not sys.stderr.isatty():
        yield lambda events: None
        return
    from rich.console import Console
    from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

    columns = (SpinnerColumn(), TextColumn("{task.completed:,.0f} events"), TimeElapsedColumn())
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, redirect_stdout=False) as progress:
        task = progress.add_task("reading", total=None)
        yield lambda events: progress.update(task, completed=events)
