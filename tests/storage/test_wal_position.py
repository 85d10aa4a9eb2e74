"""Where a log goes on, and what it reports, after syncs, restarts and wipes."""

import os
from contextlib import closing
from pathlib import Path

import pytest

from paxos_engine.roles.effects import ChosenRecord, SnapshotRecord
from paxos_engine.roles.history.snapshot import PIECE_BYTES, Snapshot
from paxos_engine.roles.values import Command
from paxos_engine.storage.device import SystemDevice, write_atomically
from paxos_engine.storage.disk import DamagedLog, DiskFailure
from paxos_engine.storage.high_water import HighWaterMarks
from paxos_engine.storage.record_codec import pack
from paxos_engine.storage.wal import DurableDisk, log_files
from paxos_engine.storage.wal_format import pack_batch
from tests.storage.logs import RECORDS, N, open_disk, write


def test_every_sync_and_renewal_reports_the_mark_of_all_records_so_far(tmp_path: Path) -> None:
    marks: list[int] = []
    with closing(open_disk(tmp_path, on_synced=marks.append)) as disk:
        for batch in (RECORDS[:2], RECORDS[2:5]):
            disk.append(batch)
            disk.sync()
        assert disk.held == 5
        assert disk.bytes == len(log_files(tmp_path)[0].read_bytes().rstrip(b"\0"))
        disk.wipe()
        disk.renew(RECORDS[:1])
        assert (marks, disk.held, disk.wiped) == ([2, 5, 6], 1, False)


def test_a_blank_disk_takes_nothing_until_it_is_renewed_above_its_mark(tmp_path: Path) -> None:
    with closing(DurableDisk(tmp_path, "cluster", "A1", blank_at=9)) as disk:
        assert disk.wiped
        disk.append(RECORDS[:1])
        with pytest.raises(DiskFailure, match="was wiped"):
            disk.sync()
        disk.power_cut()
        disk.renew(RECORDS[:1])
        assert disk.mark == 10


def test_the_seal_of_an_earlier_stop_is_not_counted_as_a_record(tmp_path: Path) -> None:
    open_disk(tmp_path).close()
    write(tmp_path, RECORDS[:2])
    for _ in range(2):
        with closing(open_disk(tmp_path)) as disk:
            assert (disk.mark, disk.held, disk.records()) == (2, 2, RECORDS[:2])


def test_the_rest_of_a_torn_batch_does_not_stay_behind_a_shorter_one(tmp_path: Path) -> None:
    open_disk(tmp_path).close()
    file = write(tmp_path, RECORDS)
    file.write_bytes(file.read_bytes().rstrip(b"\0")[:-1])
    write(tmp_path, RECORDS[:1])
    with closing(open_disk(tmp_path)) as disk:
        assert (disk.records(), disk.notice) == (RECORDS[:1], "")


def test_records_that_are_larger_than_a_piece_come_back_as_they_were(tmp_path: Path) -> None:
    large = bytes(range(256)) * (PIECE_BYTES // 256 + 1)
    write(tmp_path, [ChosenRecord(1, N, Command("C1", 1, large))])
    write(tmp_path, [SnapshotRecord(Snapshot(3, "00" * 8, large))])
    with closing(open_disk(tmp_path)) as disk:
        chosen, snapshot = disk.records()
    assert chosen == ChosenRecord(1, N, Command("C1", 1, large))
    assert b"".join(snapshot.snapshot.body) == large


def test_short_writes_continue_where_they_ended_and_leave_nothing_of_an_old_attempt(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    pwrite = os.pwrite
    monkeypatch.setattr(os, "pwrite", lambda file, data, offset: pwrite(file, data[:2], offset))
    (tmp_path / "file.new").write_bytes(b"a longer text from before a crash")
    write_atomically(tmp_path / "file", b"abcdefg", SystemDevice())
    assert (tmp_path / "file").read_bytes() == b"abcdefg"


def test_a_high_water_mark_is_reset_for_one_node_and_synced_at_the_end(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: list[int] = []
    marks = HighWaterMarks(tmp_path, ["A1", "A2"])
    for node in ("A1", "A2"):
        marks.update(node, 5)
    marks.reset("A2")
    assert (marks.get("A1"), marks.get("A2")) == (5, 0)
    monkeypatch.setattr(os, "fsync", synced.append)
    marks.close()
    marks.close()
    assert len(synced) == 1


def test_a_wipe_leaves_no_log_and_no_pending_record_and_takes_no_more(tmp_path: Path) -> None:
    with closing(open_disk(tmp_path)) as disk:
        (tmp_path / "log-00000000").touch()
        disk.append(RECORDS[:1])
        disk.wipe()
        assert (log_files(tmp_path), disk.sync()) == ([], 0)
        disk.append(RECORDS[:1])
        with pytest.raises(DiskFailure, match="was wiped"):
            disk.sync()


def test_a_clean_stop_syncs_what_is_pending(tmp_path: Path) -> None:
    with closing(open_disk(tmp_path)) as disk:
        assert (disk.accepts_loss, disk.notice) == (False, "")
        disk.append(RECORDS[:2])
    with closing(open_disk(tmp_path)) as disk:
        assert disk.records() == RECORDS[:2]


def test_a_compaction_syncs_the_pending_records_first(tmp_path):
    with closing(open_disk(tmp_path)) as disk:
        disk.append(RECORDS)
        disk.replace(RECORDS[-1:])
        assert (disk.mark, disk.records()) == (len(RECORDS), RECORDS[-1:])


def test_records_that_someone_else_has_appended_are_damage(tmp_path: Path) -> None:
    with closing(open_disk(tmp_path)) as disk:
        (file,) = log_files(tmp_path)
        file.write_bytes(file.read_bytes() + pack_batch([pack(RECORDS[0])], 0, 1))
        with pytest.raises(DamagedLog, match="has changed while it was in use"):
            disk.records()


def test_the_name_of_an_empty_log_is_durable_before_its_predecessor_goes(tmp_path: Path) -> None:
    calls: list[str] = []

    class Watched(SystemDevice):
        def sync_directory(self, path: Path) -> None:
            calls.append("sync")

        def unlink(self, path: Path) -> None:
            calls.append(path.name)

    write(tmp_path)
    (tmp_path / "log-00000000").touch()  # as if killed in a replacement, right after the rename
    open_disk(tmp_path, device=Watched()).close()
    assert calls == ["sync", "log-00000000"]
