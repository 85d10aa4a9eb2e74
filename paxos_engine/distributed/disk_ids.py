"""Tells the present disk of each node from those that it had before, or got by mistake.

Each disk has a number and a random id. Leaders and acceptors put all that they know in front of
each datagram, those of others too, because an acceptor may never hear from a follower directly.

The number stops a machine that comes back with a replaced disk. The id stops a second disk with
the same number: `up --new` cannot tell a first start from a lost disk while it reaches no other
node, and `replace` cannot know of a new disk that only a minority has heard of.
"""

import struct
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from paxos_engine.roles.new_disks.disks import FIRST_DISK, DiskTable, disk_of
from paxos_engine.wire.fields import WireError

DISK_ID_BYTES: Final = 8

_UNKNOWN: Final = bytes(DISK_ID_BYTES)
_GIVEN_TWICE: Final = b"\xff" * DISK_ID_BYTES
"""Stands for two ids with one number. It matches neither, so both disks are refused."""

_HAS_NUMBERS: Final = b"\xff"
_NUMBERED_ID: Final = struct.Struct(f"<I{DISK_ID_BYTES}s")

MAX_HEADER_BYTES: Final = 2 + 255 * _NUMBERED_ID.size
"""A header is one byte with the count of ids, followed by the ids.

Once a disk has been replaced, `_HAS_NUMBERS` comes first, and each id follows its disk's number.
"""


class KnownDisk(NamedTuple):
    """What is known of a node's disk."""

    number: int = FIRST_DISK
    id: bytes = _UNKNOWN

    def supersedes(self, other: KnownDisk) -> bool:
        """Return whether a node that knows of this disk refuses `other`."""
        if self.number != other.number:
            return self.number > other.number
        return _UNKNOWN not in (self.id, other.id) and self.id != other.id

    def merge(self, other: KnownDisk) -> KnownDisk:
        """Return what is known after hearing of `other` as well."""
        if self.number != other.number or not self.supersedes(other):
            return max(self, other)
        # The second of two new disks would take the first one's admission, without its votes.
        return self if self.number == FIRST_DISK else KnownDisk(self.number, _GIVEN_TWICE)


def known_disk(node: str, ids: Mapping[str, bytes], numbers: DiskTable) -> KnownDisk:
    """Return the entry of `node` in a pair of `ids` and `numbers`."""
    return KnownDisk(disk_of(numbers, node), ids.get(node, _UNKNOWN))


class DiskIds:
    """The newest disk that the node `name` has heard of, for each of `members`.

    Clients are not members. They have no disk, so they neither send ids nor check them.
    """

    def __init__(
        self, name: str, members: Sequence[str], known: Mapping[str, bytes], numbers: DiskTable = ()
    ) -> None:
        self.disputed_by = ""  # a peer that knows this node with another disk
        self.superseded_by = 0  # the number of that disk
        self._name = name
        members = members if name in members else ()
        self._disks = {member: known_disk(member, known, numbers) for member in members}
        self.header = self._encode()

    @property
    def known(self) -> dict[str, bytes]:
        """The id of each disk, as far as it is known."""
        return {node: disk.id for node, disk in self._disks.items() if disk.id != _UNKNOWN}

    @property
    def numbers(self) -> DiskTable:
        """The number of each disk that is not a first one."""
        disks = sorted(self._disks.items())
        return tuple((node, disk.number) for node, disk in disks if disk.number > FIRST_DISK)

    def check(self, sender: str, header: bytes) -> None:
        """Learn the disks in a header; WireError if the sender's disk or ours is superseded."""
        if header == self.header or sender not in self._disks:
            return
        theirs = dict(zip(self._disks, _decode(header), strict=False))
        if self._disks[sender].supersedes(disk := theirs.get(sender, KnownDisk())):
            if disk.number < self._disks[sender].number:
                raise WireError(f"disk {disk.number} of {sender} has been replaced")
            raise WireError(f"{sender} had another disk before")
        if (disk := theirs.get(self._name, KnownDisk())).supersedes(self._disks[self._name]):
            self.disputed_by = sender
            self.superseded_by = disk.number
            raise WireError(f"{sender} knows {self._name} with another disk")
        self._learn(theirs.items())

    def include(self, table: DiskTable) -> None:
        """Learn the numbers in a role's table."""
        self._learn((node, KnownDisk(number)) for node, number in table)

    def _learn(self, disks: Iterable[tuple[str, KnownDisk]]) -> None:
        for node, disk in disks:
            if node != self._name and node in self._disks:
                self._disks[node] = self._disks[node].merge(disk)
        self.header = self._encode()

    def _encode(self) -> bytes:
        count = bytes([len(self._disks)])
        disks = self._disks.values()
        if not self.numbers:
            return count + b"".join(disk.id for disk in disks)
        return _HAS_NUMBERS + count + b"".join(_NUMBERED_ID.pack(*disk) for disk in disks)


def split_header(frame: bytes) -> tuple[bytes, bytes]:
    """Return the header of a frame and its datagram."""
    if frame.startswith(_HAS_NUMBERS):
        size = 2 + int.from_bytes(frame[1:2]) * _NUMBERED_ID.size
    else:
        size = 1 + int.from_bytes(frame[:1]) * DISK_ID_BYTES
    return frame[:size], frame[size:]


def _decode(header: bytes) -> list[KnownDisk]:
    if header.startswith(_HAS_NUMBERS):
        return [KnownDisk(*entry) for entry in _NUMBERED_ID.iter_unpack(header[2:])]
    starts = range(1, len(header), DISK_ID_BYTES)
    return [KnownDisk(FIRST_DISK, header[at : at + DISK_ID_BYTES]) for at in starts]
