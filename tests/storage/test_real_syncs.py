"""What has to survive a power cut reaches the system's own `fsync` or `fdatasync`."""

import os
from contextlib import closing

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.high_water import NAME, SYNC_EVERY, HighWaterMarks
from paxos_engine.storage.wal import log_files
from tests.runtime.driving import new_cluster
from tests.storage.data_dirs import open_dir
from tests.storage.logs import RECORDS, open_disk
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


def test_a_compaction_syncs_the_removal_of_the_old_log(tmp_path, syncs):
    with closing(open_disk(tmp_path)) as disk:
        disk.replace(RECORDS)
        assert syncs.is_synced(tmp_path)


def test_saved_memory_is_synced_with_its_name(tmp_path, syncs):
    with closing(open_disk(tmp_path)) as disk:
        (log,) = log_files(tmp_path)
        log.unlink()
        saved = disk.save_aside(RECORDS)
        assert syncs.is_synced(saved)
        assert syncs.is_synced(tmp_path)


def test_a_clean_stop_syncs_the_log_at_its_final_size(tmp_path, syncs):
    open_disk(tmp_path).close()
    (log,) = log_files(tmp_path)
    assert syncs.is_synced(log)


def test_a_start_syncs_the_removal_of_bytes_after_the_seal(tmp_path, syncs):
    open_disk(tmp_path).close()
    (log,) = log_files(tmp_path)
    sealed = log.read_bytes()
    with log.open("ab", buffering=0) as file:
        file.write(bytes(100))
        os.fsync(file.fileno())
    with closing(open_disk(tmp_path)):
        assert syncs.synced_bytes(log) == sealed


def test_the_new_name_of_a_log_that_is_set_aside_is_synced(path, syncs):
    with closing(open_dir(path)) as data:
        data.reserve_number("A1")
        data.set_aside("A1")
        assert syncs.is_synced(path / "A1")


def test_a_high_water_mark_is_synced_once_it_lags_by_the_most_allowed(tmp_path, syncs):
    with closing(HighWaterMarks(tmp_path, ["A1"])) as marks:
        marks.update("A1", SYNC_EVERY - 1)
        assert not syncs.is_synced(tmp_path / NAME)
        marks.update("A1", SYNC_EVERY)
        assert syncs.is_synced(tmp_path / NAME)


def test_a_high_water_mark_in_a_copy_is_synced_at_once(tmp_path, syncs):
    with closing(HighWaterMarks(tmp_path, ["A1"])) as marks:
        marks.update_copy("A1", 1)
        assert syncs.is_synced(tmp_path / NAME)


def test_the_reset_of_a_high_water_mark_is_synced_at_once(tmp_path, syncs):
    with closing(HighWaterMarks(tmp_path, ["A1"])) as marks:
        marks.update("A1", SYNC_EVERY)
        marks.reset("A1")
        assert syncs.is_synced(tmp_path / NAME)
