"""The files of a cluster of processes, and its backups, reach the system's own `fsync`."""

import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from paxos_engine.distributed.backup.output_file import output_file
from paxos_engine.distributed.backup.output_stream import OutputStream
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.init.successor import create_successor
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.storage.disk import DiskFailure
from paxos_engine.storage.wal import DurableDisk
from tests.storage.data_dirs import open_dir
from tests.storage.logs import RECORDS
from tests.storage.syncs import SyncWatcher

pytestmark = pytest.mark.usefixtures("short_logs")


def test_a_backup_is_synced_with_its_name(tmp_path, monkeypatch):
    syncs = SyncWatcher(monkeypatch)
    with output_file(tmp_path / "backup") as stream:
        stream.write(b"a backup")
    assert syncs.synced_bytes(tmp_path / "backup") == b"a backup"
    assert syncs.is_synced(tmp_path)


def test_a_backup_that_is_redirected_to_a_file_is_synced(tmp_path, monkeypatch):
    syncs = SyncWatcher(monkeypatch)
    with (tmp_path / "backup").open("wb", buffering=0) as file:
        output = OutputStream(file, sys.stderr)
        output.finish(file.write(b"a backup"))
    assert syncs.synced_bytes(tmp_path / "backup") == b"a backup"


def test_the_names_of_a_nodes_directories_are_synced(tmp_path, monkeypatch):
    syncs = SyncWatcher(monkeypatch)
    with NodeStore(plan_cluster(tmp_path), "A1") as store:
        store.create()
    assert syncs.is_synced(tmp_path / "data")
    assert syncs.is_synced(tmp_path / "state")


def test_a_node_is_not_created_if_its_first_records_cannot_be_synced(tmp_path, monkeypatch):
    monkeypatch.setattr(DurableDisk, "sync", Mock(side_effect=DiskFailure("no space")))
    with NodeStore(plan_cluster(tmp_path), "A1") as store, pytest.raises(DiskFailure):
        store.create(RECORDS)
    assert not (tmp_path / "state/A1/node.json").exists()


def test_a_successor_is_synced_by_its_creation_and_by_a_repetition(tmp_path, monkeypatch):
    open_dir(tmp_path / "old").close()
    for _ in range(2):  # the first may be killed between its last rename and the sync
        syncs = SyncWatcher(monkeypatch)
        create_successor(tmp_path / "new", tmp_path / "old", leaders=1, acceptors=1, clients=1)
        assert syncs.is_synced(tmp_path / "new")


def test_a_successor_syncs_each_module_before_it_gets_its_name(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)  # restores the path afterwards
    old = tmp_path / "old"
    new = tmp_path / "new"
    open_dir(old).close()
    (old / "till.py").write_text("from paxos_engine.roles.history.machine import KeyValueStore")
    (old / "shop/prices").mkdir(parents=True)
    (old / "shop/__init__.py").touch()
    (old / "shop/prices/fruit.py").write_text("APPLE = 1")
    syncs = SyncWatcher(monkeypatch)
    rename = Path.rename
    renamed = []

    def checked_rename(copy, target):
        if target.name in ("shop", "till.py"):
            assert all(map(syncs.is_synced, [copy, *copy.rglob("*")]))
            assert set(renamed) <= syncs.synced_names(new)
            renamed.append(target.name)
        return rename(copy, target)

    monkeypatch.setattr(Path, "rename", checked_rename)
    create_successor(new, old, machine="till:KeyValueStore", leaders=1, acceptors=1, clients=1)
    assert renamed == ["shop", "till.py"]
