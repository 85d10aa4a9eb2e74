"""Before new results are accepted, the leaders get one snapshot, and lose no history by it."""

import pytest

from paxos_engine.roles.effects import ChosenRecord, RoundRecord, SnapshotRecord
from paxos_engine.runtime.leader_alignment import align_leaders
from paxos_engine.storage.memory import MemoryDisk
from tests.distributed.disks import LAST, learned


def disk_with(records):
    disk = MemoryDisk()
    disk.renew(records)
    return disk


@pytest.mark.parametrize(
    ("primary_has", "common_snapshot"), [(3, 4), (4, 2)], ids=["lacks history", "has it"]
)
def test_the_last_primary_gives_its_snapshot_only_if_no_history_is_lost(
    primary_has, common_snapshot
):
    follower = disk_with([RoundRecord(1), *learned(LAST, snapshot=4)])
    primary = disk_with([RoundRecord(2), *learned(primary_has, snapshot=2)])
    align_leaders([follower, primary])
    for disk in (follower, primary):
        snapshots = [it.snapshot.applied for it in disk.records() if type(it) is SnapshotRecord]
        assert snapshots == [common_snapshot]
    chosen = {it.instance for it in follower.records() if type(it) is ChosenRecord}
    assert chosen == set(range(common_snapshot + 1, LAST + 1))
