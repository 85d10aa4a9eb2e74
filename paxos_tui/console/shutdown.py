"""Clean shutdown of the console on a quit key, a signal, a terminal hang-up or a bug."""

import asyncio
import contextlib
import signal
import sys
import threading
from collections.abc import Callable
from typing import Final

from textual.app import App
from textual.binding import Binding

from paxos_tui.console.loop import ThrottledLoop
from paxos_tui.console.terminal import HUNG_UP, ExitWatchdog, is_hung_up
from paxos_tui.exit_codes import EXIT_INTERNAL_ERROR
from paxos_tui.signals import handle_signals

SUSPEND_BINDING: Final = Binding(
    "ctrl+z", "suspend_process", "To the shell", show=False, priority=True
)
"""The key that suspends the process from any screen; `fg` resumes it."""

TERMINAL_POLL_SECONDS: Final = 0.5
"""Interval between checks that the terminal is still open."""


class Shutdown:
    """Runs the application on a terminal and shuts it down cleanly.

    Args:
        app: the console.
        stop: stops the cluster; must be idempotent.
        is_ready: returns whether the main screen is mounted.
        report_crash: saves what can be saved after an exception; returns what to tell the user.
        save_moves: saves the labs when there is nobody to ask; returns what to tell the user.
    """

    def __init__(
        self,
        app: App[None],
        stop: Callable[[], None],
        is_ready: Callable[[], bool],
        report_crash: Callable[[Exception], str],
        save_moves: Callable[[], str],
    ) -> None:
        self._app = app
        self._stop = stop
        self._is_ready = is_ready
        self._report_crash = report_crash
        self._crash_message = ""
        self._save_moves = save_moves
        self._saving = threading.Lock()  # the watchdog saves too, in case the loop is stuck
        self._saved_message: str | None = None
        self._code: int | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._watchdog: ExitWatchdog | None = None

    def run(self, *, mouse: bool, exit_message: Callable[[], str]) -> int:
        """Run the application until it exits; return the exit code.

        Args:
            mouse: whether to enable the mouse.
            exit_message: returns an error to print once the screen has closed, or "".
        """
        self._watchdog = ExitWatchdog(self._stop, save=self._save_once)
        try:
            with (
                handle_signals(self._on_signal, signal.SIGTERM, signal.SIGHUP, signal.SIGINT),
                asyncio.Runner(loop_factory=ThrottledLoop) as runner,
            ):
                try:
                    self._app.run(mouse=mouse, loop=runner.get_loop())
                except Exception as error:
                    self.record_crash(error)
                self._stop()
            notes = [exit_message(), self._saved_message, self._crash_message]
            message = "\n".join(filter(None, notes))
            if message:
                with contextlib.suppress(OSError):  # the terminal is gone
                    print(message, file=sys.stderr)
        finally:
            self._watchdog.close()
        return self._code or self._app.return_code or (1 if message else 0)

    def record_crash(self, error: Exception) -> bool:
        """Report the first exception that ends the console; return False outside of `run`.

        The report is written at once: a lab needs the cluster's journal, which stopping deletes.
        """
        if self._watchdog is None:
            return False
        if not self._crash_message:
            self._crash_message = self._report_crash(error)
            self._code = EXIT_INTERNAL_ERROR
            self._watchdog.arm(self._code, self._crash_message)
        return True

    @property
    def is_requested(self) -> bool:
        """Whether a signal, a bug or the loss of the terminal has asked the console to exit."""
        return self._code is not None

    def exit_if_requested(self) -> bool:
        """Exit and return True if that was requested before mount; else poll the terminal."""
        self._loop = asyncio.get_running_loop()
        if self._code is not None:
            self._exit_when_ready(self._code)
            return True
        if not (self._app.is_headless or self._app.is_web):
            self._app.set_interval(TERMINAL_POLL_SECONDS, self._exit_if_hung_up)
        return False

    def request_exit(self, code: int) -> None:
        """Request a clean exit; safe to call from signal handlers and driver threads."""
        if self._code is not None:
            return
        self._code = code
        if self._watchdog is not None:
            self._watchdog.arm(code)
        if self._loop is not None:
            with contextlib.suppress(RuntimeError):  # the loop is closed: already exiting
                self._loop.call_soon_threadsafe(self._exit_when_ready, code)

    def _on_signal(self, number: int) -> None:
        self.request_exit(128 + number)

    def _exit_when_ready(self, code: int) -> None:
        """Exit as soon as the main screen is fully mounted and can be unmounted safely."""
        if self._is_ready() or self._loop is None:
            self._save_once()
            self._app.exit(return_code=code)
        else:
            self._loop.call_later(0.02, self._exit_when_ready, code)

    def _save_once(self) -> None:
        """Save the labs while the cluster still has its journal, unless a crash report has them."""
        with self._saving:
            if self._saved_message is None and self._watchdog and not self._crash_message:
                self._saved_message = self._save_moves()

    def _exit_if_hung_up(self) -> None:
        """Exit if the terminal has closed; a non-controlling terminal sends no SIGHUP."""
        if is_hung_up(sys.__stdin__.fileno() if sys.__stdin__ else 0):
            self.request_exit(HUNG_UP)
