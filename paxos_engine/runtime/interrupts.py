"""Passes on a signal handler's error, which can leave a Condition held, or on 3.14 any lock."""

import socket
from collections.abc import Callable
from typing import Any


def call_interruptibly[T](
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


def send_wake_up(writer: socket.socket, reader: socket.socket) -> None:
    """Wake the thread that reads a non-blocking socket pair, unless the pair is full or closed."""
    try:
        writer.send(b"\0")
    except OSError as error:
        is_closed = -1 in (writer.fileno(), reader.fileno())
        if not (is_closed or isinstance(error, BlockingIOError)):
            raise  # a signal handler's, such as the TimeoutError of an alarm
