"""What a cluster says when all of its leaders have lost their disks."""

import random
import shutil
from dataclasses import replace

import pytest

from paxos_engine import ClusterConfig, ClusterFailed, StorageError
from tests.runtime.driving import new_cluster, until


def fill_and_lose_leaders(config, commands):
    with new_cluster(config) as cluster:
        for _ in range(commands):
            cluster.submit("incr n").result()
        cluster.runner.sleep(1)
    for leader in cluster.leaders:
        shutil.rmtree(config.data_dir / leader)


@pytest.mark.quick_one_in(24)
@pytest.mark.parametrize("seed", range(24))
def test_values_from_an_earlier_run_are_no_violation(tmp_path, caplog, seed):
    rng = random.Random(seed)
    config = ClusterConfig(
        leaders=rng.choice([1, 2, 3]),
        acceptors=rng.choice([1, 3, 5]),
        thrifty=rng.choice([True, False]),
        trace_level=rng.choice(["everything", "protocol"]),
        data_dir=tmp_path,
        seed=seed,
    )
    commands = rng.choice([1, 5, 20])
    fill_and_lose_leaders(config, commands)
    with new_cluster(replace(config, allow_empty_disk=True)) as cluster:
        assert cluster.submit("get n").result().result == str(commands)
    assert (cluster.violation, caplog.messages) == (None, [])


@pytest.mark.parametrize("leaders", [1, 2, 3])
def test_a_start_without_the_compacted_history_fails_its_commands(tmp_path, caplog, leaders):
    config = ClusterConfig(leaders=leaders, acceptors=3, data_dir=tmp_path, snapshot_every=2)
    fill_and_lose_leaders(config, 5)
    with (
        new_cluster(replace(config, allow_empty_disk=True)) as cluster,
        pytest.raises(ClusterFailed, match="no leader has the history up to #6"),
    ):
        cluster.submit("get n").result()
    assert caplog.messages == list(cluster.failures) != []


def test_wiping_the_compacted_history_fails_the_commands():
    with new_cluster(ClusterConfig(snapshot_every=2, allow_empty_disk=True)) as cluster:
        for _ in range(5):
            cluster.submit("incr n").result()
        cluster.runner.sleep(1)
        for change in (cluster.wipe, cluster.recover):
            for leader in cluster.leaders:
                change(leader)
            cluster.runner.sleep(0.1)
        until(lambda: cluster.failures)
        with pytest.raises(ClusterFailed, match="no leader has the history"):
            cluster.submit("get n").result()


def test_an_empty_leader_waits_for_a_crashed_one_that_has_the_history(tmp_path):
    config = ClusterConfig(data_dir=tmp_path, snapshot_every=2, allow_empty_disk=True)
    with new_cluster(config) as cluster:
        for _ in range(5):
            cluster.submit("incr n").result()
        cluster.runner.sleep(1)
    shutil.rmtree(tmp_path / "L2")
    cluster = new_cluster(config)
    cluster.crash("L1")
    with cluster:
        future = cluster.submit("get n")
        cluster.runner.sleep(5)
        cluster.recover("L1")
        assert future.result().result == "5"


def flip_bit(log, offset):
    data = bytearray(log.read_bytes())
    data[offset] ^= 1
    log.write_bytes(data)


@pytest.mark.parametrize(
    "harm",
    [
        lambda log: shutil.rmtree(log.parent),
        lambda log: log.unlink(),
        lambda log: log.write_bytes(log.read_bytes()[:200]),
        lambda log: flip_bit(log, 1),
        lambda log: flip_bit(log, log.read_bytes().index(b"incr n")),
        lambda log: flip_bit(log, len(log.read_bytes().rstrip(b"\0")) - 1),
    ],
)
def test_a_cluster_that_cannot_start_advises_no_new_disk_and_no_flag(tmp_path, harm):
    config = ClusterConfig(leaders=1, acceptors=1, data_dir=tmp_path)
    with new_cluster(config) as cluster:
        for _ in range(3):
            cluster.submit("incr n").result()
    (log,) = (tmp_path / "L1").glob("log-*")
    harm(log)
    with pytest.raises(StorageError, match="0 of 1 leaders") as refused:
        new_cluster(config)
    assert "new disk" not in str(refused.value)
    assert " --" not in str(refused.value).removesuffix(f"paxos-tui init NEW --from {tmp_path}")
