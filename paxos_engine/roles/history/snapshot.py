"""Snapshots, and the JSON in which they are stored and sent.

That JSON holds the machine's state in base64. It is never built as a whole: a snapshot keeps the
bytes that the machine returned, and encodes the part that is being written or sent.
"""

import base64
import binascii
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from hashlib import blake2b
from typing import Final

from paxos_engine.roles.clients.sessions import Sessions

MAX_SNAPSHOT_BYTES: Final = 2**30
"""The size limit of a snapshot's body; three quarters of it are left for the state."""

PIECE_BYTES: Final = 1 << 20
"""How much of a body is encoded at a time."""

_HEAD: Final = b'{"machine": "'
_MIDDLE: Final = b'", "sessions": '
_QUOTE: Final = re.compile(b'"')
_SURROGATE_PAIR: Final = re.compile(r"[\ud800-\udbff][\udc00-\udfff]")


def exact_json(content: object) -> bytes:
    """Encode like `json.dumps`, but without escapes if `json.loads` would join two surrogates."""
    text = json.dumps(content)
    if "\\ud" in text and _SURROGATE_PAIR.search(raw := json.dumps(content, ensure_ascii=False)):
        return raw.encode(errors="surrogatepass")
    return text.encode()


@dataclass(frozen=True, slots=True, repr=False)
class SnapshotBody:
    """The bytes `head + base64(machine) + tail`. A body of another layout is all `head`."""

    head: bytes
    machine: bytes | bytearray = field(default=b"", hash=False)  # never changed
    tail: bytes = b""

    @classmethod
    def of(cls, machine: bytes | bytearray, sessions: Sessions, old_hash: str = "") -> SnapshotBody:
        """Return the body for a machine's state, the sessions, and any last old hash."""
        sessions_json = exact_json(sessions.to_plain())
        old_hash_json = b', "old_hash": "%b"' % old_hash.encode() if old_hash else b""
        return cls(_HEAD, machine, b"%b%b%b}" % (_MIDDLE, sessions_json, old_hash_json))

    @classmethod
    def parse(cls, data: bytes | memoryview) -> SnapshotBody:
        """Return the body that consists of exactly `data`."""
        view = memoryview(data)
        has_usual_head = bytes(view[: len(_HEAD)]) == _HEAD
        quote = _QUOTE.search(view, len(_HEAD)) if has_usual_head else None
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
        head = self.head[offset : offset + size]
        start = max(0, offset - len(self.head))
        end = max(0, offset + size - len(self.head))
        tail_start = max(0, start - self._encoded_length)
        tail_end = max(0, end - self._encoded_length)
        return head + self._encoded_machine(start, end) + self.tail[tail_start:tail_end]

    def _encoded_machine(self, start: int, end: int) -> bytes:
        """Return `base64(machine)[start:end]`, without encoding the rest."""
        # Base64 turns each group of 3 bytes into 4 characters, so whole groups are encoded.
        first_group, skipped = divmod(start, 4)
        end_group = (end + 3) // 4
        groups = memoryview(self.machine)[first_group * 3 : end_group * 3]
        encoded = binascii.b2a_base64(groups, newline=False)
        return encoded[skipped : skipped + end - start]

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

    @property
    def old_hash(self) -> str:
        """See `ReplicatedLog.old_hash`. Raises ValueError or TypeError if it is malformed."""
        return bytes.fromhex(json.loads(self.body.head + self.body.tail).get("old_hash", "")).hex()
