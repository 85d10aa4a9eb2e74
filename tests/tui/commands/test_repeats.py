"""No option is dropped silently because it was given twice."""

import pytest

from benchmarks import suite
from paxos_tui.commands.run import run
from tests.tui.command import call


def test_every_fail_counts() -> None:
    failing = ("--fail", "A1", "--fail", "a2, A1", "--fail", "A3")
    done = call("run", "--commands", "3", "--timeout", "0.2", *failing)
    assert done.returncode == 1
    assert "2 of 5 acceptors up" in done.stdout


def test_every_write_off_counts() -> None:
    context = run.make_context("run", ["--write-off", "L1", "--write-off", "l2 L1"])
    assert context.params["written_off"] == ("L1", "L2")


def test_bench_runs_every_only_and_exits_with_1_after_a_failure(monkeypatch) -> None:
    def broken(scale, tell):
        raise OSError("no room")

    for name in ("floor", "rot"):
        monkeypatch.setitem(suite.BENCHMARKS, name, suite.Benchmark("", broken))
    done = call("bench", "--long", "--quick", "--only", "floor", "--only", "rot")
    assert (done.returncode, done.stdout.count("no room")) == (1, 2)
    assert "--long or --quick is given 2 times" in done.stderr


@pytest.mark.parametrize(
    "line",
    [
        "--faults lossy --faults=jittery",
        "run --record a --record b",
        "explore --rule own-value --rule old-copy",
        "explain file --instance 3 --instance 4",
    ],
)
def test_a_repeated_option_that_takes_one_value_is_reported(line: str) -> None:
    done = call(*line.split(), "--help")
    assert "is given 2 times; the last one counts" in done.stderr


def test_an_overridden_setting_is_reported_and_a_repeated_flag_is_not() -> None:
    done = call("run", "--commands", "9", "--commands", "2", "--full", "--full")
    assert "2 of 2" in done.stdout
    assert done.stderr == "paxos-tui: --commands is given 2 times; the last one counts\n"
