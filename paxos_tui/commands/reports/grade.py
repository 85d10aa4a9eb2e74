"""The report of `paxos-tui grade`, as text and as JSON."""

from __future__ import annotations

import contextlib
import shlex
import shutil
import sys
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Final

from paxos_engine.grader.narration import Focus, Narration, StepText, line_ranges, narrate
from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.stages import STAGES, Grade, Report, Searched, Stage, grade
from paxos_engine.grader.steps import TIMEOUT
from paxos_engine.grader.story import MAX_TIMEOUTS, Fault
from paxos_engine.trace.wording import counted, listed
from paxos_tui.text import visible

EXIT_CODES: Final = {"passed": 0, "unsafe": 1, "stuck": 1, "broken": 1, "incomplete": 3}

HEADLINES: Final = {
    "passed": "PASSED",
    "unsafe": "NOT SAFE",
    "stuck": "STUCK",
    "broken": "THE CODE FAILS",
    "incomplete": "INCOMPLETE",
}

MAX_WIDTH: Final = 100
USUAL_WIDTHS: Final = (29, 19)
"""The columns of a step in a narrow terminal. Longer texts push the next column aside."""

MAX_STEPS_OF_ATTEMPT: Final = 20
"""The steps that are shown of the first and of the last attempt on a perfect network."""


def grade_with_progress(program: Program) -> GradeReport:
    """Grade a program, with a progress bar on a terminal. Needs `as_rules`."""
    with _progress() as report:
        result = grade(program, report)
    return GradeReport(program, result, narrate(program, result.story) if result.story else None)


@contextlib.contextmanager
def _progress() -> Iterator[Report]:
    if sys.stderr is None or not sys.stderr.isatty():
        yield lambda *_: None
        return
    from rich.console import Console
    from rich.progress import BarColumn, Progress, TextColumn, TimeElapsedColumn

    columns = (BarColumn(12), TimeElapsedColumn(), TextColumn("{task.description}"))
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, refresh_per_second=4) as progress:
        task = progress.add_task("starting", total=len(STAGES))

        def report(stage: Stage, done: int, known: int) -> None:
            # A search finds more states as it goes, so its share is an estimate.
            completed = STAGES.index(stage) + (done / known) ** (2 if stage.bounds else 1)
            completed = max(completed, progress.tasks[0].completed)
            progress.update(task, completed=completed, description=f"{stage.title} ({done:,})")

        yield report


@dataclass(frozen=True, slots=True)
class GradeReport:
    """The result for one file, with the words of its story if it has one."""

    program: Program
    grade: Grade
    narration: Narration | None

    @property
    def summary(self) -> str:
        """The reason for the verdict, in one line."""
        if self.grade.error:
            return self.grade.error.error_text
        if self.narration is None:
            limit = self.grade.limit
            return f"no fault was found, but {limit}" if limit else "no fault within these bounds"
        story, focus = self.narration.story, self.narration.focus
        if story.fault is Fault.ERROR:
            return f"line {focus.line}: {focus.detail}" if focus.line else focus.detail
        if story.fault is Fault.STUCK:
            return (
                f"{story.alone[0]} learns nothing in {MAX_TIMEOUTS} timeouts,"
                f" alone with {listed(story.alone[1:])} on a perfect network"
            )
        return f"{story.fault}, after {counted(len(story.moves), 'step')}"

    def as_data(self) -> dict[str, Any]:
        """Return the report for `json.dumps`."""
        narration, error = self.narration, self.grade.error
        return {
            "file": str(self.program.path),
            "verdict": self.grade.verdict,
            "summary": self.summary,
            "line": (narration.focus.line if narration else error and error.error_line) or None,
            "searched": [_search_data(each) for each in self.grade.searched],
            "left_out": self.grade.dropped or None,
            "story": narration and _story_data(narration),
        }

    def lines(self) -> Iterator[str]:
        """Yield the text report. Whatever comes from the user's code is escaped."""
        yield from _wrapped("verdict  ", f"{HEADLINES[self.grade.verdict]}: {self.summary}")
        if self.narration is not None:
            yield from _story_lines(self.narration)
            yield from self._focus_lines(self.narration)
        elif self.grade.error:
            yield from self._source_line(self.grade.error.error_line)
            yield from _printed(self.grade.error.printed.splitlines())
        else:
            yield from self._search_lines()

    def _search_lines(self) -> Iterator[str]:
        for index, (stage, size, is_complete) in enumerate(self.grade.searched):
            amount = counted(size, "state" if stage.bounds else "random run")
            ending = "" if is_complete else ", not finished"
            yield f"{'' if index else 'searched':9}{stage.title:53}{amount}{ending}"
        if self.grade.limit:
            yield "The other searches were left out, since they have to visit every state."
            yield "Remove counters and logs that only grow. To watch your code, use print()."
            return
        text = (
            "That is every state of 2 proposers that use so many proposal numbers in all, with"
            " crashes, and with lost, late and repeated messages."
        )
        if self.grade.dropped:
            text += f" With 3 numbers, it left out {self.grade.dropped}."
        yield from _wrapped("", f"{text} This is no proof for larger clusters or longer runs.")

    def _focus_lines(self, narration: Narration) -> Iterator[str]:
        focus, fault = narration.focus, narration.story.fault
        if fault is Fault.STUCK:
            yield f"Step {focus.step} is the last that runs your code, in {focus.method}."
        elif fault is Fault.ERROR:
            yield f"Step {focus.step} fails, in {focus.method}."
        elif focus.rule:
            yield from _wrapped(
                "", f"Step {focus.step} is the first to break a rule: {focus.rule}."
            )
            yield from _wrapped("  ", f"{focus.detail}.")
        yield from self._source_line(focus.line)
        if lines := narration.steps[focus.step - 1].lines:
            yield from _wrapped("  lines run   ", line_ranges(lines))
        yield from _node_lines(focus)
        if focus.rule:
            yield "The cause may be an earlier step, or a line that is missing elsewhere."
        name = visible(shlex.quote(str(self.program.path)), full=True)
        yield f"To step through it: paxos-tui grade {name} --lab"

    def _source_line(self, line: int) -> Iterator[str]:
        if 0 < line <= len(self.program.source):
            code = self.program.source[line - 1].expandtabs().strip()
            yield f"  {visible(str(self.program.path), full=True)}:{line}  {visible(code)}"


def _story_lines(narration: Narration) -> Iterator[str]:
    story, steps = narration.story, narration.steps
    nodes = f"{story.proposers} proposers, {story.acceptors} acceptors"
    yield f"cluster  {nodes}; 2.L1 stands for the number (2, 1)"
    if any("(" in text for step in steps for text, _ in step.sends):
        yield "         A promise has the vote that it reports in brackets."
    shown = _shown_steps(narration)
    widths = (
        max(len(step.event) for step in shown),
        max((len(text) for step in shown for text, _ in step.sends), default=0),
    )
    if sum(widths) + len(" 12  L1     line 123") > _width():
        widths = (min(widths[0], USUAL_WIDTHS[0]), min(widths[1], USUAL_WIDTHS[1]))
    previous = 0
    for step in shown:
        if step.step > previous + 1:
            yield f"     (steps {previous + 1} to {step.step - 1} learn nothing either)"
        if story.alone and step.step == len(story.moves) + 1:
            yield f"     From here on, only {listed(story.alone)} run, on a perfect network."
        yield from _step_lines(step, step.step == narration.focus.step, widths)
        previous = step.step
    if previous < len(steps):
        yield f"     ({counted(len(steps) - previous, 'more step')})"


def _shown_steps(narration: Narration) -> Sequence[StepText]:
    """Return all steps; of those on a perfect network, only the first and the last attempt."""
    steps, begin = narration.steps, len(narration.story.moves)
    timeouts = [
        n for n, move in enumerate(narration.moves) if n >= begin and move.message == TIMEOUT
    ]
    if len(timeouts) < 2:
        return steps
    first = steps[: min(timeouts[1], begin + MAX_STEPS_OF_ATTEMPT)]
    return [*first, *steps[timeouts[-1] :][:MAX_STEPS_OF_ATTEMPT]]


def _step_lines(step: StepText, is_focus: bool, widths: tuple[int, int]) -> Iterator[str]:
    head = f"{'>' if is_focus else ' '}{step.step:2}  {step.node} {step.event:{widths[0]}}  "
    rows = [f"{text:{widths[1]}}  {f'line {line}' if line else ''}" for text, line in step.sends]
    if step.note and rows and len(head + rows[-1] + step.note) + 2 < _width():
        rows[-1] += f"  {step.note}"
    elif step.note:
        rows.append(step.note)
    for row in rows or [""]:
        yield (head + row).rstrip()
        head = " " * len(head)
    yield from _printed(step.printed)


def _printed(lines: Sequence[str]) -> Iterator[str]:
    return (f"        | {visible(line.expandtabs(), full=True)}" for line in lines if line.strip())


def _node_lines(focus: Focus) -> Iterator[str]:
    before, after = focus.before, focus.after
    if before is not None:
        yield from _wrapped(f"  {focus.node} before   ", _attribute_text(before.attributes))
        if after and (changed := [a for a in after.attributes if a not in before.attributes]):
            yield from _wrapped("  changed     ", _attribute_text(changed))
        if focus.method == "__init__":
            yield from _wrapped("  saved       ", before.durable)
    for step, node in focus.crashes:
        text = f"{focus.node} crashed in step {step}"
        if node is not None:
            text += f", and restarted with saved={node.durable}"
            text += ". Its last save came after a send, and was lost" * (node.disk != node.durable)
        yield from _wrapped("  earlier     ", f"{text}.")


def _attribute_text(attributes: Sequence[tuple[str, str]]) -> str:
    return ", ".join(f"{name}={value}" for name, value in attributes) or "no attributes"


def _width() -> int:
    return max(40, min(MAX_WIDTH, shutil.get_terminal_size((MAX_WIDTH, 24)).columns))


def _wrapped(label: str, text: str) -> list[str]:
    """Wrap text for a terminal. Otherwise it stays on one line, for `grep`."""
    text = visible(text, full=True)
    if not sys.stdout.isatty():
        return [label + text]
    indent = " " * len(label)
    return textwrap.wrap(text, _width() - 1, initial_indent=label, subsequent_indent=indent)


def _search_data(searched: Searched) -> dict[str, Any]:
    stage, size, is_complete = searched
    bounds = {**asdict(stage.bounds), "states": size} if stage.bounds else {"runs": size}
    return {"stage": stage.number, "title": stage.title, **bounds, "complete": is_complete}


def _story_data(narration: Narration) -> dict[str, Any]:
    story, focus = narration.story, narration.focus
    return {
        "proposers": story.proposers,
        "acceptors": story.acceptors,
        "steps": [
            {**asdict(step), "sends": [{"text": text, "line": line} for text, line in step.sends]}
            for step in narration.steps
        ],
        "perfect_network_from": len(story.moves) + 1 if story.alone else None,
        "step": focus.step,
        "node": focus.node,
        "rule": focus.rule or None,
        "before": _attribute_data(focus.before),
        "after": _attribute_data(focus.after),
        "crashes": [step for step, _ in focus.crashes],
    }


def _attribute_data(node: NodeText | None) -> dict[str, str] | None:
    return dict(node.attributes) if node else None
