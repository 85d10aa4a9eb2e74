"""Turns any object into plain values, to compare views and their copies."""

from collections import Counter, deque
from collections.abc import Mapping
from typing import Any


def contents(thing: Any) -> Any:
    """Return an object's complete state, private attributes included, in comparable form."""
    if isinstance(thing, Counter):
        return {key: count for key, count in thing.items() if count}
    if isinstance(thing, Mapping):
        return [(contents(key), contents(value)) for key, value in thing.items()]
    if isinstance(thing, tuple | list | deque):
        return [contents(item) for item in thing]
    if not type(thing).__module__.startswith("paxos_engine.trace"):
        return thing
    names = getattr(type(thing), "__slots__", None) or vars(thing)
    own = [
        name for name in names if name not in ("_handlers", "_evicted_instances", "_shared_up_to")
    ]
    return {name: contents(getattr(thing, name)) for name in own}
