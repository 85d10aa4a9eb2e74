"""Fragmentation and reassembly of datagrams that exceed the socket's send buffer.

Fragments are sent back to back and arrive in order. Losing one loses the datagram. The MAC is
checked after reassembly.
"""

import struct
from typing import Final, NamedTuple

from paxos_engine.wire.codec import MAC_BYTES
from paxos_engine.wire.fields import WireError

type Address = tuple[str, int]

FRAGMENT_MARKER: Final = b"\xff"
"""The first byte of a fragment; an unfragmented datagram starts with the codec version."""

_HEAD: Final = struct.Struct(f">cHH{MAC_BYTES}s")
"""The fragment header: marker, offset, datagram length, and the datagram's MAC as its id."""


class _PartialDatagram(NamedTuple):
    """A datagram whose reassembly is in progress."""

    mac: bytes
    data: bytearray


def split_datagram(datagram: bytes, max_bytes: int) -> list[bytes]:
    """Split a datagram into fragments of at most `max_bytes`, unless it already fits."""
    if len(datagram) <= max_bytes:
        return [datagram]
    mac = datagram[1 : 1 + MAC_BYTES]
    size = max_bytes - _HEAD.size
    return [
        _HEAD.pack(FRAGMENT_MARKER, start, len(datagram), mac) + datagram[start : start + size]
        for start in range(0, len(datagram), size)
    ]


class Reassembler:
    """Reassembles fragmented datagrams, one at a time per sender."""

    def __init__(self) -> None:
        self._partial: dict[Address, _PartialDatagram] = {}

    def add(self, fragment: bytes, sender: Address) -> bytes | None:
        """Add a fragment; return the datagram if it is now complete, otherwise None.

        Raises:
            WireError: the fragment is truncated.
        """
        if len(fragment) <= _HEAD.size:
            raise WireError(f"truncated: {len(fragment)} bytes hold no part of a datagram")
        _, start, length, mac = _HEAD.unpack_from(fragment)
        partial: _PartialDatagram | None
        if start == 0:
            partial = _PartialDatagram(mac, bytearray())
        else:
            partial = self._partial.pop(sender, None)
        if partial is None or partial.mac != mac or len(partial.data) != start:
            return None  # an earlier fragment was lost
        partial.data.extend(memoryview(fragment)[_HEAD.size :])
        if len(partial.data) < length:
            self._partial[sender] = partial
            return None
        return bytes(partial.data)
