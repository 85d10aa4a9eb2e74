"""A data directory identifies its cluster, never destroys data, and tolerates a broken node."""

import dataclasses
import errno
import fcntl
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from paxos_engine.roles.effects import RoundRecord
from paxos_engine.storage.datadir import DataDir
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import EMPTY_NOTE, DamagedLog, InUse, StorageError
from paxos_engine.storage.manifest import read_manifest, write_manifest
from paxos_engine.storage.wal_format import read_header
from tests.storage.data_dirs import open_dir
from tests.storage.devices import FullDevice

NODES = ["L1", "A1", "A2", "A3"]


def test_a_data_directory_knows_its_cluster(path: Path) -> None:
    with pytest.raises(StorageError, match="another size: start it with --leaders 1 --acceptors 3"):
        DataDir(path, ["L1"], ["A1"])
    (path / "cluster.json").unlink()
    with pytest.raises(StorageError, match=r"cluster\.json is missing"):
        open_dir(path)


@pytest.mark.slow
def test_no_flipped_bit_in_cluster_json_costs_any_node_its_data(path: Path) -> None:
    file = path / "cluster.json"
    clean = file.read_bytes()
    logs = {node: (path / node / "log-00000001").read_bytes() for node in NODES}
    for offset in range(len(clean)):
        for bit in range(8):
            data = bytearray(clean)
            data[offset] ^= 1 << bit
            file.write_bytes(data)
            with pytest.raises(StorageError, match=r"cluster\.json") as refusal:
                open_dir(path)
            assert "\n" not in str(refusal.value)
    for node, log in logs.items():
        assert (path / node / "log-00000001").read_bytes() == log


@pytest.mark.parametrize("text", [b"", b"[]", b"{}", b'{"format": 1}', b"\xff", b"[" * 100_000])
def test_a_cluster_json_that_says_nothing_is_a_clear_error(path: Path, text: bytes) -> None:
    (path / "cluster.json").write_bytes(text)
    with pytest.raises(DamagedLog, match="is damaged"):
        open_dir(path)


def test_a_cluster_json_of_a_later_program_is_a_clear_error(path: Path) -> None:
    fields = json.loads((path / "cluster.json").read_text())
    (path / "cluster.json").write_text(json.dumps({**fields, "format": 4}))
    with pytest.raises(StorageError, match=r"format 4.*use the later program"):
        open_dir(path)


def mark_as_creating(path: Path) -> None:
    """Reset the state in cluster.json to "creating"."""
    known = read_manifest(path)
    assert known is not None
    write_manifest(path, dataclasses.replace(known, state="creating"), SystemDevice())


def test_a_cluster_that_was_only_being_made_is_made_anew(tmp_path: Path) -> None:
    open_dir(tmp_path).close()
    for node in NODES:  # as they are before anything is written or sealed
        log = tmp_path / node / "log-00000001"
        log.write_bytes(log.read_bytes()[: read_header(log.read_bytes(), "")[1]] + bytes(100))
    (tmp_path / "A2" / "log-00000001").unlink()
    (tmp_path / "A2" / "log-00000001.new").write_bytes(b"half")
    mark_as_creating(tmp_path)
    again = open_dir(tmp_path)
    assert not again.broken
    assert {disk.mark for disk in again.disks.values()} == {0}
    again.close()


def test_a_directory_with_records_is_never_recreated(path: Path) -> None:
    mark_as_creating(path)
    with pytest.raises(StorageError, match="holds records"):
        open_dir(path)
    assert (path / "A1" / "log-00000001").exists()


def test_a_directory_with_other_things_in_it_is_left_alone(tmp_path: Path) -> None:
    for name in ("thesis.txt", "A1/thesis.txt"):
        where = tmp_path / name.replace("/", "-")
        file = where / name
        file.parent.mkdir(parents=True)
        file.write_text("years of work")
        with pytest.raises(StorageError, match=r"thesis\.txt and no cluster"):
            open_dir(where)
        assert file.read_text() == "years of work"


def test_a_second_process_on_a_directory_is_a_clear_error(path: Path) -> None:
    holder = subprocess.Popen(
        [sys.executable, "-c", HOLDER, str(path)],
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
    )  # fmt: skip
    with holder:
        assert holder.stdout is not None
        assert holder.stdout.readline() == "open\n"
        with pytest.raises(InUse, match="in use by another cluster: stop that one"):
            open_dir(path)
    open_dir(path).close()


HOLDER = """
import sys
from pathlib import Path
from paxos_engine.storage.datadir import DataDir
data = DataDir(Path(sys.argv[1]), ["L1"], ["A1", "A2", "A3"])
print("open", flush=True)
sys.stdin.read()
data.close()
"""


def flip_bit(directory: Path) -> str:
    """Flip a bit in a record in the middle of the log."""
    log = directory / "log-00000001"
    data = bytearray(log.read_bytes())
    data[data.index(b"\xa5PXR") + 45] ^= 1
    log.write_bytes(data)
    return r"log-00000001 is damaged at offset \d+"


def remove_directory(directory: Path) -> str:
    """Remove the directory."""
    shutil.rmtree(directory)
    return "A1 is missing.*--allow-empty-disk"


def remove_log(directory: Path) -> str:
    """Remove the log."""
    (directory / "log-00000001").unlink()
    return "holds no log.*so it does neither"


def copy_foreign_log(directory: Path) -> str:
    """Replace the log with that of another node."""
    shutil.copy(directory.parent / "A2" / "log-00000001", directory)
    return "belongs to A2"


def make_unreadable(directory: Path) -> str:
    """Replace the log file with a directory."""
    (directory / "log-00000001").unlink()
    (directory / "log-00000001").mkdir()
    return "A1 cannot be used: Is a directory"


@pytest.mark.parametrize(
    "harm", [flip_bit, remove_directory, remove_log, copy_foreign_log, make_unreadable]
)
def test_a_node_that_cannot_be_used_is_broken_and_the_others_go_on(
    path: Path, harm: Callable[[Path], str]
) -> None:
    words = harm(path / "A1")
    data = open_dir(path)
    assert list(data.broken) == ["A1"]
    assert re.search(words, data.broken["A1"])
    assert "\n" not in data.broken["A1"]
    with pytest.raises(StorageError, match=words):
        data.disks["A1"].records()
    assert data.disks["A2"].records() == [RoundRecord(5)]
    data.close()


def test_with_less_than_a_quorum_or_no_leader_every_reason_is_named(path: Path) -> None:
    for nodes in (["A1", "A3"], ["L1"]):
        for node in nodes:
            (path / node).rename(path / f"{node}-away")
        words = ".*".join(f"{node} is missing" for node in nodes)
        with pytest.raises(StorageError, match=rf"can be used, and 2 and 1 are needed: .*{words}"):
            open_dir(path)
        for node in nodes:
            (path / f"{node}-away").rename(path / node)


@pytest.mark.parametrize("harm", [remove_directory, remove_log])
def test_an_empty_disk_that_is_allowed_is_noted_as_unsafe(
    path: Path, harm: Callable[[Path], str]
) -> None:
    harm(path / "A1")
    data = open_dir(path, allow_empty=True)
    assert not data.broken
    assert [data.note(node) for node in NODES] == ["", EMPTY_NOTE, "", ""]
    data.close()


def test_the_flag_for_empty_disks_allows_no_damaged_one(path: Path) -> None:
    flip_bit(path / "A1")
    data = open_dir(path, allow_empty=True)
    assert list(data.broken) == ["A1"]
    data.close()


@pytest.mark.slow
def test_a_cluster_that_found_no_room_can_be_made_once_there_is_some(tmp_path: Path) -> None:
    for free_bytes in range(0, 720, 30):
        path = tmp_path / str(free_bytes)
        with pytest.raises(StorageError, match=f"{path} cannot be used: No space left on device"):
            DataDir(path, ["L1"], ["A1", "A2", "A3"], device=FullDevice(free_bytes))
        data = open_dir(path)
        assert not data.broken
        assert {disk.held for disk in data.disks.values()} == {0}
        data.close()


@pytest.mark.parametrize("folder", ["", "A1"])
def test_a_fresh_volume_may_hold_the_files_of_its_system(tmp_path: Path, folder: str) -> None:
    (tmp_path / folder / "lost+found").mkdir(parents=True)
    for name in (".DS_Store", "desktop.ini", "._lock", "lost+found/log-00000001"):
        (tmp_path / folder / name).write_text("x")
    for _ in range(2):
        data = open_dir(tmp_path)
        data.close()
        assert not data.broken


@pytest.mark.parametrize("code", [errno.ENOLCK, errno.ENOSYS, errno.EOPNOTSUPP, errno.EIO])
def test_a_lock_that_fails_is_not_blamed_on_another_cluster(path, monkeypatch, code):
    def fail(descriptor, operation):
        raise OSError(code, os.strerror(code))

    monkeypatch.setattr(fcntl, "flock", fail)
    with pytest.raises(StorageError, match=f"cannot be locked .{os.strerror(code)}") as refusal:
        open_dir(path)
    assert not isinstance(refusal.value, InUse)
