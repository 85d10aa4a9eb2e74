"""Fast deep copies of roles, from which a run can be continued later.

Immutable objects are shared, so that a long log costs no more than a list of pointers.

The copy rests on two assumptions about our own classes. Every attribute is assigned in `__init__`
itself or annotated in its class, not in a method that `__init__` calls. And the first 16 items of a
collection show whether all of them are immutable. What a variant adds needs neither, and may be
anything that `copy.deepcopy` can copy.
"""

import gc
import random
from array import array
from collections import deque
from collections.abc import Collection, Iterable, Mapping
from copy import copy, deepcopy
from copyreg import dispatch_table
from enum import Enum
from functools import cache, partial
from itertools import islice
from types import BuiltinFunctionType, FunctionType, MethodType, NoneType
from typing import Any, Final

from msgspec import Struct, structs

from paxos_engine.roles.assembly.attributes import (
    MISSING,
    added_attributes,
    all_attributes,
    attributes_of,
    is_user_class,
)
from paxos_engine.roles.assembly.constants import Constants
from paxos_engine.roles.history.log import Chosen
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber

SAMPLE_SIZE: Final = 16

_SCALARS: Final = (int, float, str, bytes, range, NoneType, Enum)
_CODE: Final = (type, FunctionType, BuiltinFunctionType)
_IMMUTABLE_BASES: Final = (*_SCALARS, *_CODE, frozenset, ProposalNumber, Chosen, BaseException)

_COPY_HOOKS: Final = frozenset(
    {"__deepcopy__", "__reduce__", "__reduce_ex__", "__getstate__", "__setstate__"}
)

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


def has_mutable_additions(role: object) -> bool:
    """Return whether a user's class has added a value that can change to a role or its parts."""
    collector = _AdditionCollector()
    collector.copy(role)
    return not all(map(_cannot_change, collector.values))


class _Copier:
    """Copies each object once, however many others refer to it."""

    def __init__(self, memo: dict[int, Any]) -> None:
        self._memo = memo
        self._owners: set[Any] = set()  # the users' classes whose attributes are copied
        self._constants = Constants()

    def copy(self, obj: Any) -> Any:
        if is_immutable(type(obj)):
            return obj
        found = self._memo.get(id(obj))
        if found is None:
            found = self._copy_new(obj)
            self._memo[id(obj)] = found
        return found

    def _copy_new(self, obj: Any) -> Any:
        kind: Any = type(obj)
        if kind in _object_types:
            return self._copy_object(obj)
        if is_user_class(kind):  # it may extend a collection in any way
            return self._copy_other(obj)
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
        return self._copy_other(obj)

    def _copy_other(self, obj: Any) -> Any:
        kind: Any = type(obj)
        if not has_only_attributes(kind):
            return self._copy_any(obj)
        _object_types.add(kind)
        return self._copy_object(obj)

    def _copy_object(self, obj: Any) -> Any:
        new = copy(obj) if isinstance(obj, Struct) else object.__new__(type(obj))
        self._memo[id(obj)] = new  # before its parts, which may refer to it
        for name in attributes_of(obj):
            value = getattr(obj, name, MISSING)
            if value is not MISSING:
                setattr(new, name, value if type(value) in _immutable_types else self.copy(value))
        self.copy_added(new, added_attributes(obj))
        return new

    def copy_added(self, new: object, attributes: Mapping[str, Any]) -> None:
        """Give `new` copies of the attributes that a user's class has added."""
        for name, value in attributes.items():
            self._owners.add(type(new))
            try:
                copied = self._copy_any(value)
            except TypeError as error:
                raise TypeError(f"cannot copy {type(new).__name__}.{name}: {error}") from error
            object.__setattr__(new, name, copied)  # its class may be frozen

    def _copy_any(self, value: Any) -> Any:
        """Copy with `deepcopy`, but share constants, and copy plain objects as everywhere else."""
        waiting = [value]
        seen = set()
        while waiting:
            part = waiting.pop()
            kind: Any = type(part)
            if id(part) in self._memo or id(part) in seen:
                continue
            seen.add(id(part))
            if self._is_shared(part):
                self._memo[id(part)] = part
            elif has_only_attributes(kind):
                self._copy_object(part)
            elif issubclass(kind, Collection | MethodType | partial):
                waiting += gc.get_referents(part)
        return deepcopy(value, self._memo)

    def _is_shared(self, obj: Any) -> bool:
        """Return whether all copies hold the object itself."""
        if _cannot_change(obj) or self._is_frozen_constant(obj):
            return True
        has_only_items = isinstance(obj, tuple) and not getattr(obj, "__dict__", None)
        return has_only_items and all(map(self._is_shared, obj))

    def _is_frozen_constant(self, obj: Any) -> bool:
        """Return whether an object is frozen, and belongs to the user's code and not to a node."""
        kind: Any = type(obj)
        if not (is_immutable(kind) and is_user_class(kind)):
            return False
        return any(self._constants.is_held_by_code(obj, code) for code in (*self._owners, kind))


class _AdditionCollector(_Copier):
    """Walks a role as a copy does, but only collects the values that a user's class has added."""

    def __init__(self) -> None:
        super().__init__({})
        self.values: list[object] = []

    def copy_added(self, new: object, attributes: Mapping[str, Any]) -> None:
        self.values += attributes.values()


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
            if not _has_room(kind, name):
                continue
            value = getattr(obj, name, MISSING)
            if isinstance(value, type | Quorums):
                setattr(new, name, self._replacements.get(value, value))
            elif value is not MISSING:
                setattr(new, name, self.copy(value))
        added = added_attributes(obj).items()
        self.copy_added(new, {name: value for name, value in added if _has_room(kind, name)})
        if kind is not type(obj) and kind in self._fresh:
            self._add_attributes(new, self._fresh[kind])
        return new

    def _add_attributes(self, new: object, fresh: object) -> None:
        copier = _Copier({id(fresh): new})
        for name in attributes_of(fresh):
            if hasattr(fresh, name) and not hasattr(new, name):
                setattr(new, name, copier.copy(getattr(fresh, name)))
        present = all_attributes(new)
        added = added_attributes(fresh).items()
        copier.copy_added(new, {name: value for name, value in added if name not in present})


def _has_room(kind: type[Any], name: str) -> bool:
    """Return whether objects of a class can have an attribute; with slots, they may not."""
    return bool(kind.__dictoffset__) or hasattr(kind, name)


@cache
def has_only_attributes(kind: type[Any]) -> bool:
    """Return whether a class is ours, or neither is written in C nor says how to copy it."""
    if issubclass(kind, Struct):
        return not is_user_class(kind)
    try:
        object.__new__(kind)
    except TypeError:
        return False
    bases = kind.__mro__[:-1]
    if any(base.__module__.startswith("paxos_engine.") for base in bases):
        return True
    has_hooks = any(_COPY_HOOKS & vars(base).keys() for base in bases)
    return not has_hooks and kind not in dispatch_table


def _cannot_change(obj: Any) -> bool:
    """Return whether nothing in an object can change. A user's frozen class may hold a list."""
    kind: Any = type(obj)
    if kind is object or issubclass(kind, (*_CODE, Enum, BaseException)):
        return True
    if issubclass(kind, tuple | frozenset):
        return not getattr(obj, "__dict__", None) and all(map(_cannot_change, obj))
    if not (is_immutable(kind) and is_user_class(kind)):
        return is_immutable(kind)
    if issubclass(kind, _SCALARS):
        return not getattr(obj, "__dict__", None)
    parts = structs.astuple(obj) if issubclass(kind, Struct) else all_attributes(obj).values()
    return all(map(_cannot_change, parts))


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
