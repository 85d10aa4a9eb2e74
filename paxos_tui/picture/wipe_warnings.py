"""What the wipe dialog says about the way back."""

from __future__ import annotations

from paxos_engine import ClusterView, NodeView
from paxos_engine.trace.view.reachability import required_quorum
from paxos_tui.text import counted


def wipe_outlook(view: ClusterView, name: str) -> str:
    """Return whether the node can get a new disk after a wipe."""
    if obstacle := _obstacle(view, view.nodes[name]):
        return f"WARNING: It cannot be replaced: {obstacle}."
    if view.skipped or view.header is None or view.header.level == "counters":
        return "D then gives it a new disk, if enough other nodes have theirs."
    return "D then gives it a new disk."


def _obstacle(view: ClusterView, node: NodeView) -> str:
    acceptors = [other for other in view.acceptors if other is not node and _counts(other)]
    others = [other for other in view.leaders if other is not node]
    needed = required_quorum(view, None)
    if len(acceptors) < needed:
        return (
            f"that takes {counted(needed, 'acceptor')} with"
            f" {'its disk' if needed == 1 else 'their disks'}, and {len(acceptors)} would be left"
        )
    return "" if any(map(_counts, others)) else "no leader that can lead would be left"


def _counts(node: NodeView) -> bool:
    """Return whether a node votes or leads, now or once it has recovered."""
    return not node.has_lost_its_disk and node.status != "broken"
