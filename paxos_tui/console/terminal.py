"""Questions to the terminal, and a forced exit that restores its modes."""

import contextlib
import os
import queue
import re
import select
import signal
import termios
import threading
import time
import tty
from collections.abc import Callable
from typing import Any, Final

from paxos_engine.roles.history.machine import error_text
from paxos_tui.text import visible

EXIT_TIMEOUT: Final = 5.0
"""Seconds allowed for a clean exit before the watchdog forces one."""

SAVE_TIMEOUT: Final = 60.0
"""Seconds allowed for saving before a forced exit. A lab with a long past writes a recording."""

REPORT_TIMEOUT: Final = 1.0
"""Seconds allowed for printing an error before a forced exit."""

HUNG_UP: Final = 128 + signal.SIGHUP
"""The exit code when the terminal is gone, with or without a signal."""


def is_background(descriptor: int) -> bool:
    """Return whether another job owns the terminal, so that using it would stop this process."""
    try:
        return os.tcgetpgrp(descriptor) not in (0, os.getpgrp())
    except OSError:  # not our controlling terminal, so there is no job control
        return False


def is_hung_up(descriptor: int) -> bool:
    """Return whether the terminal has been closed at its other end."""
    try:
        os.get_terminal_size(descriptor)
        termios.tcgetattr(descriptor)
    except OSError, termios.error:
        return True
    return False


def draws_wide(text: str, timeout: float = 0.3) -> bool:
    """Return whether the terminal draws normally narrow glyphs two cells wide.

    Print the glyphs and query the cursor position. A terminal that does not reply in time is
    assumed to draw them narrow.

    Args:
        text: the glyphs to test.
        timeout: seconds to wait for the reply.
    """
    try:
        before = termios.tcgetattr(0)
    except termios.error:
        return False
    answer = b""
    end = time.monotonic() + timeout
    try:
        tty.setcbreak(0)
        os.write(2, f"\r{text}\x1b[6n".encode())
        while not answer.endswith(b"R"):
            if not select.select([0], [], [], max(0.0, end - time.monotonic()))[0]:
                break
            answer += os.read(0, 1)
        os.write(2, b"\r\x1b[K")
    except OSError:  # the terminal hung up
        pass
    finally:
        termios.tcsetattr(0, termios.TCSANOW, before)
    found = re.search(rb"\x1b\[\d+;(\d+)R", answer)
    return found is not None and int(found[1]) - 1 > len(text)


class ExitWatchdog:
    """Terminates the process if a clean exit takes too long.

    Args:
        stop: stops the cluster before the forced exit.
        timeout: seconds to wait for the clean exit, and again for `stop`.
        save: saves the user's work before the forced exit, or waits until that is done.
    """

    def __init__(
        self,
        stop: Callable[[], None],
        timeout: float = EXIT_TIMEOUT,
        save: Callable[[], None] = lambda: None,
    ) -> None:
        self._stop = stop
        self._save = save
        self._timeout = timeout
        self._exit_codes: queue.SimpleQueue[int | None] = queue.SimpleQueue()
        self._closed = threading.Event()
        self._message = ""
        self._attributes: list[Any] | None = None
        with contextlib.suppress(termios.error, OSError, ValueError):
            self._attributes = termios.tcgetattr(0)
        self._thread = threading.Thread(target=self._watch, name="paxos-last-resort", daemon=True)
        self._thread.start()

    def arm(self, code: int, message: str = "") -> None:
        """Start the countdown to print `message` and exit with `code`; safe in a signal handler."""
        self._message = message or self._message
        self._exit_codes.put(code)

    def close(self) -> None:
        """Disarm the watchdog after a clean exit, and join its thread."""
        self._closed.set()
        self._exit_codes.put(None)
        self._thread.join()

    def _watch(self) -> None:
        code = self._exit_codes.get()
        if code is None or self._closed.wait(self._timeout):
            return
        started = time.monotonic()
        _call_with_timeout(self._save, SAVE_TIMEOUT)
        if self._closed.wait(min(time.monotonic() - started, self._timeout)):
            return  # only the saving was slow
        problem = _call_with_timeout(self._stop, self._timeout)
        if self._attributes is not None and not is_background(0):
            with contextlib.suppress(termios.error, OSError):
                termios.tcsetattr(0, termios.TCSANOW, self._attributes)
        text = f"{self._message}\n" if self._message else ""
        if problem:
            text += f"paxos-tui: the cluster did not stop cleanly: {visible(problem)}\n"
        if text:
            # A terminal that reads nothing would block this write.
            _call_with_timeout(lambda: os.write(2, text.encode()), REPORT_TIMEOUT)
        os._exit(code or (1 if problem else 0))


def _call_with_timeout(function: Callable[[], object], timeout: float) -> str:
    """Call `function` on a daemon thread; return why it failed or did not finish, or ""."""
    problem = f"it took more than {timeout:g} s"

    def call() -> None:
        nonlocal problem
        try:
            function()
            problem = ""
        except Exception as error:
            problem = error_text(error)

    thread = threading.Thread(target=call, name="paxos-stop", daemon=True)
    thread.start()
    thread.join(timeout)
    return problem
