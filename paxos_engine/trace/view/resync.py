"""Rebuilds the status and role of each node after a view has missed events.

Failures and takeovers are reported once, so a view that missed one has to infer it from what the
nodes do afterwards.
"""

from collections.abc import Mapping
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat, HeartbeatReply
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.view.nodeview import NodeView

UNSEEN: Final = "not seen"
"""The phase of a leader that has not shown its role since events went missing."""

NOT_READ: Final = "not read yet"
"""The mark for all that a preview lacks."""

_SIGNS_OF_LIFE: Final = (
    ev.Delivered, ev.HeartbeatHeard, ev.Promised, ev.AcceptedValue,
    ev.Prepared, ev.Proposed, ev.Learned,
)  # fmt: skip
_ROLE_CHANGES: Final = (ev.BecamePrimary, ev.Yielded, ev.Crashed, ev.Restarted)


def invalidate(node: NodeView) -> None:
    """Mark a node's status and role as unknown, because events are missing."""
    node.status_seen = False
    if node.has_lost_its_disk:  # its admission may be among them
        node.admission_seen = False
    node.new_disk = None
    node.admitted_at = None
    node.heartbeats.clear()  # or those that were not seen would look missed
    node.counters["addressed"] -= node.backlog
    node.number_seen = node.role != "acceptor"
    if node.role == "leader":
        node.voters.clear()
        node.answered_at.clear()
        node.is_primary = False
        node.phase = UNSEEN
        node.role_seen = False
        node.silent = None
        node.timer = None
        node.fetched = None
        node.applied = None
        node.items.clear()
        node.lacks_keys = True


def resync(nodes: Mapping[str, NodeView], entry: ev.Entry, *, has_messages: bool) -> None:
    """Update the nodes with what an entry implies about their status and role."""
    node = nodes.get(entry.node)
    event = entry.event
    if node is None:
        return
    if not node.status_seen:
        _infer_status(node, event)
    if (node.is_joining or not node.admission_seen) and _shows_admission(node, event):
        node.new_disk = None
        node.admission_seen = True
    if isinstance(event, _ROLE_CHANGES):
        node.role_seen = True
    match event:
        case ev.Sent(body=Heartbeat(number=number)) | ev.Proposed(number=number):
            _infer_primary(node, number)
        case ev.Sent(body=HeartbeatReply(promised=promised)) if node.role == "acceptor":
            _infer_promise(node, promised)
        case ev.HeartbeatHeard(number=number, from_=sender):
            if node.phase == UNSEEN:
                node.phase = "following"
            if not has_messages and sender in nodes:
                _infer_primary(nodes[sender], number)


def _shows_admission(node: NodeView, event: ev.Event) -> bool:
    """Return whether a node would not do this while its disk waits to be admitted."""
    if isinstance(event, ev.Sent):  # a joining leader replies too, but sends `rejoin` first
        return type(event.body) is HeartbeatReply and not node.is_joining
    return isinstance(event, ev.Promised | ev.AcceptedValue | ev.Prepared)


def implied_status(event: ev.Event) -> str:
    """Return the status that a node must have had for an event; "" if it shows none."""
    if isinstance(event, ev.Lost) and event.reason in ("failed", "crashed", "broken"):
        return event.reason
    return "up" if isinstance(event, _SIGNS_OF_LIFE) else ""


def _infer_status(node: NodeView, event: ev.Event) -> None:
    if isinstance(event, DOWN_OR_UP):
        node.status_seen = True
    elif status := implied_status(event):
        _set_status(node, status)


def _set_status(node: NodeView, status: str) -> None:
    if node.status != status:
        node.status = status
        node.status_reason = "cause not seen" if status == "broken" else ""
    node.status_seen = True
    node.changed = None


def _infer_promise(node: NodeView, promised: ProposalNumber) -> None:
    """Take the promise from an acceptor's answer, which leaves only when that is durable."""
    if not node.number_seen or promised > (node.number or ZERO):
        node.number = promised
        node.synced_number = promised
        node.number_seen = True


def _infer_primary(node: NodeView, number: ProposalNumber) -> None:
    if not node.role_seen:
        node.is_primary = True
        node.phase = "primary"
        node.number = number
        node.synced_number = number
        node.role_seen = True
        if not node.status_seen:
            _set_status(node, "up")
