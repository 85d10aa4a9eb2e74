"""Blames a statement without effect, such as `==` for `=`, for what it should have changed."""

from paxos_engine.grader.blame.evidence import Cause, Evidence, lines_of
from paxos_engine.grader.blame.execution_trace import ExecutionTrace, Point
from paxos_engine.grader.blame.statements import Idle, Statements, is_attribute
from paxos_engine.grader.counterexample import MAX_DELIVERIES


def with_idle_statement(evidence: Evidence, cause: Cause) -> Cause:
    """Return a cause that begins at a statement without effect, if one has a part in it."""
    program = evidence.program
    if not Statements(program.sources).has_idle:
        return cause
    played = evidence.played[
        : cause.step + MAX_DELIVERIES
    ]  # a stuck counterexample may have thousands
    trace = ExecutionTrace(program, played, evidence.move(cause.step).node, evidence.acceptors)
    uses = [
        point
        for point in trace.points
        if point.blamed_line in cause.lines
        or (point.step == cause.step and point.statement.is_condition)
    ]
    for point in sorted(trace.points, key=lambda point: abs(point.step - cause.step)):
        idle = point.statement.idle
        if idle is None or _has_effect(trace, point):
            continue
        is_missed = idle is Idle.NOT_CALLED and point.step == cause.step
        if is_missed or any(_depends_on(trace, use, point) for use in uses):
            text = f"{cause.text}. The statement at {program.sources.label(point.line)}"
            text += f" has no effect, because {idle}"
            lines = lines_of(point.line, *cause.lines)
            if cause.kind == "error":  # the step that fails stays marked
                return cause._replace(text=text, lines=lines)
            return Cause(point.step or cause.step, "no effect", text, lines, cause.rule)
    return cause


def _has_effect(trace: ExecutionTrace, point: Point) -> bool:
    """Return whether a statement does something after all, as a property or a defaultdict may."""
    return any(
        inner.changed
        or (inner.before.sends, inner.before.saves) != (inner.after.sends, inner.after.saves)
        for inner in trace.with_calls(point)
    )


def _depends_on(trace: ExecutionTrace, use: Point, idle: Point) -> bool:
    """Return whether a statement reads what an idle one was meant to change."""
    names = {name for name in idle.statement.meant if is_attribute(name) or use.step == idle.step}
    return use.index >= idle.index and trace.reader(use, names) is not None
