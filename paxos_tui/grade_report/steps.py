"""The steps of a counterexample or a doubt, as a table of text."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby, pairwise
from typing import Final

from paxos_engine.grader.counterexample import Counterexample, Run, rank_of
from paxos_engine.grader.log.repeats import Repeat
from paxos_engine.grader.messages import TIMEOUT
from paxos_engine.grader.narration import Narration, StepText
from paxos_engine.grader.program import Program
from paxos_engine.grader.source import Sources
from paxos_engine.trace.wording import counted, listed
from paxos_tui.grade_report.layout import fits, labelled, report_width
from paxos_tui.text import visible

MIN_EVENT_WIDTH: Final = 20
MAX_SENDS_WIDTH: Final = 36
"""A longer message, such as a promise with many votes, does not widen its column."""

MAX_TIMEOUTS_IN_ROW: Final = 4
MAX_STEPS_OF_ATTEMPT: Final = 20
"""The steps that are shown of a row of timeouts, and of an attempt on a perfect network."""


def counterexample_lines(narration: Narration, program: Program) -> Iterator[str]:
    """Yield the size of the cluster, the table of steps, and for a log its final state."""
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
    yield from _start_lines(counterexample, program)
    yield from step_table(shown, marks, program.sources, notes)
    if shown[-1].step < len(steps):
        yield f"     ({counted(len(steps) - shown[-1].step, 'more step')})"
    if is_log:
        yield from _log_lines(narration)


def _start_lines(counterexample: Counterexample, program: Program) -> Iterator[str]:
    """Yield what the nodes print in their first `__init__`. Equal output is shown once."""
    acceptors = counterexample.acceptors
    nodes = Run(program, acceptors, counterexample.proposers).states
    outputs = {node: program.start(rank_of(node), acceptors).printed for node in nodes}
    for output, group in groupby(outputs, outputs.__getitem__):
        if output.strip():
            yield from labelled(" " * 5, f"The first __init__ of {listed(list(group))} prints:")
            yield from printed_lines(output.splitlines())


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


def step_table(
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
    if step.note and cells and fits(f"{indent}{cells[-1]}  {step.note}"):
        cells[-1] += f"  {step.note}"
    elif step.note:
        cells.append(step.note)
    if cells and len(head) == len(indent) and fits(head + cells[0]):
        yield (head + cells.pop(0)).rstrip()
    else:
        yield from labelled(label, step.event)
    for cell in map(str.rstrip, cells):
        if fits(indent + cell):
            yield indent + cell
        else:
            yield from labelled(" " * (len(label) + 2), " ".join(cell.split()))
    yield from printed_lines(step.printed)


def printed_lines(lines: Sequence[str]) -> Iterator[str]:
    """Yield what the user's code has printed, without empty lines."""
    for line in filter(str.strip, lines):
        yield from labelled("        | ", line.expandtabs())
