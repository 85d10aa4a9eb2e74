"""Detects a node that runs on a new, empty disk in place of a lost one.

`up --new` cannot tell a first start from a lost disk while it reaches no other node. So each disk
has a random id, and leaders and acceptors put all the ids that they know in front of each datagram.
They pass on the ids of others too, because an acceptor may never hear from a follower directly.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from paxos_engine.wire.fields import WireError

DISK_ID_BYTES: Final = 8

MAX_HEADER_BYTES: Final = 1 + 255 * DISK_ID_BYTES
"""A header is one byte with the number of ids, followed by the ids."""

_UNKNOWN: Final = bytes(DISK_ID_BYTES)


class DiskIds:
    """The first disk id that the node `name` has learned for each of `members`.

    Clients are not members. They have no disk, so they neither send ids nor check them.
    """

    def __init__(self, name: str, members: Sequence[str], known: Mapping[str, bytes]) -> None:
        self.known = dict(known)
        self.disputed_by = ""  # a peer that knows this node with another disk
        self._name = name
        self._members = members if name in members else ()
        self.header = self._encode()

    def check(self, sender: str, header: bytes) -> None:
        """Learn the ids in a header; WireError if the sender's disk or ours is a replacement."""
        if header == self.header or sender not in self._members:
            return
        ids = (header[at : at + DISK_ID_BYTES] for at in range(1, len(header), DISK_ID_BYTES))
        theirs = {n: disk for n, disk in zip(self._members, ids, strict=False) if disk != _UNKNOWN}
        conflicts = {n for n, disk in theirs.items() if self.known.get(n, disk) != disk}
        if sender in conflicts:
            raise WireError(f"{sender} had another disk before")
        if self._name in conflicts:
            self.disputed_by = sender
            raise WireError(f"{self._name} had another disk before")
        self.known = theirs | self.known
        self.header = self._encode()

    def _encode(self) -> bytes:
        ids = [self.known.get(member, _UNKNOWN) for member in self._members]
        return bytes([len(ids)]) + b"".join(ids)


def split_header(frame: bytes) -> tuple[bytes, bytes]:
    """Return the header of a frame and its datagram."""
    size = 1 + int.from_bytes(frame[:1]) * DISK_ID_BYTES
    return frame[:size], frame[size:]
