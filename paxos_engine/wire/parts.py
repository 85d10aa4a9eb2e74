"""Fragmentation and reassembly of datagrams that exceed the socket's send buffer.

Fragments are sent back to back and arrive in order. Losing one loses the datagram. The MAC is
checked after reassembly.
"""

from __future__ import annotations

import struct
from typing import Final, NamedTuple, TypeAlias

from paxos_engine.wire.codec import MAC_BYTES
from paxos_engine.wire.reading import WireError

Address: TypeAlias = tuple[str, int]

MARK: Final = b"\xff"
"""The first byte of a fragment; an unfragmented datagram starts with the codec version."""

_HEAD: Final = struct.Struct(f">cHH{MAC_BYTES}s")
"""The fragment header: marker, offset, datagram length, and the datagram's MAC as its id."""


class _Begun(NamedTuple):
    """A datagram whose reassembly is in progress."""

    name: bytes
    data: bytearray


def in_parts(datagram: bytes, most: int) -> list[bytes]:
    """Split a datagram into fragments of at most `max_bytes`, unless it already fits."""
    if len(datagram) <= most:
        return [datagram]
    name = datagram[1 : 1 + MAC_BYTES]
    size = most - _HEAD.size
    return [
        _HEAD.pack(MARK, start, len(datagram), name) + datagram[start : start + size]
        for start in range(0, len(datagram), size)
    ]


class Assembly:
    """Reassembles fragmented datagrams, one at a time per sender."""

    def __init__(self) -> None:
        self._begun: dict[Address, _Begun] = {}

    def take(self, part: bytes, sender: Address) -> bytes | None:
        """Add a fragment; return the datagram if it is now complete, otherwise None.

        Raises:
            WireError: the fragment is truncated.
        """
        if len(part) <= _HEAD.size:
            raise WireError(f"truncated: {len(part)} bytes hold no part of a datagram")
        _, start, length, name = _HEAD.unpack_from(part)
        begun = self._begun.pop(sender, None) if start else _Begun(name, bytearray())
        if begun is None or begun.name != name or len(begun.data) != start:
            return None  # an earlier fragment was lost
        begun.data.extend(memoryview(part)[_HEAD.size :])
        if len(begun.data) < length:
            self._begun[sender] = begun
            return None
        return bytes(begun.data)
