"""A terminal driver that survives hang-ups, signals and job control.

Textual's driver reads and writes on its own threads. If the terminal stalls or closes, the writer's
queue would fill up and block the event loop, or the reader would spin on end of file.
"""

import codecs
import contextlib
import os
import re
import select
import signal
import sys
import time
from io import TextIOWrapper
from typing import Any, Final, Protocol, runtime_checkable

from textual import events
from textual.app import App
from textual.drivers.linux_driver import LinuxDriver
from textual.message import Message

from paxos_tui.console.terminal import HUNG_UP, is_background, is_hung_up
from paxos_tui.console.terminal_output import TerminalOutput
from paxos_tui.console.textual_private.key_parser import KeyParser

DEFAULT_SIZE: Final = (80, 24)
"""Columns and rows of a terminal that reports no size, such as a serial line."""

KITTY_KEYBOARD_SWITCH: Final = re.compile(r"\x1b\[[<>]\d*u")
"""Textual's requests to enter and leave kitty's keyboard protocol, which are not sent.

Under that protocol, Textual misreads the keypad, and Ctrl-C with a layout that is not Latin.
"""


@runtime_checkable
class DriverHost(Protocol):
    """The application's interface for the terminal driver, whose threads call these methods."""

    def is_exit_requested(self) -> bool:
        """Return whether a signal or a hang-up has asked the console to exit."""

    def request_exit(self, code: int) -> None:
        """Request a clean exit."""

    def fail(self, error: Exception) -> None:
        """End the console because of a bug."""

    def acquire_ui_priority(self) -> None:
        """Pause the node threads until the next repaint is complete."""


class HangupSafeDriver(LinuxDriver):
    """A Textual driver that makes the app exit when the terminal hangs up."""

    def __init__(self, app: App[Any], **options: Any) -> None:
        super().__init__(app, **options)
        assert isinstance(app, DriverHost)
        self._host: DriverHost = app
        self._refresh = app.refresh
        self._batch_update = app.batch_update
        self._stall = contextlib.ExitStack()  # holds back painting while the terminal is stalled
        assert isinstance(sys.__stderr__, TextIOWrapper)
        # Write UTF-8, as the input side reads it: terminals use it even under a legacy locale.
        sys.__stderr__.reconfigure(encoding="utf-8", errors="backslashreplace")
        self._output = TerminalOutput(sys.__stderr__.fileno(), self._handle_hangup, self._on_stall)
        self._file = self._output  # type: ignore[assignment]  # Textual's writer stays idle
        self._size = self._size or self._get_terminal_size()  # or Textual would ask Rich
        self._has_terminal = False
        self._is_starting = False

    def _get_terminal_size(self) -> tuple[int, int]:
        """Measure the terminal that we draw on; Textual measures standard output."""
        try:
            columns, rows = os.get_terminal_size(self._output.fileno())
        except OSError:
            columns = 0
            rows = 0
        return (
            _size_from_environment("COLUMNS") or columns or DEFAULT_SIZE[0],
            _size_from_environment("LINES") or rows or DEFAULT_SIZE[1],
        )

    def start_application_mode(self) -> None:
        """Take the terminal once we are in the foreground, unless we are killed before that."""
        while is_background(self.fileno):
            time.sleep(0.2)  # `kill %1` sends SIGTERM with SIGCONT, and any thread may receive it
            if self._host.is_exit_requested():
                return
            if is_background(self.fileno):
                os.kill(0, signal.SIGTTOU)
        self._has_terminal = True
        self._is_starting = True
        super().start_application_mode()  # type: ignore[no-untyped-call]
        self._is_starting = False
        self._output.flush()  # only now, so that nothing is seen before the keys work

    def stop_application_mode(self) -> None:
        """Give the terminal back, if we have it."""
        if not self._has_terminal:
            return
        if is_background(self.fileno):
            self.attrs_before = None  # after a SIGSTOP the shell has set its own modes
        super().stop_application_mode()
        self._has_terminal = False

    def disable_input(self) -> None:
        """Stop reading keys. Textual also flushes the input, which stops a background job."""
        if self._has_terminal:
            previous = signal.signal(signal.SIGTTOU, signal.SIG_IGN)
            super().disable_input()
            signal.signal(signal.SIGTTOU, previous)

    def write(self, data: str) -> None:
        """Write to the terminal, unless the shell has it."""
        if self._has_terminal and not KITTY_KEYBOARD_SWITCH.fullmatch(data):
            self._output.write(data)
            if not self._is_starting:
                self._output.flush()

    def close(self) -> None:
        """Wait until the terminal has taken all output."""
        super().close()
        self._output.drain()

    def _on_stall(self, is_stalled: bool) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(self._hold_painting, is_stalled)

    def _hold_painting(self, is_stalled: bool) -> None:
        """Paint nothing while the terminal is stalled, and afterwards the whole screen."""
        if is_stalled:
            self._stall.enter_context(self._batch_update())
        else:
            self._stall.close()
            self._refresh(layout=True)

    def send_message(self, message: Message) -> None:
        """Give the UI priority over the node threads as soon as a key is read."""
        if isinstance(message, events.Key):
            self._host.acquire_ui_priority()
        super().send_message(message)

    def _run_input_thread(self) -> None:
        """Report a bug in the reader like any other. Textual would exit with code 0."""
        try:
            self.run_input_thread()
        except Exception as error:
            self._host.fail(error)

    def run_input_thread(self) -> None:
        """Read keys. Unlike Textual's loop, this survives bad UTF-8 and bad escape sequences."""
        parser = KeyParser(self._debug)
        decoder = codecs.getincrementaldecoder("utf-8")(errors="surrogateescape")
        while not self.exit_event.is_set():
            try:
                text = decoder.decode(self._read_input())
            except OSError, EOFError:
                self._handle_hangup()
                return
            for message in parser.feed(text) if text else parser.tick():
                self.process_message(message)

    def _read_input(self) -> bytes:
        """Return what is typed within a moment, or raise EOFError if the terminal has closed."""
        if not select.select([self.fileno], [], [], 0.1)[0] or is_background(self.fileno):
            return b""
        data = os.read(self.fileno, 4096)
        if not data and is_hung_up(self.fileno):
            raise EOFError
        return data

    def _sigtstp_application(self, *_: object) -> None:
        """Handle SIGTSTP by scheduling the suspend on the event loop.

        The signal may interrupt the loop while it holds the output lock, so stopping the writer
        here could deadlock. The driver has no public name for its loop.
        """
        self._loop.call_soon_threadsafe(self._suspend_job)

    def _suspend_job(self) -> None:
        """Restore the terminal and stop the process group until SIGCONT.

        The signal goes to the whole job, which may include `make run`. Without a job control shell
        it has no effect, and the console resumes immediately.
        """
        self.suspend_application_mode()
        self._must_signal_resume = True  # as in the replaced handler, so that the app resumes
        handlers = {
            number: signal.signal(number, signal.SIG_DFL)
            for number in (signal.SIGTSTP, signal.SIGCONT)
        }
        os.kill(0, signal.SIGTSTP)
        for number, handler in handlers.items():
            signal.signal(number, handler)
        self._resume_job()

    def _sigcont_application(self, *_: object) -> None:
        """Handle SIGCONT by scheduling the resume on the event loop, to avoid a deadlock."""
        self._loop.call_soon_threadsafe(self._resume_job)

    def _resume_job(self) -> None:
        """Re-enter application mode, restoring the terminal modes and the I/O threads."""
        if is_hung_up(self.fileno):
            return  # SIGCONT comes with a hang-up too
        # SIGSTOP allows no cleanup, so stop the old threads before starting new ones.
        if self._has_terminal:
            self.suspend_application_mode()
        super()._sigcont_application()
        self._refresh(layout=True)  # the terminal's contents are lost

    def _handle_hangup(self) -> None:
        self._host.request_exit(HUNG_UP)


def _size_from_environment(name: str) -> int:
    value = os.environ.get(name, "")
    return int(value) if value.isdecimal() else 0
