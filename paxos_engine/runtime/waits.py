"""Refuses a program's wait for an answer that cannot come."""

import logging
import threading
import time
import weakref
from collections.abc import Callable
from concurrent.futures import Future
from typing import Final

from paxos_engine.caller import call_site, check_callback
from paxos_engine.runner import HAS_THREADS
from paxos_engine.runtime.interrupts import call_interruptibly
from paxos_engine.runtime.loop import NodeLoop

NOT_STARTED: Final = "the cluster has not been started: call start(), or use it in a with block"

IN_CALLBACK: Final = (
    "a callback cannot wait for an answer, because it holds up the thread that delivers it:"
    " use submit_then(), or wait on another thread"
)

REMINDER_SECONDS: Final = 2.0
"""How long after its first command a program may take to start the cluster, without a word."""

START_SECONDS: Final = 1.0
"""How long a blocked caller gives another thread to call `start`, before it gets an error."""


_log = logging.getLogger(__name__)


class ReplyFuture[T](Future[T]):
    """The future of a command, or of a new disk's admission.

    Args:
        before_wait: called by a thread that is about to wait for the reply, and may refuse that.
    """

    def __init__(self, before_wait: Callable[[], None]) -> None:
        super().__init__()
        self._before_wait = before_wait

    def result(self, timeout: float | None = None) -> T:
        """Return the reply, as any future does."""
        call_interruptibly(self._condition, self._announce_wait, timeout)
        return call_interruptibly(self._condition, super().result, timeout)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        """Return the error, as any future does."""
        call_interruptibly(self._condition, self._announce_wait, timeout)
        return call_interruptibly(self._condition, super().exception, timeout)

    def add_done_callback(self, fn: Callable[[Future[T]], object]) -> None:
        """Call `fn` with this future once it is done. Raises TypeError if `fn` is async."""
        check_callback("the callback", fn)
        super().add_done_callback(fn)

    def _announce_wait(self, timeout: float | None) -> None:
        if timeout != 0 and not self.done():
            self._before_wait()


def refuse_on_thread(callback_thread: weakref.ref[threading.Thread]) -> None:
    """Raise RuntimeError on the thread that runs the callbacks, which must not wait."""
    if threading.current_thread() is callback_thread():
        raise RuntimeError(IN_CALLBACK)


class WaitGuard:
    """Refuses a wait on a cluster that has not been started, or in a callback.

    A program may submit first and start afterwards, so only waiting is a mistake, and only if it
    blocks the thread that made the cluster. Any other wait is logged if the start does not follow.

    Futures outlive their cluster and refer to this, so it must not refer to the cluster.

    Attributes:
        loops: the loops of the nodes, whose threads run the callbacks.
    """

    def __init__(self) -> None:
        self.loops: weakref.WeakSet[NodeLoop] = weakref.WeakSet()
        self._awaits_start = True
        self._creator = threading.get_ident()
        self._reminder: threading.Timer | None = None
        self._lock = threading.RLock()

    def on_submit(self) -> None:
        """Log a reminder with the caller's line, unless the cluster is started soon."""
        if self._awaits_start:
            self._remind("this command")

    def _remind(self, waiter: str) -> None:
        if not HAS_THREADS:
            return
        with self._lock:
            if self._awaits_start and self._reminder is None:
                site = call_site()
                text = f"{site.file}:{site.line}: {waiter} waits, because {NOT_STARTED}"
                reminder = threading.Timer(REMINDER_SECONDS, _log.warning, ("%s", text))
                reminder.name = "paxos-reminder"
                reminder.daemon = True
                reminder.start()
                self._reminder = reminder  # only now can a signal handler join it

    def before_wait(self) -> None:
        """Raise RuntimeError if the caller is about to wait in vain."""
        if not self._awaits_start:
            if any(loop.is_current for loop in self.loops):
                raise RuntimeError(IN_CALLBACK)
        elif self._holds_up_start():
            self._await_start()
        else:
            self._remind("this call")

    def refuse_unless_started(self) -> None:
        """Raise RuntimeError if the caller should have started the cluster first."""
        if self._awaits_start and self._holds_up_start():
            self._await_start()

    def _await_start(self) -> None:
        """Raise RuntimeError, unless another thread is about to start the cluster."""
        self._cancel_reminder()
        end = time.monotonic() + START_SECONDS
        while self._awaits_start:
            if time.monotonic() >= end:
                raise RuntimeError(NOT_STARTED)
            threading.Event().wait(0.001)  # a shared event would lock out a signal handler's stop

    def _holds_up_start(self) -> bool:
        """Return whether the caller made the cluster, and no other task can start it meanwhile."""
        import asyncio  # noqa: PLC0415 - slow, and most programs start before they wait

        try:
            asyncio.get_running_loop()
        except RuntimeError:
            return threading.get_ident() == self._creator
        return False

    def on_start_or_stop(self) -> None:
        """Note that commands no longer wait for the start."""
        self._awaits_start = False
        self._cancel_reminder()

    def _cancel_reminder(self) -> None:
        with self._lock:
            reminder = self._reminder
        if reminder is not None and reminder is not threading.current_thread():
            reminder.cancel()
            reminder.join()
