"""Builds a view of a running cluster's faults without its trace, which may be switched off."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from paxos_engine.roles import events as ev
from paxos_engine.trace.view.cluster import ClusterView

if TYPE_CHECKING:
    from paxos_engine.runtime.cluster import Cluster


def view_of_faults(cluster: Cluster) -> ClusterView:
    """Return a view in which the present faults began at time 0.

    While the cluster has a primary, it may be any leader. Otherwise each needs an election.
    """
    view = ClusterView()
    view.apply(ev.Entry(0, 0.0, "cluster", cluster.trace.header))
    has_primary = any(map(cluster.is_primary, cluster.leaders))
    for leader in view.leaders:
        leader.role_seen = not has_primary
    for seq, (node, event) in enumerate(_faults(cluster), start=1):
        view.apply(ev.Entry(seq, 0.0, node, event))
    return view


def _faults(cluster: Cluster) -> Iterator[tuple[str, ev.Event]]:
    yield "network", ev.FaultsChanged(cluster.faults.to_dict(), "")
    for node in (*cluster.leaders, *cluster.acceptors):
        status = cluster.status(node)
        if status == "joining":
            yield node, ev.NewDisk(disk=0)
        elif cluster.is_wiped(node):
            yield node, ev.Crashed("wipe", "")
        elif status != "up":
            yield node, ev.Paused() if status == "paused" else ev.Failed()
