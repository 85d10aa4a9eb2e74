"""Holds back painting until a key has had all its effects, so that they are painted once."""

import asyncio
from typing import Final

from textual.app import App

from paxos_tui.console.loop import ThrottledLoop
from paxos_tui.console.textual_private.compositor import paint_held_changes

MAX_HOLD_SECONDS: Final = 0.25
"""A loop that never becomes idle paints after this time anyway."""


class PaintHold:
    """Says whether the screens of `app` should collect their changes instead of painting them.

    Textual's `batch_update` would also hold back the layout, which widgets need to fill their
    new size.
    """

    def __init__(self, app: App[None]) -> None:
        self._app = app
        self._timeout: asyncio.TimerHandle | None = None

    def is_active(self) -> bool:
        """Return whether painting is held back."""
        return self._timeout is not None

    def begin(self) -> None:
        """Hold back painting until the event loop is idle, if the loop can tell."""
        loop = asyncio.get_running_loop()
        if isinstance(loop, ThrottledLoop) and not self.is_active():
            self._timeout = loop.call_later(MAX_HOLD_SECONDS, self._end)
            loop.call_when_idle(self._end)

    def _end(self) -> None:
        if self._timeout is None:
            return
        self._timeout.cancel()
        self._timeout = None
        if self._app.screen_stack:
            paint_held_changes(self._app.screen)
