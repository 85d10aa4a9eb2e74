"""What has to survive a power cut reaches the system's own `fsync` or `fdatasync`."""

import os

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.storage.device import SystemDevice
from tests.runtime.driving import new_cluster
from tests.storage.syncs import SyncWatcher


@pytest.fixture
def syncs(monkeypatch):
    return SyncWatcher(monkeypatch)


@pytest.mark.parametrize("has_fdatasync", [True, False])
def test_the_device_syncs_a_file(tmp_path, syncs, monkeypatch, has_fdatasync):
    if not has_fdatasync:
        monkeypatch.delattr(os, "fdatasync", raising=False)
    path = tmp_path / "log"
    with path.open("wb", buffering=0) as file:
        file.write(b"a vote")
        SystemDevice().sync(file.fileno())
    assert syncs.synced_bytes(path) == b"a vote"


def test_the_device_syncs_a_directory(tmp_path, syncs):
    (tmp_path / "log").touch()
    SystemDevice().sync_directory(tmp_path)
    assert syncs.is_synced(tmp_path)


def test_a_quorum_has_synced_a_command_before_it_is_answered(tmp_path, syncs):
    command = "set colour blue"
    synced_at_answer = []

    def note_synced_votes(_):
        for log in tmp_path.glob("A?/log-*"):
            if command.encode() in syncs.synced_bytes(log) and syncs.is_synced(log.parent):
                synced_at_answer.append(log.parent.name)

    with new_cluster(ClusterConfig(acceptors=3, data_dir=tmp_path)) as cluster:
        answer = cluster.submit(command)
        answer.add_done_callback(note_synced_votes)
        answer.result()
    assert len(set(synced_at_answer)) >= 2
