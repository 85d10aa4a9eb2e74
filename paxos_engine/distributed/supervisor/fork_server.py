"""The program of the fork server, which is the parent of a supervisor's node processes.

It imports the code of a node once, and forks for each start. It never starts ZeroMQ or a thread,
and never imports the user's state machine, so each node loads the current file. When the
supervisor's socket closes, it kills the nodes: one that is stuck or stopped would not notice.
"""

import contextlib
import ctypes
import gc
import importlib
import os
import signal
import socket
import struct
import sys
from collections.abc import Iterator
from enum import IntEnum
from multiprocessing.connection import wait
from pathlib import Path
from typing import Final

NODE_MODULE: Final = "paxos_engine.distributed.process.node_process"

PRELOADED: Final = (NODE_MODULE, "zmq.auth.thread")

NOTICE: Final = struct.Struct("iii")
"""A message to the supervisor: a `Notice`, a pid and a number."""

MAX_NAME_BYTES: Final = 1024

FRESH: Final = "fresh "
"""Begins the request for a node that must not share the server's hash seed."""

_NODE_SIGNALS: Final = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP}
"""Service managers send these to every process. The server must outlive its nodes' clean exits."""


class Notice(IntEnum):
    """What the server tells the supervisor. Each request gets a `STARTED` or a `FAILED`."""

    STARTED = 0
    FAILED = 1  # with an errno
    EXITED = 2  # with the exit code, or the negated signal


def main(descriptor: int, *, preload: bool) -> int:
    """Serve the supervisor's socket `descriptor`. This returns only in a node, its exit code.

    Args:
        descriptor: each request is a node's name, with the descriptor of its channel.
        preload: if false, each node executes a fresh interpreter, as it does after `FRESH`.
    """
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, _NODE_SIGNALS)
    if preload:
        _preload()
    with socket.socket(fileno=descriptor) as supervisor:
        request, channel = _fork_on_request(supervisor)
    name = request.removeprefix(FRESH)
    signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    command = [sys.executable, "-Pm", NODE_MODULE, name, str(channel)]
    if not preload or request.startswith(FRESH):
        os.set_inheritable(channel, True)
        os.execv(sys.executable, command)
    _set_command_line(command)
    importlib.invalidate_caches()  # the user's module may be newer than this server
    node = sys.modules[NODE_MODULE]
    sys.argv[:] = [str(node.__file__), name, str(channel)]
    return int(node.main(name, channel))


def _preload() -> None:
    """Import a node's modules, and hide them from the collector, which would copy their pages."""
    gc.disable()
    for module in PRELOADED:
        importlib.import_module(module)
    gc.freeze()
    gc.enable()


def _fork_on_request(supervisor: socket.socket) -> tuple[str, int]:
    """Fork nodes and report their exits; return only in a node, with its request and channel."""
    nodes: set[int] = set()
    with _child_exits() as woken, contextlib.suppress(ConnectionError):
        while True:
            if woken in wait([woken, supervisor]):
                woken.recv(4096)
                _report_exits(supervisor, nodes)
                continue
            request, channels, _, _ = socket.recv_fds(supervisor, MAX_NAME_BYTES, 1)
            if not channels:
                break
            try:
                pid = os.fork()
            except OSError as error:
                notice = NOTICE.pack(Notice.FAILED, 0, error.errno)
            else:
                if pid == 0:
                    return request.decode(), channels[0]
                nodes.add(pid)
                notice = NOTICE.pack(Notice.STARTED, pid, 0)
            os.close(channels[0])
            supervisor.sendall(notice)
    _kill_all(nodes)
    raise AssertionError("the server has killed itself")


@contextlib.contextmanager
def _child_exits() -> Iterator[socket.socket]:
    """Yield a socket that becomes readable when a child ends."""
    woken, wake = socket.socketpair()
    with woken, wake:
        wake.setblocking(False)
        signal.set_wakeup_fd(wake.fileno(), warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda number, frame: None)
        try:
            yield woken
        finally:
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            signal.set_wakeup_fd(-1)


def _report_exits(supervisor: socket.socket, nodes: set[int]) -> None:
    for pid in list(nodes):
        ended, status = os.waitpid(pid, os.WNOHANG)
        if ended:
            nodes.remove(pid)
            supervisor.sendall(NOTICE.pack(Notice.EXITED, pid, os.waitstatus_to_exitcode(status)))


def _kill_all(nodes: set[int]) -> None:
    for pid in nodes:
        os.kill(pid, signal.SIGKILL)
    for pid in nodes:
        os.waitpid(pid, 0)
    os.killpg(os.getpid(), signal.SIGKILL)  # this process, and any that the user's code has started


def _set_command_line(command: list[str]) -> None:
    """Make `ps` show `command`, by overwriting the server's arguments, which are longer."""
    try:
        fields = Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()
        start, end = map(int, fields[45:47])  # arg_start and arg_end in proc(5)
    except OSError, ValueError:
        return  # `status` still shows the pid of each node
    text = b"\0".join(map(os.fsencode, command))
    if start < end:
        ctypes.memmove(start, text[: end - start - 1].ljust(end - start, b"\0"), end - start)


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), preload=sys.argv[2] == "--preload"))
