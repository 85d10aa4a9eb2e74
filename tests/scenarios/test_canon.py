"""Every bundled scenario meets its expectations, under the right rules and its wrong rule."""

import json
import os
import re
import subprocess
import sys
from importlib import resources
from pathlib import Path

import pytest

from paxos_engine.scenarios.model import Scenario
from paxos_engine.scenarios.performance import Performance
from paxos_engine.scenarios.runner import perform
from paxos_engine.scenarios.shipped import TOPICS, shipped_scenario
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.trace.recording.json_codec import to_json
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.work_budget import one_in

BOTH_WAYS = [
    (s, wrong)
    for s in BUNDLED_SCENARIOS.values()
    for wrong in (False, True)
    if not wrong or s.wrong_rule
]


def name(value: object) -> str | None:
    """Return the test id for a scenario or rule parameter."""
    if isinstance(value, Scenario):
        return value.id
    return {True: "wrong", False: "right"}[value] if isinstance(value, bool) else None


def unmet(performance: Performance) -> list[str]:
    """Return the unmet expectations."""
    stopped = [performance.stopped] if performance.stopped else []
    return stopped + [str(check) for check in performance.checks if not check.met]


@pytest.mark.parametrize(("scenario", "wrong"), BOTH_WAYS, ids=name)
def test_a_scenario_comes_out_as_it_says(scenario: Scenario, wrong: bool) -> None:
    performance = played(scenario.id, wrong)
    assert unmet(performance) == []
    assert performance.good


@pytest.mark.parametrize(
    "scenario", [s for s in BUNDLED_SCENARIOS.values() if s.wrong_rule], ids=name
)
def test_the_wrong_rule_breaks_what_the_right_one_holds(scenario: Scenario) -> None:
    assert scenario.wrong is not None
    broken = [violation.rule for violation in played(scenario.id, True).violations]
    if WRONG_RULES[scenario.wrong_rule].breaks == "safety":
        assert scenario.wrong.violates in broken
    else:
        assert not broken
        assert scenario.wrong.unanswered, "a rule that costs progress leaves something unanswered"
        assert not set(scenario.wrong.unanswered) & set(scenario.right.unanswered)
    assert played(scenario.id, False).violations == ()


@pytest.mark.parametrize(("scenario", "wrong"), one_in(8, BOTH_WAYS), ids=name)
def test_a_scenario_gives_the_same_trace_every_time(scenario: Scenario, wrong: bool) -> None:
    assert lines(perform(scenario, wrong)) == lines(played(scenario.id, wrong))


def lines(performance: Performance) -> list[str]:
    """Return the trace as its file would have it."""
    return [json.dumps(to_json(entry)) for entry in performance.recording]


@pytest.mark.slow
def test_another_process_gives_the_same_trace_to_the_byte(tmp_path: Path) -> None:
    file = tmp_path / "trace.jsonl"
    arguments = ["play", "S02", "--headless", "--record", str(file)]
    subprocess.run(
        [sys.executable, "-m", "paxos_tui", *arguments],
        check=True,
        env={**os.environ, "PYTHONHASHSEED": "1"},
        stdout=subprocess.DEVNULL,
    )
    written = [json.loads(line) for line in file.read_text().splitlines()]
    assert written == [json.loads(line) for line in lines(played("S02", False))]


@pytest.mark.parametrize("scenario", BUNDLED_SCENARIOS.values(), ids=name)
def test_a_scenario_is_told_from_its_beginning_to_its_end(scenario: Scenario) -> None:
    performance = played(scenario.id, False)
    narration = performance.narration
    assert {line.text for line in narration} == {
        step.say
        for step in (*scenario.steps, *scenario.asides)
        if step.say and step.under != "wrong"
    }
    assert [line.seq for line in narration] == sorted(line.seq for line in narration)
    assert all(performance.begins <= line.seq <= performance.entries[-1].seq for line in narration)


def test_each_scenario_is_asked_for_by_the_name_of_its_file() -> None:
    folder = resources.files("paxos_engine.scenarios") / "canon"
    files = sorted(f.name.removesuffix(".toml") for f in folder.iterdir())
    assert files == sorted(BUNDLED_SCENARIOS)
    assert next(iter(BUNDLED_SCENARIOS)) == "S01"
    assert all(re.fullmatch(r"[SM]\d\d[a-z]?", scenario) for scenario in BUNDLED_SCENARIOS)
    assert shipped_scenario("s04") == BUNDLED_SCENARIOS["S04"]
    assert shipped_scenario("S99") is None


def test_every_scenario_is_listed_under_one_topic() -> None:
    assert sorted(name for names in TOPICS.values() for name in names) == sorted(BUNDLED_SCENARIOS)
