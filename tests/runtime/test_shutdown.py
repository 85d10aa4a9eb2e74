"""A cluster in one process does not wait for ever for a disk, at its stop or at its start."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runtime import disk_call, shutdown
from paxos_engine.storage import wal
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import InUse, StorageError
from paxos_engine.storage.saved_memory import saved_files
from tests.runtime.driving import WAIT_TIMEOUT, submit_all, until


@pytest.mark.quick_one_in(2)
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


@contextmanager
def hanging(directory: Path, owner: object, call: str) -> Iterator[None]:
    """Block `call` for paths in `directory`; afterwards, wait for the work that was left behind."""
    answers = threading.Event()
    real = getattr(owner, call)

    def blocked(*args):
        if any(isinstance(arg, Path) and arg.is_relative_to(directory) for arg in args):
            # Only now, so that the limits cannot hit a healthy disk before this one.
            patch.setattr(disk_call, "MAX_POLLS", 2)
            patch.setattr(shutdown, "HANG_SECONDS", 0.3)
            answers.wait(WAIT_TIMEOUT)
        return real(*args)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, call, blocked)
        try:
            yield
        finally:
            answers.set()
    names = ("paxos-open", "paxos-close")
    until(lambda: all(thread.name not in names for thread in threading.enumerate()))


@pytest.mark.quick_one_in(3)
@pytest.mark.real_time
@pytest.mark.parametrize(("node", "is_new"), [("A1", False), ("A1", True), ("A3", True)])
def test_a_start_is_refused_until_the_disk_answers(tmp_path: Path, node: str, is_new: bool) -> None:
    config = ClusterConfig(leaders=1, acceptors=3, data_dir=tmp_path)
    if not is_new:
        with Cluster(config) as cluster:
            submit_all(cluster, ["incr n"])
    with (
        hanging(tmp_path / node, SystemDevice, "sync_directory"),
        pytest.raises(StorageError, match=f"the disk of {node} does not answer"),
    ):
        Cluster(config)
    with Cluster(config) as cluster:
        assert cluster.submit("incr n").result(WAIT_TIMEOUT).result == ("1" if is_new else "2")
        assert cluster.status(node) == "up"


@pytest.mark.slow
@pytest.mark.real_time
def test_a_disk_that_hangs_after_it_was_opened_breaks_only_its_node(tmp_path: Path) -> None:
    config = ClusterConfig(leaders=2, acceptors=1, data_dir=tmp_path)
    with Cluster(config) as cluster:
        submit_all(cluster, ["incr n"])
        until(lambda: cluster.history("L2"))
    cluster = Cluster(config)
    with hanging(tmp_path / "L2", Path, "read_bytes"), cluster:
        assert cluster.status("L2") == "broken"
        assert "the disk of L2 does not answer" in cluster._parts.running["L2"].why_down
        assert cluster.submit("get n").result(WAIT_TIMEOUT).result == "1"


@pytest.mark.real_time
def test_a_stop_ends_although_saving_the_memory_hangs(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(wal, "SAVE_GRACE_SECONDS", 0.0)
    directory = tmp_path / "A1"
    cluster = Cluster(ClusterConfig(leaders=1, acceptors=3, data_dir=tmp_path))
    with hanging(directory, SystemDevice, "create"):
        with cluster:
            submit_all(cluster, ["incr n"])
            wal.log_files(directory)[-1].unlink()
        assert "the disk of A1" in cluster.failures[-1]
        assert not saved_files(directory)
    assert saved_files(directory)
