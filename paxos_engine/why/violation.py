"""Finds the wrong steps that led to a violation."""

from collections.abc import Sequence
from typing import Final

from paxos_engine.checks.explain import last_instance
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.broken_rules import broken_rules
from paxos_engine.why.evidence import Evidence

MAX_CAUSES: Final = 3
"""Sentences about what led to a violation; the other lines are left for its events."""


def find_causes(violation: Violation, run: Sequence[Entry]) -> list[str]:
    """Return the wrong steps that led to a violation, given the run from its start."""
    instance = last_instance([entry for entry in run if entry.seq in violation.evidence])
    if instance is None:
        return []
    view = ClusterView()
    view.apply_all(run)
    return [reason.text for reason in broken_rules(Evidence(view, run), instance)[:MAX_CAUSES]]
