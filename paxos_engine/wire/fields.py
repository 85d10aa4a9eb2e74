"""Strict validation of the individual fields of a decoded datagram.

Network input is untrusted: types are compared exactly (a bool is not an int), numbers are bounded,
and an invalid field raises `WireError` before any object is built from it.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

from paxos_engine.roles.history.state_hash import OLD_BYTES, PORTABLE_BYTES
from paxos_engine.roles.values import MAX_INSTANCE, MAX_ROUND, ProposalNumber

MAX_RANK: Final = 1_000
MAX_NAME: Final = 64
_NO_NAME: Final = f"is no name: 1 to {MAX_NAME} printable characters"
MAX_ITEMS: Final = 4_096
"""The maximum length of any list in a datagram: several times the size of the largest page."""


class WireError(ValueError):
    """A datagram, or a message in it, is invalid; the error text is one line."""


type FieldReader = Callable[[Any], Any]


def short_repr(raw: Any) -> str:
    """Describe untrusted input briefly for an error message, whatever its size or depth."""
    match raw:
        case str() | bytes():
            return repr(raw[:40])
        case list():
            return f"a list of {len(raw)} items"  # its repr may nest deeper than Python recurses
        case _:
            return repr(raw)[:40]


def read_int(raw: Any, maximum: int) -> int:
    """Return an integer from 0 to `maximum`, or raise WireError."""
    if type(raw) is not int or not 0 <= raw <= maximum:
        raise WireError(f"{short_repr(raw)} is no whole number from 0 to {maximum}")
    return raw


def read_instance(raw: Any) -> int:
    """Return an instance (or 0), or raise WireError."""
    if type(raw) is int and 0 <= raw < MAX_INSTANCE:  # fast path: saves a call
        return raw
    return read_int(raw, MAX_INSTANCE - 1)


def read_last(raw: Any) -> int | None:
    """Return the end of a range, None for an open one, or raise WireError."""
    return None if raw is None else read_instance(raw)


def read_name(raw: Any) -> str:
    """Return a short printable text, or raise WireError."""
    if type(raw) is not str or len(raw) > MAX_NAME:
        raise WireError(f"{short_repr(raw)} {_NO_NAME}")
    return _intern_name(raw)


@lru_cache(1_024)
def _intern_name(text: str) -> str:
    """Validate and intern a name, to save memory: every stored command has a client name."""
    if not text or not text.isprintable():
        raise WireError(f"{short_repr(text)} {_NO_NAME}")
    return text


def read_primary(raw: Any) -> str | None:
    """Return the name of a primary or None, or raise WireError."""
    return None if raw is None else read_name(raw)


def read_list(raw: Any, length: int | None = None) -> list[Any]:
    """Return a list of `length` items (or of any bounded length), or raise WireError."""
    if type(raw) is not list or len(raw) > MAX_ITEMS:
        raise WireError(f"{short_repr(raw)} where a list of at most {MAX_ITEMS} items belongs")
    if length is not None and len(raw) != length:
        raise WireError(f"a list of {len(raw)} items where {length} belong")
    return raw


def read_number(raw: Any) -> ProposalNumber:
    """Return a proposal number, its round bounded, or raise WireError."""
    round_, rank = read_list(raw, 2)
    if type(round_) is int and type(rank) is int:  # the cache would take True for 1
        return _intern_number(round_, rank)
    invalid = rank if type(round_) is int else round_
    raise WireError(f"{short_repr(invalid)} is no whole number")


@lru_cache(64)
def _intern_number(round_: int, rank: int) -> ProposalNumber:
    """Validate and intern a proposal number, which all messages of a primary repeat."""
    return ProposalNumber(read_int(round_, MAX_ROUND - 1), read_int(rank, MAX_RANK))


def read_bool(raw: Any) -> bool:
    """Return True or False, or raise WireError."""
    if type(raw) is not bool:
        raise WireError(f"{short_repr(raw)} is neither true nor false")
    return raw


def read_text(raw: Any) -> str:
    """Return a text of any length, or raise WireError."""
    if type(raw) is not str:
        raise WireError(f"{short_repr(raw)} is no text")
    return raw


def read_bytes(raw: Any) -> bytes:
    """Return bytes of any length, or raise WireError."""
    if type(raw) is not bytes:
        raise WireError(f"{short_repr(raw)} is no bytes")
    return raw


def read_first(raw: Any) -> int:
    """Return an instance of at least 1, or raise WireError."""
    instance = read_instance(raw)
    if instance < 1:
        raise WireError("instances begin at 1")
    return instance


def read_state(raw: Any) -> str:
    """Return the hash of a state, or raise WireError."""
    state = read_text(raw)
    has_length = len(state) in (2 * OLD_BYTES, 2 * PORTABLE_BYTES)
    if not has_length or set(state) - set("0123456789abcdef"):
        raise WireError(f"{short_repr(raw)} is no hash of a state")
    return state


def read_content(raw: Any) -> str | bytes:
    """Return a command's value, text or bytes, or raise WireError."""
    if type(raw) is not str and type(raw) is not bytes:
        raise WireError(f"{short_repr(raw)} is neither text nor bytes")
    return raw


def read_nonempty_list(raw: Any) -> list[Any]:
    """Return a list that is not empty, or raise WireError."""
    items = read_list(raw)
    if not items:
        raise WireError("an empty list where something belongs")
    return items
