"""A program is advised to give arguments, and a user of our commands to give flags."""

import shutil
from dataclasses import replace

import pytest

from paxos_engine import Cluster, ClusterConfig, PortInUse, StorageError
from paxos_engine.storage.disk import InUse
from tests.runtime.driving import new_cluster


@pytest.fixture
def config(tmp_path):
    config = ClusterConfig(acceptors=3, data_dir=tmp_path / "--data-dir")
    new_cluster(config).stop()
    return config


@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ({"leaders": 1}, "with leaders=2, acceptors=3, or give another data_dir"),
        ({"phase1": 3, "phase2": 1}, "with phase1=2, phase2=2, or give another data_dir"),
        (
            {"leaders": 1, "command": "paxos-tui run"},
            "with --leaders 2 --acceptors 3, or give another --data-dir",
        ),
    ],
)
def test_other_sizes_are_refused_in_the_callers_terms(config, options, advice):
    with pytest.raises(StorageError, match=f"/--data-dir holds .*{advice}$"):
        new_cluster(replace(config, **options))


def test_a_directory_in_use_names_the_argument(config):
    with new_cluster(config), pytest.raises(InUse, match=r"give another data_dir$"):
        new_cluster(config)


def test_a_node_without_its_disk_names_the_argument(config, caplog):
    shutil.rmtree(config.data_dir / "A1")
    with new_cluster(config) as cluster:
        advice = "allow_empty_disk=True. To go on safely without that log, give A1 a new disk"
        assert advice in cluster.why_down("A1")
        assert advice in caplog.text


@pytest.mark.real_time
def test_a_port_in_use_names_the_argument():
    with Cluster() as cluster, pytest.raises(PortInUse, match="choose another base_port, or"):
        Cluster(ClusterConfig(base_port=cluster.ports["A1"]))
