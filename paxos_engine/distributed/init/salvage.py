"""Recovers the history of a stopped cluster from its surviving disks, without changing them.

This is phase 1 with files in place of messages. No promise is needed, as no node runs again.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import reduce
from pathlib import Path

from paxos_engine.distributed.node_store import storage_errors
from paxos_engine.roles.disks import DiskTable, disk_of, merge_tables
from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    CompactedRecord,
    Record,
    RoundRecord,
    SnapshotRecord,
)
from paxos_engine.roles.log import ReplicatedLog
from paxos_engine.roles.machine import StateMachine
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.snapshot import Snapshot
from paxos_engine.roles.values import NOOP
from paxos_engine.storage.datadir import disk_record
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.record_codec import unpack
from paxos_engine.storage.wal import SEAL, log_files
from paxos_engine.storage.wal_format import read_log


@dataclass(frozen=True, slots=True)
class History:
    """Instances 1 to `last`: the newest snapshot, if any, and every entry after it."""

    snapshot: Snapshot | None
    entries: Sequence[ChosenRecord]
    last: int

    def leader_records(self) -> list[Record]:
        """Return the WAL of a leader that has learned this history."""
        used = RoundRecord(max((entry.number.round for entry in self.entries), default=0))
        snapshots = [SnapshotRecord(self.snapshot)] if self.snapshot else []
        return [used, *snapshots, *self.entries]

    def acceptor_records(self) -> list[Record]:
        """Return the WAL of an acceptor that votes only on later instances."""
        return [CompactedRecord(self.last)] if self.last else []

    def apply(self, machine: Callable[[], StateMachine]) -> ReplicatedLog:
        """Return the log after applying this history; StateMachineError if `machine` fails."""
        log = ReplicatedLog(machine)
        if self.snapshot and not log.install(self.snapshot) and log.restore_error:
            raise log.restore_error
        for entry in self.entries:
            log.learn(entry.instance, entry.number, entry.value)
        for _ in log.apply_ready():
            pass
        return log


@dataclass(frozen=True, slots=True)
class StoredWal:
    """The log file of one node. `mark` counts the records that were ever written to it."""

    path: Path
    records: list[Record]
    mark: int


def read_wal(directory: Path, cluster: str, node: str) -> StoredWal:
    """Return a node's log; StorageError if it is missing, foreign or damaged."""
    with storage_errors(directory):
        files = log_files(directory) if directory.is_dir() else []
        if not files:
            raise StorageError(f"{directory} holds no log")
        path = files[-1]
        contents = read_log(path.read_bytes(), str(path))
    header = contents.header
    if (header.cluster, header.node) != (cluster, node):
        raise StorageError(f"{path} belongs to {header.node} of cluster {header.cluster}")
    try:
        records = [unpack(body) for body in contents.bodies if body != SEAL]
    except ValueError as error:
        raise StorageError(f"{path}: {error}") from error
    return StoredWal(path, records, header.mark + len(records) - header.checkpoint)


def void_disks(wals: Mapping[str, Sequence[Record]], known: DiskTable = ()) -> dict[str, str]:
    """Return the nodes whose disks lack votes because they wait or were replaced, with the reason.

    A replaced disk is found among any acceptors that are enough for `recover_history`: its
    successor was admitted only after a phase 2 quorum had recorded the new number.

    Args:
        wals: the records of each node.
        known: disk numbers that are known from elsewhere.
    """
    own = {node: disk_record(records) for node, records in wals.items()}
    newest = reduce(merge_tables, (record.disks for record in own.values()), known)
    reasons = {}
    for node, record in own.items():
        disk, latest = disk_of(record.disks, node), disk_of(newest, node)
        if disk < latest:
            reasons[node] = f"this is disk {disk} of {node}, which disk {latest} has replaced"
        elif record.is_joining:
            reasons[node] = f"disk {disk} of {node} is new, and has not been admitted"
    return reasons


def recover_history(wals: Mapping[str, Sequence[Record]], quorums: Quorums) -> History:
    """Return a history that has every chosen value in its instance.

    Values that were accepted but not chosen may be in it too, as after any takeover. An acceptor
    with a void disk does not count, but what a leader has learned is true on any disk.

    Raises:
        StorageError: the WALs are too few to be sure of that.
    """
    void = void_disks(wals).keys() & quorums.acceptors
    wals = {name: wal for name, wal in wals.items() if name not in void}
    acceptors = [wals[name] for name in quorums.acceptors if name in wals]
    needed = len(quorums.acceptors) - quorums.phase2 + 1  # meets every phase 2 quorum
    if len(acceptors) < needed:
        raise StorageError(
            f"it takes the disks of {needed} of {len(quorums.acceptors)} acceptors to find every"
            f" answered command, and {len(acceptors)} can be used"
        )
    records = [record for wal in wals.values() for record in wal]
    snapshots = (each.snapshot for each in records if isinstance(each, SnapshotRecord))
    snapshot = max(snapshots, key=lambda each: each.applied, default=None)
    base = snapshot.applied if snapshot else 0
    learned = {each.instance: each for each in records if isinstance(each, ChosenRecord)}
    # Up to here, too few acceptors still have their votes. A new disk has none up to its floor.
    dropped = sorted(map(_compacted_up_to, acceptors))[needed - 1]
    if any(instance not in learned for instance in range(base + 1, dropped + 1)):
        raise StorageError(
            f"the acceptors have dropped the instances up to {dropped}, and no usable disk of a"
            " leader has them all: add the newest disk of a leader, or use a backup"
        )
    known = _highest_votes(records) | learned
    last = max([base, *known])
    entries = [
        known.get(instance) or ChosenRecord(instance, known[last].number, NOOP)
        for instance in range(base + 1, last + 1)
    ]
    return History(snapshot, entries, last)


def _compacted_up_to(records: Iterable[Record]) -> int:
    return max((each.up_to for each in records if isinstance(each, CompactedRecord)), default=0)


def _highest_votes(records: Iterable[Record]) -> dict[int, ChosenRecord]:
    votes = [record for record in records if isinstance(record, AcceptRecord)]
    votes.sort(key=lambda vote: vote.number)
    return {vote.instance: ChosenRecord(vote.instance, vote.number, vote.value) for vote in votes}
