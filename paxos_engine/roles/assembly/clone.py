"""Fast deep copies of roles, from which a run can be continued later.

Immutable objects are shared, so that a long log costs no more than a list of pointers.

The copy rests on two assumptions. Every attribute is assigned in `__init__` itself or annotated in
its class, not in a method that `__init__` calls. And the first 16 items of a collection show
whether all of them are immutable.
"""

import random
from array import array
from collections import deque
from collections.abc import Iterable, Mapping
from copy import copy
from enum import Enum
from itertools import islice
from types import BuiltinFunctionType, FunctionType, MethodType, NoneType
from typing import Any, Final

from msgspec import Struct

from paxos_engine.roles.assembly.attributes import MISSING, attributes_of
from paxos_engine.roles.history.log import Chosen
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber

SAMPLE_SIZE: Final = 16

_SCALARS: Final = (int, float, str, bytes, range, NoneType, Enum)
_CODE: Final = (type, FunctionType, BuiltinFunctionType)
_IMMUTABLE_BASES: Final = (*_SCALARS, *_CODE, frozenset, ProposalNumber, Chosen, BaseException)

# The cached classification of each type seen so far.
_immutable_types: Final[set[type[Any]]] = set()
_mutable_types: Final[set[type[Any]]] = set()
_object_types: Final[set[type[Any]]] = set()


def clone[T](obj: T, shared: Iterable[object] = ()) -> T:
    """Return a deep copy of a role, or of any component of a role.

    Args:
        obj: the object to copy.
        shared: mutable objects to share with the copy instead of copying them.
    """
    already_copied = {id(part): part for part in shared}
    copied: T = _Copier(already_copied).copy(obj)
    return copied


def clone_replacing[T](obj: T, replacements: Mapping[Any, Any], fresh: Iterable[object] = ()) -> T:
    """Return a deep copy in which the classes and quorums in `replacements` are exchanged.

    An object of a replaced class gets the new class, and so does an attribute that holds the class.
    Attributes that only the new class has are copied from the object of that class in `fresh`.
    """
    copied: T = _ReplacingCopier(replacements, fresh).copy(obj)
    return copied


class _Copier:
    """Copies each object once, however many others refer to it."""

    def __init__(self, memo: dict[int, Any]) -> None:
        self._memo = memo

    def copy(self, obj: Any) -> Any:
        if is_immutable(type(obj)):
            return obj
        found = self._memo.get(id(obj))
        if found is None:
            found = self._copy_new(obj)
            self._memo[id(obj)] = found
        return found

    def _copy_new(self, obj: Any) -> Any:
        if type(obj) in _object_types:
            return self._copy_object(obj)
        match obj:
            case tuple():
                parts = list(map(self.copy, obj))
                if all(new is old for new, old in zip(parts, obj, strict=True)):
                    return obj
                return tuple(parts) if type(obj) is tuple else type(obj)(*parts)
            case list():
                return obj.copy() if _all_immutable(obj) else list(map(self.copy, obj))
            case deque():
                return deque(obj if _all_immutable(obj) else map(self.copy, obj), obj.maxlen)
            case set() | array() | bytearray():  # their items are hashable or numeric
                return copy(obj)
            case dict():
                new = obj.copy()
                if not _all_immutable(obj.values()):
                    new.update((key, self.copy(value)) for key, value in obj.items())
                return new
            case MethodType():
                return MethodType(obj.__func__, self.copy(obj.__self__))
            case random.Random():
                generator = random.Random(0)  # without a seed it asks the system for one
                generator.setstate(obj.getstate())
                return generator
        _object_types.add(type(obj))
        return self._copy_object(obj)

    def _copy_object(self, obj: Any) -> Any:
        new = copy(obj) if isinstance(obj, Struct) else object.__new__(type(obj))
        self._memo[id(obj)] = new  # before its parts, which may refer to it
        for name in attributes_of(obj):
            value = getattr(obj, name, MISSING)
            if value is not MISSING:
                setattr(new, name, value if type(value) in _immutable_types else self.copy(value))
        return new


class _ReplacingCopier(_Copier):
    """A copier that exchanges classes and quorums; see `clone_replacing`."""

    def __init__(self, replacements: Mapping[Any, Any], fresh: Iterable[object]) -> None:
        super().__init__({})
        self._fresh = {type(obj): obj for obj in fresh}
        self._replacements = replacements

    def _copy_object(self, obj: Any) -> Any:
        kind = self._replacements.get(type(obj), type(obj))
        new = copy(obj) if isinstance(obj, Struct) else object.__new__(kind)
        self._memo[id(obj)] = new
        for name in attributes_of(obj):
            if not (kind.__dictoffset__ or hasattr(kind, name)):
                continue  # the new class has slots, and none for this attribute of the old one
            value = getattr(obj, name, MISSING)
            if isinstance(value, type | Quorums):
                setattr(new, name, self._replacements.get(value, value))
            elif value is not MISSING:
                setattr(new, name, self.copy(value))
        if kind is not type(obj) and kind in self._fresh:
            self._add_attributes(new, self._fresh[kind])
        return new

    def _add_attributes(self, new: object, fresh: object) -> None:
        copier = _Copier({id(fresh): new})
        for name in attributes_of(fresh):
            if hasattr(fresh, name) and not hasattr(new, name):
                setattr(new, name, copier.copy(getattr(fresh, name)))


def _all_immutable(items: Iterable[Any]) -> bool:
    """Return whether the items of a homogeneous collection are immutable, from a sample."""
    for obj in islice(items, SAMPLE_SIZE):
        if is_immutable(type(obj)):
            continue
        if not isinstance(obj, tuple) or not _all_immutable(obj):
            return False
    return True


def is_immutable(kind: type[Any]) -> bool:
    """Return whether instances of `kind` are immutable."""
    if kind not in _immutable_types and kind not in _mutable_types:
        if _check_immutable(kind):
            _immutable_types.add(kind)
        else:
            _mutable_types.add(kind)
    return kind in _immutable_types


def _check_immutable(kind: type[Any]) -> bool:
    if issubclass(kind, Struct):
        return bool(kind.__struct_config__.frozen)
    parameters = getattr(kind, "__dataclass_params__", None)
    is_frozen_dataclass = parameters is not None and parameters.frozen
    return is_frozen_dataclass or issubclass(kind, _IMMUTABLE_BASES)
