"""An open log notices when its next start would not find what it has synced."""

import errno
import os
import random
import shutil
from contextlib import closing
from itertools import chain, repeat
from pathlib import Path
from unittest import mock

import pytest

from paxos_engine.roles.effects import AcceptRecord
from paxos_engine.roles.values import Command
from paxos_engine.storage import block_checksums, wal
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import DiskFailure
from paxos_engine.storage.wal import DurableDisk, log_files
from tests.storage import tampering
from tests.storage.devices import imitate_windows_drive
from tests.storage.logs import RECORDS, N, open_disk


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(block_checksums, "BLOCK_BYTES", 256)
    monkeypatch.setattr(SystemDevice, "sync", lambda device, descriptor: None)
    (tmp_path / "A1").mkdir()
    return tmp_path / "A1"


@pytest.fixture
def disk(folder: Path):
    with closing(open_disk(folder)) as opened:
        opened.append(RECORDS)
        opened.sync()
        yield opened


def vote(disk: DurableDisk, size: int = 10) -> None:
    disk.append([AcceptRecord(N, 7, Command("C1", 1, "x" * size, 1, 7))])
    disk.sync()


def kind(disk: DurableDisk) -> str | None:
    fault = disk.verify()
    return fault and fault.kind


@pytest.mark.parametrize("tamper", tampering.LOSSES)
@pytest.mark.parametrize("later_votes", [0, 3])
def test_a_lost_log_is_found_and_never_written_again(disk, folder, tamper, later_votes) -> None:
    assert kind(disk) is None
    tamper(folder)
    for _ in range(later_votes):
        vote(disk)
    assert kind(disk) == "lost"
    with pytest.raises(DiskFailure, match="its log was"):
        vote(disk)


@pytest.mark.parametrize("seed", range(30))
def test_every_truncation_is_found_at_once_and_nothing_before_it(folder: Path, seed: int) -> None:
    rng = random.Random(seed)
    disk = open_disk(folder)
    for step in rng.choices(["vote", "verify", "compact", "reopen"], [12, 3, 1, 1], k=60):
        if step == "vote":
            vote(disk, rng.randrange(900))
        elif step == "compact":
            disk.replace(disk.records()[-20:])
        elif step == "reopen":
            disk.close()
            disk = open_disk(folder)
        else:
            assert kind(disk) is None
    with closing(disk):
        vote(disk)
        os.truncate(log_files(folder)[-1], rng.randrange(disk.bytes))
        for _ in range(rng.randrange(3)):
            vote(disk, 900)
        assert kind(disk) == "lost"


@pytest.mark.parametrize("offset", [0, 3000, 9000])
def test_damage_to_an_old_part_is_found_within_one_pass(disk, folder, offset: int) -> None:
    vote(disk, 10_000)
    assert [kind(disk) for _ in range(3)] == [None] * 3
    with log_files(folder)[-1].open("r+b") as file:
        file.seek(offset)
        file.write(b"?")
    assert [kind(disk) for _ in range(6)][-1] == "lost"


def test_a_long_write_is_read_in_parts_and_none_is_left_out(disk, folder, monkeypatch) -> None:
    monkeypatch.setattr(block_checksums, "MAX_RECENT_BLOCKS", 10)
    monkeypatch.setattr(block_checksums, "SCRUB_BLOCKS", 0)
    vote(disk, 10_000)
    with log_files(folder)[-1].open("r+b") as file:
        file.seek(6000)
        file.write(b"?")
    assert [kind(disk) for _ in range(3)] == [None, None, "lost"]


def test_a_renamed_log_is_sound_again_once_it_is_linked_back(disk, folder) -> None:
    renamed = tampering.rename(folder)
    assert kind(disk) == "absent"
    disk.replace(RECORDS[:1])  # is put off
    shutil.copytree(renamed, folder)
    assert kind(disk) == "displaced"
    shutil.rmtree(folder)
    folder.symlink_to(renamed)
    assert (kind(disk), disk.records()) == (None, RECORDS)
    disk.replace(RECORDS[:1])
    assert (kind(disk), disk.records()) == (None, RECORDS[:1])


def test_a_file_with_a_higher_number_hides_the_log(disk, folder) -> None:
    (folder / "log-00000009").touch()
    assert kind(disk) == "displaced"


class MovingDevice(SystemDevice):
    """Renames `folder` before one kind of call, and links it back once that has failed."""

    def __init__(self, folder: Path, call: str, *, links_back: bool = True) -> None:
        real = getattr(self, call)

        def move_and_call(*arguments):
            delattr(self, call)
            renamed = tampering.rename(folder)
            try:
                return real(*arguments)
            finally:
                if links_back:
                    folder.symlink_to(renamed)

        setattr(self, call, move_and_call)


@pytest.mark.parametrize("call", ["_open", "create", "rename", "unlink"])
def test_a_rename_at_any_step_of_a_compaction_does_no_harm(disk, folder, call: str) -> None:
    disk._device = MovingDevice(folder, call)
    disk.replace(RECORDS[:1])
    vote(disk)
    assert kind(disk) is None
    records = disk.records()
    disk.close()
    with closing(open_disk(folder)) as again:
        assert (again.mark, again.records()) == (len(RECORDS) + 1, records)


def test_a_folder_that_stays_away_after_a_compaction_is_awaited(disk, folder) -> None:
    disk._device = MovingDevice(folder, "unlink", links_back=False)
    disk.replace(RECORDS[:1])
    assert kind(disk) == "absent"


@pytest.mark.parametrize("available", range(4))
def test_descriptors_may_run_out_at_any_step_of_a_compaction(disk, folder, available: int) -> None:
    outcomes = chain(repeat(mock.DEFAULT, available), repeat(OSError(errno.EMFILE, "Too many")))
    with mock.patch("os.open", wraps=os.open, side_effect=outcomes):
        disk.replace(RECORDS[:1])
        vote(disk)
        assert kind(disk) is None
    assert disk.records()[:-1] == (RECORDS if available < 2 else RECORDS[:1])
    disk.replace(RECORDS[:2])
    disk.close()
    with closing(open_disk(folder)) as again:
        assert (again.mark, again.records()) == (len(RECORDS) + 1, RECORDS[:2])


def test_a_lack_of_descriptors_is_no_fault(disk, monkeypatch) -> None:
    def refuse(directory: Path) -> None:
        raise OSError(errno.EMFILE, "Too many open files")

    monkeypatch.setattr(wal, "log_files", refuse)
    assert kind(disk) is None


def test_a_relative_path_survives_a_rename_and_a_change_of_directory(folder, monkeypatch) -> None:
    (folder / "inner").mkdir()
    monkeypatch.chdir(folder)
    with closing(open_disk(Path("inner"))) as disk:
        renamed = tampering.rename(folder)
        assert kind(disk) is None
        renamed.rename(folder)
        monkeypatch.chdir(folder.parent)
        assert kind(disk) is None


def test_nothing_is_saved_beside_a_complete_copy(disk, folder) -> None:
    tampering.replace_with_copies(folder)
    assert disk.save_aside(RECORDS) is None
    vote(disk)
    assert disk.save_aside(RECORDS) == folder / "saved-10.log-00000002"


def test_a_log_on_a_windows_drive_is_sound_and_is_compacted(folder, monkeypatch) -> None:
    imitate_windows_drive(monkeypatch)
    with closing(open_disk(folder)) as disk:
        for kept in (RECORDS, RECORDS[:1]):
            vote(disk)
            disk.replace(kept)
            assert (kind(disk), disk.records()) == (None, kept)


@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_failed_reopening_is_repeated_but_takes_no_copy(folder, monkeypatch, is_replaced) -> None:
    imitate_windows_drive(monkeypatch)
    with monkeypatch.context() as failing:
        failing.setattr(DurableDisk, "_reopen", lambda disk: None)
        disk = open_disk(folder)
        assert kind(disk) == "unchecked"
    with closing(disk):
        if is_replaced:
            tampering.replace_with_copies(folder)
        assert kind(disk) == ("unchecked" if is_replaced else None)
