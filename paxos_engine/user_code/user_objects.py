"""Copies and compares the user's objects, for the grader and for variants."""

import contextlib
import gc
import io
import itertools
import logging
import pickle
import sys
import threading
import weakref
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable, Hashable
from copy import deepcopy
from enum import Enum
from functools import cache
from types import (
    CellType,
    FunctionType,
    MappingProxyType,
    MemberDescriptorType,
    MethodType,
    ModuleType,
    NoneType,
)
from typing import Any, Final, ParamSpec, TypeAliasType, TypeVar, TypeVarTuple

ATOMS: Final = frozenset({NoneType, bool, int, float, str, bytes})

CachedFunction: Final = type(cache(id))

type Reduced = tuple[Any, ...]
"""What `__reduce__` returns: how to make an object, and then how to fill it."""

_MUTABLE_BASES: Final = (OrderedDict, defaultdict, dict, set, deque, list)
_FIXED_BASES: Final = (tuple, frozenset, int, float, str)
_CONSTANTS: Final = (ModuleType, io.TextIOBase, TypeVar, TypeVarTuple, ParamSpec, TypeAliasType)
_PICKLE_HOOKS: Final = frozenset({"__getattr__", "__getstate__", "__setstate__", "__new__"})


class ObjectCodec:
    """Turns objects into bytes, which copy them, and into keys, which compare them.

    What is pinned stays one object, so `self.phase is IDLE` holds in a copy too.

    Args:
        is_users: tells whether a class is the user's.
    """

    def __init__(self, is_users: Callable[[type], bool]) -> None:
        self._is_users = is_users
        self._reducer: Callable[[type], Callable[[Any], Any] | None] = cache(self._reducer_of)
        self._constants: list[Any] = []
        self._indexes: dict[int, int] = {}
        self._named: dict[Hashable, int] = {}
        self._buffer = io.BytesIO()
        reducer = self._reducer
        indexes = self._indexes

        class Pickler(pickle.Pickler):
            def persistent_id(self, obj: Any) -> int | None:
                return indexes.get(id(obj))

            def reducer_override(self, obj: Any) -> Any:
                kind: Any = type(obj)
                reduce = reducer(kind)
                return reduce(obj) if reduce else NotImplemented

        class Unpickler(pickle.Unpickler):
            persistent_load = staticmethod(self._constants.__getitem__)

        self._pickler = Pickler(self._buffer)
        self._unpickler = Unpickler
        self._pinned = self._constants.__getitem__
        for helper in (self._pinned, _new, _fill, _new_cell, _fill_cell, _new_function, _set_all):
            self.pin(helper, helper)

    def pin(self, name: Hashable, obj: object) -> int:
        """Never copy `obj`. It takes the place of an earlier object that was pinned as `name`."""
        index = self._named.setdefault(name, len(self._constants))
        if index < len(self._constants):
            self._indexes.pop(id(self._constants[index]), None)
        self._constants[index : index + 1] = [obj]
        self._indexes[id(obj)] = index
        return index

    def dump(self, obj: object) -> bytes:
        """Return the bytes from which `load` makes a copy."""
        self._buffer.seek(0)
        self._buffer.truncate()
        self._pickler.clear_memo()
        self._pickler.dump(obj)
        return self._buffer.getvalue()

    def load(self, data: bytes) -> Any:
        """Return a new copy."""
        return self._unpickler(io.BytesIO(data)).load()

    def rebuild(self, obj: Any, copy: Callable[[Any], Any], memo: dict[int, Any]) -> Any:
        """Return a new object with a `copy` of each part. `memo` has the copies so far, by id."""
        kind = type(obj)
        memo.setdefault(id(memo), []).append(obj)  # or another object could get its id
        if kind is tuple:
            return tuple(map(copy, obj))
        if hasattr(kind, "__deepcopy__") and not self._reducer(kind):
            return deepcopy(obj, memo)
        if (parts := self._reduce(obj)) is None:
            return obj
        padded: Reduced = (*parts, None, None, None, None)
        make, arguments, state, items, pairs, set_state = padded[:6]
        new = memo.setdefault(id(obj), make(*copy(arguments)))  # a part may have led back to it
        if state is not None:
            (set_state or getattr(kind, "__setstate__", _set_attributes))(new, copy(state))
        for item in items or ():
            new.append(copy(item))
        for key, value in pairs or ():
            new[copy(key)] = copy(value)
        return new

    def is_pinned(self, obj: object) -> bool:
        """Return whether every copy refers to this very object."""
        return id(obj) in self._indexes

    def is_value(self, obj: Any) -> bool:
        """Return whether an object is immutable or pinned, and so belongs to no node."""
        kind = type(obj)
        if kind in ATOMS or self.is_pinned(obj) or issubclass(kind, type | Enum):
            return True
        if issubclass(kind, tuple | frozenset):
            return all(map(self.is_value, obj))
        is_compared = is_frozen(kind) and kind.__dataclass_params__.eq
        return is_compared and all(map(self.is_value, attributes(obj).values()))

    def key(self, obj: object) -> Hashable:
        """Return a key that is equal for objects that behave alike. A dict keeps its order."""
        return self._key(obj, {})

    def _key(self, obj: Any, seen: dict[int, tuple[int, Any]]) -> Hashable:
        kind = type(obj)
        if kind in ATOMS:
            return obj  # type: ignore[no-any-return]
        if kind is tuple:
            return tuple(
                [element if type(element) in ATOMS else self._key(element, seen) for element in obj]
            )
        if (index := self._indexes.get(id(obj))) is not None:
            return (pickle, index)
        return self._contents(obj, seen)

    def _contents(self, obj: Any, seen: dict[int, tuple[int, Any]]) -> Hashable:
        kind = type(obj)
        if id(obj) in seen:
            return (id, seen[id(obj)][0])
        if not isinstance(obj, tuple | frozenset) and not is_frozen(kind):
            seen[id(obj)] = (len(seen), obj)
        if kind is dict:
            return (dict, self._key((*obj, *obj.values()), seen))
        if kind is list:
            return (list, self._key(tuple(obj), seen))
        if kind is set or kind is frozenset:
            return (len(obj), frozenset([self._key(element, seen.copy()) for element in obj]))
        if (parts := self._reduce(obj)) is None:
            return (pickle, str(id(obj)))
        if parts[0] is self._pinned:
            del seen[id(obj)]
            return (pickle, *parts[1])
        items = [tuple(part or ()) for part in parts[3:5]]
        return self._key((kind, *parts[1:3], *items), seen)

    def _reduce(self, obj: Any) -> Reduced | None:
        """Return how to build an object, or None if it exists only once, as a global does."""
        reduce = self._reducer(type(obj))
        parts = reduce(obj) if reduce else obj.__reduce_ex__(4)
        return parts if isinstance(parts, tuple) else None

    def _reducer_of(self, kind: type) -> Callable[[Any], Any] | None:
        """Return how to copy objects that `pickle` would refuse, or copy wrongly."""
        if issubclass(kind, type):
            return self._reduce_class
        if issubclass(kind, _CONSTANTS) and kind is not io.StringIO:
            return self._reduce_constant
        if issubclass(kind, logging.Logger):
            return lambda logger: (logging.getLogger, (logger.name,))
        if issubclass(kind, logging.Handler):
            return lambda _: (logging.NullHandler, ())
        if kind is FunctionType:
            return self._reduce_function
        if not self._is_users(kind) or issubclass(kind, Enum):
            return _REDUCERS.get(kind)
        base = next(
            (base for base in kind.__mro__ if base in (*_MUTABLE_BASES, *_FIXED_BASES)), object
        )
        parents = kind.__mro__[:-1]
        has_hooks = any(
            self._is_users(parent) and _PICKLE_HOOKS & vars(parent).keys() for parent in parents
        )
        if base is object and (not has_hooks or any(map(is_built_in, parents))):
            return None
        return lambda obj: _reduce_instance(obj, base)

    def _reduce_constant(self, obj: object) -> Reduced:
        return self._pinned, (self.pin(id(obj), obj),)

    def _reduce_class(self, kind: type) -> Reduced:
        if self._is_users(kind):
            raise TypeError(f"class {kind.__name__} is made anew in each call")
        return self._reduce_constant(kind)

    def _reduce_function(self, function: FunctionType) -> Any:
        """Reduce a lambda or nested function, with the variables that it captures."""
        if is_importable(function):
            return NotImplemented
        code = function.__code__
        scope = function.__globals__
        for part in (code, scope):
            if not self.is_pinned(part):
                self.pin(id(part), part)
        state = {name: getattr(function, name) for name in ("__defaults__", "__kwdefaults__")}
        state |= vars(function)
        return _new_function, (code, scope, function.__closure__), state, None, None, _set_all


def is_importable(obj: object) -> bool:
    """Return whether a class or function can be found again by its name."""
    found: object = sys.modules.get(getattr(obj, "__module__", None) or "")
    for name in getattr(obj, "__qualname__", "?").split("."):
        found = getattr(found, name, None)
    return found is obj


def is_built_in(kind: type) -> bool:
    """Return whether a class is written in C."""
    immutable_type = 1 << 8
    return bool(kind.__flags__ & immutable_type)


def is_frozen(kind: type) -> bool:
    """Return whether a class is a frozen dataclass."""
    parameters = getattr(kind, "__dataclass_params__", None)
    return parameters is not None and bool(parameters.frozen)


def _reduce_instance(obj: Any, base: Any) -> Reduced:
    """Reduce an object without calling any of its methods."""
    if base in _FIXED_BASES:
        content = tuple(base.__iter__(obj)) if base is frozenset else base.__getnewargs__(obj)[0]
        arguments: tuple[Any, ...] = (base, type(obj), content)
        return _new, arguments, (object, None, attributes(obj)), None, None, _fill
    items: Any = None
    if issubclass(base, dict):
        items = list(base.items(obj))
    elif base is set:
        items = set(set.__iter__(obj))
    elif base is not object:
        items = list(base.__iter__(obj))
        items = (items, obj.maxlen) if base is deque else items
    state = attributes(obj)
    if base is defaultdict:
        state["default_factory"] = obj.default_factory
    return _new, (base, type(obj)), (base, items, state), None, None, _fill


def _new(base: Any, kind: type, *content: object) -> Any:
    return base.__new__(kind, *content)


def _fill(obj: Any, parts: tuple[Any, Any, dict[str, Any]]) -> None:
    base, items, state = parts
    if issubclass(base, dict):
        for key, value in items:
            base.__setitem__(obj, key, value)
    elif base is not object:
        base.__init__(obj, *(items if base is deque else [items]))
    members = _slot_descriptors(type(obj))
    for name, value in state.items():
        if name in members:
            members[name].__set__(obj, value)
        elif base is defaultdict and name == "default_factory":
            object.__setattr__(obj, name, value)
        else:
            object.__getattribute__(obj, "__dict__")[name] = value


def _new_function(code: Any, scope: dict[str, Any], closure: Any) -> FunctionType:
    return FunctionType(code, scope, closure=closure)


def _set_all(obj: object, state: dict[str, Any]) -> None:
    for name, value in state.items():
        setattr(obj, name, value)


def _set_attributes(obj: object, state: Any) -> None:
    """Fill an object that has no `__setstate__`, as pickle does."""
    in_dict, in_slots = state if type(state) is tuple else (state, None)
    _fill(obj, (object, None, (in_dict or {}) | (in_slots or {})))


def _reduce_cell(cell: CellType) -> Reduced:
    try:
        return _new_cell, (), [cell.cell_contents], None, None, _fill_cell
    except ValueError:  # the variable has no value yet
        return _new_cell, ()


def _new_cell() -> CellType:
    return CellType()


def _fill_cell(cell: CellType, contents: list[object]) -> None:
    (cell.cell_contents,) = contents


def _reduce_count(count: object) -> Reduced:
    arguments = repr(count).removeprefix("count(").removesuffix(")")
    return itertools.count, tuple(map(int, arguments.split(",")))


_REDUCERS: Final[dict[type, Callable[[Any], Reduced]]] = {
    CellType: _reduce_cell,
    MethodType: lambda method: (MethodType, (method.__func__, method.__self__)),
    MappingProxyType: lambda proxy: (MappingProxyType, tuple(gc.get_referents(proxy))),
    itertools.count: _reduce_count,
    weakref.ref: lambda reference: (weakref.ref, (reference(),)),
    type(threading.Lock()): lambda _: (threading.Lock, ()),
    type(threading.RLock()): lambda _: (threading.RLock, ()),
}


def _find_slots(kind: type) -> dict[str, MemberDescriptorType]:
    return {
        name: member
        for base in kind.__mro__
        if "__slots__" in vars(base)
        for name, member in vars(base).items()
        if type(member) is MemberDescriptorType
    }


_slot_descriptors: Final[Callable[[type], dict[str, MemberDescriptorType]]] = cache(_find_slots)


def slots(obj: object) -> dict[str, Any]:
    """Return the attributes that an object has in slots."""
    found = {}
    for name, member in _slot_descriptors(type(obj)).items():
        with contextlib.suppress(AttributeError):
            found[name] = member.__get__(obj)
    return found


def attributes(obj: object) -> dict[str, Any]:
    """Return the attributes of an object, also those in slots."""
    try:
        return {**object.__getattribute__(obj, "__dict__"), **slots(obj)}
    except AttributeError:
        return slots(obj)
