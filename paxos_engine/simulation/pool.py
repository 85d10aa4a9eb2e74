"""A process pool whose workers exit on request, or when their parent dies."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import signal
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor
from multiprocessing.connection import Connection
from typing import Any, Final, ParamSpec, TypeVar

from paxos_engine.simulation.campaign import stopping

GRACE: Final = 1.0
"""Time that a worker gets to finish its run before it exits anyway."""

LEFT_ALONE: Final = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
"""Signals that workers block.

Ctrl-C reaches the whole process group, but only the parent decides when workers stop.
"""

P = ParamSpec("P")
T = TypeVar("T")


class PlayingPool(ProcessPoolExecutor):
    """A process pool whose workers exit when the parent closes their pipe, or dies.

    Args:
        workers: the number of processes.
        initializer: run first in each worker; must be module-level, so that it can be pickled.
    """

    def __init__(self, workers: int, first: Callable[[], None] | None = None) -> None:
        # Spawn, because a fork would inherit the parent's thread state and signal handlers.
        context = multiprocessing.get_context("spawn")
        far_end, self._leash = context.Pipe(duplex=False)
        super().__init__(workers, context, _on_a_leash, (far_end, first))

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Submit a task, which may start a new worker."""
        with _held_back(LEFT_ALONE):  # a new worker inherits the mask
            return super().submit(fn, *args, **kwargs)

    def let_go(self) -> None:
        """Stop the workers after their current run, or after `GRACE_SECONDS` at the latest."""
        self._leash.close()

    def __exit__(self, *_: Any) -> None:
        """Stop all workers and wait for them, however the block was left."""
        self.let_go()
        self.shutdown(wait=True, cancel_futures=True)


@contextlib.contextmanager
def _held_back(signals: tuple[signal.Signals, ...]) -> Iterator[None]:
    before = signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def _on_a_leash(far_end: Connection, first: Callable[[], None] | None) -> None:
    threading.Thread(target=_end_with, args=(far_end,), daemon=True).start()
    if first is not None:
        first()


def _end_with(far_end: Connection) -> None:
    """Exit this worker once the parent closes its end of the pipe, or dies."""
    with contextlib.suppress(EOFError, OSError):
        far_end.recv_bytes()
    stopping.set()
    threading.Event().wait(GRACE)
    os._exit(0)  # safe: the worker only computes a result that is no longer needed
