"""Explanations when events are missing: the absence of an event then proves nothing."""

from collections.abc import Callable
from functools import wraps

from paxos_engine.roles import events as ev
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.matrix import CellState
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.resync import UNSEEN
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.reason import Explanation, Reason, because, worded


def qualified[**P](explain: Callable[P, Explanation]) -> Callable[P, Explanation]:
    """Make a function of `evidence` word its explanation for the run, and note missing events."""

    @wraps(explain)
    def wrapper(*args: P.args, **kwargs: P.kwargs) -> Explanation:
        found = explain(*args, **kwargs)
        evidence = args[0] if args else kwargs["evidence"]
        assert isinstance(evidence, Evidence)
        return with_missing_events(worded(found, evidence.wording), evidence.view)

    return wrapper


def with_missing_events(explanation: Explanation, view: ClusterView) -> Explanation:
    """Return `explanation` with a warning at its end, if `view` has missed events."""
    count = view.skipped
    if not count or explanation.lines[-1].kind == "events missing":
        return explanation
    events = "1 event was" if count == 1 else f"{count:,} events were"
    if not view.is_skipped_exact:
        events = "some events were"
    warning = because("events missing", events=events)
    return explanation._replace(reasons=(*explanation.reasons, warning))


def unseen_instance(evidence: Evidence, instance: int) -> Reason:
    """Return what is known about an instance whose deciding votes may be missing."""
    view = evidence.view
    for leader in view.leaders:
        cell = view.cell(leader.name, instance)
        if cell.state in (CellState.CHOSEN, CellState.NOOP):
            learned = [e for e, _ in evidence.about(instance, ev.Learned) if e.node == leader.name]
            given = {"leader": leader.name, "value": cell.value, "instance": instance}
            return because("votes unseen", learned, **given)
    for leader in view.leaders:
        if leader.chosen_up_to >= instance:
            return because("value unseen", instance=instance)
    return because("instance unseen", instance=instance)


def unseen_node(node: NodeView) -> Reason | None:
    """Return why the status or role of a node cannot be explained; None if it can."""
    if not node.status_seen:
        return because("status unseen", node=node.name)
    if node.status != "up":
        return because("failure unseen", node=node.name) if node.changed is None else None
    if not node.admission_seen:
        return because("admission unseen", node=node.name)
    if node.phase == UNSEEN and not node.is_joining:
        return because("role unseen", node=node.name)
    return None
