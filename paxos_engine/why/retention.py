"""Explains log retention: the leaders whose snapshots compaction is waiting for."""

from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.retention import awaited_snapshots, retained_instances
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
