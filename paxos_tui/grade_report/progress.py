"""Grades a file, and shows how far the search has come."""

import contextlib
import sys
from collections.abc import Callable, Iterator

from rich.console import Console

from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import Stage, grade, stages_of
from paxos_tui.grade_report.report import GradeReport

type OnProgress = Callable[[float, str], None]
"""Called with the share of the work that is done, from 0 to 1, and with what is being searched."""


def grade_with_progress(
    program: Program, on_progress: OnProgress | None = None, *, effort: int = 1
) -> GradeReport:
    """Grade a program. Without `on_progress`, a terminal gets a progress bar."""
    share = 0.0
    stages = stages_of(program, effort)
    budgets = [0 if stage.needs_doubt or stage.slot > 1 else stage.budget for stage in stages]

    def report(stage: Stage, done: int, known: float) -> None:
        nonlocal share
        if show is None:
            return
        # A search finds more states as it goes, so its share is an estimate.
        index = stages.index(stage)
        part = budgets[index] * (done / known) ** (1 if stage.runs else 2)
        share = max(share, min(1, (sum(budgets[:index]) + part) / sum(budgets)))
        show(share, f"{stage.title} ({done:,})")

    with contextlib.nullcontext(on_progress) if on_progress else _progress_bar() as show:
        result = grade(program, report, effort=effort)
    narration = narrate(program, result.counterexample) if result.counterexample else None
    return GradeReport(program, result, narration, effort)


@contextlib.contextmanager
def _progress_bar() -> Iterator[OnProgress | None]:
    if sys.stderr is None or not sys.stderr.isatty():
        yield None
        return
    from rich.progress import BarColumn, Progress, TextColumn, TimeElapsedColumn  # noqa: PLC0415 - slow, and only a terminal needs it

    columns = (BarColumn(12), TimeElapsedColumn(), TextColumn("{task.description}"))
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, refresh_per_second=4) as progress:
        task = progress.add_task("starting", total=1)
        yield lambda share, text: progress.update(task, completed=share, description=text)
