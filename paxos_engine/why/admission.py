"""Explains a new disk: what it waits for, the messages of its admission, and its floor."""

from collections.abc import Iterator

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.why.admission_causes import admission_cause, admitting_phase, never_admitted
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.heard import promises_heard
from paxos_engine.why.reason import Explanation, Reason, because
from paxos_engine.why.takeover import count_promises


def joining_reason(node: NodeView) -> Reason:
    """Say that a node has a new disk, and since when if the trace shows that."""
    made = node.new_disk
    if made is not None and isinstance(made.event, ev.NewDisk):
        return because("joining", [made], node=node.name, t=made.t)
    return because("rejoining", [made], node=node.name)


def explain_joining(evidence: Evidence, node: NodeView) -> Explanation:
    """Explain what a node that is up and joining waits for."""
    if evidence.wording.is_textbook:
        return Explanation(joining_reason(node), (because("nobody admits"),))
    view = evidence.view
    cause = admission_cause(view, node)
    reasons = [cause.reason, *cause.details]
    remedy = cause.remedy or ()
    if cause.reason.kind == "admit: phase 1":
        phase = admitting_phase(view, node, view.nodes[cause.reason.given["leader"]])
        assert phase is not None
        reasons.append(count_promises(evidence, phase, promises_heard(evidence, phase)))
    if remedy:
        reasons.append(because(f"help: {remedy[0]}", nodes=remedy[1:]))
    return Explanation(joining_reason(node), tuple(reasons), remedy)


def explain_wiped(evidence: Evidence, title: Reason, node: NodeView) -> Explanation:
    """Explain how a wiped node comes back, or why it cannot."""
    if evidence.wording.is_textbook or evidence.rules.is_user_code:  # nobody admits disks there
        return Explanation(title)
    if never := never_admitted(evidence.view, node):
        return Explanation(title, (never,))
    advice = because("help: new disk", nodes=(node.name,))
    return Explanation(title, (because("needs a disk"), advice), ("new disk", node.name))


def admission_reasons(node: NodeView) -> Iterator[Reason]:
    """Say when the node's new disk was admitted, and what follows from that; nothing if not."""
    entry = node.admitted
    if entry is None or not isinstance(event := entry.event, ev.Admitted):
        return
    yield because("admitted", [entry], node=node.name, t=entry.t, number=event.number)
    if node.role == "leader":
        if event.has_history and event.floor:
            yield because("has the history", [entry], node=node.name, last=event.floor)
        yield because("fresh rounds", node=node.name)
    elif event.floor:
        yield because("floor", [entry], node=node.name, last=event.floor)


def explain_step(evidence: Evidence, entry: ev.Entry) -> Explanation | None:
    """Explain a step of an admission, and how that stands now; None for any other entry."""
    view = evidence.view
    sender = entry.node
    waiting = [node.name for node in view.acceptors if node.is_joining and node.status == "up"]
    match entry.event:
        case ev.Sent(_, to, msg.Rejoin(disk)):
            title = because("sends rejoin", [entry], node=sender, leader=to, disk=disk)
            return _with_status(evidence, title, sender)
        case ev.Sent(_, to, msg.Admit(number)):
            title = because("sends admit", [entry], leader=sender, node=to, number=number)
            return _with_status(evidence, title, to)
        case ev.Sent(body=msg.TakeSnapshot(up_to)):
            title = because("asks for a snapshot", [entry], leader=sender, last=up_to)
        case ev.SnapshotMade("taken", applied) if waiting:
            title = because("took a snapshot", [entry], leader=sender, last=applied)
        case ev.Admitted() if view.nodes[sender].admitted == entry:
            title, *reasons = admission_reasons(view.nodes[sender])
            return Explanation(title, tuple(reasons))
        case _:
            return None
    if waiting:
        return _with_status(evidence, title, waiting[0])
    return Explanation(title, (because("snapshot rule"),))


def _with_status(evidence: Evidence, title: Reason, name: str) -> Explanation:
    node = evidence.view.nodes.get(name)
    if node is None:
        return Explanation(title)
    if node.is_joining and node.status == "up":
        status = explain_joining(evidence, node)
        names_node = "node" in status.reasons[0].given
        return Explanation(title, status.reasons if names_node else status.lines, status.remedy)
    return Explanation(title, tuple(admission_reasons(node)))
