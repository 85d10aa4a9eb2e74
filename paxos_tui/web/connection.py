"""One WebSocket from a browser. A visit may have several, one after the other."""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator
from dataclasses import dataclass
from enum import IntEnum
from typing import Any, Final

from aiohttp import WebSocketError, WSMsgType, web

from paxos_tui.web import limits
from paxos_tui.web.protocol import View

CLOSE_SECONDS: Final = 2.0
"""How long a closing connection waits for a browser that reads nothing."""


class Ending(IntEnum):
    """Why a connection has ended, as its close code. `static/page.js` words them."""

    CLOSED = 1000
    QUIT = 4000
    FAILED = 4001
    IDLE = 4002
    MEMORY = 4003
    REPLACED = 4004
    FULL = 4005
    STOPPED = 4006
    BAD_MESSAGE = 4007
    EXPIRED = 4008


def clamp_size(width: object, height: object) -> tuple[int, int]:
    """Return a terminal size within the limits; raise ValueError unless both are integers."""
    columns = int(str(width))
    rows = int(str(height))
    return max(1, min(columns, limits.MAX_COLUMNS)), max(1, min(rows, limits.MAX_ROWS))


@dataclass(frozen=True, slots=True)
class Arrival:
    """What a page asks for when it connects.

    Args:
        view: what to show.
        lesson: the id of the lesson that its link names, or "".
        size: its terminal's columns and rows.
        page: a random name, which is new after each reload.
        attempt: how often this page has tried to connect before.
        is_resuming: whether it has lost a connection, and wants only the console that it had.
    """

    view: View
    lesson: str
    size: tuple[int, int]
    page: str
    attempt: int
    is_resuming: bool


class Connection:
    """A prepared socket, and the transport below it. Sending on a lost one does nothing."""

    def __init__(
        self, socket: web.WebSocketResponse, transport: asyncio.Transport | None, arrival: Arrival
    ) -> None:
        self.arrival = arrival
        self.ending: asyncio.Future[Ending] = asyncio.get_running_loop().create_future()
        self._socket = socket
        self._transport = transport

    def end(self, ending: Ending) -> None:
        """Decide that the connection ends. The first reason counts."""
        if not self.ending.done():
            self.ending.set_result(ending)

    async def messages(self) -> AsyncIterator[object]:
        """Yield the page's messages until it is gone; raise ValueError for a malformed one."""
        async for message in self._socket:
            if message.type is WSMsgType.TEXT:
                yield json.loads(message.data)
            elif message.type is WSMsgType.ERROR and not isinstance(message.data, WebSocketError):
                return  # a missed pong or a reset, which is the network's fault
            else:
                raise ValueError("too large, or not text")

    async def send(self, message: bytes | list[object]) -> None:
        """Send terminal output, or a message for the page's script.

        This waits for a slow browser, but only until the connection ends.
        """
        # In a task, because aiohttp's writers share one future: cancelling one would cancel all.
        writing = asyncio.create_task(self._write(message))
        either: list[asyncio.Future[Any]] = [writing, self.ending]
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)

    async def _write(self, message: bytes | list[object]) -> None:
        with contextlib.suppress(ConnectionError):
            if isinstance(message, bytes):
                await self._socket.send_bytes(message)
            else:
                await self._socket.send_json(message)

    async def close(self) -> None:
        """Tell the browser why the connection has ended, or cut it if the browser reads nothing."""
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self._socket.close(code=self.ending.result()), CLOSE_SECONDS)
        if self._transport is not None and self._transport.get_write_buffer_size():
            self._transport.abort()
