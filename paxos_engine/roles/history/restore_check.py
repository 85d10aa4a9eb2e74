"""Calls `restore` on a new state machine, and notices if it has had no effect.

The machine gets no call before `restore`, because it may cache what it computes. Nor can a second
machine stand in for the empty one, because the two may share a file or an object. So the check
only looks at the attributes, and says nothing of a machine that may keep its state elsewhere.
It tests `type(value)`, because `isinstance` would make a lazy proxy load its target.
"""

from __future__ import annotations

import gc
import inspect
from collections import deque
from collections.abc import Iterable, Iterator
from itertools import zip_longest
from types import FunctionType, MemberDescriptorType, NoneType
from typing import Final

from paxos_engine.roles.history.machine import KeyValueStore, StateMachine

_CONTAINERS: Final = (list, tuple, dict, set, frozenset, deque)
_DATA: Final = (NoneType, int, float, str, bytes, *_CONTAINERS)

_STATELESS: Final = {"_thread.lock", "_thread.RLock", "logging.Logger", "re.Pattern"}
"""Classes that machines often hold beside their state. The roles do not import their modules."""

_ABSENT: Final = object()


def restore_machine(machine: StateMachine, snapshot: bytes) -> bool:
    """Restore a new machine; return False if that seems to have had no effect.

    False is no proof of a mistake: `snapshot` may hold the empty state in other bytes.

    Raises:
        TypeError: it had no effect, and `restore` returned the state or another machine.
        Exception: whatever `restore` raises.
    """
    if type(machine) is KeyValueStore:
        machine.restore(snapshot)
        return True
    names = _attribute_names(machine)
    before = _visible_state(machine, names)
    returned: object = machine.restore(snapshot)  # type: ignore[func-returns-value]
    if before is None or not _are_same(before, _contents(machine, names)):
        return True
    state = _snapshot_of(machine)
    if state == snapshot:
        return True
    mistake = _mistake(machine, returned)
    if state is None or state != _snapshot_of(machine):  # then other bytes prove nothing
        return not mistake
    if mistake:
        raise TypeError(f"it {mistake}, and leaves the machine empty: assign the state to self")
    return False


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
    contents = []
    for value in _contents(machine, names):
        if not (issubclass(type(value), _DATA) or _is_stateless(value) or _is_plain_object(value)):
            return None  # such as a file, a path or a connection to a database
        contents.append(value)
    # With nothing to fill, the attributes are only settings, and the state is somewhere else.
    return contents if any(map(_is_empty, contents)) else None


def _contents(machine: StateMachine, names: list[str]) -> Iterator[object]:
    """Yield the named attributes and all that they refer to, without running the user's code."""
    waiting = deque(_attribute(machine, name) for name in names)
    seen = set()
    while waiting:
        value = waiting.popleft()
        yield value
        if id(value) not in seen and not _is_stateless(value):
            seen.add(id(value))
            waiting.extend(gc.get_referents(value))


def _attribute(machine: StateMachine, name: str) -> object:
    value = inspect.getattr_static(machine, name, _ABSENT)
    is_slot = issubclass(type(value), MemberDescriptorType)
    return getattr(machine, name, _ABSENT) if is_slot else value


def _are_same(before: Iterable[object], after: Iterable[object]) -> bool:
    return all(old is new for old, new in zip_longest(before, after, fillvalue=_ABSENT))


def _is_stateless(value: object) -> bool:
    name = f"{type(value).__module__}.{type(value).__name__}"
    return name in _STATELESS or issubclass(type(value), type | FunctionType)


def _is_plain_object(value: object) -> bool:
    """Return whether `value` consists of its attributes alone, unlike an object written in C."""
    return type(value).__new__ is object.__new__


def _is_empty(value: object) -> bool:
    return issubclass(type(value), _DATA) and not issubclass(type(value), bool) and not value
