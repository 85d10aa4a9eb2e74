"""Shows on a terminal which stage of the search of a variant is running, and how far it is."""

import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext

from rich.console import Console
from rich.progress import (
    BarColumn,
    MofNCompleteColumn,
    Progress,
    TaskID,
    TextColumn,
    TimeElapsedColumn,
)


class StageBar:
    """The progress bar of one stage."""

    def __init__(self, progress: Progress, task: TaskID) -> None:
        self._progress = progress
        self._task = task

    def advance(self, steps: int = 1) -> None:
        """Count more scripts, chains or runs as done."""
        self._progress.advance(self._task, steps)

    def show_states(self, states: int, depth: int) -> None:
        """Show how far the present exhaustive search has got."""
        self._progress.update(self._task, detail=f"{states:,} states, {depth} turns deep")


@contextmanager
def stage_bar(stage: str, total: int, done: int = 0) -> Iterator[StageBar]:
    """Show the name of a stage and its steps out of `total`, if stderr is a terminal."""
    progress = Progress(
        TextColumn("{task.description}"),
        BarColumn(),
        MofNCompleteColumn(),
        TextColumn("{task.fields[detail]}"),
        TimeElapsedColumn(),
        console=Console(stderr=True),
        transient=True,
    )
    with progress if sys.stderr.isatty() else nullcontext():
        yield StageBar(progress, progress.add_task(stage, total=total, completed=done, detail=""))


def spinner(text: str) -> AbstractContextManager[object]:
    """Show `text` on a terminal while the context lasts, for work of unknown length."""
    return Console(stderr=True).status(text) if sys.stderr.isatty() else nullcontext()
