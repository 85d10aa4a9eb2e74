"""`Bandwidth`: how fast a host can send, and to whom that limit applies."""

import re
from dataclasses import dataclass
from typing import Final

BYTES_PER_MBIT: Final = 125_000

DEFAULT_MAX_QUEUED: Final = 512

MAX_BYTES_PER_SECOND: Final = 1_000_000 * BYTES_PER_MBIT
MAX_QUEUED: Final = 100_000

_BITS_PER_UNIT: Final = {"Gbit/s": 10**9, "Mbit/s": 10**6, "kbit/s": 10**3, "bit/s": 1}

_RATE: Final = re.compile(
    r"(?P<amount>[0-9]{1,15}(\.[0-9]{1,20})?) *(?P<prefix>[gmk]?)(bit/s|bits?|(?-i:bps))",
    re.IGNORECASE,
)


@dataclass(frozen=True, slots=True)
class Bandwidth:
    """What each host can send to other hosts.

    Args:
        bytes_per_second: the rate, which all of its connections share.
        max_queued: how many datagrams may wait on each connection. Further ones are lost.

    Raises:
        ValueError: a value is out of range.
    """

    bytes_per_second: float
    max_queued: int = DEFAULT_MAX_QUEUED

    def __post_init__(self) -> None:
        rate = self.bytes_per_second
        if type(rate) not in (int, float) or not 1 <= rate <= MAX_BYTES_PER_SECOND:
            raise ValueError(
                f"a bandwidth of {rate!r:.30} bytes a second: give 1 to {MAX_BYTES_PER_SECOND:,}"
            )
        if type(self.max_queued) is not int or not 1 <= self.max_queued <= MAX_QUEUED:
            raise ValueError(
                f"a queue of {self.max_queued!r:.30} datagrams: give 1 to {MAX_QUEUED:,}"
            )

    def describe(self) -> str:
        """Return the rate, as in "2 Mbit/s"."""
        bits = 8 * self.bytes_per_second
        unit = next(unit for unit, size in _BITS_PER_UNIT.items() if bits >= size)
        return f"{bits / _BITS_PER_UNIT[unit]:g} {unit}"


def parse_rate(text: str) -> float | None:
    """Return the bytes per second of a rate such as "2 Mbit/s"; None if `text` is none."""
    match = _RATE.fullmatch(text)
    if match is None:
        return None
    sizes = {unit.lower(): size for unit, size in _BITS_PER_UNIT.items()}
    return float(match["amount"]) * sizes[f"{match['prefix'].lower()}bit/s"] / 8


def host_of(node: str) -> str:
    """Return the name of a node's host. Nodes with the same number, such as L1 and A1, share it."""
    return node[1:]
