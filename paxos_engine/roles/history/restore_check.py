"""Calls `restore` on a new state machine, and notices if it has had no effect.

A restore is doubted only if no attribute has changed and the snapshot has become shorter. Other
bytes alone prove nothing, because those of SQLite or gzip differ for equal contents. The length
of a compressed snapshot varies too, so it may shrink a little.

This check must never become stricter: a correct machine may keep its state where the check cannot
see it, such as in a file, and would be blamed.

The machine gets no call before `restore`, because it may cache what it computes. Nor can a second
machine stand in for the empty one, because the two may share a file or an object.
The check tests `type(value)`, because `isinstance` would make a lazy proxy load its target.
"""

import gc
import inspect
import re
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from enum import Enum
from itertools import zip_longest
from numbers import Number
from types import FunctionType, MemberDescriptorType, ModuleType, NoneType, SimpleNamespace
from typing import Final, NamedTuple

from paxos_engine.roles.history.machine import KeyValueStore, StateMachine

_CONTAINERS: Final = (list, tuple, dict, set, frozenset, deque)
_DATA: Final = (NoneType, Number, str, bytes, bytearray, SimpleNamespace, *_CONTAINERS)
_CODE: Final = (type, FunctionType, ModuleType, Enum)

_ABSENT: Final = object()

_COMPRESSED_TOLERANCE: Final = 0.02
_MAX_HEADER_BYTES: Final = 16  # a machine may put a version before the compressed data
_COMPRESSION_MAGIC: Final = re.compile(
    rb"""
    \x1f\x8b\x08                  # gzip
    | x[\x9c\xda] | ^x[\x01^]     # zlib; the last two are common in other data
    | BZh[1-9]1AY                 # bzip2
    | \xfd7zXZ                    # xz
    | PK\x03\x04                  # zip
    | \x28\xb5\x2f\xfd            # Zstandard
    | \x04\x22\x4d\x18            # LZ4
    """,
    re.VERBOSE,
)


class Shrinkage(NamedTuple):
    """The bytes of a stored snapshot, and of the one that the machine gives after `restore`."""

    stored: int
    restored: int


def restore_machine(machine: StateMachine, snapshot: bytes) -> Shrinkage | None:
    """Restore a new machine; return both sizes if that seems to have had no effect, or else None.

    They are no proof of a mistake: the machine may keep its state elsewhere, and have tidied it.

    Raises:
        TypeError: it had no effect, and `restore` returned the state or another machine.
        Exception: whatever `restore` raises.
    """
    names = _attribute_names(machine)
    before = None if type(machine) is KeyValueStore else _visible_state(machine, names)
    if before is None:
        machine.restore(snapshot)
        return None
    buffers = _buffers(before)
    returned: object = machine.restore(snapshot)  # type: ignore[func-returns-value]
    if not _are_same(before, _contents(machine, names)) or _buffers(before) != buffers:
        return None
    state = _snapshot_of(machine)
    if state is None or len(state) >= len(snapshot):
        return None
    shrinkage = Shrinkage(stored=len(snapshot), restored=len(state))
    mistake = _mistake(machine, returned)
    if state != _snapshot_of(machine):  # then its length may vary too, as that of a time does
        return shrinkage if mistake else None
    if mistake:
        raise TypeError(f"it {mistake}, and leaves the machine empty: assign the state to self")
    is_slight = len(snapshot) - len(state) < _COMPRESSED_TOLERANCE * len(snapshot)
    is_compressed = _COMPRESSION_MAGIC.search(snapshot[:_MAX_HEADER_BYTES])
    return None if is_slight and is_compressed else shrinkage


def _mistake(machine: StateMachine, returned: object) -> str:
    """Say why `restore` had no effect if it returned the state. A number may be only a count."""
    is_state = isinstance(returned, (type(machine), *_CONTAINERS)) and not _is_empty(returned)
    if returned is machine or not is_state:
        return ""
    method = inspect.getattr_static(machine, "restore", None)
    if isinstance(method, classmethod | staticmethod):
        return f"is a {type(method).__name__}"
    return f"returns a value ({type(returned).__name__})"


def _snapshot_of(machine: StateMachine) -> bytes | None:
    try:
        state = machine.snapshot()
        return state if type(state) is bytes else bytes(memoryview(state))
    except Exception:
        return None  # this is reported when a snapshot is due


def _attribute_names(machine: StateMachine) -> list[str]:
    """Return the attributes that may hold state. One that `restore` adds may be a misspelling."""
    names = list(getattr(machine, "__dict__", ()))
    for base in type(machine).__mro__:
        for name, value in vars(base).items():
            is_data = issubclass(type(value), (*_DATA, MemberDescriptorType))
            if is_data and not name.startswith("__"):
                names.append(name)
    return names


def _visible_state(machine: StateMachine, names: list[str]) -> list[object] | None:
    """Return the contents of a new machine, or None if `restore` could fill it unseen."""
    if not _is_plain_object(machine):
        return None
    contents = list(_contents(machine, names))
    if any(map(_is_file_or_connection, contents)):
        return None
    # With nothing to fill, the attributes are only settings, and the state is somewhere else.
    has_empty_value = any(map(_is_empty, _contents(machine, names, only_plain=True)))
    return contents if has_empty_value else None


def _contents(
    machine: StateMachine, names: list[str], *, only_plain: bool = False
) -> Iterator[object]:
    """Yield the named attributes and all that they refer to, without running the user's code.

    With `only_plain`, leave out the inner parts of objects such as a random generator.
    """
    waiting = deque(_attribute(machine, name) for name in names)
    seen = set()
    while waiting:
        value = waiting.popleft()
        if value is machine:  # reached through a method; only its named attributes count
            continue
        yield value
        if only_plain and not (issubclass(type(value), _DATA) or _is_plain_object(value)):
            continue
        if id(value) not in seen and not _is_stateless(value):
            seen.add(id(value))
            waiting.extend(gc.get_referents(value))


def _attribute(machine: StateMachine, name: str) -> object:
    value = inspect.getattr_static(machine, name, _ABSENT)
    is_slot = issubclass(type(value), MemberDescriptorType)
    return getattr(machine, name, _ABSENT) if is_slot else value


def _are_same(before: Iterable[object], after: Iterable[object]) -> bool:
    return all(old is new for old, new in zip_longest(before, after, fillvalue=_ABSENT))


def _buffers(contents: Iterable[object]) -> list[bytes]:
    """Return the bytes of each array among `contents`, whose items are not objects."""
    buffers = []
    for value in contents:
        with suppress(TypeError, ValueError, BufferError):
            buffers.append(bytes(memoryview(value)))  # type: ignore[arg-type]
    return buffers


def _is_stateless(value: object) -> bool:
    """Return whether `value` is code or a logger, which lead to the rest of the program."""
    return issubclass(type(value), _CODE) or type(value).__module__ == "logging"


def _is_file_or_connection(value: object) -> bool:
    return hasattr(type(value), "close") or hasattr(type(value), "__fspath__")


def _is_plain_object(value: object) -> bool:
    """Return whether `value` consists of its attributes alone, unlike an object written in C."""
    return type(value).__new__ is object.__new__


def _is_empty(value: object) -> bool:
    return issubclass(type(value), _DATA) and not issubclass(type(value), bool) and not value
