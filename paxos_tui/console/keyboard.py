"""A type-ahead queue that keeps keyboard input in order while dialogs open and close.

Dialogs open and close asynchronously. Without the queue, keys typed in between would reach the
wrong screen, or one that is about to close, and be lost.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Awaitable, Callable
from typing import TypeAlias

from textual import events
from textual.app import App

from paxos_tui.console.screens.prompt import DialogScreen

KeyOrPaste: TypeAlias = events.Key | events.Paste

IMMEDIATE_KEYS = ("ctrl+c", "ctrl+q", "ctrl+z")
"""Keys that bypass the queue: quit and suspend."""


class Keyboard:
    """Buffers keyboard input until the top screen can accept it.

    Args:
        app: the application that receives the input.
        dispatch: delivers one key or paste event.
    """

    def __init__(self, app: App[None], dispatch: Callable[[KeyOrPaste], Awaitable[None]]) -> None:
        self._app = app
        self._dispatch = dispatch
        self._queue: deque[KeyOrPaste] = deque()

    async def enqueue(self, event: events.Event) -> bool:
        """Queue `event` if it is keyboard input; return whether it was queued."""
        if isinstance(event, events.Key) and event.key in IMMEDIATE_KEYS:
            return False
        if not isinstance(event, events.Key | events.Paste) or event.is_forwarded:
            return False
        self._queue.append(event)
        await self.drain()
        return True

    async def drain(self) -> None:
        """Dispatch queued input, stopping while a dialog is opening or handling its answer."""
        while self._queue and self._app.screen_stack:
            screen = self._app.screen
            if isinstance(screen, DialogScreen):
                if screen.is_busy:
                    return
                screen.expect(self._queue[0])
            await self._dispatch(self._queue.popleft())
