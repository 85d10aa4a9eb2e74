"""How long the end of a cluster or a connection waits for commands, and the log of those left."""

from __future__ import annotations

import contextlib
import logging
import sys
import time
from collections.abc import Callable, Iterator
from typing import Final

from paxos_engine.runtime.failures import NotSent, OutcomeUnknown

BLOCK_ENDS: Final = "the with block ends"
PROGRAM_EXITS: Final = "the program exits"

PATIENCE_SECONDS: Final = 5.0
"""How long the end of a `Cluster` waits without an answer."""

POLL_SECONDS: Final = 0.002
"""The pause in each step of `Ending.waiting`."""

_log = logging.getLogger(__name__)


class Ending:
    """The end of one cluster or connection, which any thread may begin.

    Its owner counts the commands here, because one that moves between two queues is in neither.

    Args:
        patience: the seconds without an outcome after which a wait gives up.

    Attributes:
        reason: what ends, such as `BLOCK_ENDS`; empty until it begins.
        may_wait: False once anyone has asked to skip the wait.
        submitted: how many commands were queued since the start.
        decided: how many of them have an outcome, or were dropped because they were cancelled.
        ended: the same, but without one whose callback is still running.
    """

    def __init__(self, patience: float) -> None:
        self.reason = ""
        self.may_wait = True
        self.submitted = 0
        self.decided = 0
        self.ended = 0
        self._patience = patience
        self._given_up_at: int | None = None  # `submitted`, when the exit logged all that wait
        self._silent_at: int | None = None  # `ended`, when a wait ran out of patience
        self._unsent = 0
        self._unknown = 0

    def begin(self, reason: str, *, wait: bool) -> None:
        """Note that the end has come. The first `reason` stays, and Ctrl-C skips the wait."""
        if not wait or isinstance(sys.exception() or uncaught_error(), KeyboardInterrupt):
            self.may_wait = False
        self.reason = self.reason or reason

    @contextlib.contextmanager
    def until_interrupted(self) -> Iterator[None]:
        """Skip the rest of the wait if the block raises, as it does on Ctrl-C."""
        try:
            yield
        except SystemExit:
            raise  # a normal end, also from a signal handler
        except BaseException:
            self.may_wait = False
            raise

    def waiting(self) -> Iterator[None]:
        """Yield until the commands submitted so far have ended, or outcomes cease to come.

        The caller pauses in each step. Later commands do not count, or a busy thread could keep
        the program from exiting.
        """
        return self._waiting_for(self.submitted)

    def _waiting_for(self, goal: int) -> Iterator[None]:
        ended = self.ended
        progress_at = time.monotonic()
        while self.may_wait and self.ended < goal and goal != self._given_up_at:
            if self.ended > ended:
                ended = self.ended
                progress_at = time.monotonic()
            elif ended == self._silent_at or time.monotonic() - progress_at >= self._patience:
                self._silent_at = ended  # or each step of the exit would wait as long again
                return
            yield

    def note_cancelled(self, count: int) -> None:
        """Count commands that have left the queue because they were cancelled."""
        self.decided += count
        self.ended += count

    def note_error(self, error: OutcomeUnknown) -> None:
        """Count a command that has ended without a reply, if the end has begun."""
        if self.reason and isinstance(error, NotSent):
            self._unsent += 1
        elif self.reason:
            self._unknown += 1

    def settle(
        self, await_answers: Callable[[], None], queued: Callable[[], list[bool]], *, is_last: bool
    ) -> None:
        """Do as `Client.settle` says. `queued` tells of each queued command if it is cancelled."""
        goal = self.submitted
        await_answers()
        if is_last or self.ended < goal:
            cancellations = queued()
            self._unsent += cancellations.count(False)
            self._unknown += max(0, self.submitted - self.decided - len(cancellations))
            self.log_unanswered()
            self._given_up_at = self.submitted
        else:
            self.log_unanswered()

    def log_unanswered(self) -> None:
        """Log how many commands have been left without a reply since the last line, if any."""
        unsent = self._unsent
        sent = self._unknown
        self._unsent = 0
        self._unknown = 0
        if (unsent or sent) and self.submitted != self._given_up_at:
            _log.warning(
                "%s with %d unanswered %s (never sent: %d, outcome unknown: %d)",
                self.reason,
                unsent + sent,
                "command" if unsent + sent == 1 else "commands",
                unsent,
                sent,
            )


def is_normal_exit(error: tuple[object, ...]) -> bool:
    """Return whether the arguments of `__exit__` show no exception, or only that of `sys.exit`."""
    return not any(error) or any(isinstance(part, SystemExit) for part in error)


def uncaught_error() -> BaseException | None:
    """Return the exception that is ending the program, if any."""
    traceback = getattr(sys, "last_traceback", None)
    # Prompts and toolkits also note the exceptions that they have survived.
    if traceback is None or traceback.tb_frame.f_back is not None or hasattr(sys, "ps1"):
        return None
    return sys.last_value


@contextlib.contextmanager
def without_unanswered_log() -> Iterator[None]:
    """Leave out the log's line, for a program that tells of unanswered commands itself."""

    def drop(record: logging.LogRecord) -> bool:
        return False

    _log.addFilter(drop)
    try:
        yield
    finally:
        _log.removeFilter(drop)
