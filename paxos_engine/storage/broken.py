"""A placeholder for an unusable disk, whose reads and writes raise an error."""

from __future__ import annotations

from collections.abc import Sequence

from paxos_engine.roles.effects import Record
from paxos_engine.storage.disk import DiskFailure, StorageError


class BrokenDisk:
    """The disk of a node whose directory is damaged, missing, foreign or wiped; it stays down.

    Args:
        reason: the one-line error message.
    """

    kind = "disk"
    mark = 0
    held = 0
    wiped = False

    def __init__(self, reason: str) -> None:
        self.refusal = reason

    @property
    def pending(self) -> Sequence[Record]:
        """Always empty, because `append` fails."""
        return ()

    def append(self, records: Sequence[Record]) -> None:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)

    def sync(self) -> int:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)

    def replace(self, records: Sequence[Record]) -> None:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)

    def records(self) -> list[Record]:
        """Raise StorageError: the contents are unknown."""
        raise StorageError(self.refusal)

    def power_cut(self) -> None:
        """Do nothing: nothing is pending."""

    def wipe(self) -> None:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)

    def close(self) -> None:
        """Do nothing: nothing is open."""
