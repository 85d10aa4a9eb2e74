"""`--trace` levels: omitted events are reported, and unchecked runs are never called safe."""

import json
from pathlib import Path

from paxos_engine import LINEARIZABLE, SafetyChecker, read_trace
from tests.tui.command import call
from tests.tui.driving import open_trace

ALL = len(SafetyChecker.INVARIANTS)


def test_a_run_at_level_protocol_says_how_many_rules_it_was_held_against(tmp_path: Path) -> None:
    path = tmp_path / "trace.jsonl"
    done = call("run", "--commands", "20", "--trace", "protocol", "--record", str(path))
    assert done.returncode == 0, done.stderr
    assert f"safety            26 of {ALL} invariants checked over " in done.stdout

    done = call("check", str(path))
    assert done.returncode == 0, done.stdout
    assert f"checks     26 of {ALL} invariants" in done.stdout
    assert "not checked, because a recording of level protocol has no messages: a" in done.stdout
    report = json.loads(call("check", str(path), "--json").stdout)
    assert (report["level"], report["verdict"]) == ("protocol", "safe")
    asked = {rule.name for rule in (*SafetyChecker.INVARIANTS, LINEARIZABLE)}
    assert {*report["checks"], *report["checks_left_out"]} == asked
    assert "every delivery has a sending" in report["checks_left_out"]


def test_a_run_at_level_counters_is_not_called_checked_and_says_what_was_counted() -> None:
    done = call("run", "--commands", "20", "--trace", "counters")
    assert done.returncode == 0, done.stderr
    assert "safety            not checked (counters only)" in done.stdout
    assert "invariants checked" not in done.stdout
    [line] = [line for line in done.stdout.splitlines() if line.startswith("counted in C1 ")]
    assert "answered 20" in line
    report = json.loads(call("run", "--commands", "20", "--trace", "counters", "--json").stdout)
    assert (report["good"], report["unchecked"], report["rules"]) == (True, "counters only", 0)
    assert report["counters"]["L2"]["applied"] >= 21  # and what was asked twice


def test_counters_cannot_be_recorded_and_the_refusal_is_one_line(tmp_path: Path) -> None:
    done = call("run", "--trace", "counters", "--record", str(tmp_path / "trace.jsonl"))
    assert done.returncode == 2
    [line] = done.stderr.splitlines()
    assert "there is nothing to record at trace level counters" in line


def test_the_console_needs_a_trace_and_says_so_in_one_line() -> None:
    done = call("--trace", "counters")
    assert done.returncode == 2
    [line] = done.stderr.splitlines()
    assert "the console can show nothing with --trace counters" in line


async def test_without_messages_the_screen_shows_what_nodes_do_and_what_its_safety_rests_on(
    tmp_path: Path,
) -> None:
    path = tmp_path / "trace.jsonl"
    call("run", "--commands", "5", "--trace", "protocol", "--record", str(path))
    async with open_trace([*read_trace(path)]) as console:
        assert console.top().endswith(f" SAFE: 26 of {ALL} invariants ")
        assert "message log: not recorded at this trace level" in console.screen()
        shown = " ".join(console.rows("instances", console.app.size.width))
        assert all(f"command-{number}" in shown for number in range(1, 6))
        assert not console.rows("log")
