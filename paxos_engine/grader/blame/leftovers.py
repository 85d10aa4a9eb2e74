"""Finds what a proposer has kept from an earlier attempt or phase, and where to reset it."""

import re
from collections.abc import Collection
from typing import Final

from paxos_engine.grader.blame.evidence import Evidence, Sent
from paxos_engine.grader.blame.execution_trace import (
    ExecutionTrace,
    Point,
    changes_of,
    is_object,
    quorum_test,
)
from paxos_engine.grader.blame.statements import is_attribute

_EMPTY: Final = re.compile(r"\{\}|\[\]|set\(\)|None")
_PHASE: Final = re.compile(r"'\w{3,}'|<\w+\.\w+: .*>")
_TALLY: Final = re.compile(r"\d|[\[{]'A\d'.*")


def leftovers(evidence: Evidence, trace: ExecutionTrace, begin: Sent) -> dict[str, Point]:
    """Return the attributes that a prepare or an accept leaves as they were, with their setters."""
    ran = trace.until(begin.step, begin.message)
    end = trace.of(begin.step)[-1]
    setters = {name: point for point, name in changes_of(trace.points[: end.index + 1])}
    texts = {f".{name}": text for name, text in end.after.attributes.items() if not is_object(text)}
    prepares = [sent.step for sent in evidence.sent("prepare", node=begin.node)]
    fresh = trace.of(min([*prepares, begin.step]))[-1].after.attributes
    count = quorum_test(ran)

    def is_left(name: str, setter: Point) -> bool:
        if begin.message.kind == "prepare":
            is_old = 0 < setter.step < begin.step and texts[name] != fresh.get(name[1:])
            return is_old and bool(evidence.move(setter.step).sender or _skipped(trace, ran, name))
        if not setter.step or count is None or setter.index > count.index:
            return False
        # Phase 2 needs much of phase 1, but neither its name nor its tally.
        is_counted = evidence.move(setter.step).message.kind == "promise"
        return bool((_TALLY if is_counted else _PHASE).fullmatch(texts[name]))

    return {
        name: setter for name, setter in setters.items() if name in texts and is_left(name, setter)
    }


def missing_reset(trace: ExecutionTrace, begin: Sent, names: Collection[str]) -> Point | None:
    """Return a better place to reset these attributes than the line that sends, if any."""
    ran = trace.until(begin.step, begin.message)
    for name in sorted(names):
        if point := _alias(trace, ran, name) or _skipped(trace, ran, name):
            return point
    # What resets several other attributes, as one statement or as a helper, has missed one.
    for point in ran:
        if _EMPTY.search(point.statement.code) and len(_attributes([point])) > 1:
            return point
    for point in (point for point in ran[::-1] if not _attributes([point])):  # not a constructor
        called = trace.with_calls(point)[1:]
        resets = [inner for inner in called if _attributes([inner])]
        is_reset = any(
            _EMPTY.search(reset.statement.code) or ".clear" in reset.statement.reads
            for reset in resets
        )
        if is_reset and ran[-1] not in called and len(_attributes(resets)) > 1:
            return resets[-1]
    return _phase_start(ran)


def _phase_start(ran: list[Point]) -> Point | None:
    """Return the last statement that gives an attribute the name of a phase."""
    for point in ran[::-1]:
        if any(_PHASE.fullmatch(point.after.attributes[name[1:]]) for name in _attributes([point])):
            return point
    return None


def _attributes(points: list[Point]) -> set[str]:
    """Return the attributes that statements set, without the results of functions."""
    found: set[str] = set()
    for point in points:
        written = filter(is_attribute, point.statement.writes)
        found.update(name for name in written if name[1:] in point.after.attributes)
    return found


def _skipped(trace: ExecutionTrace, ran: list[Point], name: str) -> Point | None:
    """Return the condition among `ran` under which an earlier step has set an attribute."""
    guards = {
        point.statement.guard
        for point in trace.points
        if name in point.changed and point.step < ran[0].step
    }
    guards -= {point.statement.guard for point in ran}
    return next((point for point in ran if point.line in guards), None)


def _alias(trace: ExecutionTrace, ran: list[Point], name: str) -> Point | None:
    """Return the statement that has made an attribute another name for a second one."""
    earlier = trace.points[: ran[-1].index][::-1]
    for point in (
        point for point in earlier if name in point.changed and name not in point.statement.writes
    ):
        texts = point.after.attributes
        twins = {other for other in point.changed if texts[other[1:]] == texts[name[1:]]}
        for binding in earlier if len(twins) > 1 else ():
            names = {*binding.statement.reads, *binding.statement.writes}
            if twins <= names and twins & binding.statement.writes:
                return binding
    return None
