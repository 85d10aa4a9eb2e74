"""A placeholder for an unusable disk, whose reads and writes raise an error."""

from collections.abc import Sequence

from paxos_engine.roles.effects import Record
from paxos_engine.storage.disk import BufferedDisk, DiskFailure, StorageError


class BrokenDisk(BufferedDisk):
    """The disk of a node whose directory is damaged, missing, foreign or wiped; it stays down.

    Args:
        reason: the one-line error message.
    """

    kind = "disk"
    held = 0

    def __init__(self, reason: str) -> None:
        super().__init__()
        self.refusal = reason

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

    def wipe(self) -> None:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Raise DiskFailure."""
        raise DiskFailure(self.refusal)
