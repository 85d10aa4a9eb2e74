"""The report of `paxos-tui grade`, as text and as JSON."""

from __future__ import annotations

import ast
import contextlib
import re
import shlex
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import asdict, dataclass
from itertools import groupby, pairwise
from typing import Any, Final, TypeAlias

from rich.cells import cell_len
from rich.console import Console

from paxos_engine.grader.alone.doubts import Doubt
from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.counterexample import MAX_TIMEOUTS, play_alone, replay
from paxos_engine.grader.lessons import lesson_for
from paxos_engine.grader.log.causes import LOG_RULES
from paxos_engine.grader.log.first_slot import FirstSlot
from paxos_engine.grader.log.repeats import Repeat
from paxos_engine.grader.messages import TIMEOUT
from paxos_engine.grader.narration import (
    BrokenRule,
    Focus,
    Narration,
    StepText,
    narrate,
    step_texts,
)
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.source import Place, Sources
from paxos_engine.grader.stages import Grade, Searched, Stage, grade, stages_of
from paxos_engine.trace.wording import counted, listed
from paxos_tui.text import visible
from paxos_tui.wrapping import output_width, wrap

EXIT_CODES: Final = {"passed": 0, "unsafe": 1, "stuck": 1, "broken": 1, "incomplete": 3}

HEADLINES: Final = {
    "passed": "PASSED",
    "unsafe": "NOT SAFE",
    "stuck": "STUCK",
    "broken": "THE CODE FAILS",
    "incomplete": "INCOMPLETE",
}

MIN_WIDTH: Final = 40
MAX_WIDTH: Final = 80
MIN_EVENT_WIDTH: Final = 20
MAX_SENDS_WIDTH: Final = 36
"""A longer message, such as a promise with many votes, does not widen its column."""

MAX_TIMEOUTS_IN_ROW: Final = 4
MAX_STEPS_OF_ATTEMPT: Final = 20
"""The steps that are shown of a row of timeouts, and of an attempt on a perfect network."""

_ENUM: Final = re.compile(r"<\w+\.\w+: [^<>]*>")
"""The `repr` of an enum's member, which is no Python expression."""

_fixed_width: Final = ContextVar("fixed_width", default=0)

OnProgress: TypeAlias = Callable[[float, str], None]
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
    from rich.progress import (  # noqa: PLC0415 - slow, and only a terminal needs it
        BarColumn,
        Progress,
        TextColumn,
        TimeElapsedColumn,
    )

    columns = (BarColumn(12), TimeElapsedColumn(), TextColumn("{task.description}"))
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, refresh_per_second=4) as progress:
        task = progress.add_task("starting", total=1)
        yield lambda share, text: progress.update(task, completed=share, description=text)


@dataclass(frozen=True, slots=True)
class GradeReport:
    """The result for one file, with the words of its counterexample if it has one."""

    program: Program
    grade: Grade
    narration: Narration | None
    effort: int = 1

    @property
    def summary(self) -> str:
        """The reason for the verdict, in one line."""
        if self.grade.error:
            return self.grade.error.error_text
        if self.narration is None:
            limit = self.grade.limit
            if limit:
                return f"no fault was found, but {limit}"
            if doubts := self.grade.doubts:
                return f"no fault was found, but the code breaks {counted(len(doubts), 'rule')}"
            return "no fault was found"
        counterexample = self.narration.counterexample
        focus = self.narration.focus
        if counterexample.fault is Fault.ERROR:
            # The line of the cause may be another one, which raises nothing.
            step = replay(self.program, counterexample).played[-1].step
            return (step._replace(error=focus.detail) if focus.kind == "error" else step).error_text
        if counterexample.fault is Fault.STUCK:
            leader = counterexample.alone[0]
            lacks = "learns nothing"
            if self.program.is_log:
                lacks = f"does not apply {replay(self.program, counterexample).waiting(leader)[0]}"
            return (
                f"{leader} {lacks} in {MAX_TIMEOUTS} timeouts,"
                f" alone with {listed(counterexample.alone[1:])} on a perfect network"
            )
        return f"{counterexample.fault}, after {counted(len(counterexample.moves), 'step')}"

    @property
    def place(self) -> Place | None:
        """The line to look at, which may be in a file that the graded one imports."""
        if self.narration is not None:
            return self.program.sources.place(self.narration.focus.line)
        return self.program.sources.place(self.grade.error.error_line if self.grade.error else 0)

    @property
    def doubts(self) -> dict[str, Doubt]:
        """The rules that a node breaks, unless a fault is the better news about them."""
        doubts = {} if self.grade.counterexample or self.grade.error else self.grade.doubts
        return {self._rule_text(rule): doubt for rule, doubt in doubts.items()}

    @property
    def opens_in_lab(self) -> bool:
        """Whether the lab can show a counterexample. It plays only the first exercise."""
        return self.narration is not None and not self.program.is_log

    def _rule_text(self, rule: Rule) -> str:
        return LOG_RULES[rule] if self.program.is_log else rule

    def steps_of(self, doubt: Doubt) -> list[StepText]:
        """Return the steps of a doubt in words."""
        view = doubt.peers.program
        moves = map(view.log_move, doubt.moves) if isinstance(view, FirstSlot) else doubt.moves
        played = play_alone(self.program, doubt.peers.bounds.acceptors, moves)
        return list(step_texts(self.program, played))

    def doubt_sentences(self) -> Iterator[str]:
        """Yield each doubt with its steps, for a row of a table."""
        for rule, doubt in self.doubts.items():
            steps = (
                listed([f"{step.node} {step.event}", *(text for text, _ in step.sends)])
                for step in self.steps_of(doubt)
            )
            yield f"It breaks the rule that {rule}: {'; '.join(steps)}."

    def as_data(self) -> dict[str, Any]:
        """Return the report for `json.dumps`."""
        narration = self.narration
        place = self.place
        return {
            "file": str(self.program.path),
            "exercise": "log" if self.program.is_log else "value",
            "verdict": self.grade.verdict,
            "summary": self.summary,
            "line": place and place.line,
            "line_file": place and str(place.path),
            "effort": self.effort,
            "searched": [_search_data(search) for search in self.grade.searched],
            "cut": [stage.title for stage in self.grade.cut],
            "left_out": None,  # scripts for earlier versions read it
            "rules_kept": list(map(self._rule_text, self.grade.rules_kept)),
            "doubts": [
                {
                    "rule": rule,
                    "acceptors": doubt.peers.bounds.acceptors,
                    "steps": [
                        _step_data(step, self.program.sources) for step in self.steps_of(doubt)
                    ],
                }
                for rule, doubt in self.doubts.items()
            ],
            "story": narration and _counterexample_data(narration, self.program.sources),
        }

    def lines(self, *, with_command: bool = True) -> Iterator[str]:
        """Yield the text report. Whatever comes from the user's code is escaped."""
        yield from labelled("verdict  ", f"{HEADLINES[self.grade.verdict]}: {self.summary}")
        if self.narration is not None:
            yield from _counterexample_lines(self.narration, self.program)
            yield from self._focus_lines(self.narration)
            yield from _lesson_lines(self.narration, with_command=with_command)
            if with_command and self.opens_in_lab:
                yield from self._command_lines()
        elif self.grade.error:
            yield from self._source_line(self.grade.error.error_line)
            yield from _printed(self.grade.error.printed.splitlines())
        else:
            yield from self._rule_lines()
            yield from self._search_lines()
            if with_command and self.program.is_log and self.grade.verdict == "passed":
                yield from labelled("", effort_hint(self.effort))

    def _rule_lines(self) -> Iterator[str]:
        for rule, doubt in self.doubts.items():
            yield from labelled("doubt    ", f"These steps break the rule that {rule}:")
            yield from _table(self.steps_of(doubt), {}, self.program.sources)
        if self.doubts:
            yield from labelled(
                " " * 9,
                "That did no harm in the clusters that were tried, so another node may make up for"
                " it. Check that one does.",
            )
        kept = list(map(self._rule_text, self.grade.rules_kept))
        heading = ["in slot 1:"] if kept and self.program.is_log else []
        for index, text in enumerate(heading + kept):
            yield from labelled(f"{'' if index else 'kept':9}", text)

    def _search_lines(self) -> Iterator[str]:
        result = self.grade
        width = max((len(search.stage.title) for search in result.searched), default=0)
        for index, (stage, size, is_complete) in enumerate(result.searched):
            amount = counted(size, "random run" if stage.runs else "state")
            if not is_complete:
                amount = f"first {amount}" if size else "left out"
            row = f"{'' if index else 'searched':9}{stage.title:{width}}  {amount}"
            yield from [row] if _fits(row) else labelled(row[:9], f"{stage.title}: {amount}")
        if result.limit:
            advice = "A pass needs more runs. Does the code send many messages in one call?"
            yield from labelled("", advice)
            return
        is_log = self.program.is_log
        nodes = "In slot 1, an acceptor and a leader" if is_log else "An acceptor and a proposer"
        yield from labelled(
            "",
            f"{nodes} are each tried alone against all that correct peers could"
            " send, with crashes and with lost, late and repeated messages. Numbers are proposal"
            " numbers, and rivals are other proposals that a promise may report.",
        )
        if is_log:
            yield from labelled(
                "",
                "The runs of the log add more slots, up to 3 leaders, and clients that retry. Many"
                " end on a perfect network, where a leader has to apply every command.",
            )
        if result.cut:
            cause = "Your nodes have more states than the budget allows for"
            if result.growing:
                cause = f"The states are endless, since {result.growing} keeps taking new values"
            yield from labelled("", f"{cause}. That is no fault, and the random runs go further.")
        yield from labelled("", "This is no proof for larger clusters or longer runs.")

    def _focus_lines(self, narration: Narration) -> Iterator[str]:
        focus = narration.focus
        if focus.kind == "error":
            yield from labelled("", f"Step {focus.step} fails, {focus.where}.")
        elif focus.kind == "forgotten":
            advice = "compare what is saved with what is restored"
            yield from labelled("", f"Step {focus.step} shows the cause: {advice}.")
            yield from labelled("  ", f"{focus.detail}.")
        else:
            yield from labelled("", f"Step {focus.step} is the cause, {focus.where}.")
            yield from labelled("  ", f"{focus.detail}.")
        yield from self._source_line(focus.line)
        if focus.rule:
            yield from labelled("  the rule    ", focus.rule)
        breach = narration.breach
        if breach and breach.step == focus.step and breach.slot:
            yield f"  the slot    #{breach.slot}"
        yield from self._lines_run(narration.steps[focus.step - 1])
        yield from _node_lines(focus)
        if breach and breach.step != focus.step:
            text = f"Step {breach.step} is the first to break the rule that {breach.rule}."
            yield from labelled("", text)
            if breach.slot:
                yield f"  the slot    #{breach.slot}"
            if self.program.is_log:
                yield from self._lines_run(narration.steps[breach.step - 1])
        if focus.related:
            yield "These lines have a part in it too:"
        for other in focus.related:
            yield from self._source_line(other)

    def _lines_run(self, step: StepText) -> Iterator[str]:
        if step.lines:
            yield from labelled("  lines run   ", self.program.sources.ranges(step.lines))

    def _command_lines(self) -> Iterator[str]:
        name = visible(shlex.quote(str(self.program.path)), full=True)
        command = f"paxos-tui grade {name}{effort_option(self.effort)} --lab"
        return _labelled_command("To step through it:", command)

    def _source_line(self, line: int) -> Iterator[str]:
        if found := self.program.sources.place(line):
            code = found.code.expandtabs().strip()
            place = f"  {visible(str(found.path), full=True)}:{found.line}"
            if _fits(text := f"{place}  {visible(code, full=True)}"):
                yield text
            else:
                yield place
                yield from labelled("    ", visible(code))


def effort_option(effort: int) -> str:
    """Return what a command needs after its file to search as far again."""
    return f" --effort {effort}" if effort > 1 else ""


def effort_hint(effort: int) -> str:
    """Return the advice that goes with a pass for a log."""
    if effort > 1:
        return f"This was --effort {effort}. A rare bug in a log may need still more runs."
    return "A rare bug in a log may need more runs: --effort 10 searches for longer."


def _labelled_command(label: str, command: str) -> Iterator[str]:
    if _fits(line := f"{label} {command}"):
        yield line
    else:
        yield from labelled("", label)
        yield f"  {command}"  # a command that is wrapped cannot be copied


def _lesson_lines(narration: Narration, *, with_command: bool) -> Iterator[str]:
    if lesson := lesson_for(narration):
        text = f'See lesson {lesson.label}, "{lesson.title}"'
        if with_command:
            yield from _labelled_command(f"{text}:", f"paxos-tui learn {lesson.id}")
        else:
            yield from labelled("", f"{text}.")


def _counterexample_lines(narration: Narration, program: Program) -> Iterator[str]:
    counterexample = narration.counterexample
    steps = narration.steps
    is_log = program.is_log
    role, votes = ("leader", "votes") if is_log else ("proposer", "vote")
    on_its_own = "are left out" if is_log else "learn nothing either"
    yield from labelled(
        "cluster  ", f"{counterexample.proposers} {role}s, {counterexample.acceptors} acceptors"
    )
    legend = ["#1 is slot 1."] if narration.slots else []
    if narration.has_report:
        legend.append(f"A promise has the {votes} that it reports in brackets.")
    if counterexample.may_be_shorter:
        legend.append(
            "The budget for shortening this counterexample ran out, so it may have needless steps."
        )
    if legend:
        yield from labelled(" " * 9, " ".join(legend))
    marks = {narration.breach.step: "!"} if narration.breach else {}
    marks[narration.focus.step] = ">"
    shown = _shown_steps(narration, is_log)
    notes = {}
    for previous, step in pairwise([0, *(told.step for told in shown)]):
        if step > previous + 1:
            outcome = on_its_own if step > len(counterexample.moves) + 1 else "are timeouts too"
            notes[step] = f"(steps {previous + 1} to {step - 1} {outcome})"
    for repeat in narration.repeats:
        notes[repeat.steps.stop] = _repeat_note(repeat)
    if counterexample.alone:
        start = "Messages that have not arrived by now are lost. From here on, only"
        nodes = listed(counterexample.alone)
        text = f"{start if counterexample.moves else 'Only'} {nodes} run, on a perfect network."
        notes[len(counterexample.moves) + 1] = text
    yield from _table(shown, marks, program.sources, notes)
    if shown[-1].step < len(steps):
        yield f"     ({counted(len(steps) - shown[-1].step, 'more step')})"
    if is_log:
        yield from _log_lines(narration)


def _repeat_note(repeat: Repeat) -> str:
    model, steps, subjects = repeat
    original = f"steps {model[0]} to {model[-1]}" if len(model) > 1 else f"step {model[0]}"
    return f"(steps {steps[0]} to {steps[-1]} repeat {original} for {listed(subjects)})"


def _log_lines(narration: Narration) -> Iterator[str]:
    """Yield the log as it is at the end of a counterexample."""
    slots = [f"#{n} {' and '.join(chosen) or 'nothing'}" for n, chosen in narration.slots.items()]
    yield from labelled("chosen   ", ", ".join(slots) or "nothing")
    leaders = (
        f"{name}: {', '.join(commands) or 'nothing'}"
        for name, commands in narration.applied.items()
    )
    yield from labelled("applied  ", "; ".join(leaders))


def _table(
    steps: Sequence[StepText],
    marks: Mapping[int, str],
    sources: Sources,
    notes: Mapping[int, str] | None = None,
) -> Iterator[str]:
    """Yield steps in columns. `marks` stand before their numbers, and `notes` above them."""
    lengths = (len(text) for step in steps for text, _ in step.sends)
    sends = max((length for length in lengths if length <= MAX_SENDS_WIDTH), default=0)
    places = max((len(sources.label(n)) for step in steps for _, n in step.sends), default=0)
    room = max(MIN_EVENT_WIDTH, report_width() - sends - places - len(" 12  L1     "))
    events = max((len(step.event) for step in steps if len(step.event) <= room), default=room)
    for step in steps:
        if notes and step.step in notes:
            yield from labelled(" " * 5, notes[step.step])
        yield from _step_lines(step, marks.get(step.step, " "), (events, sends), sources)


def _shown_steps(narration: Narration, is_log: bool) -> Sequence[StepText]:
    """Return the steps without repeats, and without the middle of a long row of timeouts.

    Of those on a perfect network, only the first, the marked and the last attempt are shown.
    The last one of a log would be long, and tell no more than its chosen slots do.
    """
    steps = narration.steps
    begin = len(narration.counterexample.moves)
    marked = narration.focus.step - 1
    timeouts = [
        n for n, move in enumerate(narration.moves) if n >= begin and move.message == TIMEOUT
    ]
    shown = {marked}
    for move, row in groupby(range(begin), narration.moves.__getitem__):
        indexes = list(row)
        is_long = move.message == TIMEOUT and len(indexes) > MAX_TIMEOUTS_IN_ROW
        shown.update((indexes[0], indexes[-1]) if is_long else indexes)
    for first, end in pairwise([*timeouts, len(steps)]):
        if first in (timeouts[0], timeouts[0 if is_log else -1]) or first <= marked < end:
            shown.update(range(first, end)[:MAX_STEPS_OF_ATTEMPT])
    for repeat in narration.repeats:
        shown.difference_update(step - 1 for step in repeat.steps)
    return [steps[n] for n in sorted(shown)]


def _step_lines(
    step: StepText, mark: str, widths: tuple[int, int], sources: Sources
) -> Iterator[str]:
    """Yield a step as rows of the table. What has no room in a row moves to the next."""
    label = f"{mark}{step.step:2}".ljust(4) + f" {step.node} "
    head = f"{label}{step.event:{widths[0]}}  "
    indent = " " * (len(label) + widths[0] + 2)
    cells = [
        f"{text:{widths[1]}}  {visible(sources.label(line), full=True)}"
        for text, line in step.sends
    ]
    if step.note and cells and _fits(f"{indent}{cells[-1]}  {step.note}"):
        cells[-1] += f"  {step.note}"
    elif step.note:
        cells.append(step.note)
    if cells and len(head) == len(indent) and _fits(head + cells[0]):
        yield (head + cells.pop(0)).rstrip()
    else:
        yield from labelled(label, step.event)
    for cell in map(str.rstrip, cells):
        if _fits(indent + cell):
            yield indent + cell
        else:
            yield from labelled(" " * (len(label) + 2), " ".join(cell.split()))
    yield from _printed(step.printed)


def _printed(lines: Sequence[str]) -> Iterator[str]:
    for line in filter(str.strip, lines):
        yield from labelled("        | ", line.expandtabs())


def _node_lines(focus: Focus) -> Iterator[str]:
    before = focus.before
    after = focus.after
    if before is not None:
        yield from _state_lines(focus.node, "before", before)
        if focus.method == "__init__":
            yield from labelled("  saved       ", before.durable)
            if after and focus.kind != "error":
                yield from _state_lines(focus.node, "after", after)
        elif after and (changed := list(_changes(dict(before.attributes), dict(after.attributes)))):
            yield from _attribute_lines("  changed     ", changed)
    for step, node in focus.crashes:
        text = f"{focus.node} crashes in step {step}"
        if node is not None:
            text += f", and restarts with saved={node.durable}"
            if node.disk != node.durable:
                text += ". Its last save came after a send, and is lost"
        yield from labelled("  crash       ", f"{text}.")


def _state_lines(node: str, when: str, state: NodeText) -> Iterator[str]:
    if state.attributes:
        return _attribute_lines(f"  {node} {when:9}", state.attributes)
    return labelled("  ", f"{node} has no state {when} this step.")


def _changes(before: dict[str, str], after: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the attributes that have changed; of an object, only the fields that have."""
    for name, text in after.items():
        old = _fields(before.get(name, ""))
        new = _fields(text)
        fields = list(_changes(old, new)) if old.keys() == new.keys() else []
        if 0 < len(fields) < len(new) or any("." in field for field, _ in fields):
            yield from ((f"{name}.{field}", value) for field, value in fields)
        elif text != before.get(name):
            yield name, text


def _fields(text: str) -> dict[str, str]:
    """Return the fields in a `repr` such as `Vote(number=1, value='X')`, or none for another."""
    if not text.isprintable() or "\\" in text:  # the parser may warn about escapes
        return {}
    source = _ENUM.sub(lambda found: "x" * len(found[0].encode()), text)
    try:
        call = ast.parse(source, mode="eval").body
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return {}
    if not isinstance(call, ast.Call) or call.args:
        return {}
    return {
        keyword.arg or "": ast.get_source_segment(text, keyword.value) or ""
        for keyword in call.keywords
    }


def _attribute_lines(label: str, attributes: Sequence[tuple[str, str]]) -> Iterator[str]:
    """Yield attributes in rows that break between them, unless one is longer than a row."""
    rows: list[str] = []
    for name, value in attributes:
        text = visible(f"{name}={value}", full=True)
        if rows and _fits(f"{label}{rows[-1]}, {text},"):
            rows[-1] += f", {text}"
        else:
            rows.append(text)
    for index, row in enumerate(rows, 1):
        yield from labelled(label, f"{row}," if index < len(rows) else row)
        label = " " * len(label)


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


def _fits(line: str) -> bool:
    return cell_len(line) <= report_width()


def labelled(label: str, text: str) -> Iterator[str]:
    """Yield escaped text beside a label, in rows that fit."""
    row = label + visible(text, full=True)
    for line in wrap(row, len(label), width=report_width(), break_long_words=True):
        yield line.rstrip()


def _search_data(searched: Searched) -> dict[str, Any]:
    stage, size, is_complete = searched
    bounds = {
        **(asdict(stage.bounds) if stage.bounds else {}),
        "runs" if stage.runs else "states": size,
    }
    return {"stage": stage.number, "title": stage.title, **bounds, "complete": is_complete}


def _counterexample_data(narration: Narration, sources: Sources) -> dict[str, Any]:
    counterexample = narration.counterexample
    focus = narration.focus
    lesson = lesson_for(narration)
    return {
        "proposers": counterexample.proposers,
        "acceptors": counterexample.acceptors,
        "steps": [_step_data(step, sources) for step in narration.steps],
        "may_be_shorter": counterexample.may_be_shorter,
        "perfect_network_from": len(counterexample.moves) + 1 if counterexample.alone else None,
        "slots": [{"slot": slot, "chosen": chosen} for slot, chosen in narration.slots.items()],
        "applied": narration.applied,
        "step": focus.step,
        "node": focus.node,
        "rule": focus.rule,
        "lesson": lesson and lesson.id,
        "breach": narration.breach and _breach_data(narration.breach),
        "detail": focus.detail or None,
        "kind": focus.kind,
        "related": [_place_data(sources.place(line)) for line in focus.related],
        "before": _attribute_data(focus.before),
        "after": _attribute_data(focus.after),
        "crashes": [step for step, _ in focus.crashes],
    }


def _breach_data(breach: BrokenRule) -> dict[str, Any]:
    slot = {"slot": breach.slot} if breach.slot else {}
    return {"step": breach.step, "rule": breach.rule, **slot}


def _step_data(step: StepText, sources: Sources) -> dict[str, Any]:
    places = [place for place in map(sources.place, step.lines) if place]
    return {
        **asdict(step),
        "sends": [{"text": text, **_place_data(sources.place(line))} for text, line in step.sends],
        "lines": [place.line for place in places],
        "line_files": [str(place.path) for place in places],
    }


def _place_data(place: Place | None) -> dict[str, Any]:
    return {"line": place.line if place else 0, "line_file": place and str(place.path)}


def _attribute_data(node: NodeText | None) -> dict[str, str] | None:
    return dict(node.attributes) if node else None
