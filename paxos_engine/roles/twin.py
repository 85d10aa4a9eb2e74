"""Fast deep copies of roles, from which a run can be continued later.

Immutable objects are shared, so that a long log costs no more than a list of pointers.
"""

from __future__ import annotations

import random
from array import array
from collections import deque
from collections.abc import Iterable
from copy import copy
from enum import Enum
from itertools import islice
from types import BuiltinFunctionType, FunctionType, MethodType, NoneType
from typing import Any, Final, TypeVar

from msgspec import Struct

from paxos_engine.roles.attributes import MISSING, attributes_of
from paxos_engine.roles.log import Chosen
from paxos_engine.roles.values import ProposalNumber

T = TypeVar("T")

LOOKED_AT: Final = 16

_CONSTANT: Final = (
    *(int, float, str, bytes, NoneType, frozenset, Enum, type, FunctionType, BuiltinFunctionType),
    *(ProposalNumber, Chosen, BaseException),
)


# The cached classification of each type seen so far.
_constants: Final[set[type[Any]]] = set()
_changing: Final[set[type[Any]]] = set()
_objects: Final[set[type[Any]]] = set()


def twin(thing: T, shared: Iterable[object] = ()) -> T:
    """Return a deep copy of a role, or of any component of a role.

    Args:
        obj: the object to copy.
        shared: mutable objects to share with the copy instead of copying them.
    """
    copied: T = _Copier({id(each): each for each in shared}).copy(thing)
    return copied


class _Copier:
    """Copies each object once, however many others refer to it."""

    def __init__(self, known: dict[int, Any]) -> None:
        self._known = known

    def copy(self, thing: Any) -> Any:
        if is_constant(type(thing)):
            return thing
        found = self._known.get(id(thing))
        if found is None:
            found = self._copied(thing)
            self._known[id(thing)] = found
        return found

    def _copied(self, thing: Any) -> Any:
        if type(thing) in _objects:
            return self._object(thing)
        match thing:
            case tuple():
                parts = [*map(self.copy, thing)]
                if all(new is old for new, old in zip(parts, thing, strict=True)):
                    return thing
                return tuple(parts) if type(thing) is tuple else type(thing)(*parts)
            case list():
                return thing.copy() if _all_constant(thing) else [*map(self.copy, thing)]
            case deque():
                return deque(map(self.copy, thing), thing.maxlen)
            case set() | array():  # their items are hashable or numeric
                return copy(thing)
            case dict():
                new = copy(thing)
                if not _all_constant(thing.values()):
                    new.update((key, self.copy(value)) for key, value in thing.items())
                return new
            case MethodType():
                return MethodType(thing.__func__, self.copy(thing.__self__))
            case random.Random():
                generator = random.Random(0)  # without a seed it asks the system for one
                generator.setstate(thing.getstate())
                return generator
        _objects.add(type(thing))
        return self._object(thing)

    def _object(self, thing: Any) -> Any:
        new = copy(thing) if isinstance(thing, Struct) else object.__new__(type(thing))
        self._known[id(thing)] = new  # before its parts, which may refer to it
        for name in attributes_of(thing):
            value = getattr(thing, name, MISSING)
            if value is not MISSING:
                setattr(new, name, value if type(value) in _constants else self.copy(value))
        return new


def _all_constant(things: Iterable[Any]) -> bool:
    """Return whether the items of a homogeneous collection are immutable, from a sample."""
    return all(is_constant(type(thing)) for thing in islice(things, LOOKED_AT))


def is_constant(kind: type[Any]) -> bool:
    """Return whether instances of `kind` are immutable."""
    if kind not in _constants and kind not in _changing:
        (_constants if _find_constant(kind) else _changing).add(kind)
    return kind in _constants


def _find_constant(kind: type[Any]) -> bool:
    if issubclass(kind, Struct):
        return bool(kind.__struct_config__.frozen)
    parameters = getattr(kind, "__dataclass_params__", None)
    return issubclass(kind, _CONSTANT) or (parameters is not None and parameters.frozen)
