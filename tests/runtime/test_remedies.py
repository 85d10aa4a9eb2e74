"""The error for a damaged log names a remedy that works in the cluster's situation."""

import shlex

import pytest

from paxos_engine import ClusterConfig, StorageError
from paxos_engine.storage.wal import log_files
from tests.runtime.driving import new_cluster, until
from tests.tui.command import call

OFFSETS = pytest.mark.parametrize("offset", [0, 30, 150], ids=["magic", "header", "record"])


@pytest.fixture
def config(tmp_path):
    config = ClusterConfig(leaders=1, acceptors=3, data_dir=tmp_path / "my data")
    with new_cluster(config) as cluster:
        cluster.submit("incr n").result()
    return config


def damage(directory, offset):
    with log_files(directory)[-1].open("r+b") as file:
        file.seek(offset)
        file.write(b"rot")


@pytest.mark.quick_one_in(6)
@OFFSETS
@pytest.mark.parametrize("is_running", [False, True])
def test_a_cluster_that_runs_advises_a_new_disk(config, offset, is_running):
    if not is_running:
        damage(config.data_dir / "A1", offset)
    with new_cluster(config) as cluster:
        if is_running:
            cluster.crash("A1")
            until(lambda: cluster.status("A1") == "crashed")
            damage(config.data_dir / "A1", offset)
            cluster.recover("A1")
            until(lambda: cluster.status("A1") == "broken")
        assert cluster.why_down("A1").count("give A1 a new disk") == 1
        cluster.new_disk("A1").result()


@pytest.mark.quick_one_in(3)
@OFFSETS
def test_a_cluster_that_cannot_start_advises_a_successor(config, offset, tmp_path):
    for node in ("A1", "A2"):
        damage(config.data_dir / node, offset)
    with pytest.raises(StorageError) as refusal:
        new_cluster(config)
    problem, command = str(refusal.value).split("run paxos-tui ")
    assert "new disk" not in problem
    arguments = shlex.split(command.replace("NEW", str(tmp_path / "new")))
    assert "give --accept-loss" in call(*arguments).stderr
    assert call(*arguments, "--accept-loss").returncode == 0
