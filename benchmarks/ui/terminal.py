"""Runs a program in a pty, sends it keys and reads its output."""

import codecs
import contextlib
import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import psutil  # type: ignore[import-untyped]

from benchmarks.measuring import machine
from benchmarks.ui.screen_text import ScreenText

FRAME_GAP: Final = 0.003
"""Seconds without output that end a frame, which a pty passes on in pieces."""

NO_SETTINGS: Final = str(Path(__file__).parent)
"""A configuration folder without a settings file: the user's own would change the screen."""

TIMEOUT: Final = 60.0
SIZE: Final = (40, 120)
"""Rows and columns."""

ESCAPES: Final = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)|[@-_])")


class Terminal:
    """The master side of a pty, and the program that runs in it."""

    def __init__(self, master: int, program: subprocess.Popen[bytes]) -> None:
        self._master = master
        self._program = program
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self._screen = ScreenText()

    @property
    def text(self) -> ScreenText:
        """What is on the screen, as far as the output has been read."""
        return self._screen

    def press(self, keys: str) -> None:
        """Send keys to the program."""
        os.write(self._master, keys.encode())

    def time_key(self, keys: str, observe: Callable[[ScreenText], object], busy: str = "") -> float:
        """Press `keys`, and return the seconds until `observe` finds the screen changed.

        A change does not count while the text `busy` is on the screen.

        Raises:
            RuntimeError: it did not change in time, or the program exited.
        """
        before = observe(self._screen)

        def has_effect(screen: ScreenText) -> bool:
            return observe(screen) != before and not (busy and busy in screen)

        start = time.perf_counter()
        self.press(keys)
        return self.wait_until(has_effect, f"the key {keys!r} had no effect") - start

    def wait_until(self, holds: Callable[[ScreenText], object], failure: str) -> float:
        """Read whole frames until `holds` is true, and return `perf_counter` at the last one.

        Raises:
            RuntimeError: with the text `failure`, on timeout or if the program exited.
        """
        start = time.perf_counter()
        painted = start
        while not holds(self._screen):
            if time.perf_counter() - start > TIMEOUT or self._program.poll() is not None:
                status = "".join(self._screen.lines[-2:-1]).strip()
                raise RuntimeError(f"{failure}; status line: {status!r}")
            painted = self._read_frame()
        return painted

    def read_number(self, number: re.Pattern[str]) -> int:
        """Return the number that the pattern's only group matches, once it is on the screen.

        Raises:
            RuntimeError: it did not appear in time.
        """
        end = time.perf_counter() + TIMEOUT
        while not (found := number.search("\n".join(self._screen.lines))):
            if time.perf_counter() > end:
                raise RuntimeError(f"nothing on the screen matches {number.pattern!r}")
            self._read(0.5)
        return int(found[1].replace(",", ""))

    def wait_for(self, text: str) -> float:
        """Return the seconds until `text` is painted; raise RuntimeError on timeout or exit."""
        start = time.perf_counter()
        seen = ""
        while True:
            now = time.perf_counter()
            if text in ESCAPES.sub("", seen):
                return now - start
            if now - start > TIMEOUT or self._program.poll() is not None:
                output = ESCAPES.sub("", seen)[-200:].strip()
                raise RuntimeError(f"{text!r} was not painted; last output: {output!r}")
            seen = seen[-4_096:] + self._read(0.5)

    def drain(self, seconds: float) -> None:
        """Read and discard output for `seconds`."""
        end = time.perf_counter() + seconds
        while (left := end - time.perf_counter()) > 0:
            self._read(left)

    def wait_for_exit(self) -> None:
        """Discard output until the program exits; raise RuntimeError on timeout."""
        end = time.perf_counter() + TIMEOUT
        while self._program.poll() is None:
            if time.perf_counter() > end:
                raise RuntimeError("the program did not exit")
            self.drain(0.05)

    def cpu_share(self, seconds: float) -> float:
        """Return the fraction of one core that the program uses in the next `seconds`."""
        before = self.cpu_seconds()
        start = time.perf_counter()
        self.drain(seconds)
        return (self.cpu_seconds() - before) / (time.perf_counter() - start)

    def memory(self) -> int:
        """Return the program's resident set size in bytes."""
        return int(self._process().memory_info().rss)

    def peak_memory(self) -> int | None:
        """Return the peak of `memory`, if the system records it."""
        return machine.peak_rss_of(self._process().pid)

    def cpu_seconds(self) -> float:
        """Return the CPU time that the program has used, in all its threads."""
        times = self._process().cpu_times()
        return float(times.user + times.system)

    def _process(self) -> psutil.Process:
        if self._program.poll() is not None:
            raise RuntimeError(f"the program ended with exit code {self._program.returncode}")
        return psutil.Process(self._program.pid)

    def _read_frame(self) -> float:
        """Read until the output pauses, so that no frame is half read; return when it ended."""
        ended = time.perf_counter()
        seconds = 0.5
        while self._read(seconds):
            ended = time.perf_counter()
            seconds = FRAME_GAP
        return ended

    def _read(self, seconds: float) -> str:
        ready, _, _ = select.select([self._master], [], [], seconds)
        if not ready:
            return ""
        try:
            output = self._decoder.decode(os.read(self._master, 65_536))
        except OSError:  # the program has closed its end
            return ""
        self._screen.feed(output)
        return output


def rate_of_change(readings: Sequence[tuple[float, int]]) -> float:
    """Return the increase per second from the first (time, value) reading to the last."""
    (first, low) = readings[0]
    (last, high) = readings[-1]
    return (high - low) / (last - first)


@contextmanager
def started(
    command: Sequence[str], directory: Path | None = None, size: tuple[int, int] = SIZE
) -> Iterator[Terminal]:
    """Run a program in a new pty, and terminate it on exit."""
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", *size, 0, 0))
    environment = {**os.environ, "TERM": "xterm-256color", "COLORTERM": "truecolor"}
    environment["XDG_CONFIG_HOME"] = NO_SETTINGS
    program = subprocess.Popen(
        command,
        stdin=slave,
        stdout=slave,
        stderr=slave,
        cwd=directory,
        env=environment,
        start_new_session=True,
    )
    os.close(slave)
    terminal = Terminal(master, program)
    try:
        yield terminal
    finally:
        program.terminate()
        end = time.monotonic() + 10
        while program.poll() is None and time.monotonic() < end:
            with contextlib.suppress(OSError):
                terminal.drain(0.05)  # a full pty would block its exit
        program.kill()
        program.wait()
        os.close(master)
