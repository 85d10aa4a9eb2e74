"""Shows on a terminal how much of the work on a recording is done."""

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator
from typing import Final

lazy import rich.console
lazy import rich.progress

from paxos_engine.progress import Progress, ignore_progress, unfinished_percent
from paxos_engine.trace.recording.pinned_file import PinnedFile

UPDATE_EVERY: Final = 1_000
"""Events between two updates."""


@contextlib.contextmanager
def progress_bar(label: str) -> Iterator[Progress]:
    """Yield a callback that draws a bar on standard error, if that is a terminal.

    The bar appears with the first report, and is erased at the end. Without a total, it counts
    events. It says "again" once the work has had to start over.
    """
    if sys.stderr is None or not sys.stderr.isatty():
        yield ignore_progress
        return
    display: rich.progress.Progress | None = None
    is_closed = False  # a reader may go on once its output needs the terminal

    def report(done: int, total: int) -> None:
        nonlocal display
        if is_closed:
            return
        if display is None:
            display = _new_display()
            display.add_task(label, total=None)
        (task,) = display.tasks
        if total:
            percent = unfinished_percent(done, total)
            if percent < task.completed - 1:  # a total may be an estimate, or grow
                display.reset(task.id, description=f"{label} again")
            display.update(task.id, completed=percent, total=100)
        else:
            display.update(task.id, description=f"{done:,} events")
        display.start()

    try:
        yield report
    finally:
        is_closed = True
        if display is not None:
            display.stop()


def _new_display() -> rich.progress.Progress:
    console = rich.console.Console(stderr=True)
    return rich.progress.Progress(console=console, transient=True, redirect_stdout=False)


def file_progress(
    progress: Progress, files: Iterable[object], *, passes: int = 1, last: int | None = None
) -> Callable[[int], None]:
    """Return a callback that takes the events read, and reports the share of `files` that is read.

    Args:
        progress: gets the reports.
        files: what is read from now on. Only a `PinnedFile` has a size.
        passes: how often they are read at least. Each further pass begins at nothing.
        last: the event at which the reading stops, if it need not reach the end.
    """
    files = list(files)
    pinned = [file for file in files if isinstance(file, PinnedFile)]
    has_pipe = len(pinned) < len(files)
    before = sum(file.finished_bytes for file in pinned)

    def report(events: int) -> None:
        size = max(1, sum(file.size for file in pinned))
        done = sum(file.finished_bytes + file.position for file in pinned) - before
        if has_pipe or (last and events / last > done / size):
            progress(events, last or 0)
        elif done <= passes * size:
            progress(done, passes * size)
        else:
            progress(done % size, size)

    return report
