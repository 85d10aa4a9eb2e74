"""Makes, names and checks a user's state machine, without calling any of its methods."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from dataclasses import replace
from typing import Final

from paxos_engine.caller import warn_caller
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.machine import KeyValueStore, StateMachine
from paxos_engine.storage.machine_record import KEY_VALUE_STORE

_ARGUMENTS: Final = {"apply": ("value",), "snapshot": (), "restore": ("snapshot",)}
"""The methods of a machine, and the arguments with which they are called."""

END_DOUBT: Final = "set self.restored to False in __init__() and to True in restore()"
"""What ends a false `restore_doubt`. A restart does not, if the snapshot shrinks every time."""


def _warn_of_mistakes(machine: StateMachine) -> None:
    for mistake in machine_mistakes(machine):
        warn_caller(mistake)


class MachineFactory:
    """Makes state machines. The first is made at once and given to `check`, so lock the data first.

    That one is also the first to be handed out, because a program may count or keep its machines.
    """

    def __init__(
        self,
        make: Callable[[], StateMachine],
        check: Callable[[StateMachine], None] = _warn_of_mistakes,
    ) -> None:
        self._make = make
        first = make()
        self._unused = [first]
        self.name = machine_name(first)
        self.extends_store = isinstance(first, KeyValueStore)
        check(first)

    def install(self, protocol: ProtocolConfig) -> ProtocolConfig:
        """Return `protocol` with this factory in place of a user's own."""
        if self._make is KeyValueStore:  # the journal knows the built-in rules by their classes
            return protocol
        return replace(protocol, rules=replace(protocol.rules, machine=self))

    def __call__(self) -> StateMachine:
        """Return a machine that nobody uses yet."""
        return self._unused.pop() if self._unused else self._make()


def machine_name(machine: object) -> str:
    """Return the name under which a data directory records a machine."""
    kind = type(machine)
    return KEY_VALUE_STORE if kind is KeyValueStore else f"{kind.__module__}:{kind.__qualname__}"


def machine_mistakes(machine: StateMachine) -> list[str]:
    """Return a line for each method of a machine that cannot be called."""
    problems = {method: _call_problem(machine, method) for method in _ARGUMENTS}
    consequences = {
        "apply": "every leader will break at the first command",
        "snapshot": "every leader will break at its first snapshot",
        "restore": "no leader can start from a snapshot",
    }
    return [
        f"{type(machine).__name__}.{method}() {problem}, so {consequences[method]}"
        for method, problem in problems.items()
        if problem
    ]


def restore_doubt(log: ReplicatedLog) -> str:
    """Return a warning if `log` seems to have lost the state of its stored snapshot, or ""."""
    if log.shrinkage is None:
        return ""
    return (
        f"{type(log.machine).__name__}.restore() had no effect on any existing attribute, and"
        f" the snapshot of instance {log.restored_at} has shrunk from {log.shrinkage.stored:,} to"
        f" {log.shrinkage.restored:,} bytes. Unless the state was empty there, or is kept"
        " elsewhere, the machine has lost it"
    )


def _call_problem(machine: StateMachine, name: str) -> str:
    method = getattr(machine, name, None)
    # A class that derives from the protocol inherits its empty methods.
    is_placeholder = getattr(method, "__func__", None) is getattr(StateMachine, name)
    if not callable(method) or is_placeholder:
        return "is missing"
    if inspect.iscoroutinefunction(method):
        return "is async"
    try:
        inspect.signature(method, follow_wrapped=False).bind(*_ARGUMENTS[name])
    except TypeError:
        return f"cannot be called as {name}({', '.join(_ARGUMENTS[name])})"
    except ValueError:  # a method in C may have no signature
        pass
    return ""
