"""Delivers keys one at a time, so that a burst has the same result as slow typing.

Textual passes a key through several message queues, and its effects through more: a dialog opens,
the focus moves, the layout changes. A later key can overtake any of these. So each key waits here
until the console has finished with all that came before, and no widget has to care about order.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Any, Final

from textual import events
from textual.app import App
from textual.widgets import Input

from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.textual_private.settling import settle

type KeyOrPaste = events.Key | events.Paste

URGENT_KEYS: Final = ("ctrl+c", "ctrl+q", "ctrl+z")
"""Quit and suspend, which do not wait for a dialog that holds the other keys."""

POLL_SECONDS: Final = 0.001
HELD_POLL_SECONDS: Final = 0.02

MAX_POLLS: Final = 2000
"""A key is delivered after so many polls anyway, so that a stuck widget cannot block them all."""


class Keyboard:
    """The queue of keys and pastes. Its methods run in the application's message loop.

    Args:
        app: the application that receives the input.
        dispatch: delivers one key or paste event.
    """

    def __init__(self, app: App[None], dispatch: Callable[[KeyOrPaste], Awaitable[None]]) -> None:
        self._app = app
        self._dispatch = dispatch
        self._queue: deque[KeyOrPaste] = deque()
        self._polls = 0  # since the last delivery

    @property
    def is_delivering(self) -> bool:
        """Whether keys are queued, and wait only for the effects of earlier ones."""
        return bool(self._queue) and not self._is_held

    @property
    def _dialog(self) -> DialogScreen[Any] | None:
        screens = self._app.screen_stack
        return screens[-1] if screens and isinstance(screens[-1], DialogScreen) else None

    @property
    def _is_held(self) -> bool:
        """Whether the next key has to wait for a dialog."""
        dialog = self._dialog
        if dialog is None:
            return False
        return dialog.holds_keys or not dialog.takes_key(_name_of(self._queue[0]))

    async def enqueue(self, event: KeyOrPaste) -> None:
        """Deliver `event` when its turn has come, which is usually at once."""
        self._queue.append(event)
        if len(self._queue) == 1:  # otherwise a poll is scheduled
            await self._poll()

    async def _poll(self) -> None:
        if self._is_held:
            await self._deliver_urgent()
            self._skip_to_escape()
        elif settle(self._app) or self._polls >= MAX_POLLS:
            await self._deliver_next()
        else:
            self._polls += 1
        if self._queue:
            delay = HELD_POLL_SECONDS if self._is_held else POLL_SECONDS
            asyncio.get_running_loop().call_later(delay, self._app.call_later, self._poll)

    async def _deliver_urgent(self) -> None:
        for event in list(self._queue):
            if _name_of(event) in URGENT_KEYS:
                self._queue.remove(event)
                await self._dispatch(event)

    def _skip_to_escape(self) -> None:
        """Let escape cancel the dialog, and drop the keys that were waiting for its result."""
        dialog = self._dialog
        if dialog is None or dialog.holds_keys:
            return
        if "escape" in map(_name_of, self._queue):
            while _name_of(self._queue[0]) != "escape":
                self._queue.popleft()

    async def _deliver_next(self) -> None:
        """Deliver one key, or a run of text: a field takes that in order, and is painted once."""
        self._polls = 0
        is_text = isinstance(self._app.focused, Input) and self._is_next_printable
        await self._dispatch(self._queue.popleft())
        while is_text and self._is_next_printable:
            await self._dispatch(self._queue.popleft())

    @property
    def _is_next_printable(self) -> bool:
        event = self._queue[0] if self._queue else None
        return isinstance(event, events.Key) and event.is_printable


def _name_of(event: KeyOrPaste) -> str:
    return event.key if isinstance(event, events.Key) else "paste"
