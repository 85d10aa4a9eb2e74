"""An in-memory WAL, which survives a node's crash but not the end of the process."""

from collections.abc import Sequence

from paxos_engine.roles.effects import Record
from paxos_engine.storage.disk import BufferedDisk


class MemoryDisk(BufferedDisk):
    """A disk in memory. The cluster owns it, so it survives the crash of a node."""

    kind = "memory"

    def __init__(self) -> None:
        super().__init__()
        self._durable: list[Record] = []

    @property
    def held(self) -> int:
        """The number of durable records currently stored."""
        return len(self._durable)

    def sync(self) -> int:
        """Mark the pending records as durable; return 0, as no bytes are written."""
        self._durable.extend(self._pending)
        self.mark += len(self._pending)
        self._pending.clear()
        return 0

    def replace(self, records: Sequence[Record]) -> None:
        """Compact the log: replace its contents with the checkpoint `records`."""
        self.sync()
        self._durable = list(records)

    def records(self) -> list[Record]:
        """Return the durable records, oldest first."""
        return list(self._durable)

    def wipe(self) -> None:
        """Erase all records."""
        self._durable.clear()
        self._pending.clear()
        self.wiped = True
        self.refusal = "its disk was wiped"

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Start a log with `records` after a wipe; the mark continues, so marks stay unique."""
        self._durable = list(records)
        self.mark += len(records)
        self.wiped = False
        self.refusal = ""
