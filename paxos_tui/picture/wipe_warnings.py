"""What the console says about the way back after the loss of a disk."""

from collections.abc import Sequence

from paxos_engine import ClusterView, NodeView
from paxos_engine.trace.view.reachability import required_quorum
from paxos_tui.picture.status import names
from paxos_tui.text import counted


def wipe_outlook(view: ClusterView, name: str) -> str:
    """Return whether the node can get a new disk after a wipe."""
    if obstacle := _obstacle(view, view.nodes[name]):
        return f"WARNING: It cannot be replaced: {obstacle}."
    if view.skipped or view.header is None or view.header.level == "counters":
        return "D then gives it a new disk, if enough other nodes have theirs."
    return "D then gives it a new disk."


def wiped_text(view: ClusterView, nodes: Sequence[str], standing: str) -> str:
    """Return why nodes without a usable disk do not recover, and which key helps, if any."""
    are, which = ("is", "it") if len(nodes) == 1 else ("are", "each")
    advice = why_no_new_disk(view, nodes[0]) or f"Select {which} and press D to give it a new disk"
    return f"{names(nodes)} {are} {standing}. {advice}"


def why_no_new_disk(view: ClusterView, name: str) -> str:
    """Return why `D` cannot bring a node back, without a full stop; "" unless that is certain."""
    if view.skipped or view.has_wrong_rule:
        return ""
    obstacle = _obstacle(view, view.nodes[name])
    return obstacle and f"A new disk could not be admitted: {obstacle}"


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
