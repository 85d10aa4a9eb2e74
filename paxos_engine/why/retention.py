"""Explains log retention: the leaders whose snapshots compaction is waiting for."""

from __future__ import annotations

from paxos_engine.roles.quorum import majority
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.why.reason import because


def why_kept(view: ClusterView) -> str:
    """Return the reason why log compaction is blocked, or "" if it is not."""
    awaited = awaited_snapshots(view)
    if not awaited or view.header is None:
        return ""
    names = tuple(node.name for node in awaited)
    return because(
        "kept", leaders=names, kept=retained_instances(view), most=view.header.retain
    ).in_short


def awaited_snapshots(view: ClusterView) -> list[NodeView]:
    """Return the leaders whose missing snapshots block compaction."""
    leaders = [node for node in view.leaders if node.name not in view.written_off]
    ahead = max((node.snapshot for node in leaders), default=0)
    lagging = [
        node
        for node in leaders
        if node.snapshot < ahead and (node.status != "up" or node.applied_up_to < ahead)
    ]
    have = len(leaders) - len(lagging)
    return lagging if have < majority(len(leaders)) else []


def retained_instances(view: ClusterView) -> int:
    """Return the length of the longest uncompacted leader log, in instances."""
    return max((node.chosen_up_to - node.compacted for node in view.leaders), default=0)
