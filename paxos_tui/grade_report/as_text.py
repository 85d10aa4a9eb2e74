"""The report for one file, as text."""

import shlex
from collections.abc import Iterator
from typing import Final

from paxos_engine.grader.lessons import lesson_for
from paxos_engine.grader.narration import Narration, StepText
from paxos_engine.trace.wording import counted
from paxos_tui.grade_report.layout import fits, labelled, labelled_command
from paxos_tui.grade_report.node_state import node_lines
from paxos_tui.grade_report.report import GradeReport
from paxos_tui.grade_report.steps import counterexample_lines, printed_lines, step_table
from paxos_tui.text import visible

HEADLINES: Final = {
    "passed": "PASSED",
    "unsafe": "NOT SAFE",
    "stuck": "STUCK",
    "broken": "THE CODE FAILS",
    "incomplete": "INCOMPLETE",
}


def report_lines(report: GradeReport, *, with_command: bool = True) -> Iterator[str]:
    """Yield the text report. Whatever comes from the user's code is escaped."""
    yield from labelled("verdict  ", f"{HEADLINES[report.grade.verdict]}: {report.summary}")
    if report.narration is not None:
        yield from counterexample_lines(report.narration, report.program)
        yield from _focus_lines(report, report.narration)
        yield from _lesson_lines(report.narration, with_command=with_command)
        if with_command and report.opens_in_lab:
            yield from _command_lines(report)
    elif report.grade.error:
        yield from _source_line(report, report.grade.error.error_line)
        yield from printed_lines(report.grade.error.printed.splitlines())
    else:
        yield from _rule_lines(report)
        yield from _search_lines(report, with_command=with_command)
        if with_command and report.program.is_log and report.grade.verdict == "passed":
            yield from labelled("", effort_hint(report.effort))


def _rule_lines(report: GradeReport) -> Iterator[str]:
    for rule, doubt in report.doubts.items():
        yield from labelled("doubt    ", f"These steps break the rule that {rule}:")
        yield from step_table(report.steps_of(doubt), {}, report.program.sources)
    if report.doubts:
        yield from labelled(
            " " * 9,
            "That did no harm in the clusters that were tried, so another node may make up for"
            " it. Check that one does.",
        )
    kept = report.rules_kept
    heading = ["in slot 1:"] if kept and report.program.is_log else []
    for index, text in enumerate(heading + kept):
        yield from labelled(f"{'' if index else 'kept':9}", text)


def _search_lines(report: GradeReport, *, with_command: bool) -> Iterator[str]:
    result = report.grade
    width = max((len(search.stage.title) for search in result.searched), default=0)
    for index, (stage, size, is_complete) in enumerate(result.searched):
        amount = counted(size, "random run" if stage.runs else "state")
        if not is_complete:
            amount = f"first {amount}" if size else "left out"
        row = f"{'' if index else 'searched':9}{stage.title:{width}}  {amount}"
        yield from [row] if fits(row) else labelled(row[:9], f"{stage.title}: {amount}")
    if result.limit:
        advice = "A pass needs more runs. Does the code send many messages in one call?"
        yield from labelled("", advice)
        return
    is_log = report.program.is_log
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
    if report.left_out:
        yield from labelled("", report.left_out)
    if any(stage.bounds not in result.without_numbers for stage in result.cut):
        cause = "Your nodes have more states than the budget allows for"
        advice = "But the search then sees less"
        if result.growing:
            cause = f"The states are endless, since {result.growing} keeps taking new values"
            advice += ", so keep less in self and prefer sets to lists"
            advice += ", or raise --effort" if with_command and not is_log else ""
        yield from labelled("", f"{cause}. That is no fault. {advice}.")
    yield from labelled("", "This is no proof for larger clusters or longer runs.")


def _focus_lines(report: GradeReport, narration: Narration) -> Iterator[str]:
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
    yield from _source_line(report, focus.line)
    if focus.rule:
        yield from labelled("  the rule    ", focus.rule)
    breach = narration.breach
    if breach and breach.step == focus.step and breach.slot:
        yield f"  the slot    #{breach.slot}"
    yield from _lines_run(report, narration.steps[focus.step - 1])
    yield from node_lines(focus)
    if breach and breach.step != focus.step:
        text = f"Step {breach.step} is the first to break the rule that {breach.rule}."
        yield from labelled("", text)
        if breach.slot:
            yield f"  the slot    #{breach.slot}"
        if report.program.is_log:
            yield from _lines_run(report, narration.steps[breach.step - 1])
    if focus.related:
        yield "These lines have a part in it too:"
    for other in focus.related:
        yield from _source_line(report, other)


def _lines_run(report: GradeReport, step: StepText) -> Iterator[str]:
    if step.lines:
        yield from labelled("  lines run   ", report.program.sources.ranges(step.lines))


def _command_lines(report: GradeReport) -> Iterator[str]:
    name = visible(shlex.quote(str(report.program.path)), full=True)
    command = f"paxos-tui grade {name}{effort_option(report.effort)} --lab"
    return labelled_command("To step through it:", command)


def _source_line(report: GradeReport, line: int) -> Iterator[str]:
    if found := report.program.sources.place(line):
        code = found.code.expandtabs().strip()
        place = f"  {visible(str(found.path), full=True)}:{found.line}"
        if fits(text := f"{place}  {visible(code, full=True)}"):
            yield text
        else:
            yield place
            yield from labelled("    ", visible(code))


def _lesson_lines(narration: Narration, *, with_command: bool) -> Iterator[str]:
    if lesson := lesson_for(narration):
        text = f'See lesson {lesson.label}, "{lesson.title}"'
        if with_command:
            yield from labelled_command(f"{text}:", f"paxos-tui learn {lesson.id}")
        else:
            yield from labelled("", f"{text}.")


def effort_option(effort: int) -> str:
    """Return what a command needs after its file to search as far again."""
    return f" --effort {effort}" if effort > 1 else ""


def effort_hint(effort: int) -> str:
    """Return the advice that goes with a pass for a log."""
    if effort > 1:
        return f"This was --effort {effort}. A rare bug in a log may need still more runs."
    return "A rare bug in a log may need more runs: --effort 10 searches for longer."
