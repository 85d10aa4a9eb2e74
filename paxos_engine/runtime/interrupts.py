"""Frees a lock that Ctrl-C has left held: `with` can skip its exit on a Condition, or on 3.14."""

from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")


def call_interruptibly(lock: Any, function: Callable[..., T], *args: object) -> T:
    """Return `function(*args)`, which takes `lock`, an RLock or a Condition."""
    was_owned = lock._is_owned()  # noqa: SLF001 - as by a call that a signal handler interrupts
    try:
        return function(*args)
    except BaseException:
        if lock._is_owned() and not was_owned:  # noqa: SLF001
            lock.release()
        raise
