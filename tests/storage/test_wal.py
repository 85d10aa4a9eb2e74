"""The WAL: recovery after a clean stop, a torn write, bit rot or a disk error."""

import errno
import os
from pathlib import Path

import pytest

from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import DamagedLog, DiskFailure, StorageError
from paxos_engine.storage.wal import DurableDisk, log_files
from paxos_engine.storage.wal_format import FORMAT_VERSION
from tests.storage.logs import RECORDS, open_disk, write


def put(file: Path, data: bytes) -> None:
    """Write `data` to `file` and delete the other logs, since each start creates a new one."""
    for other in file.parent.glob("log-*"):
        other.unlink()
    file.write_bytes(data)


def damage(file: Path, offset: int, flip: int = 1) -> None:
    """Flip bits of one byte."""
    data = bytearray(file.read_bytes())
    data[offset] ^= flip
    file.write_bytes(data)


def test_every_kind_of_record_comes_back_as_it_was(tmp_path: Path) -> None:
    write(tmp_path, RECORDS[:3], RECORDS[3:])
    disk = open_disk(tmp_path)
    assert disk.records() == RECORDS
    assert disk.mark == len(RECORDS)
    disk.close()


def test_a_clean_stop_seals_the_log_and_the_next_start_goes_on_behind_it(tmp_path: Path) -> None:
    for record in RECORDS[:3]:
        disk = open_disk(tmp_path)
        disk.append([record])
        disk.sync()
        disk.close()
    disk = open_disk(tmp_path)
    assert disk.records() == RECORDS[:3]
    assert not disk.notice
    disk.close()


def test_a_power_cut_loses_only_unsynced_records(tmp_path: Path) -> None:
    disk = open_disk(tmp_path)
    disk.append(RECORDS[:2])
    disk.sync()
    disk.append(RECORDS[2:4])
    disk.power_cut()
    disk.sync()
    assert disk.records() == RECORDS[:2]
    disk.close()


def test_a_batch_cut_short_anywhere_is_a_torn_tail_dropped_and_said(tmp_path: Path) -> None:
    (tmp_path / "first").mkdir()
    good = len(write(tmp_path / "first", RECORDS[:2]).read_bytes().rstrip(b"\0"))
    file = write(tmp_path, RECORDS[:2], RECORDS[2:5])
    intact = file.read_bytes().rstrip(b"\0")
    for end in range(good + 1, len(intact)):
        for reserved in (b"", b"\0" * 500):
            put(file, intact[:end] + reserved)
            disk = open_disk(tmp_path)
            assert disk.records() == RECORDS[:2], end
            assert "torn tail" in disk.notice
            assert str(file) in disk.notice
            disk._release()


def test_any_flipped_bit_in_a_batch_that_others_follow_is_rot_and_refuses_to_vote(
    tmp_path: Path,
) -> None:
    file = write(tmp_path, RECORDS[:2], RECORDS[2:4], RECORDS[4:])
    clean = file.read_bytes()
    last = clean.rindex(b"\xa5PXR", 0, clean.rindex(b"\x09\xe5"))
    for offset in range(last):
        for bit in (1, 128):
            file.write_bytes(clean)
            damage(file, offset, bit)
            with pytest.raises(StorageError) as refusal:
                open_disk(tmp_path)
            assert str(file) in str(refusal.value)
            assert "\n" not in str(refusal.value)


def test_a_flipped_bit_in_the_last_batch_is_refused_unless_its_loss_is_accepted(
    tmp_path: Path,
) -> None:
    file = write(tmp_path, RECORDS[:2], RECORDS[2:4])
    clean = file.read_bytes()
    end = len(clean.rstrip(b"\0"))
    start = [at for at in range(end) if clean.startswith(b"\xa5PXR", at)][2]
    for offset in range(start, end):
        put(file, clean)
        damage(file, offset)
        with pytest.raises(DamagedLog, match=r"offset \d+.*--accept-damaged-tail"):
            open_disk(tmp_path)
        disk = open_disk(tmp_path, accept_damaged_tail=True)
        assert disk.records() == RECORDS[:2]
        assert disk.notice.startswith("UNSAFE")
        assert "may have left" in disk.notice
        disk._release()


def test_a_flipped_bit_in_what_is_only_reserved_costs_nothing(tmp_path: Path) -> None:
    file = write(tmp_path, RECORDS[:2], RECORDS[2:4])
    clean = file.read_bytes()
    end = len(clean.rstrip(b"\0"))
    assert len(clean) > end + 1_000, "the file grows ahead"
    for offset in (end, end + 1, end + 500, len(clean) - 1):
        put(file, clean)
        damage(file, offset, 16)
        disk = open_disk(tmp_path)
        assert disk.records() == RECORDS[:4]
        assert disk.notice == ""
        disk._release()


def test_a_start_after_a_crash_writes_what_it_read_into_a_new_file(tmp_path: Path) -> None:
    """A sync that failed leaves pages that look clean, and may never have reached the device."""
    file = write(tmp_path, RECORDS[:2], RECORDS[2:4])
    disk = open_disk(tmp_path)
    assert disk.records() == RECORDS[:4]
    assert disk.mark == 4
    disk.append(RECORDS[4:])
    disk.sync()
    disk.close()
    assert not file.exists()
    (sealed,) = tmp_path.glob("log-*")
    again = open_disk(tmp_path)
    assert (again.records(), again.mark) == (RECORDS, len(RECORDS))
    assert sealed.exists(), "after a clean stop everything is known to be on the device"
    again.close()


def test_after_a_clean_stop_no_flag_accepts_the_loss_of_the_last_records(tmp_path: Path) -> None:
    disk = open_disk(tmp_path)
    (file,) = tmp_path.glob("log-*")
    disk.append(RECORDS[2:4])
    disk.sync()
    first = file.read_bytes().rindex(b"\xa5PXR")
    last = disk._end
    disk.close()
    clean = file.read_bytes()
    for offset in range(first, last):  # the seal stands behind them, and is of a later batch
        file.write_bytes(clean)
        damage(file, offset)
        with pytest.raises(DamagedLog):
            open_disk(tmp_path, accept_damaged_tail=True)


def test_a_checkpoint_that_is_not_whole_is_refused_wherever_it_ends_and_under_any_flag(
    tmp_path: Path,
) -> None:
    disk = open_disk(tmp_path)
    disk.append(RECORDS)
    disk.sync()
    disk.replace(RECORDS[:4])
    disk._release()
    file = next(tmp_path.glob("log-*"))
    clean = file.read_bytes()
    for end in range(clean.index(b"\xa5PXR"), len(clean)):  # cut behind the header, and later
        file.write_bytes(clean[:end])
        for accept in (False, True):
            with pytest.raises(DamagedLog, match=rf"{file}.*offset \d+"):
                open_disk(tmp_path, accept_damaged_tail=accept)
        file.write_bytes(clean)
        damage(file, end)
        with pytest.raises(DamagedLog):
            open_disk(tmp_path, accept_damaged_tail=True)


def test_a_checkpoint_stands_for_everything_before_and_the_mark_goes_on(tmp_path: Path) -> None:
    disk = open_disk(tmp_path)
    disk.append(RECORDS[:5])
    disk.sync()
    disk.replace(RECORDS[2:3])
    disk.append(RECORDS[5:6])
    disk.sync()
    assert [path.name for path in tmp_path.glob("log-*")] == ["log-00000002"]
    disk._release()
    again = open_disk(tmp_path)
    assert again.records() == [RECORDS[2], RECORDS[5]]
    assert again.mark == 6
    again.close()


def test_a_replacement_that_was_cut_short_changes_nothing(tmp_path: Path) -> None:
    write(tmp_path, RECORDS[:5])
    (tmp_path / "log-00000002.new").write_bytes(b"half")
    disk = open_disk(tmp_path)
    assert disk.records() == RECORDS[:5]
    assert not list(tmp_path.glob("*.new"))
    disk.close()


def test_a_copy_beside_the_log_is_never_taken_for_the_log(tmp_path: Path) -> None:
    file = write(tmp_path, RECORDS[:5])
    copies = [
        tmp_path / name for name in ("log-00000001.bak", "log-00000002~", "log-9", "log-x.new")
    ]
    for copy in copies:
        copy.write_bytes(file.read_bytes()[:100])
    disk = open_disk(tmp_path)
    disk.append(RECORDS[5:])
    disk.sync()
    assert disk.records() == RECORDS
    disk.wipe()
    disk.close()
    assert not file.exists()
    assert all(copy.exists() for copy in copies)


def test_a_log_that_loses_its_end_under_us_is_damaged_and_no_shorter_history(
    tmp_path: Path,
) -> None:
    disk = open_disk(tmp_path)
    (file,) = tmp_path.glob("log-*")
    disk.append(RECORDS[:2])
    disk.sync()
    good = disk._end
    disk.append(RECORDS[2:5])
    disk.sync()
    os.truncate(file, good)
    with pytest.raises(DamagedLog, match="changed while it was in use"):
        disk.records()
    file.unlink()
    with pytest.raises(StorageError, match="cannot be read"):
        disk.records()
    disk.close()


def test_a_wiped_disk_that_begins_anew_is_empty_and_its_mark_goes_on(tmp_path: Path) -> None:
    disk = open_disk(tmp_path)
    disk.append(RECORDS[:3])
    disk.sync()
    disk.wipe()
    assert (disk.held, disk.wiped) == (0, True)
    disk.renew()
    disk.append(RECORDS[3:5])
    disk.sync()
    disk._release()
    again = open_disk(tmp_path)
    assert again.records() == RECORDS[3:5]
    assert (again.held, again.mark) == (2, 5)
    again.close()


class BrokenDevice(SystemDevice):
    """A device that fails from a given call on."""

    def __init__(self, call: str, code: int) -> None:
        self.call = call
        self.code = code
        self.on = False

    def write(self, descriptor: int, data: bytes, offset: int) -> None:
        if self.on and self.call == "write":
            super().write(descriptor, data[: len(data) // 2], offset)
            raise OSError(self.code, os.strerror(self.code))
        super().write(descriptor, data, offset)

    def sync(self, descriptor: int) -> None:
        if self.on and self.call == "sync":
            raise OSError(self.code, os.strerror(self.code))
        super().sync(descriptor)


def test_a_new_log_appears_with_its_first_records_or_not_at_all(tmp_path: Path) -> None:
    device = BrokenDevice("write", errno.ENOSPC)
    disk = open_disk(tmp_path, device=device)
    disk.wipe()
    device.on = True
    with pytest.raises(DiskFailure, match="No space left"):
        disk.renew(RECORDS[:2])
    assert log_files(tmp_path) == []
    device.on = False
    disk.renew(RECORDS[:2])
    disk.close()
    again = open_disk(tmp_path)
    assert (again.records(), again.mark) == (RECORDS[:2], 2)
    again.close()


@pytest.mark.parametrize(
    ("call", "code", "words"),
    [("write", errno.ENOSPC, "No space left"), ("sync", errno.EIO, "Input/output error")],
)
def test_after_a_failed_write_or_sync_the_log_is_never_written_again(
    tmp_path: Path, call: str, code: int, words: str
) -> None:
    device = BrokenDevice(call, code)
    disk = open_disk(tmp_path, device=device)
    disk.append(RECORDS[:2])
    disk.sync()
    device.on = True
    disk.append(RECORDS[2:4])
    with pytest.raises(DiskFailure, match=words):
        disk.sync()
    device.on = False
    with pytest.raises(DiskFailure, match=words):
        disk.sync()
    assert disk.records() == RECORDS[:2]
    disk.close()
    again = open_disk(tmp_path)
    assert again.records()[:2] == RECORDS[:2]
    again.close()


@pytest.mark.parametrize("call", ["write", "sync"])
def test_a_log_that_cannot_be_sealed_is_closed_and_reported(
    tmp_path: Path, call: str, caplog: pytest.LogCaptureFixture
) -> None:
    device = BrokenDevice(call, errno.EIO)
    before = len(os.listdir("/dev/fd"))
    disk = open_disk(tmp_path, device=device)
    disk.append(RECORDS[:2])
    disk.sync()
    device.on = True
    disk.close()
    disk.close()
    (record,) = caplog.records
    assert record.exc_info[1].__cause__.errno == errno.EIO
    assert len(os.listdir("/dev/fd")) == before
    again = open_disk(tmp_path)
    assert again.records() == RECORDS[:2]
    again.close()


def test_a_disk_that_is_full_half_way_in_a_replacement_keeps_the_old_log(tmp_path: Path) -> None:
    device = BrokenDevice("write", errno.ENOSPC)
    disk = open_disk(tmp_path, device=device)
    disk.append(RECORDS)
    disk.sync()
    device.on = True
    with pytest.raises(DiskFailure, match=r"replace failed on .*log-00000001: No space left"):
        disk.replace(RECORDS[:4])
    device.on = False
    disk.append(RECORDS[:1])
    with pytest.raises(DiskFailure, match="No space left"):
        disk.sync()
    assert disk.records() == RECORDS
    disk.close()
    assert (tmp_path / "log-00000002.new").exists()
    again = open_disk(tmp_path)
    assert again.records() == RECORDS
    assert not (tmp_path / "log-00000002.new").exists()
    again.close()


def test_a_directory_in_use_foreign_newer_or_emptied_is_a_clear_error(tmp_path: Path) -> None:
    write(tmp_path, RECORDS[:2])
    disk = open_disk(tmp_path)
    (file,) = tmp_path.glob("log-*")
    with pytest.raises(StorageError, match="in use by another cluster"):
        open_disk(tmp_path)
    disk._release()
    with pytest.raises(StorageError, match="belongs to A1 of cluster cluster"):
        DurableDisk(tmp_path, "cluster", "A2")
    data = bytearray(file.read_bytes())
    data[8] = FORMAT_VERSION + 1
    file.write_bytes(data)
    with pytest.raises(StorageError, match="format version"):
        open_disk(tmp_path)
    file.unlink()
    with pytest.raises(StorageError, match=r"holds no log.*--allow-empty-disk"):
        DurableDisk(tmp_path, "cluster", "A1")
