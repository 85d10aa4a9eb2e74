"""The console and `run` show failures, and print tracebacks only when they end."""

import sys
from pathlib import Path

import pytest

from paxos_engine import SafetyChecker
from paxos_engine.storage.wal import SEAL, DurableDisk
from paxos_tui.commands.reports.run import run_demo
from tests.runtime.driving import WAIT_TIMEOUT
from tests.runtime.failing import Sum, bug, small
from tests.tui.command import call
from tests.tui.terminals import Terminal

BROKEN_CONSOLE = """
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_tui.__main__ import main

KeyValueStore.apply = lambda self, value: 1 / 0
main()
"""


@pytest.mark.slow
@pytest.mark.real_time
def test_the_console_shows_a_failure_and_prints_its_traceback_at_the_end() -> None:
    with Terminal([sys.executable, "-c", BROKEN_CONSOLE], size=(160, 36)) as terminal:
        terminal.expect(" is primary.")
        terminal.type("sx\r")
        terminal.expect("every leader is broken", "ZeroDivisionError")
        assert b"Traceback" not in terminal.raw
        terminal.type("q")
        assert terminal.read_until_exit() == 1
        assert b"Traceback" in terminal.raw


def test_run_names_the_exception_that_broke_the_leaders(capsys: pytest.CaptureFixture[str]) -> None:
    report = run_demo(small(machine=Sum), 3, [], WAIT_TIMEOUT)
    report.print(as_json=False, full=False)
    printed = capsys.readouterr()
    assert not report.good
    assert "FAILED            every leader is broken" in printed.out
    assert "self.total += int(value)" in printed.err


def test_a_run_whose_checker_failed_is_not_good(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(SafetyChecker, "observe", bug)
    report = run_demo(small(), 3, [], WAIT_TIMEOUT)
    assert (report.chosen, report.good) == (3, False)
    assert report.failures == ("the checker stopped: ValueError: a bug",)


def test_run_names_a_failed_seal_in_one_line(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write = DurableDisk._write

    def refuse_seal(disk: DurableDisk, frames: list[bytes]) -> object:
        if frames == [SEAL] and disk.directory.name == "A1":
            raise OSError("no space")
        return write(disk, frames)

    monkeypatch.setattr(DurableDisk, "_write", refuse_seal)
    arguments = ["run", "--commands", "1", "--acceptors", "1", "--data-dir", str(tmp_path)]
    (line,) = call(*arguments).stderr.splitlines()
    assert "not closed cleanly" in line
    assert "no space" in line
