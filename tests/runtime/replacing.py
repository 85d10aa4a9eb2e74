"""Replaces disks in a running `Cluster`."""

from typing import Any

from paxos_engine import Cluster, ClusterConfig
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster


def small(**options: Any) -> Cluster:
    fast = {"acceptors": 3, "election_timeout": 0.2, "heartbeat_every": 0.02}
    return new_cluster(ClusterConfig(**fast | options))


def incr(cluster: Cluster) -> int:
    return int(cluster.submit("incr n").result(WAIT_TIMEOUT).result)


def replace(cluster: Cluster, node: str) -> None:
    """Replace the disk of `node`, and wait until it is up."""
    cluster.crash(node, "wipe")
    cluster.new_disk(node).result(WAIT_TIMEOUT)


def assert_sound(cluster: Cluster) -> None:
    assert (cluster.violation, cluster.why_unchecked, cluster.failures) == (None, "", ())
