"""Runs tests in forks of the process that has collected them, so that each start is cheap."""

import os
import resource
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Sequence
from contextlib import suppress
from mmap import mmap
from typing import Final, NoReturn

import pytest
from _pytest.runner import runtestprotocol

MAX_MEMORY_BYTES: Final = 4 << 30
MAX_WAIT_SECONDS: Final = 300
"""For a test that blocks, and so uses no CPU time."""


class HarnessError(Exception):
    """The harness itself has failed, which says nothing about a mutant."""


def in_fork(work: Callable[[], object]) -> int:
    """Call `work` in a fork, and return its exit code. No process outlasts this call."""
    sys.stdout.flush()
    child = os.fork()
    if not child:
        _work_and_exit(work)
    try:
        with suppress(OSError):
            os.setpgid(child, child)  # the fork does so too, but perhaps not yet
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    finally:
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(child, signal.SIGKILL)
        with suppress(ChildProcessError):
            os.waitpid(child, 0)  # after Ctrl-C, before its temporary files are removed
    if code > 0:
        raise HarnessError("a fork has failed; its traceback is above")
    return code


def _work_and_exit(work: Callable[[], object]) -> NoReturn:
    try:
        os.setpgid(0, 0)  # Ctrl-C goes to the parent alone, and cannot pass for a failed test
        if sys.platform == "linux":
            resource.setrlimit(resource.RLIMIT_DATA, (MAX_MEMORY_BYTES, MAX_MEMORY_BYTES))
        work()
        os._exit(0)
    except BaseException:
        traceback.print_exc(file=sys.__stderr__)
    finally:
        os._exit(1)


def outcome_of(test: pytest.Item, following: pytest.Item | None) -> str:
    """Run a test and return "passed", "skipped" or "failed". Fixtures stay for `following`.

    A test that starts a thread is skipped: it depends on timing, so its failure could be chance.
    """
    threads = []

    def refuse(thread: threading.Thread) -> None:
        if thread.name == "paxos-stop":  # a cluster on virtual time then stops on this thread
            raise RuntimeError("can't start new thread")
        threads.append(thread)
        pytest.skip("it starts a thread")

    signal.alarm(MAX_WAIT_SECONDS)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(threading.Thread, "start", refuse)
        outcomes = {report.outcome for report in runtestprotocol(test, False, following)}
    if threads:
        return "skipped"  # also if its cleanup has failed for want of the thread
    return next(outcome for outcome in ("failed", "skipped", "passed") if outcome in outcomes)


def first_failure(
    tests: Sequence[tuple[pytest.Item, float]], prepare: Callable[[], None] = lambda: None
) -> pytest.Item | None:
    """Run `prepare` and the tests in a fork, and return the first test that fails or never ends.

    Each test comes with the CPU seconds that it usually takes.
    """
    items = [test for test, _ in tests]
    with mmap(-1, 4) as running:  # shared with the fork, which may die at any moment

        def work() -> None:
            prepare()
            for index, (test, seconds) in enumerate(tests):
                running[:] = (index + 1).to_bytes(4)
                signal.setitimer(signal.ITIMER_PROF, 1 + 3 * seconds)
                if outcome_of(test, next(iter(items[index + 1 : index + 2]), None)) == "failed":
                    return
            running[:] = bytes(4)

        in_fork(work)
        position = int.from_bytes(running[:])
    return items[position - 1] if position else None
