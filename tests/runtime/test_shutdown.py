"""A cluster in one process stops although a disk hangs."""

from __future__ import annotations

import threading
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runtime import shutdown
from paxos_engine.storage.disk import InUse
from tests.runtime.driving import WAIT_TIMEOUT, submit_all, until


@pytest.mark.real_time
@pytest.mark.parametrize("call", ["_append_and_sync", "_find_fault"])
def test_a_hanging_disk_is_named_and_stays_locked_until_it_answers(
    tmp_path: Path, monkeypatch, call: str
) -> None:
    monkeypatch.setattr(shutdown, "HANG_SECONDS", 0.3)
    config = ClusterConfig(leaders=1, acceptors=3, data_dir=tmp_path)
    answers = threading.Event()
    with Cluster(config) as cluster:
        disk = cluster._parts.disks["A1"]
        real = getattr(disk, call)
        monkeypatch.setattr(disk, call, lambda *args: answers.wait(WAIT_TIMEOUT) and real(*args))
        submit_all(cluster, ["incr n"])
    assert "the disk of A1" in cluster.failures[0]
    with pytest.raises(InUse):
        Cluster(config)
    answers.set()
    until(lambda: all(thread.name != "paxos-close" for thread in threading.enumerate()))
    with Cluster(config) as cluster:
        assert cluster.submit("get n").result(WAIT_TIMEOUT).result == "1"
        assert cluster.status("A1") == "up"
