"""Writes to a terminal without ever waiting for it."""

import contextlib
import os
import select
import threading
from collections.abc import Callable
from typing import Final

MAX_BACKLOG: Final = 128 << 10
"""Unwritten bytes, a few whole frames, beyond which the terminal counts as stalled."""


class TerminalOutput:
    """A text file over a terminal that may be slow, stalled or gone.

    `flush` writes what the terminal takes at once, because another thread would first have to wait
    for the GIL. Only the rest is left to a thread. After a write error, all output is discarded.

    Args:
        descriptor: the terminal.
        on_hangup: called once, when a write fails.
        on_stall: called with True when the backlog exceeds `MAX_BACKLOG`, and with False when it
            has been written. The caller should write as little as possible in between.
    """

    def __init__(
        self, descriptor: int, on_hangup: Callable[[], None], on_stall: Callable[[bool], None]
    ) -> None:
        self._descriptor = descriptor
        self._on_hangup = on_hangup
        self._on_stall = on_stall
        self._direct: int | None = None  # opened on demand
        self._lock = threading.RLock()
        self._backlog = bytearray()
        self._writer: threading.Thread | None = None  # runs while the terminal is behind
        self._is_stalled = False
        self._is_dead = False

    def fileno(self) -> int:
        """Return the descriptor."""
        return self._descriptor

    def write(self, text: str) -> None:
        """Buffer `text` as UTF-8, which terminals use even under a legacy locale."""
        with self._lock:
            if not self._is_dead:
                self._backlog += text.encode(errors="backslashreplace")

    def flush(self) -> None:
        """Start writing the buffered text."""
        with self._lock:
            if self._backlog and self._writer is None:
                self._write_directly()
            if self._backlog and self._writer is None:
                self._writer = threading.Thread(
                    target=self._write_backlog, name="paxos-output", daemon=True
                )
                self._writer.start()
            if len(self._backlog) > MAX_BACKLOG and not self._is_stalled:
                self._is_stalled = True
                self._on_stall(True)

    def drain(self) -> None:
        """Wait until everything is written, and close what was opened for that."""
        self.flush()
        if (writer := self._writer) is not None:
            writer.join()
        with self._lock:
            if self._direct is not None:
                os.close(self._direct)
                self._direct = None

    def _write_directly(self) -> None:
        """Write without blocking. If that is not possible, the thread writes, or finds out why."""
        with contextlib.suppress(OSError):
            if self._direct is None:
                # The shell shares our descriptor, so its blocking mode must not change.
                flags = os.O_WRONLY | os.O_NONBLOCK | os.O_NOCTTY
                self._direct = os.open(os.ttyname(self._descriptor), flags)
            while self._backlog:
                del self._backlog[: os.write(self._direct, self._backlog)]

    def _write_backlog(self) -> None:
        while data := self._next_data():
            try:
                written = os.write(self._descriptor, data)
            except BlockingIOError:  # another program has changed the mode
                select.select([], [self._descriptor], [])
            except OSError:
                self._give_up()
            else:
                with self._lock:
                    del self._backlog[:written]

    def _next_data(self) -> bytes:
        """Return the backlog. If there is none, the thread ends, and so does a stall."""
        with self._lock:
            if not self._backlog:
                self._writer = None
                if self._is_stalled:
                    self._is_stalled = False
                    self._on_stall(False)
            return bytes(self._backlog)

    def _give_up(self) -> None:
        with self._lock:
            self._is_dead = True
            self._backlog.clear()
        # Otherwise flushing standard error at process exit would fail and print an error.
        with contextlib.suppress(OSError), open(os.devnull, "w", encoding="ascii") as devnull:
            os.dup2(devnull.fileno(), self._descriptor)
        self._on_hangup()
