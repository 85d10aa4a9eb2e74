"""Keeps tests that are not marked `real_time` from starting anything that runs in real time."""

import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any

import pytest

from paxos_engine import Cluster
from paxos_engine.runner import Runner
from paxos_tui.console.app import PaxosApp
from tests.virtual_time import VirtualTime

FOLDERS_OF_PROCESSES = ("benchmarks", "distributed")
"""All tests in these folders are marked."""

FOLDERS_WITHOUT_PROCESSES = ("runtime", "tui")
"""Here a child process is a cluster or a console, so it needs the marker too."""

HINT = "or mark the test real_time if it is about threads, processes or a terminal"


@contextmanager
def refusing_real_time(folder: str) -> Iterator[None]:
    """Fail the test if it starts a cluster or a console that is not on the virtual clock."""
    popen = subprocess.Popen.__init__

    def refuse_process(self: Any, command: Any, *args: Any, **options: Any) -> None:
        if "paxos_engine.grader.child" not in command:  # it only answers calls, one at a time
            pytest.fail("this test starts a process: mark it real_time")
        popen(self, command, *args, **options)

    start = _guarded(Cluster.start, lambda cluster: cluster.runner, "new_cluster")
    run_async = _guarded(PaxosApp.run_async, lambda app: app.viewer.runner, "new_console")
    run_test = _guarded(PaxosApp.run_test, lambda app: app.viewer.runner, "new_console")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Cluster, "start", start)
        patch.setattr(PaxosApp, "run_async", run_async)
        patch.setattr(PaxosApp, "run_test", run_test)
        if folder in FOLDERS_WITHOUT_PROCESSES:
            patch.setattr(subprocess.Popen, "__init__", refuse_process)
        yield


def _guarded(
    method: Callable[..., Any], runner_of: Callable[[Any], Runner], helper: str
) -> Callable[..., Any]:
    @wraps(method)
    def guarded(self: object, *args: Any, **options: Any) -> Any:
        if not isinstance(runner_of(self), VirtualTime):
            pytest.fail(f"this {type(self).__name__} runs in real time: use {helper}, {HINT}")
        return method(self, *args, **options)

    return guarded
