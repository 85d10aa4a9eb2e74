"""Turns faults, recoveries and takeovers into the marks of the chart."""

from typing import Final

from paxos_engine import ClusterView
from paxos_engine.faults.rules import FaultRules
from paxos_engine.ladder.network import describe_change
from paxos_engine.roles import events as ev
from paxos_engine.trace.view.incidents.kinds import NODE_FAULTS
from paxos_tui.activity.intervals import Mark, MarkKind

_DOWN_WORDS: Final = {
    "fail": ("fails", "fail"),
    "pause": ("is paused", "are paused"),
    "crash": ("crashes", "crash"),
    "power cut": ("loses power", "lose power"),
    "wipe": ("loses its disk", ""),
}


def mark_of(entry: ev.Entry, t: float, view: ClusterView, plan_before: FaultRules) -> Mark | None:
    """Return the mark of an entry that `view` has just applied, if it changes anything."""
    node = entry.node
    event = entry.event
    match event:
        case ev.Crashed(exit_reason=reason) if reason:
            return Mark(t, "failure", node, f"{node} goes down: {reason}")
        case ev.Failed() | ev.Paused() | ev.Crashed():
            words, plural = _DOWN_WORDS.get(event.kind, ("goes down", ""))
            return Mark(t, "failure", node, f"{node} {words}", plural)
        case ev.Recovered() | ev.Resumed() | ev.Restarted() if _is_back(entry, view):
            return Mark(t, "recovery", node, f"{node} is back", "are back")
        case ev.Admitted():
            return Mark(t, "recovery", node, f"{node} is admitted with a new disk")
        case ev.BecamePrimary() if view.incidents.takeover_seq == entry.seq:
            return Mark(t, "takeover", node, f"{node} leads")
        case ev.FaultsChanged():
            return _plan_mark(t, view, plan_before)
    return None


def _is_back(entry: ev.Entry, view: ClusterView) -> bool:
    if type(entry.event) is ev.Restarted:  # nodes also report their first start
        ended = (it for it in reversed(view.incidents) if it.end_seq == entry.seq)
        return any(incident.kind in NODE_FAULTS for incident in ended)
    return entry.node not in view.nodes or view.nodes[entry.node].takes_part


def _plan_mark(t: float, view: ClusterView, before: FaultRules) -> Mark | None:
    plan = view.fault_rules
    nodes = [node.name for node in (*view.leaders, *view.acceptors)]
    text = describe_change(before, plan, nodes, split="network splits: ")
    kind: MarkKind = "network"
    if not plan.has_same_barriers(before):
        kind = "partition" if plan.is_partitioned else "recovery"
    return Mark(t, kind, "", text) if text else None
