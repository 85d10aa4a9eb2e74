"""Finds out why a crash has made a node forget what it had sent."""

from typing import Final

from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent, lines_of
from paxos_engine.grader.blame.execution_trace import (
    ExecutionTrace,
    Point,
    changed_by,
    is_number,
    is_object,
    occurrences,
    written_by,
)
from paxos_engine.grader.cited_rules import CodeRule
from paxos_engine.grader.messages import CRASH, Number, number_text

_SUBJECTS: Final = {
    "promise": ("its promise of {}", CodeRule.SAVES_PROMISE),
    "accepted": ("its vote under {}", CodeRule.SAVES_VOTE),
    "prepare": ("its number {}", CodeRule.SAVES_NUMBER),
    "accept": ("its proposal under {}", CodeRule.SAVES_PROPOSAL),
}
"""What a node has to remember of each kind of message, and the rule that says so."""


def forgotten(evidence: Evidence, said: Sent, crash: int, wrong: Sent, effect: str) -> Cause:
    """Explain how `said` is lost in `crash` or a later one, so that `wrong` is sent.

    Only the user's code knows what its saved data means. So a save is blamed only if it is missing
    or comes at the wrong time. Otherwise both the restart and the save are named.
    """
    subject, rule = _SUBJECTS[said.message.kind]
    subject = subject.format(number_text(said.message.number))
    crash = _first_harmful_crash(evidence, crash, wrong)

    def cause(kind: str, text: str, *places: Point) -> Cause:
        text = f"{said.node} {text}, so after its crash in step {crash} it {effect}"
        return Cause(said.step, kind, text, lines_of(*places, said), rule)

    trace = evidence.trace(said.node)
    points = trace.of(said.step)
    all_saves = [point for point in trace.points if point.step < crash and _is_save(point)]
    saves = [point for point in all_saves if point.step >= said.step]
    if not saves and not (all_saves and _is_known_before(evidence, said)):
        return cause("not saved", f"does not save {subject}")
    last_save = all_saves[-1]
    lost = _lost_attributes(evidence, said, crash, wrong)
    state = evidence.program.describe(evidence.played[crash - 1].before)
    if state is not None and last_save.step == said.step:
        send = next(reversed(evidence.ran(said)), None)
        if send and saves[0].index > send.index and state.disk != state.durable:
            text = f"saves {subject} only after it has sent it"
            return cause("saved late", text, trace.apart_from(last_save, send))
        changes = [point for point in points if lost.keys() & point.changed]
        is_changed_later = bool(changes) and changes[0].index > last_save.index
        if is_changed_later and _is_restored_from_next_save(evidence, said, lost):
            text = f"saves before it has noted {subject}"
            return cause("saved early", text, trace.apart_from(last_save, changes[0]), changes[0])
    fields_first = sorted(lost, key=lambda name: len(lost[name]))
    restorers = _restorers(trace, crash, fields_first, state.durable if state else "")
    text = f"{said.node} forgets {subject} in its crash in step {crash}, so it {effect}"
    return Cause(crash, "forgotten", text, lines_of(*restorers, last_save, said), rule)


def _is_save(point: Point) -> bool:
    return point.after.saves > point.before.saves


def _first_harmful_crash(evidence: Evidence, first: int, wrong: Sent) -> int:
    """Return the crash after which a node sends `wrong` even if it does not crash again."""
    crashes = evidence.steps(wrong.node, first, wrong.step, "crash")
    for count, crash in enumerate(crashes[:-1], 1):
        if wrong.message in evidence.without(wrong, crashes[count:]):
            return crash
    return crashes[-1]


def _is_known_before(evidence: Evidence, said: Sent) -> bool:
    """Return whether a message only repeats what its node knew, and so may have saved earlier."""
    played = evidence.played[said.step - 1]
    return played.step.after == played.before


def _is_restored_from_next_save(evidence: Evidence, said: Sent, lost: dict[str, str]) -> bool:
    """Return whether the disk lags one step behind, while the restart works.

    The node takes the same step with a higher number, and crashes. That brings back a lost value.
    """
    move, _, step, _ = evidence.played[said.step - 1]
    given = move.input
    if given.has_number:
        higher = given.number._replace(round=given.number.round + 1)
        given = given._replace(number=higher)
    next_step = evidence.program.step(step.after, given)
    restart = evidence.program.moments(next_step.after, CRASH)
    ran = evidence.trace(said.node).of(said.step)
    if not (restart and ran):
        return False
    paths = ran[-1].after.paths
    restored = {path: text for path, (_, text) in restart[-1].fields.items()}
    return any(restored.get(paths.get(name[1:], name)) == lost[name] for name in lost)


def failed_restart(evidence: Evidence, failure: Cause) -> Cause | None:
    """Blame a save or a restart, if code fails on an attribute that came back differently."""
    node = evidence.move(failure.step).node
    crashes = evidence.steps(node, 1, failure.step - 1, "crash")
    if not crashes or _fails_without(evidence, failure.step, crashes):
        return None
    trace = evidence.trace(node)
    restart = trace.of(crashes[-1])
    ran = trace.of(failure.step)
    state = evidence.program.describe(evidence.played[crashes[-1] - 1].before)
    if not (restart and ran and state):
        return None
    last = ran[-1]
    earlier = trace.points[: restart[0].index]
    for name in sorted(changed_by(restart), key=lambda name: (is_object(last.text(name)), name)):
        had = earlier[-1].after.attribute(name)
        has = restart[-1].after.attribute(name)
        writer = next(point for point in restart[::-1] if name in point.changed)
        is_used = name in trace.inputs(last) or trace.reader(last, [name])
        if had == has or not had or not is_used or not writer.sees(state.durable.__eq__):
            continue
        text = evidence.played[-1].step.bare_error or failure.text  # this tuple did not arrive
        text += f". The restart in step {writer.step} sets {writer.full_name(name)}"
        text += f" to {has:.40}, but it was {had:.40}"
        setter = next(point for point in earlier[::-1] if name in point.changed)
        if setter.step and not any(map(_is_save, trace.of(setter.step))):
            return Cause(setter.step, "not saved", text, lines_of(setter, *failure.lines))
        return Cause(writer.step, "not restored", text, lines_of(writer, *failure.lines))
    return None


def _fails_without(evidence: Evidence, step: int, left_out: list[int]) -> bool:
    """Return whether a step fails even if its node has missed some earlier ones."""
    steps = evidence.steps(evidence.move(step).node, 1, step - 1)
    state = evidence.played[steps[0] - 1].before
    for number in (earlier for earlier in steps if earlier not in left_out):
        state = evidence.program.step(state, evidence.move(number).input).after
    return bool(evidence.program.step(state, evidence.move(step).input).error)


def _restorers(trace: ExecutionTrace, crash: int, names: list[str], disk: str) -> list[Point]:
    """Return the statements of a restart that should bring these attributes back, best first."""
    restart = trace.of(crash)[::-1]
    for name in names:
        # A field of a dataclass is set through a local variable or a keyword of its name.
        writers = [point for point in restart if {name, name[1:]} & point.statement.writes]
        writers = writers or [point for point in restart if f"{name[1:]}=" in point.statement.code]
        if writers:
            # Unpacking or a loader may have gone wrong before the attribute is set.
            inner = trace.with_calls(writers[0])[:0:-1]
            loaders = [
                point
                for point in inner
                if point.sees(disk.__eq__) and not point.statement.is_condition
            ]
            local = [point for point in writers if name[1:] in point.statement.writes]
            return [*local[:1], *loaders[:1], *writers, trace.caller(writers[0])]
    return [point for point in restart if point.sees(disk.__eq__)][:1] + restart[:1]


def _lost_attributes(evidence: Evidence, said: Sent, crash: int, wrong: Sent) -> dict[str, str]:
    """Return what the step of a message has set, and what the restart does not bring back."""
    trace = evidence.trace(said.node)
    points = trace.of(said.step)
    restart = trace.of(crash)
    if not points or not restart:
        return {}
    has = points[-1].after.attributes
    restored = restart[-1].after.attributes
    names = changed_by(points) | written_by(points)
    lost = {
        name: has[name[1:]]
        for name in sorted(names)
        if name[1:] in has and name.startswith(".") and has[name[1:]] != restored.get(name[1:])
    }
    if said.message.kind != "prepare":
        return lost
    # A proposer may forget all of an attempt, but not the counter behind its number.
    inputs = _read_before_written(trace.of(wrong.step))
    lost = {name: text for name, text in lost.items() if name in inputs} or lost
    counters = {name: text for name, text in lost.items() if text.isdecimal() and text != "0"}
    return counters or {
        name: text for name, text in lost.items() if _holds(text, said.message.number)
    }


def _read_before_written(points: list[Point]) -> set[str]:
    """Return the names whose earlier values these statements use."""
    read: set[str] = set()
    written: set[str] = set()
    for point in points:
        read |= set(point.statement.reads) - written
        written |= point.statement.writes
    return read


def _holds(text: str, number: Number) -> bool:
    """Return whether a value is this number, or an object that has it."""
    return is_number(number)(text) or (
        is_object(text) and occurrences(number_text(number), text) > 0
    )
