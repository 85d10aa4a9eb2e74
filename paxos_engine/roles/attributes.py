"""Lists and copies an object's attributes without accessing its `__dict__`.

Up to Python 3.12, accessing `__dict__` slows an object down permanently. Nodes and views are copied
while they run: after its first copy a node was 10% slower, and a view 25%.
"""

from __future__ import annotations

from collections.abc import Sequence
from inspect import get_annotations
from types import FunctionType
from typing import Any, Final, TypeVar

T = TypeVar("T")

MISSING: Final = object()
"""Sentinel for an attribute that is not set."""

_CLASS_LEVEL_TYPES: Final = (FunctionType, property)

_cache: Final[dict[type[Any], Sequence[str]]] = {}


def attributes_of(obj: object) -> Sequence[str]:
    """Return the object's attributes that `__init__` assigns or its class annotates."""
    cached = _cache.get(type(obj))
    if cached is None:
        cached = _cache[type(obj)] = _find_attributes(obj)
    return cached


def _find_attributes(obj: object) -> Sequence[str]:
    kind = type(obj)
    names = dict.fromkeys(getattr(kind, "__struct_fields__", ()))
    for base in reversed(kind.__mro__):
        names.update(dict.fromkeys(getattr(base, "__slots__", ())))
        if "__slots__" not in vars(base):
            annotated = get_annotations(base).items()
            names.update(dict.fromkeys(n for n, hint in annotated if "ClassVar" not in str(hint)))
        init = vars(base).get("__init__")
        if isinstance(init, FunctionType):  # `co_names` has the attributes, among other names
            names.update(dict.fromkeys(n for n in init.__code__.co_names if hasattr(obj, n)))
    return [name for name in names if not isinstance(getattr(kind, name, None), _CLASS_LEVEL_TYPES)]


def copy_attributes(new: T, old: T) -> None:
    """Shallow-copy all attributes from `old` to `new`."""
    for name in attributes_of(old):
        value = getattr(old, name, MISSING)
        if value is not MISSING:
            setattr(new, name, value)
