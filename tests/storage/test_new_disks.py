"""A data directory numbers its disks, and never takes a replaced or half-made one for a voter."""

import json
import shutil
from contextlib import closing
from pathlib import Path

import pytest

from paxos_engine.roles.effects import DisksRecord, RoundRecord
from paxos_engine.roles.new_disks.rejoin import first_record
from paxos_engine.storage.datadir import DataDir, disk_record
from paxos_engine.storage.device import Device
from paxos_engine.storage.disk import StorageError
from tests.storage.data_dirs import open_dir
from tests.storage.devices import FullDevice
from tests.storage.powercut import every_crash_state


def replace_disk(data: DataDir, node: str = "A1") -> int:
    number = data.reserve_number(node)
    disk = data.set_aside(node) if node in data.broken else data.disks[node]
    disk.wipe()
    disk.renew([first_record(node, number)])
    return number


def test_the_manifest_changes_only_once_a_disk_is_replaced(path: Path) -> None:
    before = (path / "cluster.json").read_bytes()
    with closing(open_dir(path)) as data:
        assert (path / "cluster.json").read_bytes() == before
        assert replace_disk(data) == 2
    with closing(open_dir(path)) as data:
        assert replace_disk(data) == 3
    fields = json.loads((path / "cluster.json").read_text())
    assert (json.loads(before)["disks"], fields["disks"]) == ({}, {"A1": 3})


def test_an_old_copy_of_a_replaced_disk_is_refused_and_removes_no_log(path: Path) -> None:
    old = (path / "A1" / "log-00000001").read_bytes()
    with closing(open_dir(path)) as data:
        replace_disk(data)
    (path / "A1" / "log-00000009").write_bytes(old)
    with closing(open_dir(path, allow_empty=True, accept_damaged_tail=True)) as data:
        assert "from disk 1 of A1, which disk 2 has replaced" in data.broken["A1"]
    (path / "A1" / "log-00000009").unlink()
    with closing(open_dir(path)) as data:
        assert data.disks["A1"].records() == [first_record("A1", 2)]


def test_a_damaged_log_is_moved_aside(path: Path) -> None:
    (path / "A1" / "log-00000001").write_bytes(b"damaged")
    with closing(open_dir(path)) as data:
        replace_disk(data)
    with closing(open_dir(path)) as data:
        assert not data.broken
    assert (path / "A1" / "before-disk-2.log-00000001").read_bytes() == b"damaged"


def test_a_waiting_disk_does_not_count_for_the_quorum_at_the_start(path: Path) -> None:
    with closing(open_dir(path)) as data:
        replace_disk(data)
    shutil.rmtree(path / "A2")
    with pytest.raises(StorageError, match=r"1 of 3 acceptors.*disk of A1 has not been admitted"):
        open_dir(path)


def test_an_allowed_empty_disk_keeps_the_number_of_the_lost_one(path: Path) -> None:
    with closing(open_dir(path)) as data:
        replace_disk(data)
    shutil.rmtree(path / "A1")
    for allow_empty in (True, False):
        with closing(open_dir(path, allow_empty=allow_empty)) as data:
            assert data.disks["A1"].records() == [DisksRecord((("A1", 2),), is_joining=False)]


def test_a_number_that_cannot_be_written_is_a_clear_error(path: Path) -> None:
    device = FullDevice(1 << 20)
    with closing(DataDir(path, ["L1"], ["A1", "A2", "A3"], device=device)) as data:
        device.room = 0
        with pytest.raises(StorageError, match=r"A1 cannot get a new disk.*No space"):
            data.reserve_number("A1")
        device.room = 1 << 20


@pytest.mark.parametrize("is_damaged", [False, True])
def test_no_crash_reuses_a_number_or_leaves_an_ordinary_empty_disk(
    tmp_path: Path, path: Path, is_damaged: bool
) -> None:
    if is_damaged:
        (path / "A1" / "log-00000001").write_bytes(b"damaged")

    def run(directory: Path, device: Device) -> None:
        calls = device.calls_left
        device.calls_left = 1_000
        data = DataDir(directory, ["L1"], ["A1", "A2", "A3"], device=device)
        device.calls_left = calls
        try:
            replace_disk(data)
        finally:  # as a kill does: without a seal
            for disk in data.disks.values():
                disk.refusal = "killed"
            data.close()

    (tmp_path / "work").mkdir()
    outcomes = set()
    for state in every_crash_state(tmp_path / "work", path, run):
        with closing(open_dir(state.path)) as data:
            records = None if data.broken else data.disks["A1"].records()
            assert records in (None, [RoundRecord(5)], [first_record("A1", 2)]), state.description
            is_new = disk_record(records or ()).is_joining
            assert is_new or not state.finished[0], state.description
            assert replace_disk(data) > (2 if is_new else 1), state.description
            outcomes.add((records is None, is_new))
    assert outcomes >= {(True, False), (False, True)}
