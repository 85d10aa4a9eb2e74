"""A forced exit does not pass for a clean one when the cluster could not be stopped."""

import os
import queue
import threading

import pytest

from paxos_tui.console.terminal import ExitWatchdog


@pytest.mark.parametrize(("hangs", "cause"), [(True, "more than 0.3 s"), (False, "a bug")])
def test_a_failed_stop_is_named_and_changes_the_exit_code(
    hangs: bool, cause: str, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    codes = queue.SimpleQueue()
    finished = threading.Event()

    def stop() -> None:
        if hangs:
            finished.wait()
        raise ValueError("a bug")

    monkeypatch.setattr(os, "_exit", codes.put)
    watchdog = ExitWatchdog(stop, timeout=0.3)
    watchdog.arm(0)
    code = codes.get()
    finished.set()
    watchdog.close()
    assert code == 1
    assert cause in capfd.readouterr().err


def test_the_work_is_saved_before_a_forced_exit_stops_the_cluster(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    steps = queue.SimpleQueue()
    monkeypatch.setattr(os, "_exit", steps.put)
    watchdog = ExitWatchdog(lambda: steps.put("stop"), 0.3, lambda: steps.put("save"))
    watchdog.arm(129)
    assert [steps.get(), steps.get(), steps.get()] == ["save", "stop", 129]
    watchdog.close()
