"""`paxos-tui explore --exhaustive`: its output, files and exit codes."""

import json
from pathlib import Path

import pytest

from paxos_engine import Lab, judge_trace
from paxos_tui.commands.reports.exhaustive import _violated
from paxos_tui.commands.reports.explore_text import WIDTH
from tests.tui.command import call


def test_the_right_rules_are_safe_and_it_leaves_with_zero() -> None:
    code, out, err = call("explore", "--exhaustive", "--rounds", "1")
    assert (code, err) == (0, "")
    for words in (
        "cluster    3 acceptors, 2 leaders, 1 round each, 1 instance",
        "multi mode, no node crashes",
        "rule       the right ones",
        "states     657, up to 16 turns away from the start",
        "verdict    safe: every state was visited",
    ):
        assert words in out


def test_a_wrong_rule_is_shown_step_by_step_and_recorded(tmp_path: Path) -> None:
    file = tmp_path / "path.jsonl.gz"
    asked = ("--exhaustive", "--rounds", "1", "--rule", "count-messages", "--record", str(file))
    code, out, _ = call("explore", *asked)
    assert code == 1
    assert "two values are learned after 12 turns" in out
    assert "The path, and how two leaders then learn:" in out
    assert "  1. L1 prepares 1.L1" in out
    assert " 14. L2 hears the votes of A1 and A1 for 1.L2, and learns Y" in out
    assert max(map(len, out.replace(str(file), "").splitlines())) <= WIDTH
    judgement = judge_trace(file)
    assert judgement.verdict == "violated"
    assert judgement.violations[0].rule in out
    assert judgement.header.command.startswith("paxos-tui explore --exhaustive")


@pytest.mark.slow
def test_the_picture_of_a_path_has_the_values_x_and_y_and_no_detour(tmp_path: Path) -> None:
    file = str(tmp_path / "path.jsonl")
    call("explore", "--exhaustive", "--rounds", "1", "--rule", "accept-below", "--record", file)
    ladder = call("replay", file, "--ladder", "--width", "200").stdout
    assert "accept #1 X 1.L1" in ladder
    assert "accept #1 Y 1.L2" in ladder
    assert "session" not in ladder
    assert "request again" not in ladder
    assert Lab.from_recording(file).violations


def test_a_path_that_is_longer_than_the_search_went_says_why() -> None:
    data = {"turns": 1, "refusals": 1, "path": ["A1 accepts", "A1 refuses", "L1 learns"]}
    report_lines = [*_violated({**data, "broken": []})]
    assert report_lines[0] == "verdict    VIOLATED: two values are learned after 1 turn"
    assert report_lines[2] == "The path, with 1 refusal and how two leaders then learn:"


def test_an_incomplete_search_exits_with_three() -> None:
    asked = ("--exhaustive", "--max-states", "50", "--mode", "classic", "--json")
    code, out, _ = call("explore", *asked)
    report = json.loads(out)
    assert code == 3
    assert (report["verdict"], report["mode"], report["crashes"]) == ("not whole", "classic", False)
    assert report["not_whole"] == "it gave up at 50 states"
    assert report["states"] >= 50


def test_a_rule_about_the_disk_is_searched_with_crashes() -> None:
    asked = ("--exhaustive", "--rule", "forget-votes", "--max-states", "50", "--json")
    assert json.loads(call("explore", *asked).stdout)["crashes"] is True


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        ("--exhaustive --rule apply-twice", "it needs a client's command in two instances"),
        ("--exhaustive --rule nonesuch", "no wrong rule 'nonesuch'"),
        ("--exhaustive --runs 3", "--runs cannot be used with --exhaustive"),
        ("--exhaustive --acceptors 9", "'--acceptors': 9 is not from 1 to 5"),
        ("--rounds 1", "--rounds needs --exhaustive"),
    ],
)
def test_invalid_options_are_refused_in_one_line(arguments: str, said: str) -> None:
    code, out, err = call("explore", *arguments.split())
    assert (code, out) == (2, "")
    assert said in err
    assert err.count("\n") == 1


@pytest.mark.slow
def test_a_trace_that_cannot_be_written_is_one_line(tmp_path: Path) -> None:
    file = tmp_path / "missing" / "path.jsonl"
    asked = ("--exhaustive", "--rounds", "1", "--rule", "small-quorum", "--record", str(file))
    code, _, err = call("explore", *asked)
    assert (code, err.count("\n")) == (2, 1)
