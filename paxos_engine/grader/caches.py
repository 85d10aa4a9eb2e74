"""`functools.cache`, `lru_cache` and `cached_property` for the user's code, without hidden state.

An entry whose arguments are plain values is a constant that all nodes share, and is watched like
one. An entry for an object of a node, such as `self`, is part of that node's state. So a cache of a
pure function changes nothing, and a stale one is as stale as it would be in a real process.
"""

import functools
from collections.abc import Callable, Hashable
from types import FunctionType
from typing import Any, NamedTuple

from paxos_engine.grader.modules import UserModules
from paxos_engine.user_code.user_objects import ObjectCodec

type Entry = tuple[Callable[..., Any], Hashable, Any]
"""A function, its arguments and its result. It is a plain tuple, since a node's state holds it."""


class CacheInfo(NamedTuple):
    """What `cache_info` returns. Counts of hits would be state, so they stay 0."""

    hits: int
    misses: int
    maxsize: int | None
    currsize: int


class Caches:
    """Replaces `functools.lru_cache`, on which `cache` builds, and wraps `cached_property`.

    Args:
        modules: tells the user's functions from those of libraries, which keep the real cache.
        codec: tells plain values from the objects of a node.
        share: called with the function, arguments and result of each new shared entry.
        on_property: called with the owner and the name of each newly cached property.
    """

    def __init__(
        self,
        modules: UserModules,
        codec: ObjectCodec,
        share: Callable[[FunctionType, Hashable, object], None],
        on_property: Callable[[object, str], None],
    ) -> None:
        self.entries: list[Entry] = []  # of the node that is running
        self._modules = modules
        self._codec = codec
        self._share = share
        self._real = functools.lru_cache
        vars(functools)["lru_cache"] = self._lru_cache
        _report_cached_properties(on_property)

    def _lru_cache(self, maxsize: Any = 128, typed: bool = False) -> Any:
        if callable(maxsize):
            return self._lru_cache(128, typed)(maxsize)

        def decorate(function: Any) -> Any:
            inner = getattr(function, "__wrapped__", function)
            is_users = type(inner) is FunctionType and self._modules.first_line(inner.__code__)
            is_users = is_users or (isinstance(function, type) and self._modules.defines(function))
            if is_users and self._modules.is_loading:  # a cache that a call makes ends with it
                return self._cached(function, maxsize, typed)
            return self._real(maxsize, typed)(function)

        return decorate

    def _cached(self, function: FunctionType, maxsize: int | None, typed: bool) -> Any:
        shared: dict[Hashable, Any] = {}

        @functools.wraps(function)
        def cached(*arguments: Any, **options: Any) -> Any:
            key: Hashable = (arguments, tuple(options.items()))
            if typed:
                key = (key, tuple(map(type, (*arguments, *options.values()))))
            if key in shared:
                return shared[key]
            compute = functools.partial(function, *arguments, **options)
            if not self._codec.is_value(key):
                return self._of_node(function, key, maxsize, compute)
            result = compute()
            shared[key] = result
            self._share(function, key, result)
            return result

        def cache_clear() -> None:
            self.entries[:] = [entry for entry in self.entries if not _is_of(function, entry)]

        vars(cached).update(
            cache_clear=cache_clear,
            cache_info=lambda: CacheInfo(0, 0, maxsize, 0),
            cache_parameters=lambda: {"maxsize": maxsize, "typed": typed},
        )
        return cached

    def _of_node(
        self, function: FunctionType, key: Hashable, maxsize: int | None, compute: Callable[[], Any]
    ) -> Any:
        """Look a call up in the running node's own cache, or compute it and add it there."""
        own = [entry for entry in self.entries if _is_of(function, entry)]
        hit = next((entry for entry in own if _has_key(entry, key)), None)
        latest = hit or (function, key, compute())
        _, _, result = latest
        if hit is not None and maxsize is None:
            return result
        # `compute` may have added entries. The one that was used last goes to the end.
        own = [entry for entry in self.entries if _is_of(function, entry) and entry is not latest]
        own.append(latest)
        kept = own if maxsize is None else own[max(0, len(own) - maxsize) :]
        others = [entry for entry in self.entries if not _is_of(function, entry)]
        self.entries[:] = others + kept
        return result


def _report_cached_properties(on_property: Callable[[object, str], None]) -> None:
    compute = functools.cached_property.__get__

    def get(cached: Any, instance: object, owner: type | None = None) -> Any:
        value = compute(cached, instance, owner)
        if instance is not None:
            on_property(instance, cached.attrname)
        return value

    functools.cached_property.__get__ = get  # type: ignore[assignment, method-assign]


def _is_of(function: FunctionType, entry: Entry) -> bool:
    its_function, _, _ = entry
    return its_function is function


def _has_key(entry: Entry, key: Hashable) -> bool:
    _, its_key, _ = entry
    return its_key == key
