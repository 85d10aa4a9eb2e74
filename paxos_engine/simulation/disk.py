"""A simulated disk with fsync semantics, torn writes, bit flips, wipes and I/O errors.

Records are stored as objects. Only to inject corruption is a real WAL image built, damaged and
parsed, so that the production recovery code decides the outcome.
"""

from collections.abc import Callable, Sequence
from copy import copy

from paxos_engine.roles.effects import Record
from paxos_engine.roles.new_disks.recovery import RecoveryCheck
from paxos_engine.storage.disk import BufferedDisk, DamagedLog, Disk, DiskFailure
from paxos_engine.storage.high_water import describe_shortfall
from paxos_engine.storage.record_codec import pack, unpack
from paxos_engine.storage.wal_format import FileHeader, pack_batch, read_log


class SimulatedDisk(BufferedDisk):
    """The disk of one simulated node.

    Args:
        node: the node's name.
        recovery: the rule that decides whether a stale copy of the log is accepted.
    """

    kind = "simulated"

    def __init__(self, node: str, recovery: RecoveryCheck | None = None) -> None:
        super().__init__()
        self._recovery = recovery or RecoveryCheck()
        self._high_water = 0  # highest mark ever synced; survives a rollback
        self._node = node
        self._load_checkpoint: Callable[[], list[Record]] = list
        self._batches: list[list[Record]] = []
        self._corrupt_image: bytes | None = None  # the log file as a restart will find it
        self._torn = False

    @classmethod
    def continuing(cls, node: str, disk: Disk, load: Callable[[], list[Record]]) -> SimulatedDisk:
        """Return a disk in the state of `disk`; `load` gives its durable records when needed."""
        new = cls(node)
        new.mark = disk.mark
        new._high_water = new.mark
        new._load_checkpoint = load
        new._pending = list(disk.pending)
        if disk.wiped:
            new.wipe()
        return new

    def copy(self, recovery: RecoveryCheck) -> SimulatedDisk:
        """Return an independent copy that recovers by the given rule."""
        new: SimulatedDisk = copy(self)
        new._recovery = recovery
        new._batches = self._batches.copy()
        new._pending = self._pending.copy()
        return new

    @property
    def _checkpoint(self) -> list[Record]:
        return self._load_checkpoint()

    @property
    def held(self) -> int:
        """The number of durable records on the disk."""
        return len(self._checkpoint) + sum(len(batch) for batch in self._batches)

    @property
    def durable(self) -> list[Record]:
        """The synced records, oldest first, ignoring any corruption."""
        return [*self._checkpoint, *(record for batch in self._batches for record in batch)]

    @property
    def is_damaged(self) -> bool:
        """Whether the log is stale, or has corruption other than a torn tail."""
        is_corrupt = self._corrupt_image is not None and not self._torn
        return is_corrupt or not self._recovery.is_whole(self.mark, self._high_water)

    def sync(self) -> int:
        """Make all appended records durable; return their number in place of a byte count.

        Raises:
            DiskFailure: `fail` was called.
        """
        if self.refusal:
            raise DiskFailure(self.refusal)
        count = len(self._pending)
        if count:
            self._batches.append(self._pending)
            self.mark += count
            self._high_water = max(self._high_water, self.mark)
            self._pending = []
        return count

    def replace(self, records: Sequence[Record]) -> None:
        """Replace the entire log with the checkpoint `records`."""
        self.sync()
        checkpoint = list(records)
        self._load_checkpoint = lambda: checkpoint
        self._batches = []

    def records(self) -> list[Record]:
        """Return the durable records, oldest first, as a restart reads them.

        Raises:
            DamagedLog: the log is damaged, and its loss not provably harmless; or it is an older
                copy.
        """
        if not self._recovery.is_whole(self.mark, self._high_water):
            raise DamagedLog(
                describe_shortfall("the disk", self._node, self.mark, self._high_water)
            )
        if self._corrupt_image is None:
            return self.durable
        contents = read_log(self._corrupt_image, f"log of {self._node}")
        self._corrupt_image = None  # a torn tail is cut off when the log is opened
        return [unpack(body) for body in contents.bodies]

    def wipe(self) -> None:
        """Erase the disk, and make it unusable until `renew`."""
        self._load_checkpoint = list
        self._batches = []
        self._pending = []
        self._high_water = 0
        self._corrupt_image = None
        self.wiped = True
        self.refusal = f"the disk of {self._node} was wiped"

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Make a wiped disk usable again, with `records` as its checkpoint."""
        checkpoint = list(records)
        self._load_checkpoint = lambda: checkpoint
        self.mark = self.mark + len(records)
        self._high_water = self.mark
        self.wiped = False
        self.refusal = ""

    # --- fault injection -----------------------------------------------------------------

    def tear(self, fraction: float) -> None:
        """Write only `fraction` (0 to 1) of the pending batch; a power cut must follow.

        The last byte is never written, so the write is always torn.
        """
        batch = pack_batch([pack(r) for r in self._pending], *self._position())
        self._corrupt_image = self._image() + batch[: int(fraction * max(0, len(batch) - 1))]
        self._torn = True

    def flip_bit(self, fraction: float, bit: int) -> None:
        """Flip one bit of the durable log, at `fraction` (0 to 1) of its length."""
        image = bytearray(self._image())
        image[min(len(image) - 1, int(fraction * len(image)))] ^= 1 << bit
        self._corrupt_image = bytes(image)
        self._torn = False

    def roll_back(self, fraction: float) -> None:
        """Restore a stale copy of the log, keeping `fraction` (0 to 1) of the batches.

        The log cannot be rolled back past the last checkpoint.
        """
        kept = int(fraction * len(self._batches))
        self.mark -= sum(len(batch) for batch in self._batches[kept:])
        del self._batches[kept:]

    def fail(self) -> None:
        """Make every later sync fail with an I/O error."""
        self.refusal = f"write failed on the log of {self._node}: Input/output error"

    def _image(self) -> bytes:
        mark = self.mark - sum(len(batch) for batch in self._batches)
        # `flip_bit` goes by the log's length, so stored runs need a header of the same size.
        header = FileHeader("test", self._node, mark, len(self._checkpoint)).pack()
        batches = [*([self._checkpoint] if self._checkpoint else []), *self._batches]
        parts = [header]
        frames = 0
        for number, batch in enumerate(batches, 1):
            parts.append(pack_batch([pack(record) for record in batch], frames, number))
            frames += len(batch)
        return b"".join(parts)

    def _position(self) -> tuple[int, int]:
        """Return how many frames come before the next batch, and its number."""
        return self.held, len(self._batches) + bool(self._checkpoint) + 1
