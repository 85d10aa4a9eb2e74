"""Runs a program on a pseudo terminal, types into it and reads its output."""

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time
from collections.abc import Sequence
from pathlib import Path
from types import TracebackType
from typing import IO

TIMEOUT = 120.0
"""Seconds to wait for expected output."""

_ESCAPES = re.compile(rb"\x1b(?:\[[0-9;?<>=]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)|[@-Z\\-_])")


def _controlled_by(terminal: int, command: Sequence[str]) -> list[str]:
    """Return a command that gives `command` a controlling terminal, whose death is a SIGHUP.

    A session leader gets one by opening it. A `preexec_fn` would fork the whole test process.
    """
    return ["/bin/sh", "-c", 'exec "$@" <>"$0"', os.ttyname(terminal), *command]


class Terminal:
    """A pseudo terminal with a program on it.

    Args:
        command: the program and its arguments.
        size: columns and rows.
        controls: whether it is the controlling terminal, so that its end is a signal.
        output: where standard output goes, if not to the terminal.
        cwd: where the program runs.
        environment: variables beside those of the test.
    """

    def __init__(
        self,
        command: Sequence[str],
        *,
        size: tuple[int, int] = (100, 30),
        controls: bool = True,
        output: IO[bytes] | None = None,
        cwd: Path | None = None,
        environment: dict[str, str] | None = None,
    ) -> None:
        self._ours, self._theirs = pty.openpty()
        self.resize(*size)
        variables = {**os.environ, "COLORTERM": "truecolor", **(environment or {})}
        self.modes = self._modes()
        self.raw = b""
        self._hung_up = False
        if controls:
            command = _controlled_by(self._theirs, command)
        self.child = subprocess.Popen(
            command, stdin=self._theirs, stderr=self._theirs,
            stdout=self._theirs if output is None else output, env=variables, cwd=cwd,
            start_new_session=True,
        )  # fmt: skip

    def __enter__(self) -> Terminal:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        if self.child.poll() is None:
            self.child.kill()
            self.child.wait(TIMEOUT)
        self.hang_up()

    @property
    def text(self) -> str:
        """All output so far, without escape sequences."""
        return _ESCAPES.sub(b"", self.raw).decode("utf-8", "replace")

    @property
    def is_restored(self) -> bool:
        """Whether the terminal is as it was before the program began."""
        return self._modes() == self.modes

    def resize(self, columns: int, rows: int) -> None:
        """Resize the terminal, which notifies the program."""
        fcntl.ioctl(self._ours, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def type(self, keys: str) -> None:
        """Type keys; a lone surrogate stands for a byte that is not UTF-8."""
        os.write(self._ours, keys.encode(errors="surrogateescape"))

    def expect(self, *words: str) -> None:
        """Read until all of `words` have appeared since the last call; fail on timeout."""
        seen = len(self.text)
        end = time.monotonic() + TIMEOUT
        while not all(word in self.text[seen:] for word in words):
            assert time.monotonic() < end, f"no {words!r} in {self.text[seen:][-2000:]!r}"
            assert self._read() or self.child.poll() is None, f"it ended: {self.text[-2000:]!r}"

    def expect_raw(self, sequence: bytes, times: int = 1) -> None:
        """Read until `sequence` occurs `times` times in all output so far."""
        end = time.monotonic() + TIMEOUT
        while self.raw.count(sequence) < times:
            assert time.monotonic() < end, f"no {sequence!r}"
            assert self._read() or self.child.poll() is None, f"it ended: {self.text[-2000:]!r}"

    def read_until_exit(self) -> int:
        """Read until the program is gone; return its exit code."""
        end = time.monotonic() + TIMEOUT
        while time.monotonic() < end:
            gone = self.child.poll() is not None
            if not self._read() and gone:
                return self.child.wait()
        raise AssertionError(f"it does not end: {self.text[-2000:]!r}")

    def wait(self) -> int:
        """Wait for the program to exit, without reading its output; return its exit code."""
        return self.child.wait(TIMEOUT)

    def stop_reading(self) -> None:
        """Stop accepting output, so that the program's writes block."""
        termios.tcflow(self._theirs, termios.TCOOFF)

    def resume_reading(self) -> None:
        """Accept output again."""
        termios.tcflow(self._theirs, termios.TCOON)

    def hang_up(self) -> None:
        """Close the terminal, as a hangup does."""
        if not self._hung_up:
            self._hung_up = True
            os.close(self._theirs)
            os.close(self._ours)

    def _read(self) -> bool:
        """Poll briefly for output; return whether any arrived."""
        if not select.select([self._ours], [], [], 0.1)[0]:
            return False
        self.raw += os.read(self._ours, 65_536)
        return True

    def _modes(self) -> list[object]:
        """Return the modes; the flag that output waits for its input is the kernel's."""
        return list(termios.tcgetattr(self._theirs)[:4])
