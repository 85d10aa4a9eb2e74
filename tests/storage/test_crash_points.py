"""Synced data survives a kill or a power cut at any point."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from paxos_engine.roles.effects import Record
from paxos_engine.storage.datadir import DataDir
from paxos_engine.storage.device import Device
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.wal import DurableDisk, log_files
from tests.storage.logs import RECORDS, write
from tests.storage.powercut import CrashState, ProcessRun, every_crash_state

KEPT = RECORDS[2:6]
MORE = RECORDS[6:]


@contextmanager
def opened(path: Path, device: Device | None = None) -> Iterator[DurableDisk]:
    """Open A1's disk, and release it unsealed afterwards, as a kill does."""
    disk = DurableDisk(path, "cluster", "A1", device=device)
    try:
        yield disk
    finally:
        disk._release()


def process_run(act: Callable[[DurableDisk], None]) -> ProcessRun:
    """Return a run that opens the disk and calls `act` on it."""

    def run(path: Path, device: Device) -> None:
        with opened(path, device) as disk:
            act(disk)

    return run


def crash_states(tmp_path: Path, *acts: Callable[[DurableDisk], None]) -> Iterator[CrashState]:
    """Yield every crash state of runs that start from a log of `RECORDS`."""
    prepared = tmp_path / "prepared"
    prepared.mkdir()
    write(prepared, RECORDS[:5], RECORDS[5:])
    yield from every_crash_state(tmp_path, prepared, *[process_run(act) for act in acts])


def recover(state: CrashState) -> tuple[list[Record], int]:
    """Return the records and the mark that the next start finds."""
    with opened(state.path) as disk:
        assert len(log_files(state.path)) == 1
        assert not list(state.path.glob("*.new"))
        return disk.records(), disk.mark


def do_nothing(disk: DurableDisk) -> None:
    """Leave the opened disk unchanged."""


def append_more(disk: DurableDisk) -> None:
    """Write one more batch."""
    disk.append(MORE)
    disk.sync()


def replace(disk: DurableDisk) -> None:
    """Replace the log with a checkpoint."""
    disk.replace(KEPT)


def test_opening_a_log_changes_nothing_in_it(tmp_path: Path) -> None:
    for state in crash_states(tmp_path, do_nothing):
        assert recover(state) == (RECORDS, len(RECORDS)), state.description


def test_a_batch_is_there_as_a_whole_once_its_sync_has_returned_and_not_in_part_before(
    tmp_path: Path,
) -> None:
    before = (RECORDS, len(RECORDS))
    after = (RECORDS + MORE, len(RECORDS + MORE))
    seen = []
    for state in crash_states(tmp_path, append_more):
        seen.append(recover(state))
        assert seen[-1] in ([after] if state.finished[0] else [before, after]), state.description
    assert before in seen


def test_a_replacement_is_there_as_a_whole_or_the_log_before_it(tmp_path: Path) -> None:
    before = (RECORDS, len(RECORDS))
    after = (KEPT, len(RECORDS))
    seen = []
    for state in crash_states(tmp_path, replace):
        seen.append(recover(state))
        assert seen[-1] in ([after] if state.finished[0] else [before, after]), state.description
    assert before in seen


@pytest.mark.slow
def test_a_replacement_that_was_killed_outlives_a_power_cut_at_the_next_start(
    tmp_path: Path,
) -> None:
    for state in crash_states(tmp_path, replace, do_nothing):
        records, mark = recover(state)
        assert records in (RECORDS, KEPT), state.description
        assert mark == len(RECORDS)


@pytest.mark.slow
def test_records_synced_after_a_complete_or_interrupted_replacement_survive(tmp_path: Path) -> None:
    for state in crash_states(tmp_path, replace, append_more):
        records, mark = recover(state)
        if state.finished[1]:
            assert records in (RECORDS + MORE, KEPT + MORE), state.description
            assert mark == len(RECORDS + MORE)


def test_a_wiped_log_never_comes_back_once_the_wipe_has_returned(tmp_path: Path) -> None:
    lost = 0
    for state in crash_states(tmp_path, DurableDisk.wipe):
        if not state.finished[0] and log_files(state.path):
            assert recover(state) == (RECORDS, len(RECORDS)), state.description
            continue
        lost += 1
        with pytest.raises(StorageError, match="holds no log"), opened(state.path):
            pass
    assert lost


def test_a_clean_stop_that_is_cut_short_loses_nothing(tmp_path: Path) -> None:
    for state in crash_states(tmp_path, DurableDisk.close):
        assert recover(state) == (RECORDS, len(RECORDS)), state.description
        with opened(state.path) as disk:
            assert not disk.notice


def make(path: Path, device: Device) -> None:
    """Make the data directory of a small cluster."""
    data = DataDir(path / "new" / "data", ["L1"], ["A1"], device=device)
    for disk in data.disks.values():
        assert isinstance(disk, DurableDisk)
        disk._release()
    data.disks.clear()
    data.close()


def use(path: Path, device: Device) -> None:
    """Open or create the data directory, and write a batch to every node's disk."""
    data = DataDir(path / "new" / "data", ["L1"], ["A1"], device=device)
    try:
        for disk in data.disks.values():
            disk.append(MORE)
            disk.sync()
    finally:
        for disk in data.disks.values():
            assert isinstance(disk, DurableDisk)
            disk._release()
        data.disks.clear()
        data.close()


@pytest.mark.slow
def test_a_cluster_whose_making_was_cut_short_can_be_made(tmp_path: Path) -> None:
    for state in every_crash_state(tmp_path, None, make):
        state.path.mkdir(exist_ok=True)
        data = DataDir(state.path / "new" / "data", ["L1"], ["A1"])
        assert not data.broken, state.description
        assert {disk.mark for disk in data.disks.values()} == {0}
        data.close()


def test_a_new_clusters_records_survive_with_all_parent_directories(
    tmp_path: Path,
) -> None:
    for state in every_crash_state(tmp_path, None, use):
        if state.finished[0]:
            data = DataDir(state.path / "new" / "data", ["L1"], ["A1"])
            assert [disk.records() for disk in data.disks.values()] == [MORE, MORE], (
                state.description
            )
            data.close()
