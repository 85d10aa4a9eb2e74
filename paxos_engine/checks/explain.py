"""A violation in plain words: here the rule is looked up, and `why` has the sentences."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.checks.invariants import INVARIANTS
from paxos_engine.checks.linear import LINEARIZABLE
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.why.violation import explain_violation, find_causes

_RULES: Final = {rule.name: rule for rule in (*INVARIANTS, LINEARIZABLE)}


def explain(violation: Violation, entries: Iterable[Entry], hole: str = "") -> list[str]:
    """Return a few lines that say what was broken and what shows it.

    Args:
        violation: what a check found.
        entries: a trace, or what is left of it; those that are evidence are told.
        hole: what is missing in the trace before that; empty if nothing is.
    """
    return explain_violation(violation, _RULES.get(violation.rule), entries, hole)


def explain_with_causes(violation: Violation, run: Sequence[Entry]) -> list[str]:
    """Like `explain`, but also name the wrong steps before it. This needs the whole run so far."""
    causes = find_causes(violation, run)
    return explain_violation(violation, _RULES.get(violation.rule), run, causes=causes)
