"""A node whose log is below its high-water mark reports it, and neither votes nor leads."""

import shutil
from pathlib import Path

import pytest

from paxos_engine.roles.effects import RoundRecord
from paxos_engine.storage.datadir import DataDir
from paxos_engine.storage.high_water import NAME, HighWaterMarks


def open_dir(path: Path, **more: bool) -> DataDir:
    return DataDir(path, ["L1", "L2"], ["A1", "A2", "A3"], **more)  # type: ignore[arg-type]


def write(path: Path, *nodes: str) -> None:
    """Have nodes write two records, each with a sync of its own."""
    data = open_dir(path)
    for node in nodes:
        for number in (1, 2):
            data.disks[node].append([RoundRecord(number)])
            data.disks[node].sync()
    data.close()


def log_of(path: Path, node: str) -> Path:
    (file,) = (path / node).glob("log-*")
    return file


@pytest.mark.parametrize("node", ["A1", "L1"])
def test_an_older_copy_of_a_log_neither_votes_nor_leads(tmp_path: Path, node: str) -> None:
    path = tmp_path / "data"
    write(path, node, "A2")
    copy = shutil.copy(log_of(path, node), tmp_path)
    write(path, node, "A2")
    newest = shutil.copy(log_of(path, node), tmp_path / "newest")
    shutil.copy(copy, log_of(path, node))
    data = open_dir(path)
    assert [*data.broken] == [node]
    assert f"holds 2 records of {node}, and 4 were on disk" in data.broken[node]
    assert data.disks["A2"].mark == 4
    data.close()
    shutil.copy(newest, log_of(path, node))
    data = open_dir(path)
    assert not data.broken, "the newest log is as good as ever"
    data.close()


def test_a_directory_of_an_earlier_version_is_trusted_once(tmp_path: Path) -> None:
    path = tmp_path / "data"
    write(path, "A1")
    (path / NAME).unlink()
    data = open_dir(path)
    assert not data.broken
    data.close()
    assert HighWaterMarks(path, ["L1", "L2", "A1", "A2", "A3"]).get("A1") == 2


def test_a_whole_directory_that_is_put_back_is_as_it_was(tmp_path: Path) -> None:
    path = tmp_path / "data"
    write(path, "A1", "L1")
    shutil.copytree(path, tmp_path / "copy")
    write(path, "A1", "L1")
    data = open_dir(tmp_path / "copy")
    assert not data.broken
    data.close()


@pytest.mark.slow
def test_a_damaged_high_water_mark_is_ignored(tmp_path: Path) -> None:
    path = tmp_path / "data"
    write(path, "A1", "A2")
    intact = (path / NAME).read_bytes()
    for offset in range(len(intact)):
        data = bytearray(intact)
        data[offset] ^= 4
        (path / NAME).write_bytes(data)
        opened = open_dir(path)
        assert not opened.broken, offset
        opened.close()
