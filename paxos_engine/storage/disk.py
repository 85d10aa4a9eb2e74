"""The `Disk` interface to a node's write-ahead log (WAL), and the storage errors."""

import math
from collections.abc import Sequence
from pathlib import Path
from typing import Final, Literal, NamedTuple, Protocol

from paxos_engine.roles.effects import DisksRecord, Record
from paxos_engine.roles.new_disks.disks import FIRST_DISK

EMPTY_NOTE: Final = "UNSAFE: an empty disk under a known id, by --allow-empty-disk"
"""The trace warning for a node that restarts empty and may have forgotten its votes."""


def with_new_disk_advice(problem: str, node: str) -> str:
    """Add the remedy for a damaged or missing log that only a running cluster can offer."""
    return f"{problem}. To go on safely without that log, give {node} a new disk"


def empty_disk_records(node: str, number: int) -> list[Record]:
    """Return the records of a disk that is allowed to vote although it is empty.

    It keeps the number of the lost disk, or it would be taken for one that was replaced.
    """
    return [DisksRecord(((node, number),), is_joining=False)] if number > FIRST_DISK else []


class StorageError(Exception):
    """Storage is unusable; the one-line message gives the problem, its location and a remedy."""


class InUse(StorageError):
    """Another cluster holds the lock on the directory."""


class MissingLog(StorageError):
    """The directory of a known node is missing, or holds no log."""


class DamagedLog(StorageError):
    """Records on disk are damaged: to vote without them could break agreement."""


class DiskFailure(StorageError):
    """A write or fsync failed; this process never writes to that WAL again.

    After a failed fsync it is unknown what reached the device, and a retry could report success for
    pages that the kernel has discarded.
    """


class LostLog(DiskFailure):
    """The log was deleted or changed while it was in use. The node's memory is still right."""


class LogFault(NamedTuple):
    """Why a node's next start would not find what it has synced.

    A log that is `absent` from its path, or `displaced` by another file, is intact and can be put
    back. One that is `lost` was deleted or changed. If the check itself fails, the log is
    `unchecked`, and may be in order.
    """

    kind: Literal["absent", "displaced", "lost", "unchecked"]
    text: str


class Disk(Protocol):
    """The write-ahead log (WAL) of one node.

    `append` buffers records, `sync` makes them durable, and `records` reads the durable ones back
    for a restart. `mark` counts all durable records that the node has ever written. `wiped` is set
    if the contents were erased. `refusal` is the reason why writes are refused, or empty.
    `busy_since` is the monotonic time from which a wait for the disk counts, or infinite.
    """

    kind: str
    mark: int
    wiped: bool
    refusal: str
    busy_since: float

    @property
    def pending(self) -> Sequence[Record]:
        """The records appended since the last sync."""

    @property
    def held(self) -> int:
        """The number of durable records currently stored."""

    def append(self, records: Sequence[Record]) -> None:
        """Buffer records at the end of the log; they are not durable until `sync`."""

    def sync(self) -> int:
        """Make everything appended durable; return the bytes written. Raises DiskFailure."""

    def replace(self, records: Sequence[Record]) -> None:
        """Compact the log: replace its contents with the checkpoint `records`."""

    def records(self) -> list[Record]:
        """Return the durable records, oldest first."""

    def verify(self) -> LogFault | None:
        """Return why the next start would not find every synced record, or None."""

    def save_aside(self, records: Sequence[Record]) -> Path | None:
        """Write the checkpoint `records` beside a lost log. Raises StorageError.

        Returns:
            The new file, or None if a complete copy has taken the place of the log.
        """

    def power_cut(self) -> None:
        """Simulate a power cut: discard the unsynced records."""

    def wipe(self) -> None:
        """Erase the log. Raises DiskFailure if it cannot be removed."""

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Start a new log after a wipe, which holds `records` from its first moment.

        Earlier promises and votes are gone, so an empty one is unsafe. Raises DiskFailure.
        """

    def close(self) -> None:
        """Seal the log and release it for other processes."""


class BufferedDisk:
    """What all kinds of `Disk` share: appended records wait in memory until the next sync."""

    def __init__(self) -> None:
        self.mark = 0
        self.wiped = False
        self.refusal = ""
        self.busy_since = math.inf
        self._pending: list[Record] = []

    @property
    def pending(self) -> Sequence[Record]:
        """The records appended since the last sync."""
        return self._pending

    def append(self, records: Sequence[Record]) -> None:
        """Buffer records at the end of the log; they are not durable until `sync`."""
        self._pending.extend(records)

    def power_cut(self) -> None:
        """Simulate a power cut: discard the unsynced records."""
        self._pending.clear()

    def verify(self) -> LogFault | None:
        """Find nothing, unless the disk is a file."""
        return None

    def save_aside(self, records: Sequence[Record]) -> Path | None:
        """Do nothing, unless the disk is a file."""
        return None

    def close(self) -> None:
        """Do nothing, unless the disk is a file."""
