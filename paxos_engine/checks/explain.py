"""Explains a violation: looks up its invariant and delegates the wording to `why`."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.checks.invariants import INVARIANTS
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.why.violation import explain_violation, find_causes

_RULES: Final = {rule.name: rule for rule in (*INVARIANTS, LINEARIZABLE)}


def explain(violation: Violation, entries: Iterable[Entry], hole: str = "") -> list[str]:
    """Describe a violation and its evidence in a few lines.

    Args:
        violation: the violation that a check found.
        entries: all or part of the trace; only the evidence entries are described.
        hole: a description of entries missing before the violation; empty if none are.
    """
    return explain_violation(violation, _RULES.get(violation.rule), entries, hole)


def explain_with_causes(violation: Violation, run: Sequence[Entry]) -> list[str]:
    """Like `explain`, but also name the wrong steps before it. This needs the whole run so far."""
    causes = find_causes(violation, run)
    return explain_violation(violation, _RULES.get(violation.rule), run, causes=causes)
