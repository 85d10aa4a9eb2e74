"""Workloads for `paxos-tui run`: functions from a command's number to its value."""

from collections.abc import Callable
from typing import Final

type Workload = Callable[[int], str]
"""Returns the value of the command with this number, from 1 on."""

KEYS: Final = 1_000
"""Size of the key space, which keeps the state bounded, as in real use."""


def opaque(number: int) -> str:
    """Return a value that is logged but changes no state, as in Robinson's toy Paxos."""
    return f"command-{number}"


def key_value(number: int) -> str:
    """Return a key-value command, cycling through all operations and keys."""
    turn, kind = divmod(number, 10)
    key = f"k{turn % KEYS}"
    match kind:
        case 0:
            return f"del {key}"
        case 1 | 2:
            return f"set {key} {number}"
        case 3:
            return f"cas {key} {number - 1} {number}"
        case 4:
            return f"get {key}"
        case _:
            return f"incr n{turn % KEYS}"


WORKLOADS: Final[dict[str, Workload]] = {"opaque": opaque, "kv": key_value}
