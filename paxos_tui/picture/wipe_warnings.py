"""What the wipe dialog says about the way back."""

from __future__ import annotations

from collections.abc import Iterator

from paxos_engine import ClusterView, NodeView
from paxos_engine.why.reachability import required_quorum
from paxos_tui.text import counted


def wipe_outlook(view: ClusterView, name: str) -> str:
    """Return whether the node can get a new disk after a wipe, and what would be lost for good."""
    warnings = [*_warnings(view, view.nodes[name])]
    if warnings:
        return f"WARNING: {' '.join(warnings)}"
    if view.skipped or view.header is None or view.header.level == "counters":
        return "D then gives it a new disk, if enough other nodes have theirs."
    return "D then gives it a new disk."


def _warnings(view: ClusterView, node: NodeView) -> Iterator[str]:
    acceptors = [other for other in view.acceptors if other is not node and _counts(other)]
    others = [other for other in view.leaders if other is not node]
    needed = required_quorum(view, None)
    if len(acceptors) < needed:
        yield (
            f"It cannot be replaced: that takes {counted(needed, 'acceptor')} with"
            f" {'its disk' if needed == 1 else 'their disks'}, and {len(acceptors)} would be left."
        )
    elif not any(_counts(other) for other in others):
        yield "It cannot be replaced: no leader that can lead would be left."
    if node not in view.leaders or not others:
        return
    dropped = max((each.compacted for each in view.acceptors), default=0)
    if dropped and all(
        other.applied_up_to < dropped or other.status == "broken" for other in others
    ):
        holds = "was seen to hold" if view.skipped else "holds"
        yield f"No other leader {holds} the history up to #{dropped} yet, so it would be lost."


def _counts(node: NodeView) -> bool:
    """Return whether a node votes or leads, now or once it has recovered."""
    return not node.has_lost_its_disk and node.status != "broken"
