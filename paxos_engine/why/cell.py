"""Explains one node's state in one instance: an acceptor's vote, or a leader's learned value."""

from collections.abc import Iterator
from typing import Final

from paxos_engine.caller import check_instance
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ZERO, ProposalNumber, Value
from paxos_engine.trace.view.matrix import Cell, CellState
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.why.admission import admission_reasons, joining_reason
from paxos_engine.why.broken_rules import broken_promise, refused_wrongly
from paxos_engine.why.client import explain_client, is_client
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.false_decisions import learned_wrongly
from paxos_engine.why.reason import Explanation, Reason, because
from paxos_engine.why.unseen import qualified

MEMORY_LOST: Final = ("crashed", "broken")
"""Statuses in which a node has lost its memory; only a restart reveals its disk's contents."""


@qualified
def explain_cell(evidence: Evidence, name: str, instance: int) -> Explanation:
    """Explain a node's state in `instance`, and how it arose.

    Args:
        evidence: the run up to the moment that is asked about.
        name: of a leader, an acceptor or a client.
        instance: which one.

    Raises:
        KeyError: there is no node of that name.
    """
    check_instance(instance)
    if is_client(evidence, name):
        return explain_client(evidence, name)
    node = evidence.view.nodes[name]
    if evidence.view.cell(name, instance).state is CellState.UNSEEN:
        if evidence.view.is_incomplete(instance):
            return Explanation(because("cell unseen", node=name, instance=instance))
        return Explanation(because("too old", instance=instance))
    describe = _vote if node.role == "acceptor" else _leader_state
    title, *reasons = describe(evidence, node, instance)
    return Explanation(title, tuple(reasons))


def _vote(evidence: Evidence, node: NodeView, instance: int) -> Iterator[Reason]:
    cell = evidence.view.cell(node.name, instance)
    if cell.state is CellState.COMPACTED:
        yield because("below the floor", [node.admitted], node=node.name, instance=instance)
        yield from admission_reasons(node)
        return
    if cell.value is None or cell.number is None:
        yield because("no vote", node=node.name, instance=instance)
        yield from _why_no_vote(evidence, node, instance)
    else:
        fields = {
            "node": node.name,
            "value": cell.value,
            "instance": instance,
            "number": cell.number,
        }
        vote = _latest(evidence, node.name, instance, ev.AcceptedValue)
        yield because("accepted", vote, **fields)
        counted = evidence.voters(instance, cell.number)
        if evidence.view.is_unsynced(node.name, instance):
            yield because("not counted")
        elif node.name in counted:
            entry = counted[node.name]
            yield because("on disk", [entry], t=entry.t)
        yield _vote_outcome(evidence, instance, cell.number, cell.value)
    accepted = cell.number if cell.value is not None else None
    promised = evidence.promised_by(node.name, instance)
    if not node.has_lost_its_disk and promised > (accepted or ZERO):
        yield _broken_promise(evidence, node.name, instance) or because(
            "promised there", number=promised
        )


def _vote_outcome(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> Reason:
    """State whether the value of a vote is chosen, or still can be."""
    counted = evidence.voters(instance, number).values()
    chosen = [other for _, other in evidence.view.chosen_values(instance)]
    others = [other for other in chosen if other != value]
    if others:
        kind = "both are chosen" if value in chosen else "another is chosen"
        return because(kind, counted, other=others[0])
    if chosen:
        return because("is chosen", counted)
    if evidence.view.is_incomplete(instance):
        return because("outcome unseen")
    count = len(evidence.accepted_by(instance, number, value))
    return because("not chosen yet", counted, count=count, needed=evidence.quorum[1])


def _why_no_vote(evidence: Evidence, node: NodeView, instance: int) -> Iterator[Reason]:
    """Explain why an acceptor has no vote, as far as the evidence shows."""
    refusals = evidence.about(instance, ev.Rejected)
    refused = [(entry, event) for entry, event in refusals if entry.node == node.name]
    if node.status != "up":
        yield because("was away", [node.changed], node=node.name, standing=node.standing)
    elif node.is_joining:
        yield joining_reason(node)
    elif instance <= node.compacted:
        yield because("dropped there", last=node.compacted)
    elif lost := _latest(evidence, node.name, instance, ev.AcceptedValue):
        yield because("lost its vote", [*lost, node.changed])
    elif refused:
        entry, event = refused[-1]
        if event.number < event.promised:
            bound = evidence.how_bound(node.name, event.promised, entry)
            numbers = {"refused": event.number, "promised": event.promised}
            yield because("has refused", [entry], bound=bound, **numbers)
        else:
            yield refused_wrongly(entry, instance, event.number, event.promised)
    elif evidence.is_whole:
        yield because("not asked", instance=instance)


def _broken_promise(evidence: Evidence, name: str, instance: int) -> Reason | None:
    """Report the promise that the acceptor's last vote broke, if any."""
    votes = [found for found in evidence.about(instance, ev.AcceptedValue) if found[0].node == name]
    return broken_promise(evidence, *votes[-1]) if votes else None


def _latest(evidence: Evidence, name: str, instance: int, kind: type[ev.Event]) -> list[ev.Entry]:
    return [entry for entry, _ in evidence.about(instance, kind) if entry.node == name][-1:]


def _leader_state(evidence: Evidence, node: NodeView, instance: int) -> Iterator[Reason]:
    # The view infers "learned" from the applied index, which no longer holds after a crash.
    source = evidence.view.matrix if node.status in MEMORY_LOST else evidence.view
    cell = source.cell(node.name, instance)
    if cell.state in (CellState.CHOSEN, CellState.NOOP) and cell.value is not None:
        yield _learned(evidence, node, instance, cell)
    elif node.applied_up_to >= instance and node.status in MEMORY_LOST:
        yield because("was away", [node.changed], node=node.name, standing=node.standing)
    elif node.applied_up_to >= instance:
        yield because("from a snapshot", [node.applied], node=node.name, instance=instance)
    elif cell.state is CellState.PROPOSED and cell.value is not None:
        own = _latest(evidence, node.name, instance, ev.Proposed)
        kind = "proposes" if node.leads and node.number == cell.number else "proposed once"
        yield because(
            kind, own,
            node=node.name, value=cell.value, instance=instance, number=cell.number,
        )  # fmt: skip
    else:
        yield because("knows nothing", node=node.name, instance=instance)
        if node.status != "up":
            yield because("was away", [node.changed], node=node.name, standing=node.standing)


def _learned(evidence: Evidence, node: NodeView, instance: int, cell: Cell) -> Reason:
    """Explain how a leader learned the value, or that it did so wrongly."""
    value = cell.value
    fields = {"node": node.name, "value": value, "instance": instance}
    since = evidence.disk_since(node.name)
    for entry, event in reversed(list(evidence.about(instance, ev.Learned))):
        if (entry.node, event.value) != (node.name, value) or entry.seq < since:
            continue
        if wrong := learned_wrongly(evidence, entry, event):
            return wrong
        if event.source == "votes":
            return because("learned by votes", [entry], acceptors=event.voters, **fields)
        if not event.peer:
            return because("knows it", [entry], **fields)
        return because("was told", [entry], other=event.peer, **fields)
    if cell.number is None:  # no proposal number: the leader never learned the value
        done = [e for e, _ in evidence.about(instance, ev.Applied) if e.node == node.name]
        return because("applied too early", done, leader=node.name, value=value, instance=instance)
    return because("knows it", **fields)
