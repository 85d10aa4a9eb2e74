"""Finds nodes that are up, but do not hear their peers, are behind or make no progress.

A connection proves neither, so this goes by what the nodes have received and applied.
"""

from collections.abc import Mapping
from typing import Final

from paxos_engine.distributed.advice import Nodes
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.redundancy import counts
from paxos_engine.distributed.spec import ClusterSpec

GRACE_SECONDS: Final = 1.0
"""How much longer than the election timeout a silence must last. A busy node reports late."""


def unheard_peers(spec: ClusterSpec, nodes: Nodes, primary: NodeStatus) -> dict[str, list[str]]:
    """Return, for each node that misses any, the running peers whose messages do not arrive."""
    running = [node for node in nodes if counts(node)]
    unheard = {
        node.name: [peer.name for peer in running if _misses(spec, node, peer, primary)]
        for node in running
    }
    return {name: peers for name, peers in unheard.items() if peers}


def _misses(spec: ClusterSpec, node: NodeStatus, peer: NodeStatus, primary: NodeStatus) -> bool:
    """Return whether `node` does not get what `peer` sends, or would send after a takeover."""
    pair = {node.name, peer.name}
    if node is peer or pair.isdisjoint(spec.leaders):
        return False
    if node.name in peer.unreachable + peer.blocked:
        return True
    # In an idle cluster, only heartbeats, their replies and beacons are sent.
    if primary.name not in pair or peer.name in spec.clients:
        return False
    if node.name in spec.clients:
        return node.ready is False
    heard_at = node.heard_at.get(peer.name)
    return heard_at is None or node.clock - heard_at > spec.options.election_timeout + GRACE_SECONDS


def stalled_leaders(nodes: Nodes, primary: NodeStatus, first: Mapping[str, NodeStatus]) -> Nodes:
    """Return the leaders that had instances to apply at the `first` reports, and have not moved.

    Fetching a part of a snapshot counts as progress.
    """
    earlier = first.get(primary.name)
    if earlier is None:
        return []
    chosen = earlier.applied or 0
    proposed = earlier.position.last_assigned if earlier.leading and earlier.position else 0
    stalled = []
    for node in nodes:
        before = first.get(node.name)
        if before is None or node.applied is None or not counts(node):
            continue
        target = proposed if node is primary else chosen
        has_moved = (node.applied, node.fetching) != (before.applied, before.fetching)
        if node.applied < target and not has_moved:
            stalled.append(node)
    return stalled


def lagging_leaders(nodes: Nodes, instance: int) -> Nodes:
    """Return the leaders that take part, and have not yet applied `instance`."""
    return [
        node
        for node in nodes
        if counts(node) and node.applied is not None and node.applied < instance
    ]
