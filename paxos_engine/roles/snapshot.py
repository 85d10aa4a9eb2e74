"""Snapshots, and the JSON in which they are stored and sent.

That JSON holds the machine's state in base64. It is never built as a whole: a snapshot keeps the
bytes that the machine returned, and encodes the part that is being written or sent.
"""

from __future__ import annotations

import base64
import binascii
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from hashlib import blake2b
from typing import Final

from paxos_engine.roles.sessions import Sessions

MAX_SNAPSHOT_BYTES: Final = 2**30
"""The size limit of a snapshot's body; three quarters of it are left for the state."""

PIECE_BYTES: Final = 1 << 20
"""How much of a body is encoded at a time."""

_HEAD: Final = b'{"machine": "'
_MIDDLE: Final = b'", "sessions": '
_QUOTE: Final = re.compile(b'"')


@dataclass(frozen=True, slots=True, repr=False)
class SnapshotBody:
    """The bytes `head + base64(machine) + tail`. A body of another layout is all `head`."""

    head: bytes
    machine: bytes | bytearray = field(default=b"", hash=False)  # never changed
    tail: bytes = b""

    @classmethod
    def of(cls, machine: bytes | bytearray, sessions: Sessions) -> SnapshotBody:
        """Return the body for a machine's state and the sessions."""
        return cls(_HEAD, machine, b"%b%b}" % (_MIDDLE, json.dumps(sessions.to_plain()).encode()))

    @classmethod
    def parse(cls, data: bytes | memoryview) -> SnapshotBody:
        """Return the body that consists of exactly `data`."""
        view = memoryview(data)
        quote = _QUOTE.search(view, len(_HEAD)) if bytes(view[: len(_HEAD)]) == _HEAD else None
        if quote is not None:
            end = quote.start()
            try:
                machine = binascii.a2b_base64(view[len(_HEAD) : end], strict_mode=True)
            except binascii.Error:
                return cls(bytes(data))
            body = cls(_HEAD, machine, bytes(view[end:]))
            # Only the padding can be spelled in more than one way.
            if len(body) == len(view) and body.read(end - 4, 4) == view[end - 4 : end]:
                return body
        return cls(bytes(data))

    def __len__(self) -> int:
        return len(self.head) + self._encoded_length + len(self.tail)

    def __iter__(self) -> Iterator[bytes]:
        """Yield the whole body, in pieces of `PIECE_BYTES`."""
        return (self.read(offset, PIECE_BYTES) for offset in range(0, len(self), PIECE_BYTES))

    def read(self, offset: int, size: int) -> bytes:
        """Return up to `size` bytes from `offset` on."""
        start, end = (max(0, at - len(self.head)) for at in (offset, offset + size))
        groups = memoryview(self.machine)[start // 4 * 3 : (end + 3) // 4 * 3]
        encoded = binascii.b2a_base64(groups, newline=False)[start % 4 : start % 4 + end - start]
        start, end = (max(0, at - self._encoded_length) for at in (start, end))
        return self.head[offset : offset + size] + encoded + self.tail[start:end]

    @property
    def _encoded_length(self) -> int:
        return (len(self.machine) + 2) // 3 * 4


@dataclass(frozen=True, init=False)
class Snapshot:
    """The state machine, sessions and state hash after `applied` instances."""

    applied: int
    state: str
    body: SnapshotBody

    def __init__(self, applied: int, state: str, body: SnapshotBody | bytes | memoryview) -> None:
        parsed = body if isinstance(body, SnapshotBody) else SnapshotBody.parse(body)
        vars(self).update(applied=applied, state=state, body=parsed)

    @cached_property
    def digest(self) -> bytes:
        """The hash of the body. Only a transfer needs it, and then for every chunk."""
        hashed = blake2b(digest_size=16)
        for piece in self.body:
            hashed.update(piece)
        return hashed.digest()

    @property
    def machine(self) -> bytes:
        """The state of the machine, as its `snapshot` returned it."""
        if self.body.tail:
            return bytes(self.body.machine)
        return base64.b64decode(json.loads(self.body.head)["machine"])

    @property
    def sessions(self) -> Sessions:
        """The sessions, as new objects."""
        return Sessions.from_plain(json.loads(self.body.head + self.body.tail)["sessions"])
