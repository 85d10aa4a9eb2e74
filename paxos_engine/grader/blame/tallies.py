"""Reads which acceptors a proposer's collection has down as having answered.

Some code adds those that answer, some removes them from those that are missing, and some changes
their entry in a dict. So a name in a collection means nothing until an answer shows the way.
"""

import re
from collections.abc import Callable
from typing import Final

from paxos_engine.grader.blame.evidence import Evidence
from paxos_engine.grader.blame.execution_trace import ExecutionTrace, Point
from paxos_engine.grader.steps import acceptor_names

type Reading = Callable[[str, str], bool]
"""Whether the text of a collection has an acceptor down as having answered."""

_SCALAR: Final = r"None|True|False|-?\d+|'\w*'|<[^<>]*>"


def reading(evidence: Evidence, trace: ExecutionTrace, name: str, until: Point) -> Reading | None:
    """Return how to read an attribute, going by the last answer that was noted in it, if any."""
    for point in trace.points[: until.index][::-1]:
        if not point.step or evidence.move(point.step).message.kind not in ("promise", "accepted"):
            continue
        sender = evidence.move(point.step).sender
        old = point.before.attribute(name)
        new = point.after.attribute(name)
        names = acceptor_names(evidence.acceptors)
        if [
            acceptor for acceptor in names if _entries(old, acceptor) != _entries(new, acceptor)
        ] == [sender]:
            return _reading(_entries(old, sender), _entries(new, sender))
        if old == new and name in point.statement.writes and ".discard(" in point.statement.code:
            return _is_absent  # the sender was not among the missing
    return None


def has_answered(
    evidence: Evidence, trace: ExecutionTrace, name: str, at: Point, acceptor: str
) -> bool:
    """Return whether an attribute is known to have an acceptor down as having answered."""
    read = reading(evidence, trace, name, at)
    return read is not None and read(at.text(name), acceptor)


def _reading(before: set[str], after: set[str]) -> Reading:
    if not after:
        return _is_absent
    if not before:
        return lambda text, acceptor: bool(_entries(text, acceptor))
    return lambda text, acceptor: _entries(text, acceptor) == after


def _is_absent(text: str, acceptor: str) -> bool:
    return bool(text) and not _entries(text, acceptor)


def _entries(text: str, acceptor: str) -> set[str]:
    """Return an acceptor's entries in a collection: its name, with a plain value if it has one."""
    return set(re.findall(rf"'{acceptor}'(?:: ({_SCALAR}))?", text))
