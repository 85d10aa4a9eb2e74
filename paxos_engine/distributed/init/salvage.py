"""Recovers the history of a stopped cluster from its surviving disks, without changing them.

This is phase 1 with files in place of messages. No promise is needed, as no node runs again.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from pathlib import Path

from paxos_engine.distributed.extent import dropped_up_to, witnesses_needed
from paxos_engine.distributed.node_store import storage_errors
from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    CompactedRecord,
    Record,
    RoundRecord,
    SnapshotRecord,
)
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.new_disks.disks import DiskTable, disk_of, merge_tables
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP
from paxos_engine.storage.datadir import disk_record
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.record_codec import unpack
from paxos_engine.storage.wal import SEAL, log_files
from paxos_engine.storage.wal_format import read_log


class IncompleteHistory(StorageError):
    """The disks are too few to find every answered command."""


@dataclass(frozen=True, slots=True)
class Loss:
    """What is in doubt in a history from too few disks.

    Args:
        certain: the last instance up to which the history is the old cluster's. Later entries
            begin with a vote that may not have been chosen.
        stranded: how many instances were found behind a gap, and left out.
        reached: the last instance that the old cluster is known to have chosen.
    """

    certain: int
    stranded: int
    reached: int


@dataclass(frozen=True, slots=True)
class History:
    """Instances 1 to `last`: the newest snapshot, if any, and every entry after it.

    `loss` is set if answered commands may be missing from it. `same_start` has the nodes whose own
    logs start from the same state hash.
    """

    snapshot: Snapshot | None
    entries: Sequence[ChosenRecord]
    last: int
    loss: Loss | None = None
    same_start: frozenset[str] = frozenset()

    def leader_records(self) -> list[Record]:
        """Return the WAL of a leader that has learned this history."""
        used = RoundRecord(max((entry.number.round for entry in self.entries), default=0))
        snapshots = [SnapshotRecord(self.snapshot)] if self.snapshot else []
        return [used, *snapshots, *self.entries]

    def acceptor_records(self) -> list[Record]:
        """Return the WAL of an acceptor that votes only on later instances."""
        return [CompactedRecord(self.last)] if self.last else []

    def apply(self, log: ReplicatedLog) -> ReplicatedLog:
        """Apply this history to an empty log, and return that. Raises StateMachineError."""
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
    with storage_errors(path):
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
        disk = disk_of(record.disks, node)
        latest = disk_of(newest, node)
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
        IncompleteHistory: the WALs are too few to be sure of that.
    """
    found = _Findings(wals, quorums)
    if len(found.acceptors) < found.needed:
        raise IncompleteHistory(
            f"it takes the disks of {found.needed} of {len(quorums.acceptors)} acceptors to find"
            f" every answered command, and {len(found.acceptors)} can be used"
        )
    if any(instance not in found.learned for instance in range(found.base + 1, found.dropped + 1)):
        raise IncompleteHistory(
            f"the acceptors have dropped the instances up to {found.dropped}, and no usable disk"
            " of a leader has them all"
        )
    return found.history(found.last)


def recover_prefix(
    wals: Mapping[str, Sequence[Record]], quorums: Quorums, remains: Iterable[Record] = ()
) -> History:
    """Return as much of the history as the disks still show, which may be nothing.

    It ends before the first instance of which nothing is known: a command may be missing there,
    and later ones would be applied to a state that never existed.

    Args:
        wals: the records of each node whose disk can be trusted.
        quorums: those of the old cluster.
        remains: records from other disks. They are true, but what they lack proves nothing.
    """
    found = _Findings(wals, quorums, remains)
    with_votes = (vote for wal in found.acceptors for vote in _highest_votes(wal).values())
    votes = Counter((vote.instance, vote.number) for vote in with_votes)
    chosen = {instance for (instance, _), count in votes.items() if count >= quorums.phase2}
    chosen |= found.learned.keys()
    has_quorum = len(found.acceptors) >= found.needed
    certain = found.base
    last = certain
    for instance in range(found.base + 1, found.last + 1):
        is_certain = instance in chosen or (has_quorum and instance > found.dropped)
        if not is_certain and instance not in found.known:
            break
        last = instance
        certain += is_certain and certain == instance - 1
    if has_quorum and certain >= found.dropped:
        return found.history(last)
    stranded = sum(instance > last for instance in found.known)
    reached = max([found.compacted, certain, *chosen])
    return replace(found.history(last), loss=Loss(certain, stranded, reached))


class _Findings:
    """What a set of disks says about each instance."""

    def __init__(
        self, wals: Mapping[str, Sequence[Record]], quorums: Quorums, remains: Iterable[Record] = ()
    ) -> None:
        void = void_disks(wals).keys() & quorums.acceptors
        wals = {name: wal for name, wal in wals.items() if name not in void}
        self.acceptors = [wals[name] for name in quorums.acceptors if name in wals]
        self.needed = witnesses_needed(quorums)
        records = [*remains, *(record for wal in wals.values() for record in wal)]
        self.snapshot = _newest_snapshot(records)
        start = _first_hash(self.snapshot)
        self.same_start = frozenset(
            name for name, wal in wals.items() if _first_hash(_newest_snapshot(wal)) == start
        )
        self.base = self.snapshot.applied if self.snapshot else 0
        self.learned = {
            record.instance: record for record in records if isinstance(record, ChosenRecord)
        }
        self.dropped = dropped_up_to(map(_compacted_up_to, self.acceptors), quorums)
        self.compacted = _compacted_up_to(records)
        self.known = _highest_votes(records) | self.learned
        self.last = max([self.base, *self.known])

    def history(self, last: int) -> History:
        """Return the history up to `last`, with a no-op wherever nothing is known."""
        entries = [
            self.known.get(instance) or ChosenRecord(instance, self.known[self.last].number, NOOP)
            for instance in range(self.base + 1, last + 1)
        ]
        return History(self.snapshot, entries, last, same_start=self.same_start)


def _newest_snapshot(records: Iterable[Record]) -> Snapshot | None:
    snapshots = (record.snapshot for record in records if isinstance(record, SnapshotRecord))
    return max(snapshots, key=lambda snapshot: snapshot.applied, default=None)


def _first_hash(snapshot: Snapshot | None) -> str:
    return snapshot.state if snapshot else ""


def _compacted_up_to(records: Iterable[Record]) -> int:
    return max(
        (record.up_to for record in records if isinstance(record, CompactedRecord)), default=0
    )


def _highest_votes(records: Iterable[Record]) -> dict[int, ChosenRecord]:
    votes = [record for record in records if isinstance(record, AcceptRecord)]
    votes.sort(key=lambda vote: vote.number)
    return {vote.instance: ChosenRecord(vote.instance, vote.number, vote.value) for vote in votes}
