"""Records of every kind, and write-ahead logs that hold them."""

from pathlib import Path

from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    CompactedRecord,
    PromiseRecord,
    Record,
    RoundRecord,
    SnapshotRecord,
)
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from paxos_engine.storage.wal import DurableDisk

N = ProposalNumber(3, 2)
RECORDS: list[Record] = [
    PromiseRecord(N, 1, None),
    PromiseRecord(N, 4, 4),
    AcceptRecord(N, 4, Command("C1", 1, "x", 1, 7)),
    AcceptRecord(N, 5, Command("C1", 2, b"\x00\xff", 1, 7)),
    AcceptRecord(N, 6, Command("C1", 3, "\udc80 half", 1, 7)),
    RoundRecord(9),
    ChosenRecord(4, N, NOOP),
    CompactedRecord(3),
    SnapshotRecord(Snapshot(3, "00" * 8, b"{}")),
]


def open_disk(path: Path, **more: object) -> DurableDisk:
    """Open the disk of A1 in `path`, a new one if nothing is there."""
    fresh = not any(path.glob("log-*"))
    return DurableDisk(path, "cluster", "A1", create=fresh, **more)  # type: ignore[arg-type]


def write(path: Path, *batches: list[Record]) -> Path:
    """Write batches, each with a sync of its own, and stop without a seal; return the file."""
    disk = open_disk(path)
    for batch in batches:
        disk.append(batch)
        disk.sync()
    disk._release()
    return next(path.glob("log-*"))
