"""Lists and copies an object's attributes without accessing its `__dict__`.

Up to Python 3.12, accessing `__dict__` slows an object down permanently. Nodes and views are copied
while they run: after its first copy a node was 10% slower, and a view 25%.
"""

from __future__ import annotations

from collections.abc import Sequence
from types import FunctionType
from typing import Any, Final, TypeVar

T = TypeVar("T")

MISSING: Final = object()
"""Sentinel for an attribute that is not set."""

_OF_THE_TYPE: Final = (FunctionType, property)

_known: Final[dict[type[Any], Sequence[str]]] = {}


def attributes_of(thing: object) -> Sequence[str]:
    """Return the names of an object's attributes; `__init__` has to assign all of them."""
    known = _known.get(type(thing))
    if known is None:
        known = _known[type(thing)] = _find_attributes(thing)
    return known


def _find_attributes(thing: object) -> Sequence[str]:
    kind = type(thing)
    names = dict.fromkeys(getattr(kind, "__struct_fields__", ()))
    for each in reversed(kind.__mro__):
        names.update(dict.fromkeys(getattr(each, "__slots__", ())))
        begin = vars(each).get("__init__")
        if isinstance(begin, FunctionType):  # `co_names` has the attributes, among other names
            names.update(dict.fromkeys(n for n in begin.__code__.co_names if hasattr(thing, n)))
    return [name for name in names if not isinstance(getattr(kind, name, None), _OF_THE_TYPE)]


def adopt(new: T, old: T) -> None:
    """Shallow-copy all attributes from `old` to `new`."""
    for name in attributes_of(old):
        value = getattr(old, name, MISSING)
        if value is not MISSING:
            setattr(new, name, value)
