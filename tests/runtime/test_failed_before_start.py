"""A fault injected before the cluster starts applies from the node's first turn."""

from pathlib import Path

import pytest

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster, until


@pytest.mark.parametrize("done", ["failed", "paused", "crashed"])
def test_node_taken_down_before_start_stays_down_until_recovered(tmp_path: Path, done: str) -> None:
    config = ClusterConfig(leaders=1, acceptors=1, data_dir=tmp_path / "data")
    with new_cluster(config) as cluster:
        cluster.submit("x").result(timeout=60)
    cluster = new_cluster(config)
    {"failed": cluster.fail, "paused": cluster.pause, "crashed": cluster.crash}[done]("A1")
    with cluster:
        answer = cluster.submit("y")
        until(lambda: cluster.is_failed("L1") or cluster.applied("L1")[0] >= 1)
        assert cluster.status("A1") == done
        assert not answer.done()
        cluster.recover("A1")
        assert answer.result(timeout=60).outcome == "chosen"
        until(lambda: cluster.status("A1") == "up")
