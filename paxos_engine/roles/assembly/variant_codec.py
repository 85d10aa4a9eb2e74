"""The codec for the objects that a variant's nodes hold."""

import functools
import weakref
from collections.abc import Callable
from copyreg import dispatch_table
from enum import Enum
from types import FunctionType
from typing import Any, Final

from paxos_engine.roles.assembly.attributes import is_frozen, is_user_class
from paxos_engine.roles.assembly.constants import is_constant
from paxos_engine.user_code.user_files import is_users_file
from paxos_engine.user_code.user_objects import (
    ATOMS,
    CachedFunction,
    ObjectCodec,
    Reduced,
    attributes,
)

_COPY_HOOKS: Final = {"__deepcopy__", "__reduce__", "__reduce_ex__", "__getstate__", "__setstate__"}


class VariantCodec(ObjectCodec):
    """Shares a variant's constants, and lets its classes say how they are copied."""

    def __init__(self) -> None:
        super().__init__(is_user_class)

    def is_value(self, obj: Any) -> bool:
        """Return whether an object is a constant, or nothing in it can change."""
        kind: Any = type(obj)
        if kind in ATOMS or kind is object or issubclass(kind, Enum | BaseException):
            return True
        if is_constant(obj) or self.is_pinned(obj):
            return True
        if issubclass(kind, tuple | frozenset):
            return not getattr(obj, "__dict__", None) and all(map(self.is_value, obj))
        if not is_user_class(kind):
            return is_frozen(kind) or (issubclass(kind, type) and not is_user_class(obj))
        return is_frozen(kind) and all(map(self.is_value, attributes(obj).values()))

    def _reducer_of(self, kind: type) -> Callable[[Any], Any] | None:
        if kind is CachedFunction:
            return lambda old: (_cached, (old.__wrapped__, old.cache_parameters()))
        if kind in weakref.ProxyTypes:
            raise TypeError("a weak proxy hides its object: use weakref.ref")
        own_bases = filter(is_user_class, kind.__mro__)
        if any(_COPY_HOOKS & vars(base).keys() for base in own_bases):
            return None
        return dispatch_table.get(kind) or super()._reducer_of(kind)

    def _reduce_constant(self, obj: object) -> Any:
        return NotImplemented  # pinned, each node's log file would stay open for ever

    def _reduce_class(self, kind: type) -> Reduced:
        has_variables = any(map(_captures_variables, vars(kind).values()))
        return super()._reduce_class(kind) if has_variables else NotImplemented


@functools.cache
def variant_codec() -> VariantCodec:
    """Return the codec. A new one means other constants, which earlier nodes do not fit."""
    return VariantCodec()


def _cached(function: Callable[..., Any], parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(function)


def _captures_variables(member: object) -> bool:
    """Return whether a method reads variables of the call that made its class."""
    method = getattr(member, "fget", None) or getattr(member, "__func__", member)
    if type(method) is not FunctionType or not is_users_file(method.__code__.co_filename):
        return False
    return not {"__class__", "__classdict__"}.issuperset(method.__code__.co_freevars)
