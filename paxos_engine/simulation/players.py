"""Executors for campaigns: inline, a local process pool, or a Dask cluster.

All are a `concurrent.futures.Executor`, so a campaign treats them alike.
"""

from __future__ import annotations

import contextlib
import logging
import os
from collections.abc import Callable, Iterator
from concurrent.futures import Executor, Future
from functools import partial
from typing import Any, Final, NamedTuple, ParamSpec, TypeVar

from paxos_engine.simulation.pool import PlayingPool

PATIENCE: Final = 10.0
"""Seconds to wait for a Dask scheduler, and for its first worker."""

TRIES: Final = 3
"""Number of attempts to start the Dask client."""

P = ParamSpec("P")
T = TypeVar("T")


class Players(NamedTuple):
    """An executor, its parallelism, and a description for the user."""

    executor: Executor
    workers: int
    words: str


class SchedulerError(Exception):
    """The Dask scheduler cannot be used; the text says why and what to do, in one line."""


def processors() -> int:
    """Return how many processors this process may use."""
    if hasattr(os, "sched_getaffinity"):
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


class _Here(Executor):
    """An executor that runs each task immediately, in the calling thread."""

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        future: Future[T] = Future()
        try:
            future.set_result(fn(*args, **kwargs))
        except Exception as error:
            future.set_exception(error)
        return future


@contextlib.contextmanager
def player_here() -> Iterator[Players]:
    """Provide an executor that uses the calling thread, which is enough for one run."""
    yield Players(_Here(), 1, "this process")


@contextlib.contextmanager
def local_players(jobs: int, first: Callable[[], None] | None = None) -> Iterator[Players]:
    """Provide a pool of local worker processes, which end with the `with` block.

    Args:
        jobs: the number of processes.
        first: a module-level function that initialises each worker.
    """
    with PlayingPool(jobs, first) as pool:
        yield Players(pool, jobs, f"{jobs} process{'' if jobs == 1 else 'es'}")


@contextlib.contextmanager
def dask_players(scheduler: str, patience: float = PATIENCE) -> Iterator[Players]:
    """Provide an executor on a running Dask cluster, which outlives the `with` block.

    Args:
        scheduler: the scheduler's address, such as `tcp://host:8786`.
        patience: seconds to wait for the scheduler, and for its first worker.

    Raises:
        SchedulerError: Dask, the scheduler or its workers are missing, or lack this package.
    """
    try:
        from distributed import Client  # noqa: PLC0415 - optional dependency
    except ImportError:
        raise SchedulerError(
            "a scheduler needs Dask: install it with pip install 'paxos-tui[dask]'"
        ) from None
    for logger in ("distributed", "distributed.client"):  # we report errors in one line
        logging.getLogger(logger).setLevel(logging.CRITICAL + 1)
    try:
        client = _patiently(partial(Client, scheduler, timeout=patience, set_as_default=False))
    except (OSError, ValueError) as error:
        raise SchedulerError(f"no Dask scheduler at {scheduler}: {_short(error)}") from None
    try:
        threads = _threads(client, scheduler, patience)
        yield Players(
            client.get_executor(pure=False),
            sum(threads.values()),
            f"{len(threads)} Dask worker{'' if len(threads) == 1 else 's'} of {scheduler}",
        )
    finally:
        client.close(timeout=patience)


def _patiently(connect: Callable[[], T]) -> T:
    """Call `connect`, retrying if Dask's start-up assertion fails.

    Dask asserts that its thread starts within ten seconds, which can fail on a busy machine.

    Raises:
        OSError: the scheduler is unreachable, or the thread never starts.
    """
    for _ in range(TRIES):
        with contextlib.suppress(AssertionError):
            return connect()
    raise OSError("Dask does not start on this machine")


def _threads(client: Any, scheduler: str, patience: float) -> dict[str, int]:
    """Return each worker's thread count, after checking that it can import this package.

    Raises:
        SchedulerError: there are no workers, or one fails the check.
    """
    try:
        client.wait_for_workers(1, timeout=patience)
    except TimeoutError:
        raise SchedulerError(
            f"the scheduler {scheduler} has no workers: start some with dask worker {scheduler}"
        ) from None
    try:
        client.run(processors)  # fails unless the workers can import this package
    except Exception as error:
        raise SchedulerError(
            f"the workers of {scheduler} cannot play: {_short(error)};"
            " install the same paxos-tui there"
        ) from None
    return dict(client.nthreads())


def _short(error: BaseException) -> str:
    words = " ".join(str(error).split()) or type(error).__name__
    return words if len(words) <= 160 else f"{words[:157]}..."
