"""Finds the constants of a variant: the objects that its code holds before any node exists.

They are no node's state, so all copies of a node share them, and `self.mode is FAST` holds in each.
"""

import gc
import sys
from collections.abc import Collection, Iterable, Mapping
from functools import cache, partial
from types import CellType, FunctionType, ModuleType, NoneType, SimpleNamespace
from typing import Any, Final

from paxos_engine.roles.assembly.attributes import OWN_PACKAGES, is_user_class
from paxos_engine.user_files import is_installed

_ATOMS: Final = frozenset({NoneType, bool, int, float, str, bytes})
_HOLDERS: Final = (Collection, SimpleNamespace, CellType, partial, classmethod, staticmethod)

_constants: Final[dict[int, object]] = {}  # by id; holding them keeps the ids unique
_seen_modules: Final[set[str]] = set()


@cache
def note_constants(kind: Any) -> None:
    """Remember what the code of a user's class can reach. Call it before the class is used."""
    if is_user_class(kind):
        note_late_imports()
        _seen_modules.update(sys.modules)
        _collect([kind])


def note_late_imports() -> None:
    """Add the modules that a variant has imported since, lazily or inside a function."""
    if _seen_modules and next(reversed(sys.modules)) not in _seen_modules:
        late = sys.modules.keys() - _seen_modules
        _seen_modules.update(late)
        _collect(map(sys.modules.get, late))


@cache
def constants_token() -> object:
    """Return the key for a cache of nodes. It changes when their constants are forgotten."""
    return object()


def forget_constants() -> None:
    """Begin anew, because the classes have got other constants. Earlier nodes no longer fit."""
    constants_token.cache_clear()
    note_constants.cache_clear()
    _constants.clear()


def is_noted_constant(obj: object) -> bool:
    """Return whether a variant's code held `obj` before any of its nodes could have made it."""
    return id(obj) in _constants


def _collect(roots: Iterable[object]) -> None:
    found: dict[int, object] = {}
    waiting = list(roots)
    while waiting:
        obj = waiting.pop()
        if type(obj) not in _ATOMS and id(obj) not in found:
            found[id(obj)] = obj
            waiting += _parts(obj)
    _constants.update(found)


def _parts(obj: Any) -> Iterable[object]:
    """Return what an object holds, without running any code of the user."""
    kind: Any = type(obj)
    if kind is ModuleType:
        return _globals(vars(obj))
    if kind is FunctionType:
        return obj.__defaults__, obj.__kwdefaults__, obj.__closure__, *_globals(obj.__globals__)
    if issubclass(kind, type):
        return (*vars(obj).values(), *obj.__bases__) if is_user_class(obj) else ()
    if any(str(base.__module__).startswith("paxos_engine.") for base in kind.__mro__):
        return ()  # it may be a node
    return gc.get_referents(obj) if is_user_class(kind) or issubclass(kind, _HOLDERS) else ()


def _globals(namespace: Mapping[str, Any]) -> list[object]:
    """Return the values of a user's module, and nothing for Python's, ours or an installed one."""
    package, _, _ = str(namespace.get("__name__")).partition(".")
    if package in OWN_PACKAGES or is_installed(str(namespace.get("__file__"))):
        return []
    return [value for name, value in namespace.items() if not name.startswith("__")]
