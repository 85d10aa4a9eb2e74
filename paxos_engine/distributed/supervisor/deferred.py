"""Requests that wait for a disk, while the supervisor's loop serves the others."""

from __future__ import annotations

import time
from collections.abc import Generator
from typing import Final, NamedTuple, TypeAlias, TypeVar

from paxos_engine.distributed.rpc import Caller, RpcError, RpcServer

T = TypeVar("T")

Deferred: TypeAlias = Generator[None, None, T]
"""Yields while it waits. Then it returns the reply, or None for no reply, or raises RpcError."""

FRESH_SECONDS: Final = 0.1
"""A healthy disk has answered by then."""


class _Request(NamedTuple):
    server: RpcServer
    caller: Caller
    reply: Deferred[object]
    received_at: float


class DeferredReplies:
    """The requests that have no reply yet."""

    def __init__(self) -> None:
        self._waiting: list[_Request] = []

    @property
    def has_fresh(self) -> bool:
        """Whether a reply is likely to be ready at any moment."""
        since = time.monotonic() - FRESH_SECONDS
        return any(request.received_at > since for request in self._waiting)

    def add(self, server: RpcServer, caller: Caller, reply: Deferred[object]) -> None:
        """Begin to answer a request."""
        self._advance(_Request(server, caller, reply, time.monotonic()))

    def tick(self) -> None:
        """Send the replies that are ready."""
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
        else:
            self._waiting.append(request)
