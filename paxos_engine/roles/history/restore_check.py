"""Calls `restore` on a new state machine, and notices if it has had no effect.

Comparing the restored machine's snapshot with the given one would be wrong: equal states may give
different bytes, and `restore` may migrate an old format. So the machine is compared with itself
as it was before the call.
"""

from __future__ import annotations

import inspect
from collections import deque
from typing import Final

from paxos_engine.roles.history.machine import KeyValueStore, StateMachine

_CONTAINERS: Final = (list, dict, set, deque, bytearray)


def restore_machine(machine: StateMachine, snapshot: bytes) -> bool:
    """Restore a new machine; return False if that seems to have had no effect.

    False is no proof of a mistake: `snapshot` may hold the empty state in other bytes.

    Raises:
        TypeError: it had no effect, and `restore` returned the state or has no `self`.
        Exception: whatever `restore` raises.
    """
    if type(machine) is KeyValueStore:
        machine.restore(snapshot)
        return True
    empty = _snapshot_of(machine)
    is_comparable = empty is not None and empty == _snapshot_of(machine)
    attributes = _attributes(machine)
    returned: object = machine.restore(snapshot)  # type: ignore[func-returns-value]
    # This usually settles it, and spares a snapshot of the whole state.
    if snapshot == empty or _has_changed(machine, attributes):
        return True
    mistake = _mistake(machine, returned)
    if not is_comparable:
        return not mistake
    if _snapshot_of(machine) != empty:
        return True
    if mistake:
        raise TypeError(f"it {mistake}, and leaves the machine empty: assign the state to self")
    return False


def _mistake(machine: StateMachine, returned: object) -> str:
    """Return what would explain a `restore` without effect, or ""."""
    method = inspect.getattr_static(machine, "restore", None)
    if isinstance(method, classmethod | staticmethod):
        return f"is a {type(method).__name__}"
    is_status = returned is None or returned is machine or isinstance(returned, bool)
    is_empty = isinstance(returned, (int, float, str, bytes, tuple, *_CONTAINERS)) and not returned
    return "" if is_status or is_empty else f"returns a value ({type(returned).__name__})"


def _snapshot_of(machine: StateMachine) -> bytes | None:
    try:
        state = machine.snapshot()
        return state if type(state) is bytes else bytes(memoryview(state))
    except Exception:
        return None  # this is reported when a snapshot is due


def _attributes(machine: StateMachine) -> dict[str, tuple[object, int]]:
    """Return the value and the length of each instance attribute."""
    values = getattr(machine, "__dict__", {})
    return {name: (value, _length(value)) for name, value in values.items()}


def _has_changed(machine: StateMachine, before: dict[str, tuple[object, int]]) -> bool:
    """Return whether an attribute was replaced or filled. A new one may be a misspelling."""
    values = getattr(machine, "__dict__", {})
    return any(
        values.get(name) is not value or _length(value) != length
        for name, (value, length) in before.items()
    )


def _length(value: object) -> int:
    return len(value) if isinstance(value, _CONTAINERS) else 0
