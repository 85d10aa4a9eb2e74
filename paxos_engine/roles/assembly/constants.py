"""The constants of a variant, which all copies of a node share, so that `self.mode is FAST` holds.

They are the classes, functions, sentinels and frozen objects that its files hold once they have
loaded. Its files are those that their top levels import, also lazily. Whatever is made later is
state, even if a global, a cache or a file that only a method imports holds it too.
"""

import gc
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from functools import partial
from importlib.util import find_spec
from types import CellType, FunctionType, ModuleType, SimpleNamespace
from typing import Any, Final

from paxos_engine.caller import is_lazy_import
from paxos_engine.roles.assembly.attributes import OWN_PACKAGES, is_frozen, is_ours, is_user_class
from paxos_engine.user_code.user_files import is_installed, is_users_file
from paxos_engine.user_code.user_objects import CachedFunction

_CODE: Final = (type, FunctionType, CachedFunction)
_WRAPPERS: Final = (partial, classmethod, staticmethod, CachedFunction)
_HOLDERS: Final = (Collection, SimpleNamespace, CellType, *_WRAPPERS)

# By id. They keep their objects, so that no other can get the same id.
_held: Final[dict[int, object]] = {}
_received: Final[dict[int, object]] = {}


def is_constant(obj: object) -> bool:
    """Return whether all copies of a node share an object, although it may have mutable parts."""
    if id(obj) not in _held:
        return id(obj) in _received
    return type(obj) is object or isinstance(obj, _CODE) or is_frozen(type(obj))


def note_constants(*owners: object) -> None:
    """Take note of what modules or classes hold now, unless that has been done before."""
    waiting = list(owners)
    while waiting:
        obj = waiting.pop()
        if id(obj) not in _held and id(obj) not in _received:
            _held[id(obj)] = obj
            waiting += _parts(obj)


def receive_constants(constants: Iterable[object]) -> None:
    """Take the constants of a task from its sender, in place of those of the last task."""
    _received.clear()
    _received.update({id(obj): obj for obj in constants})


def _parts(obj: Any) -> Iterable[object]:
    """Return what an object holds. Of the user's code, only a lazily imported file runs."""
    kind: Any = type(obj)
    if is_lazy_import(obj):
        return _imported(obj)
    if kind is ModuleType:
        return _globals(vars(obj))
    if kind is FunctionType:
        return obj.__defaults__, obj.__kwdefaults__, obj.__closure__, *_globals(obj.__globals__)
    if issubclass(kind, type):
        return (*vars(obj).values(), *obj.__bases__) if is_user_class(obj) else ()
    is_holder = not is_ours(kind) if is_user_class(kind) else issubclass(kind, _HOLDERS)
    return gc.get_referents(obj) if is_holder else ()


def _imported(lazy_import: Any) -> list[object]:
    """Return what a lazy import gets from a user's file. Any other one stays lazy."""
    package, _, _ = repr(lazy_import).split("'")[1].partition(".")  # it has no attribute for that
    with suppress(Exception, SystemExit):  # it fails again where the variant uses it
        spec: Any = find_spec(package)
        if is_users_file(spec.origin if spec.has_location else spec.submodule_search_locations[0]):
            return [lazy_import.resolve()]
    return []


def _globals(namespace: Mapping[str, Any]) -> list[object]:
    """Return the values of a user's module, and nothing for Python's, ours or an installed one."""
    package, _, _ = str(namespace.get("__name__")).partition(".")
    if package in OWN_PACKAGES or is_installed(str(namespace.get("__file__"))):
        return []
    return [value for name, value in namespace.items() if not name.startswith("__")]
