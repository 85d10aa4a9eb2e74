"""Copies and compares the user's objects, and watches what all nodes share."""

from __future__ import annotations

import io
import itertools
import pickle
from collections import deque
from collections.abc import Hashable, Iterator
from enum import Enum
from types import CellType, FunctionType, ModuleType, NoneType, SimpleNamespace
from typing import Any, Final

_ATOMS: Final = frozenset({NoneType, bool, int, float, str, bytes})
_MUTABLE: Final = (list, dict, set, deque, bytearray, SimpleNamespace, itertools.count)


class ObjectCodec:
    """Turns objects into bytes, which copy them, and into keys, which compare them.

    What the module defines stays one object, so `self.phase is IDLE` holds in a copy too.
    """

    def __init__(self) -> None:
        self._constants: list[Any] = []
        self._indexes: dict[int, int] = {}
        self._named: dict[Hashable, int] = {}
        self._buffer = io.BytesIO()
        codec, indexes = self, self._indexes

        class Pickler(pickle.Pickler):
            def persistent_id(self, obj: Any) -> int | None:
                index = indexes.get(id(obj))
                if index is None and isinstance(obj, type | ModuleType):
                    return codec.pin(id(obj), obj)
                return index

            def reducer_override(self, obj: Any) -> Any:
                return codec.reduce_function(obj) if _is_local(obj) else NotImplemented

        class Unpickler(pickle.Unpickler):
            persistent_load = staticmethod(self._constants.__getitem__)

        self._pickler, self._unpickler = Pickler(self._buffer), Unpickler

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

    def reduce_function(self, function: FunctionType) -> tuple[Any, ...]:
        """Reduce a lambda or nested function for `pickle`, with the variables that it captures."""
        code, scope = function.__code__, function.__globals__
        self.pin(id(code), code)
        if id(scope) not in self._indexes:
            self.pin(id(scope), scope)
        captured = [cell.cell_contents for cell in function.__closure__ or ()]
        state = (captured, function.__defaults__, function.__kwdefaults__)
        return _new_function, (code, scope), state, None, None, _fill_function

    def key(self, obj: object) -> Hashable:
        """Return a key that is equal for objects that behave alike. A dict keeps its order."""
        return self._key(obj, {})

    def content_key(self, obj: object) -> Hashable:
        """Like `key`, but it looks into `obj` even if that is pinned."""
        return self._contents(obj, {})

    def _key(self, obj: Any, seen: dict[int, tuple[int, Any]]) -> Hashable:
        kind = type(obj)
        if kind in _ATOMS:
            return obj  # type: ignore[no-any-return]
        if kind is tuple:
            return tuple([x if type(x) in _ATOMS else self._key(x, seen) for x in obj])
        if (index := self._indexes.get(id(obj))) is not None:
            return (pickle, index)
        return self._contents(obj, seen)

    def _contents(self, obj: Any, seen: dict[int, tuple[int, Any]]) -> Hashable:
        kind = type(obj)
        if id(obj) in seen:
            return (id, seen[id(obj)][0])
        if not isinstance(obj, tuple | frozenset) and not _is_frozen(kind):
            seen[id(obj)] = (len(seen), obj)
        if kind is dict:
            return (dict, self._key((*obj, *obj.values()), seen))
        if kind is list:
            return (list, self._key(tuple(obj), seen))
        if kind is set or kind is frozenset:
            return frozenset([self._key(x, seen.copy()) for x in obj])
        if _is_local(obj):
            return self._key(self.reduce_function(obj)[1:3], seen)
        if isinstance(obj, type | ModuleType | FunctionType):
            return obj
        parts = obj.__reduce_ex__(4)
        if isinstance(parts, str):
            return parts
        items = [tuple(each or ()) for each in parts[3:5]]
        return self._key((kind, *parts[1:3], *items), seen)


def _is_frozen(kind: type) -> bool:
    parameters = getattr(kind, "__dataclass_params__", None)
    return parameters is not None and bool(parameters.frozen)


def _is_local(obj: object) -> bool:
    return type(obj) is FunctionType and "<" in obj.__qualname__


def _new_function(code: Any, scope: dict[str, Any]) -> FunctionType:
    return FunctionType(code, scope, closure=tuple(CellType() for _ in code.co_freevars))


def _fill_function(function: FunctionType, state: tuple[Any, ...]) -> None:
    captured, function.__defaults__, function.__kwdefaults__ = state
    for cell, value in zip(function.__closure__ or (), captured, strict=True):
        cell.cell_contents = value


def attributes(obj: object) -> dict[str, Any]:
    """Return the attributes of an object, also those in slots."""
    state: Any = object.__getstate__(obj)
    parts = state if isinstance(state, tuple) else (state,)
    return {name: value for part in parts for name, value in (part or {}).items()}


class SharedState:
    """The globals and class attributes of the user's module, as they were after loading it."""

    def __init__(self, module: ModuleType, codec: ObjectCodec) -> None:
        self._codec = codec
        classes = {
            each
            for each in vars(module).values()
            if isinstance(each, type) and each.__module__ == module.__name__
        }
        self._scopes = [("", vars(module)), *((f"{c.__name__}.", vars(c)) for c in classes)]
        self._values = dict(self._items())
        codec.pin("globals", vars(module))
        for name, value in self._values.items():
            if type(value) not in (int, bool, NoneType):
                codec.pin(name, value)
        self._contents = {
            name: key
            for name, value in self._values.items()
            if isinstance(value, (*_MUTABLE, *classes)) and not isinstance(value, Enum)
            if (key := self._content_key(value)) is not None
        }
        self._identities = self._current_identities()

    def changed(self) -> str:
        """Return the name of something that has changed, or an empty string."""
        for name, key in self._contents.items():
            if self._content_key(self._values[name]) != key:
                return name
        if (identities := self._current_identities()) == self._identities:
            return ""
        now = dict(self._items())
        for name in {**self._values, **now}:
            if now.get(name, self) is not self._values.get(name, self):
                return name
        self._identities = identities  # Python has added a cache of its own
        return ""

    def _content_key(self, value: object) -> Hashable:
        try:
            return self._codec.content_key(value)
        except Exception:  # it holds something opaque, such as a file
            return None

    def _current_identities(self) -> list[list[int]]:
        return [[*map(id, scope.values())] for _, scope in self._scopes]

    def _items(self) -> Iterator[tuple[str, Any]]:
        for prefix, scope in self._scopes:
            for name, value in scope.items():
                is_pythons = name.startswith("__") or (name[0] == name[-1] == "_" and prefix)
                if not is_pythons:
                    yield prefix + name, value
