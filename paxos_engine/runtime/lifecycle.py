"""Cluster startup and shutdown: each happens once, and only in the creating process."""

from __future__ import annotations

import atexit
import logging
import os
import sys
import threading
import weakref
from collections.abc import Callable, Iterable, Sequence
from typing import Final

from paxos_engine.caller import warn_caller
from paxos_engine.runner import HAS_THREADS, timed_join
from paxos_engine.runtime.deadlock import join_unless_deadlocked
from paxos_engine.runtime.failures import STOP_WAIT_SECONDS
from paxos_engine.runtime.leader_logs import LeaderLogs
from paxos_engine.runtime.loop import NodeLoop
from paxos_engine.runtime.submissions import PROGRAM_EXITS

SLOW_STOP_SECONDS: Final = 10.0
"""How long `stop` waits before it logs a warning."""

HANDLER_STALL_SECONDS: Final = 20.0
"""How long `stop` waits in a warning's handler while no subscriber gets on."""

_log = logging.getLogger(__name__)

_unstarted: weakref.WeakSet[Lifecycle] = weakref.WeakSet()


class Lifecycle:
    """Starts and stops a cluster.

    Args:
        begin: starts everything.
        end: stops all threads but the subscribers'; also without a start. Must not raise.
        loops: the node loops, whose threads run the reply callbacks.
        histories: the subscriptions, whose threads run the subscriber callbacks.

    Attributes:
        ending: what stops the cluster, for `log_unanswered`; empty if the program has asked for it.
    """

    def __init__(
        self,
        begin: Callable[[], None],
        end: Callable[[], None],
        loops: Sequence[NodeLoop],
        histories: LeaderLogs,
    ) -> None:
        self.ending = ""
        self.skip_own_warning: Callable[[], bool] = lambda: False  # see `Failures`
        self._begin = begin
        self._end = end
        self._loops = loops
        self._histories = histories
        self._pid = os.getpid()
        self._lock = threading.RLock()
        self._started = False
        self._stopping = False
        self._stopped = threading.Event()
        self._owner: int | None = None  # the thread that is running `begin` or `end`
        self._due_at_exit: list[Lifecycle] = []  # this one, while it runs
        _unstarted.add(self)

    def start(self) -> None:
        """Start the cluster, unless it is already running.

        Raises:
            RuntimeError: it was stopped, or this process is a fork of the one that made it.
        """
        self.refuse_fork()
        self._refuse_restart()  # without the lock, which is held while `end` waits for callbacks
        with self._lock:
            self._refuse_restart()
            if self._started:
                return
            self._started = True
            _unstarted.discard(self)
            self._due_at_exit.append(self)
            # A handler of its own runs before those that clean up what the program made earlier.
            atexit.register(_stop_all, self._due_at_exit)
            self._owner = threading.get_ident()
            try:
                self._begin()
            except BaseException:
                self._shut_down()
                raise
            finally:
                self._owner = None

    def note_ending(self, ending: str) -> None:
        """Set `ending`, unless the cluster is stopping already."""
        if not self._stopping:
            self.ending = ending

    def stop_at_exit(self) -> None:
        """Stop a cluster that the program has left behind."""
        self.note_ending(PROGRAM_EXITS)
        self.stop()

    def stop(self) -> None:
        """Stop the cluster and wait for it; from a callback, stop it in the background.

        Another thread does the work, so Ctrl-C interrupts only the waiting. That also ends if the
        work needs a lock of the caller, as it may in a signal handler or a log handler.
        """
        if os.getpid() != self._pid:
            return  # a fork must not close the parent's files and sockets
        self._histories.wait_for_subscribe(STOP_WAIT_SECONDS)  # or commands would be dropped
        in_callback = (
            self._owner == threading.get_ident()
            or self._histories.in_callback
            or any(loop.is_current for loop in self._loops)
        )
        is_over = self._stopped.is_set() and not self._histories.has_running_callbacks
        if is_over or (self._stopping and (in_callback or sys.is_finalizing())):
            return
        if not (self._started and HAS_THREADS):
            self._shut_down()
            return
        thread = threading.Thread(target=self._shut_down, name="paxos-stop", daemon=True)
        try:
            thread.start()
        except RuntimeError:  # the interpreter is exiting, or out of threads
            if in_callback:
                raise
            self._shut_down()
            return
        if in_callback:
            return  # stopping waits for this very thread
        if self.skip_own_warning():
            self._wait_in_handler(thread)
        elif not join_unless_deadlocked(thread, SLOW_STOP_SECONDS):
            _log.warning("stop() is still waiting for a callback, a state machine or a disk")
            join_unless_deadlocked(thread)

    def _wait_in_handler(self, thread: threading.Thread) -> None:
        """Wait for `thread` until it stalls: a handler can block it in ways that we cannot see."""
        # Later handlers of the same warning still have to run.
        atexit.register(timed_join, threading.current_thread(), STOP_WAIT_SECONDS)
        positions = self._histories.positions
        while not join_unless_deadlocked(thread, HANDLER_STALL_SECONDS):
            if positions == self._histories.positions:
                warn_caller("stop() has stalled in a log handler, and continues in the background")
                return
            positions = self._histories.positions

    def _shut_down(self) -> None:
        with self._lock:
            if not self._stopped.is_set():
                self._stopping = True
                self._owner = threading.get_ident()
                try:
                    self._end()
                finally:
                    self._owner = None
                self._stopped.set()
        # Without the lock: a callback that merely passes through this object would seem to need it.
        self._histories.join()
        self._due_at_exit.clear()  # `atexit.unregister` is undefined during the exit

    def _refuse_restart(self) -> None:
        if self._stopping:
            raise RuntimeError("a stopped cluster cannot be started again: make a new one")

    def refuse_fork(self) -> None:
        """Raise RuntimeError in a forked process, which has none of the cluster's threads."""
        if os.getpid() != self._pid:
            raise RuntimeError(
                f"this cluster runs in process {self._pid}, from which this one was forked:"
                " make a new cluster here"
            )


def _stop_all(lifecycles: Iterable[Lifecycle]) -> None:
    for lifecycle in list(lifecycles):
        lifecycle.stop_at_exit()


atexit.register(_stop_all, _unstarted)  # reports the commands that still wait for a start
