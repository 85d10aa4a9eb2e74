"""Grades a file in this worker. The page ends the worker if the user's code does not return."""

import re
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from paxos_engine.grader.levels import LEVELS, Level
from paxos_engine.grader.program import Program
from paxos_engine.grader.responder import Responder
from paxos_engine.grader.steps import EXIT_CODE, IN_USER_CODE, LINE, CodeError, GraderError
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.layout import MAX_WIDTH, MIN_WIDTH, fixed_width, labelled
from paxos_tui.grade_report.progress import grade_with_progress
from paxos_tui.grade_report.report import GradeReport
from paxos_tui.marking.level_search import marks
from paxos_tui.marking.mark import Mark
from paxos_tui.site.messages import Send
from paxos_tui.text import visible

FILE: Final = Path("mine.py")

WIDTHS: Final = range(MAX_WIDTH, MIN_WIDTH - 1, -10)
"""The page gets the report in each of these widths, since a phone may be turned at any time."""

NEEDS: Final = {
    Level.LOADS: "a file that loads",
    Level.DECIDES: "a decision on a perfect network",
    Level.LOSS: "safety with loss and competing proposers",
    Level.DUPLICATES: "safety with duplicates",
    Level.CRASHES: "safety with crashes",
    Level.PROGRESS: "progress",
}
"""What a file lacks if it misses each level."""

_LAZY_IMPORT: Final = re.compile(r"(?m)^[ \t]*lazy[ \t]+(import|from)\b")

REPORTED_CALLS: Final = 100
"""A line is reported only in its first calls, because a message takes longer than most calls."""


class ReportedStatus(list[int]):
    """Tells the page which line begins to run, or 0 for one that has run too often."""

    def __init__(self, send: Send) -> None:
        super().__init__([0] * (EXIT_CODE + 1))
        self._send = send
        self._calls: Counter[int] = Counter()
        self._lines_of_call: set[int] = set()
        self._reported = 0

    def __setitem__(self, index: Any, value: Any) -> None:
        super().__setitem__(index, value)
        if index == IN_USER_CODE:
            self._lines_of_call.clear()
        elif index == LINE and value and value not in self._lines_of_call:
            self._lines_of_call.add(value)
            self._calls[value] += 1
            line = value if self._calls[value] <= REPORTED_CALLS else 0
            if line or self._reported:
                self._reported = line
                self._send("running", line)


class WatchedResponder(Responder):
    """Tells the page while the user's code may be running."""

    def __init__(self, send: Send) -> None:
        super().__init__(ReportedStatus(send))
        self._send = send

    def respond(
        self, request: tuple[Any, ...], on_file: Callable[[str, str], None]
    ) -> tuple[Any, ...]:
        """Answer a request of the program."""
        self._send("running", 0)
        response = super().respond(request, on_file)
        self._send("returned", None)
        return response


def grade(source: str, send: Send, *, with_level: bool = False) -> GradeReport | None:
    """Send the progress and then the verdict; return the report if there is one."""
    FILE.write_text(source, encoding="utf-8", errors="replace")
    try:
        program = Program(FILE, responder=WatchedResponder(send))
        report = grade_with_progress(program, lambda *progress: send("progress", progress))
        level = _level_text(report, send) if with_level else ""
        layouts = [
            {"columns": width, "text": _report_text(report, level, width)} for width in WIDTHS
        ]
        line = report.place and report.place.line
    except CodeError as error:
        text = f"The code cannot be loaded: {visible(str(error), full=True)}"
        if "SyntaxError" in text and _LAZY_IMPORT.search(source):
            text += ". This page runs Python 3.14, which has no lazy imports: delete the word lazy"
        send("verdict", {"text": text, "line": error.line})
    except GraderError as error:
        text = f"The grader has failed, which says nothing about the code: {error}"
        send("verdict", {"text": text})
    else:
        verdict = {
            "text": layouts[0]["text"],
            "layouts": layouts,
            "line": line,
            "hasCounterexample": report.opens_in_lab,
        }
        send("verdict", verdict)
        return report
    return None


def _level_text(report: GradeReport, send: Send) -> str:
    """Return the level that the file gets when a class is marked, and why it misses the next."""
    if report.grade.verdict == "incomplete":
        return "not known, since the search is incomplete."
    mark = Mark(level=Level.PROGRESS)
    if report.grade.verdict != "passed":
        # This worker can load the file only once.
        for mark in marks(FILE, load=lambda _: report.program, whole=report.grade):
            share = (mark.level + Level.PROGRESS - mark.ceiling) / Level.PROGRESS
            send("progress", (share, "Searching for the level"))
    more = "" if mark.is_final else " or more"
    text = f"{mark.level:d}{more} of {Level.PROGRESS:d}: the file {LEVELS[Level(mark.level)]}."
    if mark.missed:
        text += f" It misses level {mark.missed:d}, which needs {NEEDS[Level(mark.missed)]}."
    if mark.level_cause:
        text += f" {mark.level_cause}"
    return text


def _report_text(report: GradeReport, level: str, columns: int) -> str:
    with fixed_width(columns):
        heading = labelled("level    ", level) if level else ()
        return "\n".join([*heading, *report_lines(report, with_command=False)])
