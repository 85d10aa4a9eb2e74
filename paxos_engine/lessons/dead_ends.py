"""Proves that a goal can no longer be met. Without a proof, a task counts as open."""

from __future__ import annotations

from collections.abc import Iterable

from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.lab import Lab
from paxos_engine.lessons.possible_outcomes import PossibleOutcomes, Proposal, Undecided
from paxos_engine.roles import events as ev
from paxos_engine.scenarios.model import Expectations
from paxos_engine.scenarios.patterns import EventPattern
from paxos_engine.scenarios.single import INSTANCE
from paxos_engine.trace.value_text import value_text


def is_dead_end(goal: Expectations, lab: Lab) -> bool:
    """Return whether it is certain that no further moves meet `goal`."""
    return _is_contradicted(goal, lab) or _is_unreachable(goal, lab)


def _is_contradicted(goal: Expectations, lab: Lab) -> bool:
    """Return whether something has happened that the goal forbids."""
    agreement = lab.checker.agreement
    decided = {n: value for n, value in goal.chosen.items() if agreement.chosen(n) is not None}
    final = Expectations(goal.line, chosen=decided, unanswered=goal.unanswered, never=goal.never)
    _, *checks = lab.check(final)
    return not all(check.met for check in checks)


def _is_unreachable(goal: Expectations, lab: Lab) -> bool:
    """Return whether the goal needs a value that can no longer be proposed, chosen or learned."""
    try:
        future = PossibleOutcomes(lab)
    except Undecided:
        return False
    if goal.violates == ONE_VALUE and len(future.choosable) < 2:
        return True
    if INSTANCE in goal.chosen and goal.chosen[INSTANCE] not in map(value_text, future.choosable):
        return True
    possible = {ev.Proposed: future.proposable, ev.Learned: future.learnable}
    for pattern in goal.see:
        if pattern.event in possible and not _may_match(pattern, possible[pattern.event]):
            has_happened = any(pattern.matches(entry, {}) for entry in lab.entries)
            if not has_happened:
                return True
    return False


def _may_match(pattern: EventPattern, proposals: Iterable[Proposal]) -> bool:
    """Return whether one of `proposals` has the pattern's leader and value."""
    wanted = dict(pattern.filters).get("value")
    return any(
        wanted in (None, value_text(value))
        for number, value in proposals
        if not pattern.nodes or number.leader in pattern.nodes
    )
