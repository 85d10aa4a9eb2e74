"""What waits on the uplinks of simulated hosts (`wire/uplink.py`).

The simulator passes messages as objects, so it encodes them only to learn their size.
"""

from collections.abc import Iterator
from typing import NamedTuple

from paxos_engine.faults.bandwidth import BYTES_PER_MBIT, Bandwidth
from paxos_engine.roles.messages import Envelope
from paxos_engine.wire.codec import Codec

__all__ = ["BYTES_PER_MBIT", "Bandwidth", "Datagram", "split_into_datagrams"]


class Datagram(NamedTuple):
    """Messages for one receiver, and the seconds by which a scenario delays them further."""

    envelopes: list[Envelope]
    delay: float = 0.0


def split_into_datagrams(
    codec: Codec, sender: str, to: str, envelopes: list[Envelope]
) -> Iterator[tuple[int, list[Envelope]]]:
    """Yield the size and the messages of each datagram that a real node would send."""
    messages = [envelope.message for envelope in envelopes]
    start = 0
    for data, count in codec.iter_encode(sender, 1, (to,), messages):
        yield len(data), envelopes[start : start + count]
        start += count
