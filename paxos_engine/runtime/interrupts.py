"""Cleans up after Ctrl-C, which can leave a `with` holding a Condition, or on 3.14 any lock."""

from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")


def call_interruptibly(
    lock: Any, function: Callable[..., T], *args: object, cleanup: Callable[[], None] = lambda: None
) -> T:
    """Return `function(*args)`. If that raises, free its re-entrant `lock`, and call `cleanup`."""
    was_owned = lock._is_owned()  # noqa: SLF001 - by the call that a signal handler has interrupted
    try:
        return function(*args)
    except BaseException:
        if lock._is_owned() and not was_owned:  # noqa: SLF001
            lock.release()
        cleanup()
        raise
