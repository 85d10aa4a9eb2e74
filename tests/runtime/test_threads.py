"""A cluster behaves the same with one thread per node or one thread for all nodes."""

import threading
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig
from tests.runtime.driving import until

pytestmark = pytest.mark.real_time

WAIT_TIMEOUT = 60.0
QUICK = {"election_timeout": 0.5, "heartbeat_every": 0.05}


def threads_of_nodes() -> set[str]:
    """Return the names of the threads that serve nodes."""
    names = {thread.name for thread in threading.enumerate()}
    return {name for name in names if name.startswith("paxos-")} - {"paxos-watch"}


@pytest.mark.parametrize(
    ("threads", "names"),
    [
        ("each", {f"paxos-{node}" for node in ("A1", "A2", "A3", "L1", "L2", "C1")}),
        ("one", {"paxos-nodes"}),
    ],
)
def test_threads_option_sets_the_node_threads_and_stop_ends_them(
    threads: str, names: set[str]
) -> None:
    with Cluster(ClusterConfig(acceptors=3, threads=threads)) as cluster:
        cluster.submit("a").result(WAIT_TIMEOUT)
        assert threads_of_nodes() == names
    assert threads_of_nodes() == set()


def test_data_dir_defaults_to_one_thread_per_node(tmp_path: Path) -> None:
    assert ClusterConfig(data_dir=tmp_path).has_thread_each
    assert not ClusterConfig(data_dir=tmp_path, threads="one").has_thread_each
    assert not ClusterConfig().has_thread_each
    assert ClusterConfig(threads="each").has_thread_each


def test_single_threaded_cluster_survives_faults_and_failover(tmp_path: Path) -> None:
    config = ClusterConfig(threads="one", data_dir=tmp_path / "data", profile="lossy", **QUICK)  # type: ignore[arg-type]
    with Cluster(config) as cluster:
        cluster.submit("first").result(WAIT_TIMEOUT)
        cluster.crash("L2", "power cut")
        cluster.fail("A1")
        cluster.pause("A2")
        futures = [cluster.submit(f"command {number}") for number in range(50)]
        assert {future.result(WAIT_TIMEOUT).sequence for future in futures} == {*range(2, 52)}
        for node in ("L2", "A1", "A2"):
            cluster.recover(node)
        cluster.submit("last").result(WAIT_TIMEOUT)
        until(lambda: len(cluster.history("L1")) >= 52)  # L2 may have answered
        assert cluster.violation is None
