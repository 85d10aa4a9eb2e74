"""What the nodes that answer reveal about those that this machine cannot reach.

A node that is silent here may be down, or only one link may be cut.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.spec import ClusterSpec


class UnreachablePrimary(NamedTuple):
    """A primary that does not answer here, and a client node that gets its beacons."""

    name: str
    witness: NodeStatus


def unreachable_names(nodes: Sequence[NodeStatus]) -> list[str]:
    """Return the nodes whose supervisors have not answered this machine."""
    return [node.name for node in nodes if node.status == "unreachable"]


def has_heard(spec: ClusterSpec, node: NodeStatus, peer: str) -> bool:
    """Return whether `node` is connected to `peer`, and has lately had a message from it."""
    if node.status != "up" or peer in node.unreachable + node.blocked:
        return False
    heard_at = node.beacon_at if node.name in spec.clients else node.heard_at
    return peer in heard_at and node.clock - heard_at[peer] < spec.options.election_timeout


def heard_by_others(spec: ClusterSpec, nodes: Sequence[NodeStatus]) -> list[str]:
    """Return the unreachable nodes that are known to run."""
    return [
        name
        for name in unreachable_names(nodes)
        if any(has_heard(spec, node, name) for node in nodes)
    ]


def find_unreachable_primary(
    spec: ClusterSpec, nodes: Sequence[NodeStatus]
) -> UnreachablePrimary | None:
    """Return the primary, if only a client node tells of it. Its beacons show a quorum."""
    if any(node.leading for node in nodes):
        return None
    for client in nodes:
        if client.ready and client.beacon_at and not client.stopping:
            leader = max(client.beacon_at, key=client.beacon_at.__getitem__)
            if leader in unreachable_names(nodes) and has_heard(spec, client, leader):
                return UnreachablePrimary(leader, client)
    return None


def control_ports_text(spec: ClusterSpec, names: Iterable[str]) -> str:
    """Name the control ports of some nodes, as in "db1 (ports 7401, 7410) or db2 (port 7404)"."""
    by_host: dict[str, list[str]] = defaultdict(list)
    for name in names:
        host, port = spec.nodes[name].for_port("control")
        by_host[host].append(str(port))
    return " or ".join(
        f"{host} ({'port' if len(ports) == 1 else 'ports'} {', '.join(ports)})"
        for host, ports in by_host.items()
    )
