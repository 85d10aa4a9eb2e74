"""Standard streams that escape unencodable text, and whose failures keep the exit code right."""

import contextlib
import io
import os
import signal
import sys
from collections.abc import Iterator
from typing import Any, Final, TextIO

from paxos_engine.system.raw_output import BlockingOutput, LossyOutput

EXIT_WRITE_ERROR: Final = 2
"""The exit code when writing to standard output fails."""

EXIT_BROKEN_PIPE: Final = 128 + signal.SIGPIPE
"""The exit code when a reader such as `head` closes the pipe: the same as death by SIGPIPE."""


class OutputError(Exception):
    """Writing to standard output failed.

    Not an `OSError`, so that code which reads a file and prints cannot mistake it for a read error.
    """


def protect_streams() -> None:
    """Replace closed standard streams by the null device, and ignore write errors on stderr.

    A message that cannot be shown must not stop a command. Python would also try to write it again
    at exit, and then change the exit code to 120.
    """
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:
            # This takes the lowest free descriptor, which would otherwise go to a data file.
            descriptor = os.open(os.devnull, os.O_RDWR)
            os.set_inheritable(descriptor, True)
            setattr(sys, name, open(descriptor, mode, encoding="utf-8", closefd=False))  # noqa: SIM115
    if isinstance(sys.stderr, io.TextIOWrapper):
        sys.stderr.reconfigure(line_buffering=True)  # it is off under PYTHONUNBUFFERED
        sys.stderr = _wrap(sys.stderr, LossyOutput)


@contextlib.contextmanager
def checked_output(stream: TextIO | None = None) -> Iterator[None]:
    """Wrap standard output, and exit with the matching code if a write fails.

    Args:
        stream: where standard output goes instead.
    """
    stream = stream or sys.stdout
    checked = _wrap(stream, _CheckedOutput) if isinstance(stream, io.TextIOWrapper) else stream
    try:
        with contextlib.redirect_stdout(checked):
            try:
                yield
            finally:
                checked.flush()
    except OutputError as error:
        if isinstance(error.__cause__, BrokenPipeError):
            sys.exit(EXIT_BROKEN_PIPE)
        print(f"paxos-tui: {error}", file=sys.stderr)
        sys.exit(EXIT_WRITE_ERROR)


@contextlib.contextmanager
def prints_to_stderr(is_wanted: bool) -> Iterator[None]:
    """If wanted, send standard output to standard error, also that of new child processes.

    This keeps what a user's code prints out of a report in JSON.
    """
    with contextlib.ExitStack() as undo:
        if is_wanted:
            sys.stdout.flush()
            with contextlib.suppress(io.UnsupportedOperation):  # a stream in memory
                descriptor = sys.stdout.fileno()
                saved = os.dup(descriptor)
                undo.callback(os.close, saved)
                undo.callback(os.dup2, saved, descriptor)
                os.dup2(sys.stderr.fileno(), descriptor)
            undo.enter_context(contextlib.redirect_stdout(sys.stderr))
        yield


def _wrap(stream: io.TextIOWrapper, raw: type[BlockingOutput]) -> TextIO:
    return io.TextIOWrapper(
        io.BufferedWriter(raw(stream.fileno(), "w", closefd=False)),
        encoding=stream.encoding,
        errors="backslashreplace",  # for characters that the locale cannot encode
        line_buffering=stream.line_buffering,
    )


class _CheckedOutput(BlockingOutput):
    """A raw stream that discards all data after one failure, so that it raises only once."""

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
