"""Waiting in a process whose threads gevent has turned into greenlets.

A greenlet that blocks in ZeroMQ freezes all others. And unlike a thread, it survives a fork.
"""

import _thread
import os
import select
import threading
import time
from collections.abc import Iterable
from types import BuiltinFunctionType

import zmq

from paxos_engine.distributed.transport import Socket


def has_green_threads() -> bool:
    """Return whether monkey patching has replaced threads with greenlets."""
    return not isinstance(_thread.start_new_thread, BuiltinFunctionType)


def check_patching() -> None:
    """Raise RuntimeError if threads are greenlets that have no way to wait for a socket."""
    poll = getattr(select, "poll", None)
    if has_green_threads() and (poll is None or isinstance(poll, BuiltinFunctionType)):
        raise RuntimeError(
            "threading is monkey-patched but select.poll is not, so a connection would freeze"
            " this process: use gevent's patch_all() with its defaults"
        )


def wait_for_signal(sockets: Iterable[Socket | int], timeout: float) -> None:
    """Let other greenlets run until a socket signals. One of ZeroMQ signals only changes."""
    poller = select.poll()
    for socket in sockets:
        descriptor = socket if isinstance(socket, int) else int(socket.get(zmq.FD))
        poller.register(descriptor, select.POLLIN)
    poller.poll(timeout * 1000)


def poll(poller: zmq.Poller, timeout: float, pid: int) -> dict[Socket | int, int]:
    """Return the readable sockets, for a thread or greenlet of the process `pid`."""
    if not has_green_threads():
        return dict(poller.poll(int(timeout * 1000)))
    time.sleep(0)  # busy sockets must not starve the other greenlets
    park_if_forked(pid)
    if not poller.poll(0):
        wait_for_signal((socket for socket, _ in poller.sockets), timeout)
        park_if_forked(pid)
    return dict(poller.poll(0))


def park_if_forked(pid: int) -> None:
    """Never return in a fork of the process `pid`. Call it wherever other greenlets have run.

    The copy of a greenlet must not even clean up: its sockets and callbacks are the parent's.
    """
    if os.getpid() != pid:
        threading.Event().wait()
