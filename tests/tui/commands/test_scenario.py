"""`paxos-tui scenarios` and `paxos-tui play --headless`: output and exit codes."""

import json
from pathlib import Path

import pytest

from paxos_tui.commands.reports import scenarios
from tests.bundled_scenarios import BUNDLED_SCENARIOS
from tests.tui.command import call
from tests.tui.scenario_files import write_scenario

FULL = Path("/dev/full")


def test_the_scenarios_are_listed() -> None:
    code, said, _ = call("scenarios")
    assert code == 0
    assert "S04   A leader must adopt the reported value" in said
    assert "wrong rule majority-reports: " in said
    rows = json.loads(call("scenarios", "--json")[1])
    assert rows[0]["id"] == "S01"
    assert set(rows[0]) == {"id", "title", "question", "answer", "wrong_rule"}


def test_a_scenario_is_narrated_and_checked() -> None:
    code, said, _ = call("play", "s04", "--headless")
    assert code == 0
    assert "question    One of two acceptors reports a value." in said
    assert "0.010 s     A1 and A3 have accepted X" in said
    assert "verdict     as expected, safe: 32 invariants and linearizability" in said


def test_the_wrong_rule_breaks_a_scenario_as_expected() -> None:
    code, said, _ = call("play", "S04", "--headless", "--wrong")
    assert code == 0
    assert "WRONG, majority-reports" in said
    assert 'as expected, broken: "at most one value is chosen": instance 3:' in said
    assert 'Violated: at most one value is chosen ("Paxos Made Simple", 2.1).' in said


def test_all_scenarios_are_played_under_right_and_wrong_rules(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    few = [
        BUNDLED_SCENARIOS[name] for name in ("S01", "S02", "S04")
    ]  # all come out so: tests/scenarios
    monkeypatch.setattr(scenarios, "shipped_scenarios", lambda: few)
    code, said, _ = call("play", "--all", "--headless")
    assert code == 0
    assert "ok   S01" in said
    rules = 3 + sum(bool(scenario.wrong_rule) for scenario in few)
    assert said.splitlines()[-1] == f"{rules} of {rules} went as expected"
    assert "FAIL" not in said


def test_a_file_of_ones_own_works_the_same(tmp_path: Path) -> None:
    code, said, _ = call("play", write_scenario(tmp_path, "X"), "--headless")
    assert code == 0
    assert "X is submitted." in said
    code, said, _ = call("play", write_scenario(tmp_path, "Y"), "--headless")
    assert code == 1
    assert "UNMET       history: Y, but L1 has applied X" in said


def test_the_trace_is_recorded_and_holds_every_rule(tmp_path: Path) -> None:
    file = tmp_path / "s.jsonl.gz"
    assert call("play", "S06", "--headless", "--record", str(file))[0] == 0
    assert call("check", str(file))[0] == 0
    assert call("play", "S06", "--headless", "--wrong", "--record", str(file))[0] == 0
    assert call("check", str(file))[0] == 1


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["S99", "--headless"], "there is no scenario 'S99': choose from S01, "),
        (["none.toml", "--headless"], "none.toml: cannot be read: No such file or directory"),
        (["--headless"], "which scenario? give an id, a file, or --all"),
        (["S01", "--headless", "--wrong"], "S01 has no wrong rule"),
        (["S01", "--headless", "--all"], "--all plays every scenario under both rules"),
        (["S01", "--headless", "--record", "/none/s.jsonl"], "cannot record to /none/s.jsonl"),
    ],
)
def test_an_unplayable_scenario_gives_one_line_and_exit_code_2(
    arguments: list[str], said: str
) -> None:
    code, out, error = call("play", *arguments)
    assert (code, out) == (2, "")
    assert said in error
    assert error.count("\n") == 1


def test_a_file_of_another_kind_is_told_from_a_scenario_that_is_not_there(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("h.sh").write_text("#!/bin/sh\n")
    code, _, error = call("play", "h.sh", "--headless")
    assert code == 2
    assert error == (
        "paxos-tui: h.sh is not a scenario: the name of a scenario file ends in .toml\n"
    )


def test_a_mistake_in_a_file_is_told_with_its_line(tmp_path: Path) -> None:
    path = write_scenario(tmp_path, "X")
    Path(path).write_text(Path(path).read_text().replace("submit X", "sumbit X"))
    code, _, error = call("play", path, "--headless")
    assert code == 2
    assert (
        error == f"paxos-tui: {path}:9: do: there is no action 'sumbit': did you mean 'submit'?\n"
    )


@pytest.mark.skipif(not FULL.exists(), reason="needs a device that is always full")
def test_a_disk_that_is_full_is_said_in_one_line() -> None:
    code, _, said = call("play", "S04", "--headless", "--record", str(FULL))
    assert code == 2
    assert said == "paxos-tui: cannot record to /dev/full: No space left on device\n"


def test_a_recording_names_the_file_that_it_was_played_from(tmp_path: Path) -> None:
    file = write_scenario(tmp_path, "X")
    trace = tmp_path / "trace.jsonl"
    call("play", file, "--headless", "--record", str(trace))
    header = json.loads(trace.read_text().splitlines()[0])
    assert header["command"] == f"paxos-tui play {file} --headless"
