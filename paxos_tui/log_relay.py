"""Passes the log of `up` and its nodes on to a reader that may stall, as after Ctrl-S.

All write to one pipe, which a thread keeps empty. A queue in each node would die with that node,
and would miss what a state machine prints.
"""

import contextlib
import fcntl
import io
import logging
import os
import re
import select
import signal
import stat
import sys
import threading
from collections.abc import Iterator
from multiprocessing.connection import wait
from typing import Final, TextIO

from paxos_engine.distributed.log_format import LogFormatter
from paxos_engine.distributed.supervisor.launcher import INHERITED, NodeOutput
from paxos_engine.system.raw_output import LossyOutput
from paxos_engine.trace.wording import counted
from paxos_tui.signals import handle_signals

MAX_BACKLOG_BYTES: Final = 8 << 20

_MAX_PIPE_BYTES: Final = 1 << 20

_RECORD_END: Final = re.compile(rb"\n(?!  )")
"""`LogFormatter` indents the further lines of a record."""


class Backlog:
    """The newest records that are not written yet, up to `max_bytes`. Threads may share it."""

    def __init__(self, max_bytes: int = MAX_BACKLOG_BYTES) -> None:
        self._max_bytes = max_bytes
        self._text = bytearray()
        self._dropped = 0
        self._is_closed = False
        self._changed = threading.Condition()

    def add(self, text: bytes) -> None:
        """Append `text`, and drop the oldest records if there is no room."""
        with self._changed:
            self._text += text
            while len(self._text) > self._max_bytes:
                oldest = _RECORD_END.search(self._text)
                del self._text[: oldest.end() if oldest else None]
                self._dropped += 1
            self._changed.notify()

    def close(self) -> None:
        """Say that nothing more is added."""
        with self._changed:
            self._is_closed = True
            self._changed.notify()

    def take(self) -> bytes:
        """Wait for text and return it, with a notice of what was dropped; empty at the end."""
        with self._changed:
            self._changed.wait_for(lambda: self._text or self._dropped or self._is_closed)
            text = bytes(self._text)
            if self._dropped:
                text = text.removesuffix(b"\n") + b"\n" + _notice(self._dropped)
            self._text.clear()
            self._dropped = 0
            return text


@contextlib.contextmanager
def relayed_log() -> Iterator[NodeOutput]:
    """Keep `sys.stderr` from blocking, and `sys.stdout` if it has the same reader.

    Yields where the nodes should write. The end waits for the backlog, or for a signal.
    """
    if not _has_reader(sys.stderr):
        yield INHERITED
        return
    log = sys.stderr.fileno()
    is_shared = _has_reader(sys.stdout) and os.path.sameopenfile(sys.stdout.fileno(), log)
    with (
        _relay(sys.stderr) as pipe,
        contextlib.redirect_stderr(pipe),
        contextlib.redirect_stdout(pipe if is_shared else sys.stdout),
    ):
        yield NodeOutput(stdout=pipe.fileno() if is_shared else None, stderr=pipe.fileno())


@contextlib.contextmanager
def _relay(target: TextIO) -> Iterator[TextIO]:
    """Yield a pipe that leads to `target` through a backlog."""
    backlog = Backlog()
    source, pipe = os.pipe()
    with contextlib.suppress(AttributeError, OSError):  # only Linux can, within a quota
        fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, _MAX_PIPE_BYTES)  # nobody reads it after Ctrl-Z
    stopped, stop = os.pipe()  # a process that cannot be killed would keep `pipe` open
    threading.Thread(target=_collect, args=(source, stopped, backlog), daemon=True).start()
    writer = threading.Thread(target=_write, args=(backlog, target.fileno()), daemon=True)
    writer.start()
    try:
        with open(pipe, "w", buffering=1, encoding=target.encoding, errors=target.errors) as stream:
            yield stream
    finally:
        os.close(stop)
        signals = (signal.SIGTERM, signal.SIGHUP)
        with contextlib.suppress(KeyboardInterrupt), handle_signals(_interrupt, *signals):
            writer.join()


def _interrupt(number: int) -> None:
    raise KeyboardInterrupt


def _collect(source: int, stopped: int, backlog: Backlog) -> None:
    with contextlib.closing(backlog), io.FileIO(source) as pipe, io.FileIO(stopped):
        os.set_blocking(source, False)
        is_last = False
        while not is_last:
            is_last = stopped in wait([source, stopped])
            backlog.add(pipe.read(_MAX_PIPE_BYTES) or b"")


def _write(backlog: Backlog, target: int) -> None:
    output = LossyOutput(target, "w", closefd=False)
    while left := memoryview(backlog.take()):
        while left:
            left = left[output.write(left) :]


def _notice(dropped: int) -> bytes:
    text = f"the log was not read in time: {counted(dropped, 'earlier record')} did not fit"
    record = logging.makeLogRecord({"msg": text, "levelname": "WARNING"})
    return f"{LogFormatter().format(record)}\n".encode()


def _has_reader(stream: TextIO) -> bool:
    """Return whether a reader can hold `stream` up, unlike with a file or a closed pipe."""
    try:
        mode = os.fstat(stream.fileno()).st_mode
    except OSError:  # a stream in memory
        return False
    if not (stat.S_ISFIFO(mode) or stat.S_ISSOCK(mode)):
        return stream.isatty()
    errors = select.poll()
    errors.register(stream, select.POLLERR | select.POLLHUP)
    return not errors.poll(0)
