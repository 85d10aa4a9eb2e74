"""Formats a violation as text: the invariant, the failure and the evidence.

The text is for a reader who knows Paxos but not this program.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Final

from paxos_engine.roles.events import Entry, Violation
from paxos_engine.trace.view import ClusterView
from paxos_engine.why.broken_rules import broken_rules
from paxos_engine.why.event_text import tell
from paxos_engine.why.evidence import Evidence

if TYPE_CHECKING:
    from paxos_engine.checks.base import Invariant

MAX_LINES: Final = 12
"""Maximum length of an explanation, so that it fits on one screen."""

MAX_CAUSES: Final = 3
"""Sentences about what led to a violation; the other lines are left for its events."""


def explain_violation(
    violation: Violation,
    rule: Invariant | None,
    entries: Iterable[Entry],
    hole: str = "",
    causes: Sequence[str] = (),
) -> list[str]:
    """Describe a violation and its evidence in at most `MAX_LINES` lines.

    Args:
        violation: what a check found.
        rule: the rule that was broken; None for one that is not known here.
        entries: a trace, or what is left of it; those that are evidence are told.
        hole: what is missing in the trace before that; empty if nothing is.
        causes: the sentences of `find_causes`.
    """
    wanted = set(violation.evidence)
    by_seq = {entry.seq: entry for entry in entries if entry.seq in wanted}
    found = [by_seq[seq] for seq in sorted(by_seq)]
    lines = [*_rule(violation, rule), f"Here, {violation.text}.", *causes]
    if hole:
        lines.append(warn_of(hole))
    missing = sorted(wanted - by_seq.keys())
    if missing:
        numbers = ", ".join(map(str, missing[:5]))
        more = f" and {len(missing) - 5} more" if len(missing) > 5 else ""
        events = "event" if len(missing) == 1 else "events"
        lines.append(f"(Too long ago to be shown here: {events} {numbers}{more}.)")
    about = _last_instance(found)
    event_lines = [_line(entry, about) for entry in found]
    return [*lines, *_clipped(event_lines, MAX_LINES - len(lines))]


def find_causes(violation: Violation, run: Sequence[Entry]) -> list[str]:
    """Return the wrong steps that led to a violation, given the run from its start."""
    instance = _last_instance([entry for entry in run if entry.seq in violation.evidence])
    if instance is None:
        return []
    view = ClusterView()
    view.apply_all(run)
    return [reason.text for reason in broken_rules(Evidence(view, run), instance)[:MAX_CAUSES]]


def warn_of(hole: str) -> str:
    """Return the warning for a violation that was found after a hole in the trace."""
    return f"The trace has a hole before that: {hole}. What is missing there may refute this."


def _rule(violation: Violation, rule: Invariant | None) -> list[str]:
    if rule is None:
        return [f"Violated: {violation.rule}."]
    return [f"Violated: {rule.name} ({rule.source}).", rule.sentence]


def _last_instance(found: list[Entry]) -> int | None:
    """Return the instance that the last piece of evidence is about."""
    instance = getattr(found[-1].event, "instance", None) if found else None
    return instance if isinstance(instance, int) else None


def _line(entry: Entry, about: int | None) -> str:
    return f"Event {entry.seq}, {entry.t:.3f} s: {entry.node} {tell(entry.event, about)}"


def _clipped(lines: list[str], max_lines: int) -> list[str]:
    """Shorten `lines` to `max_lines` by eliding the middle."""
    if len(lines) <= max_lines:
        return lines
    head = (max_lines - 1) // 2
    tail = max_lines - 1 - head
    left_out = f"... and {len(lines) - head - tail} more in between"
    return [*lines[:head], left_out, *lines[-tail:]]
