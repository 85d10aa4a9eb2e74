"""The report of `paxos-tui grade` for a class: a table, CSV and JSON."""

from __future__ import annotations

import contextlib
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from rich.cells import cell_len

from paxos_engine.grader.levels import Level
from paxos_engine.trace.wording import counted, listed
from paxos_tui.commands.reports.grade import HEADLINES, report_width, wrapped
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.pool import mark_all
from paxos_tui.marking.submissions import Submission, Submissions
from paxos_tui.spreadsheet import Cell, csv_bytes
from paxos_tui.text import fit, visible

VERDICTS: Final = {**HEADLINES, "invalid": "DOES NOT LOAD", "error": "GRADER FAILED"}

TOTALS: Final = {
    "passed": "passed",
    "unsafe": "not safe",
    "stuck": "stuck",
    "broken": "with failing code",
    "invalid": "not loaded",
    "incomplete": "incomplete",
    "error": "not graded",
}
"""The verdicts as they follow a count of files."""

LEVELS: Final = {
    Level.LOADS: "loads",
    Level.DECIDES: "decides on a perfect network",
    Level.LOSS: "is safe with loss and competing proposers",
    Level.DUPLICATES: "is also safe with duplicates",
    Level.CRASHES: "is also safe with crashes",
    Level.PROGRESS: "makes progress",
}

MAX_HELPERS_NAMED: Final = 6


@dataclass(frozen=True, slots=True)
class ClassReport:
    """The marks of a class, by the index of each submission that is done."""

    submissions: Submissions
    marks: dict[int, Mark] = field(default_factory=dict)

    def grade(self, jobs: int, time_limit: float) -> None:
        """Grade all submissions, with a progress bar on a terminal."""
        graded = self.submissions.graded
        with (
            _progress(len(graded)) as advance,
            contextlib.closing(mark_all(graded, jobs, time_limit)) as results,
        ):
            for index, mark in results:
                self.marks[index] = mark
                advance(f"{graded[index].name}: {VERDICTS[mark.verdict]}")

    @property
    def rows(self) -> list[tuple[Submission, Mark]]:
        """The submissions that are done, in order."""
        return [(self.submissions.graded[index], self.marks[index]) for index in sorted(self.marks)]

    @property
    def exit_code(self) -> int:
        """1 if a file fails or does not load, else 3 if one has no verdict, else 0."""
        verdicts = {mark.verdict for mark in self.marks.values()} - {"passed"}
        return 1 if verdicts - {"incomplete", "error"} else 3 if verdicts else 0

    def as_data(self) -> dict[str, Any]:
        """Return the report for `json.dumps`."""
        files = [{**_fields(*row), "cut": row[1].cut} for row in self.rows]
        return {"files": files, "helpers": [*map(str, self.submissions.helpers)]}

    def as_csv(self) -> bytes:
        """Return a row for each file."""
        rows = [_fields(*row) for row in self.rows]
        return csv_bytes([[*rows[0]], *([*map(_cell, row.values())] for row in rows)])

    def lines(self) -> Iterator[str]:
        """Yield the table, and what its levels mean. Names and causes are escaped."""
        rows = self.rows
        room = report_width() - len(_columns("", "", "12345"))
        names = [visible(submission.name, full=True) for submission, _ in rows]
        width = max(cell_len(name) for name in ["file", *names] if cell_len(name) <= room)
        yield f"{'file':{width}}{_columns('verdict', 'level', 'line')}"
        for name, (_, mark) in zip(names, rows, strict=True):
            is_long = cell_len(name) > width
            if is_long:
                yield from wrapped("", name)
            level = f"{mark.level}{'+' * (not mark.is_final)}"
            line = mark.line or ""
            yield (
                fit("" if is_long else name, width) + _columns(VERDICTS[mark.verdict], level, line)
            ).rstrip()
            yield from _cause_lines(mark)
        yield ""
        yield from _summary_lines([mark for _, mark in rows])
        if helpers := self.submissions.helpers:
            yield from wrapped("", _helper_text(helpers))


def _columns(verdict: str, level: str, line: int | str) -> str:
    return f"  {verdict:14}  {level:5}  {line}"


def _cause_lines(mark: Mark) -> Iterator[str]:
    if mark.verdict != "passed" or mark.cut:
        # The cause of a file that does not load begins with its place.
        place = f"{mark.line_file}:{mark.line}: " if mark.line_file and mark.level else ""
        yield from wrapped("    ", f"{place}{mark.cause}")
    if mark.level_cause:
        label = f"Level {mark.missed}: " if mark.is_final else ""
        yield from wrapped("    ", label + mark.level_cause)


def _summary_lines(marks: Sequence[Mark]) -> Iterator[str]:
    yield "level  files at this level or higher"
    for level, meaning in LEVELS.items():
        yield from wrapped(f"{level:5}  {sum(m.level >= level for m in marks):5}  ", meaning)
    yield ""
    counts = Counter(mark.verdict for mark in marks)
    parts = [f"{counts[verdict]} {word}" for verdict, word in TOTALS.items() if counts[verdict]]
    yield from wrapped("", f"{counted(len(marks), 'file')}: {', '.join(parts)}.")
    if not all(mark.is_final for mark in marks):
        yield from wrapped(
            "", "A + marks a level that may be higher, since grading did not finish."
        )
    if any(mark.missed not in (None, Level.LOADS) for mark in marks):
        yield from wrapped("", "For the story of a fault: paxos-tui grade FILE")


def _helper_text(helpers: Sequence[Path]) -> str:
    names = sorted({path.name for path in helpers})
    if len(names) > MAX_HELPERS_NAMED:
        names[MAX_HELPERS_NAMED - 1 :] = ["others"]
    return f"Not graded on their own: {counted(len(helpers), 'helper file')} ({listed(names)})."


def _fields(submission: Submission, mark: Mark) -> dict[str, Any]:
    folder = submission.path.parent
    return {
        "name": submission.name,
        "verdict": mark.verdict,
        "level": mark.level,
        "line": mark.line,
        "cause": mark.cause,
        **{level.name.lower(): mark.reaches(level) for level in Level},
        "level_cause": mark.level_cause or None,
        "final": mark.is_final,
        "file": str(submission.path),
        "line_file": str(folder / (mark.line_file or submission.path.name)) if mark.line else None,
    }


def _cell(value: Cell) -> Cell:
    return ("yes" if value else "no") if isinstance(value, bool) else value


@contextlib.contextmanager
def _progress(total: int) -> Iterator[Callable[[str], None]]:
    if sys.stderr is None or not sys.stderr.isatty():
        yield lambda latest: None
        return
    from rich.console import Console
    from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn

    text = TextColumn("{task.description}", markup=False)
    columns = (BarColumn(20), MofNCompleteColumn(), TimeElapsedColumn(), text)
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, refresh_per_second=4) as progress:
        task = progress.add_task("grading", total=total)
        room = max(0, console.width - 40)
        yield lambda latest: progress.update(task, advance=1, description=visible(latest, room))
