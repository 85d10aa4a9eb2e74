"""Finds the states from which a cluster cannot recover, although enough nodes run to choose."""

from paxos_engine.distributed.advice import Nodes, compaction_point, lacks_history
from paxos_engine.distributed.spec import ClusterSpec


def stuck_phase_one(spec: ClusterSpec, nodes: Nodes) -> str:
    """Say why no leader can ever complete the phase 1 that it needs; empty if one may.

    Silent acceptors may return. A silent leader may be the primary, if the others reach it.
    """
    void = [node.name for node in nodes if node.joining or node.is_out]
    left = len(set(spec.acceptors).difference(void))
    leaders = [node for node in nodes if node.name in spec.leaders]
    running = [
        node for node in leaders if node.status in ("up", "paused", "failed", "unresponsive")
    ]
    needs = [node.promises_needed for node in running]
    silent = set(spec.leaders) - {node.name for node in leaders if node.status != "unreachable"}
    if not needs or min(needs) <= left or any(silent - set(node.unreachable) for node in running):
        return ""
    return (
        f"no leader can complete phase 1, which needs {min(needs)} of {len(spec.acceptors)}"
        f" acceptors: {' '.join(name for name in spec.acceptors if name in void)} cannot promise"
    )


def lost_history(spec: ClusterSpec, nodes: Nodes) -> str:
    """Say that the compacted history was only on disks that are lost; empty if a leader has it."""
    compacted = compaction_point(nodes)
    leaders = [node for node in nodes if node.name in spec.leaders and not node.leading]
    lost = [node.name for node in leaders if node.disk_lost and node.is_out]
    behind = [n for n in leaders if lacks_history(n, compacted) and n.name not in lost]
    if lost and behind and len(lost) + len(behind) == len(spec.leaders):
        return f"no leader has the history, and the disk of {' and '.join(lost)} is lost"
    return ""
