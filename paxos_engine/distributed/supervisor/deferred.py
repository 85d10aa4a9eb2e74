"""Requests that wait for a disk, while the supervisor's loop serves the others."""

import contextlib
import logging
import socket
import threading
from collections.abc import Generator
from typing import NamedTuple

from paxos_engine.distributed.log_format import printable
from paxos_engine.distributed.rpc import Caller, RpcError, RpcServer
from paxos_engine.roles.history.machine import error_text

type Deferred[T] = Generator[None, None, T]
"""Yields while it waits. Then it returns the reply, or None for no reply, or raises RpcError."""

_log = logging.getLogger(__name__)


class _Request(NamedTuple):
    server: RpcServer
    caller: Caller
    reply: Deferred[object]


class DeferredReplies:
    """The requests that have no reply yet."""

    def __init__(self) -> None:
        self._waiting: list[_Request] = []
        self._woken, self._wake = socket.socketpair()
        self._woken.setblocking(False)
        self._wake.setblocking(False)
        self._closing = threading.Lock()

    def fileno(self) -> int:
        """Return a descriptor that is readable from `wake` until the next `tick`."""
        return self._woken.fileno()

    def wake(self) -> None:
        """Ask for a `tick`, from any thread and also after `close`."""
        with self._closing, contextlib.suppress(OSError):
            self._wake.send(b"\0")

    def close(self) -> None:
        """Close the descriptors."""
        with self._closing:
            self._wake.close()
            self._woken.close()

    def add(self, server: RpcServer, caller: Caller, reply: Deferred[object]) -> None:
        """Begin to answer a request."""
        self._advance(_Request(server, caller, reply))

    def tick(self) -> None:
        """Send the replies that are ready."""
        with contextlib.suppress(BlockingIOError):
            self._woken.recv(4096)
        requests = self._waiting
        self._waiting = []
        for request in requests:
            self._advance(request)

    def _advance(self, request: _Request) -> None:
        try:
            next(request.reply)
        except StopIteration as done:
            if done.value is not None:
                request.server.reply(request.caller, done.value)
        except RpcError as error:
            request.server.refuse(request.caller, str(error))
        except Exception as error:  # one request must not end all nodes of the machine
            _log.exception("a request has failed")
            request.server.refuse(request.caller, printable(error_text(error)))
        else:
            self._waiting.append(request)
