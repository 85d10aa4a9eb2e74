"""Computes how long the leaders' logs are, and whose snapshots their compaction waits for."""

from paxos_engine.roles.quorum import majority
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.state import ClusterState


def awaited_snapshots(view: ClusterState) -> list[NodeView]:
    """Return the leaders whose missing snapshots block compaction."""
    ahead = max((node.snapshot for node in _counted_leaders(view)), default=0)
    lagging = [
        node
        for node in _counted_leaders(view)
        if node.snapshot < ahead and (node.status != "up" or node.applied_up_to < ahead)
    ]
    return lagging if len(lagging) > max_lagging(view) else []


def max_lagging(view: ClusterState) -> int:
    """Return how many leaders may lack a snapshot without blocking compaction."""
    count = len(_counted_leaders(view))
    return count - majority(count)


def retained_instances(view: ClusterState) -> int:
    """Return the length of the longest uncompacted leader log, in instances."""
    return max((node.chosen_up_to - node.compacted for node in view.leaders), default=0)


def are_logs_full(view: ClusterState) -> bool:
    """Return whether leaders refuse new commands until awaited snapshots are taken."""
    if view.header is None or retained_instances(view) <= view.header.retain:
        return False
    return bool(awaited_snapshots(view))


def _counted_leaders(view: ClusterState) -> list[NodeView]:
    return [node for node in view.leaders if node.name not in view.written_off]
