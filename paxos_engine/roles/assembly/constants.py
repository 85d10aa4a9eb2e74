"""Finds the objects that a user's code holds itself, such as its globals and class attributes.

A frozen one among them is a constant. All copies of a node share it, so that `self.mode is FAST`
holds in each. Any other may be a node's state, which a registry or a table by name also holds.
"""

import gc
import weakref
from collections.abc import Collection, Iterable, Mapping
from functools import cache, partial
from types import CellType, FunctionType, ModuleType, SimpleNamespace
from typing import Any, Final

from paxos_engine.roles.assembly.attributes import OWN_PACKAGES, is_user_class
from paxos_engine.user_files import is_installed

_CACHE: Final = type(cache(print))
_HOLDERS: Final = (
    Collection,
    SimpleNamespace,
    CellType,
    partial,
    classmethod,
    staticmethod,
    _CACHE,
)


class _Holdings:
    """What the code of a class can reach. It may gain more while nodes run."""

    def __init__(self, kind: type[Any]) -> None:
        self._kind = kind
        self._search()

    def includes(self, obj: object) -> bool:
        return id(obj) in self._reached

    def refresh(self) -> None:
        """Search again if a dict or a cache has grown, or a name stands for another object."""
        if self._count_entries() != self._entry_count or self._named_ids() != self._named:
            self._search()

    def _search(self) -> None:
        reached: dict[int, Any] = {}
        waiting: list[object] = [self._kind]
        while waiting:
            obj = waiting.pop()
            if id(obj) not in reached:
                reached[id(obj)] = obj
                waiting += _parts(obj)
        self._reached = reached
        self._keys = [dict.keys(obj) for obj in reached.values() if issubclass(type(obj), dict)]
        self._namespaces = _namespaces_among(reached.values())
        self._named = self._named_ids()
        self._caches = [obj for obj in reached.values() if type(obj) is _CACHE]
        self._entry_count = self._count_entries()

    def _count_entries(self) -> int:
        cached = sum(function.cache_info().misses for function in self._caches)
        return cached + sum(map(len, self._keys))

    def _named_ids(self) -> list[int]:
        """Return the ids of the globals and attributes, without numbers and texts."""
        return list(map(id, filter(gc.is_tracked, gc.get_referents(*self._namespaces))))


_holdings_of: Final = cache(_Holdings)


class Constants:
    """Tells what the code holds during one copy, in which that cannot change."""

    def __init__(self) -> None:
        self._refreshed: set[_Holdings] = set()

    def is_held_by_code(self, obj: object, kind: Any) -> bool:
        """Return whether the code of the class `kind` can reach `obj` without a node."""
        holdings = _holdings_of(kind)
        if not holdings.includes(obj) and holdings not in self._refreshed:
            self._refreshed.add(holdings)
            holdings.refresh()
        return holdings.includes(obj)


@cache
def constants_token() -> object:
    """Return the key for a cache of nodes. It changes when their constants are forgotten."""
    return object()


def forget_constants() -> None:
    """Begin anew, because the classes have got other constants. Earlier nodes no longer fit."""
    constants_token.cache_clear()
    _holdings_of.cache_clear()


def _namespaces_among(objects: Iterable[Any]) -> list[object]:
    """Return the dicts of the user's modules and classes, and the user's objects that they name."""
    dicts: dict[int, Any] = {}
    for obj in objects:
        if type(obj) is FunctionType and _globals(obj.__globals__):
            dicts[id(obj.__globals__)] = obj.__globals__
        elif issubclass(type(obj), type) and is_user_class(obj):
            [attributes] = gc.get_referents(vars(obj))  # the dict behind the proxy
            dicts[id(attributes)] = attributes
    named = [value for namespace in dicts.values() for value in namespace.values()]
    instances = [value for value in named if _is_plain_instance(value)]
    return [*dicts.values(), *instances]


def _is_plain_instance(obj: object) -> bool:
    kind: Any = type(obj)
    return is_user_class(kind) and not issubclass(kind, Collection | type)


def _parts(obj: Any) -> Iterable[object]:
    """Return what an object holds, without running any code of the user."""
    kind: Any = type(obj)
    if kind is ModuleType:
        return _globals(vars(obj))
    if kind is FunctionType:
        return obj.__defaults__, obj.__kwdefaults__, obj.__closure__, *_globals(obj.__globals__)
    if issubclass(kind, type):
        return (*vars(obj).values(), *obj.__bases__) if is_user_class(obj) else ()
    if issubclass(kind, weakref.ref):
        return [obj()]
    if not is_user_class(kind):
        return gc.get_referents(obj) if issubclass(kind, _HOLDERS) else ()
    is_part_of_node = any(str(base.__module__).startswith("paxos_engine.") for base in kind.__mro__)
    return () if is_part_of_node else gc.get_referents(obj)


def _globals(namespace: Mapping[str, Any]) -> list[object]:
    """Return the values of a user's module, and nothing for Python's, ours or an installed one."""
    package, _, _ = str(namespace.get("__name__")).partition(".")
    if package in OWN_PACKAGES or is_installed(str(namespace.get("__file__"))):
        return []
    return [value for name, value in namespace.items() if not name.startswith("__")]
