"""A standard output wrapper that escapes unencodable text and reports write errors distinctly."""

from __future__ import annotations

import contextlib
import io
import signal
import sys
from collections.abc import Iterator
from typing import Any, Final

EXIT_WRITE_ERROR: Final = 2
"""The exit code when writing to standard output fails."""

EXIT_BROKEN_PIPE: Final = 128 + signal.SIGPIPE
"""The exit code when a reader such as `head` closes the pipe: the same as death by SIGPIPE."""


class OutputError(Exception):
    """Writing to standard output failed.

    Not an `OSError`, so that code which reads a file and prints cannot mistake it for a read error.
    """


@contextlib.contextmanager
def checked_output() -> Iterator[None]:
    """Wrap standard output, and exit with the matching code if a write fails."""
    original = sys.stdout
    if not isinstance(original, io.TextIOWrapper):  # missing, or already redirected
        yield
        return
    checked = io.TextIOWrapper(
        io.BufferedWriter(_Output(original.fileno(), "w", closefd=False)),
        encoding=original.encoding,
        errors="backslashreplace",  # for characters that the locale cannot encode
        line_buffering=original.line_buffering,
    )
    try:
        with contextlib.redirect_stdout(checked):
            try:
                yield
            finally:
                checked.flush()
    except OutputError as error:
        if isinstance(error.__cause__, BrokenPipeError):
            sys.exit(EXIT_BROKEN_PIPE)
        with contextlib.suppress(OSError):
            print(f"paxos-tui: {error}", file=sys.stderr)
        sys.exit(EXIT_WRITE_ERROR)


class _Output(io.FileIO):
    """The raw standard output. After one failure it discards all data, so it raises only once."""

    _has_failed = False

    def write(self, data: Any) -> int:
        """Write bytes; raise `OutputError` on failure."""
        if self._has_failed:
            return len(data)
        try:
            return super().write(data)
        except OSError as error:
            self._has_failed = True
            raise OutputError(f"the output cannot be written: {error.strerror}") from error
