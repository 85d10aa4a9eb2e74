"""Formats a violation as text: the invariant, the failure and the evidence.

The text is for a reader who knows Paxos but not this program.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.checks.invariants import INVARIANTS
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.checks.validity import SUBMITTED_FIRST
from paxos_engine.checks.voting.records import NOT_OVERRULED
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.trace.event_text import event_clauses
from paxos_engine.trace.milestones import instance_of
from paxos_engine.trace.view.shown_results import with_shown_results

RULES_BY_NAME: Final = {rule.name: rule for rule in (*INVARIANTS, LINEARIZABLE, NOT_OVERRULED)}

_WITHOUT_CLIENTS: Final = {
    SUBMITTED_FIRST: "Only the node.value of a proposer that has started may be chosen."
}
"""The sentences that differ for a user's own Paxos."""

MAX_LINES: Final = 12
"""Maximum length of an explanation, so that it fits on one screen."""


def explain(
    violation: Violation,
    entries: Iterable[Entry],
    hole: str = "",
    *,
    causes: Sequence[str] = (),
    has_clients: bool = True,
) -> list[str]:
    """Describe a violation and its evidence in at most `MAX_LINES` lines.

    Args:
        violation: the violation that a check found.
        entries: all or part of the trace; only the evidence entries are described.
        hole: a description of entries missing before the violation; empty if none are.
        causes: sentences about what led to it, which come before the evidence.
        has_clients: whether values name their clients; a user's own Paxos has none.
    """
    wanted = set(violation.evidence)
    by_seq = {entry.seq: entry for entry in with_shown_results(entries) if entry.seq in wanted}
    found = [by_seq[seq] for seq in sorted(by_seq)]
    lines = [*_rule(violation, has_clients), f"Here, {violation.text}.", *causes]
    if hole:
        lines.append(warn_of(hole))
    missing = sorted(wanted - by_seq.keys())
    if missing:
        numbers = ", ".join(map(str, missing[:5]))
        more = f" and {len(missing) - 5} more" if len(missing) > 5 else ""
        events = "event" if len(missing) == 1 else "events"
        lines.append(f"(Too long ago to be shown here: {events} {numbers}{more}.)")
    about = last_instance(found)
    event_lines = [_line(entry, about, has_clients) for entry in found]
    return [*lines, *_clipped(event_lines, MAX_LINES - len(lines))]


def warn_of(hole: str) -> str:
    """Return the warning for a violation that was found after a hole in the trace."""
    return f"The trace has a hole before that: {hole}. What is missing there may refute this."


def _rule(violation: Violation, has_clients: bool) -> list[str]:
    rule = RULES_BY_NAME.get(violation.rule)
    if rule is None:
        return [f"Violated: {violation.rule}."]
    sentence = rule.sentence if has_clients else _WITHOUT_CLIENTS.get(rule.name, rule.sentence)
    return [f"Violated: {rule.name} ({rule.source}).", sentence]


def last_instance(found: list[Entry]) -> int | None:
    """Return the instance that the last piece of evidence is about."""
    return instance_of(found[-1]) if found else None


def _line(entry: Entry, about: int | None, has_clients: bool) -> str:
    text = "".join(event_clauses(entry.event, about, has_clients=has_clients))
    return f"Event {entry.seq}, {entry.t:.3f} s: {entry.node} {text}"


def _clipped(lines: list[str], max_lines: int) -> list[str]:
    """Shorten `lines` to `max_lines` by eliding the middle."""
    if len(lines) <= max_lines:
        return lines
    head = (max_lines - 1) // 2
    tail = max_lines - 1 - head
    left_out = f"... and {len(lines) - head - tail} more in between"
    return [*lines[:head], left_out, *lines[-tail:]]
