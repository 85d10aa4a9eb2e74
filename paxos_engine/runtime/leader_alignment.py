"""Gives stopped leaders the same snapshot, before they apply their logs with new results.

Each takes its snapshots at instances of its own. Otherwise one would keep the old effects of a
command, in its snapshot, while another applies that command again.
"""

import contextlib
from collections.abc import Iterable
from typing import Final, NamedTuple

from paxos_engine.roles.effects import (
    ChosenRecord,
    CompactedRecord,
    Record,
    RoundRecord,
    SnapshotRecord,
)
from paxos_engine.storage.disk import Disk, StorageError

_HISTORY: Final = (SnapshotRecord, ChosenRecord, CompactedRecord)


class _StoredLeader(NamedTuple):
    """A leader's disk, and what it holds."""

    disk: Disk
    records: list[Record]

    @property
    def snapshot(self) -> tuple[int, str, str]:
        """The instance, the state hash and the last old hash from which it starts."""
        snapshots = [record.snapshot for record in self.records if type(record) is SnapshotRecord]
        return max(((it.applied, it.state, it.old_hash) for it in snapshots), default=(0, "", ""))

    @property
    def last_round(self) -> int:
        return max((it.round for it in self.records if type(it) is RoundRecord), default=0)

    def reaches(self, instance: int) -> bool:
        """Return whether it has the whole history up to `instance`."""
        base, *_ = self.snapshot
        chosen = {record.instance for record in self.records if type(record) is ChosenRecord}
        return chosen.issuperset(range(base + 1, instance + 1))


def align_leaders(disks: Iterable[Disk]) -> None:
    """Give all leaders the snapshot of the last primary, whose state has given the answers.

    If that one lacks history which another's snapshot covers, the primary before it counts, and
    so on. `disks` are in the order of rank. One that cannot be read is left to its node's start.

    Raises:
        StorageError: a disk cannot be written.
    """
    leaders = []
    for disk in disks:
        with contextlib.suppress(StorageError):
            if disk.mark and not disk.refusal:
                leaders.append(_StoredLeader(disk, disk.records()))
    if not leaders:
        return
    newest, *_ = max(leader.snapshot for leader in leaders)
    complete = [leader for leader in reversed(leaders) if leader.reaches(newest)]
    source = max(complete, key=lambda leader: leader.last_round)
    history = [record for record in source.records if isinstance(record, _HISTORY)]
    for leader in leaders:
        if leader.snapshot != source.snapshot:
            own = [record for record in leader.records if not isinstance(record, _HISTORY)]
            chosen = [record for record in leader.records if type(record) is ChosenRecord]
            leader.disk.replace([*own, *history, *chosen])
