"""How the console ends: by a key, a signal, or with its terminal; and always in order."""

from __future__ import annotations

import asyncio
import contextlib
import signal
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from textual.binding import Binding

from paxos_tui.console.loop import steady_loop
from paxos_tui.console.terminal import HUNG_UP, LastResort, is_gone
from paxos_tui.signals import handle_signals

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp

STEPPING_ASIDE: Final = Binding(
    "ctrl+z", "suspend_process", "To the shell", show=False, priority=True
)
"""What gives the shell back for a while, from every screen; `fg` returns."""

LOOK_FOR_TERMINAL: Final = 0.5
"""Seconds between two looks whether the terminal is still there."""


class Leaving:
    """Runs the application on a terminal, and takes it away again.

    Args:
        app: the console.
        end: stops what it shows; a second time is harmless.
    """

    def __init__(self, app: PaxosApp, end: Callable[[], None]) -> None:
        self._app = app
        self._end = end
        self._code: int | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._last_resort: LastResort | None = None

    def run(self, *, mouse: bool, last_word: Callable[[], str]) -> int:
        """Run until it ends; return the exit code.

        Args:
            mouse: whether the mouse is used.
            last_word: returns what is amiss at the end, which nobody sees once the screen is gone.
        """
        self._last_resort = LastResort(self._end)
        try:
            with (
                handle_signals(self._on_signal, signal.SIGTERM, signal.SIGHUP, signal.SIGINT),
                asyncio.Runner(loop_factory=steady_loop) as runner,
            ):
                self._app.run(mouse=mouse, loop=runner.get_loop())
                self._end()
            word = last_word()
            if word:
                with contextlib.suppress(OSError):  # the terminal is gone
                    print(word, file=sys.stderr)
        finally:
            self._last_resort.close()
        return self._code or self._app.return_code or (1 if word else 0)

    @property
    def is_requested(self) -> bool:
        """Whether a signal or the loss of the terminal has asked the console to exit."""
        return self._code is not None

    def has_begun(self) -> bool:
        """Say whether the console is to leave before it has opened; else watch the terminal."""
        self._loop = asyncio.get_running_loop()
        if self._code is not None:
            self._exit_in_order(self._code)
            return True
        if not self._app.is_headless:
            self._app.set_interval(LOOK_FOR_TERMINAL, self._leave_with_terminal)
        return False

    def leave(self, code: int) -> None:
        """Leave in order; called from signal handlers and from the threads of the driver."""
        if self._code is not None:
            return
        self._code = code
        if self._last_resort is not None:
            self._last_resort.ask(code)
        if self._loop is not None:
            with contextlib.suppress(RuntimeError):  # the loop is closed: we are leaving already
                self._loop.call_soon_threadsafe(self._exit_in_order, code)

    def _on_signal(self, number: int) -> None:
        self.leave(128 + number)

    def _exit_in_order(self, code: int) -> None:
        """Leave, once the screen that is being built is complete and can be taken down."""
        if self._app.main.ready or self._loop is None:
            self._app.exit(return_code=code)
        else:
            self._loop.call_later(0.02, self._exit_in_order, code)

    def _leave_with_terminal(self) -> None:
        """Leave when the terminal is gone: one that does not control us dies without a signal."""
        if is_gone(sys.__stdin__.fileno() if sys.__stdin__ else 0):
            self.leave(HUNG_UP)
