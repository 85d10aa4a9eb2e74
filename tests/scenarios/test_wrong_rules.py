"""Random simulation exposes every wrong rule, and the failing run can be shrunk.

The tables in `blind_runs.md` give each run and its shrunk size. `python -m
benchmarks.wrong_rules` repeats the search and prints new tables after the program has changed.
"""

import inspect
import json
import re
from dataclasses import astuple
from functools import cache
from itertools import islice
from pathlib import Path

import pytest

from benchmarks import wrong_rules
from benchmarks.wrong_rules import AT_MOST, BLIND, DELIVERIES, line
from paxos_engine.roles.assembly.config import RIGHT
from paxos_engine.roles.events import Entry
from paxos_engine.scenarios.shipped import shipped_scenarios
from paxos_engine.scenarios.wrong_rules import WRONG_RULES, WrongRule
from paxos_engine.simulation.campaign import SHORTEST_KEPT
from paxos_engine.simulation.record_failures import shrink_run
from paxos_engine.simulation.shrink.liveness import shrink_stuck
from paxos_engine.simulation.shrink.safety import Shrunk, replay_steps, shrink
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.trace.recording.json_codec import to_json
from tests.simulation.shrunk_run import RULES, shrunk_run
from tests.work_budget import one_in

UNSAFE = [rule for rule in WRONG_RULES.values() if rule.breaks == "safety"]
ENDLESS = [rule for rule in WRONG_RULES.values() if rule.breaks == "liveness"]

QUICK_TO_SHRINK = ("half-is-enough", "never-again")
"""A safety failure and a liveness failure that shrink quickly; `make soak` does the rest."""

SERVERS = 6
COMMANDS = 3
ACTS = 5
"""The maximum servers (leaders and acceptors), commands and faults of a shrunk stuck run."""


def cells(row: str) -> list[str]:
    """Return the cells of a table row."""
    return row.strip("| ").split(" | ")


def blind_runs() -> dict[str, list[str]]:
    """Return the rows of the tables of blind runs, by the name of the rule."""
    text = Path(__file__).with_name("blind_runs.md").read_text(encoding="utf-8")
    rows = [cells(row) for row in text.splitlines() if row.startswith("| `")]
    return {row[0].strip("`"): row for row in rows}


DOCUMENTED_RUNS = blind_runs()


BETWEEN_SERVERS = {"count-old-promise": 18}
"""Its run needs three phases 1, a heartbeat, a rejoin and an admit before anything is proposed."""


def seed_of(rule: WrongRule) -> int:
    """Return the first seed that fails under `rule`, which is the number of passing runs before."""
    return int(DOCUMENTED_RUNS[rule.name][1].replace(",", "")) - 1


@cache
def is_good(seed: int, new_disks: bool) -> bool:
    """Return whether `seed` passes under the right rules; several wrong rules share a seed."""
    return run_plan(generate_plan(seed, new_disks=new_disks)).good


def test_every_wrong_rule_has_a_scenario_that_shows_it() -> None:
    assert {scenario.wrong_rule for scenario in shipped_scenarios()} - {""} == set(WRONG_RULES)


@pytest.mark.parametrize("rule", WRONG_RULES.values(), ids=lambda rule: rule.name)
def test_a_wrong_rule_is_one_class_that_overrides_one_method_of_the_right_one(
    rule: WrongRule,
) -> None:
    replaced = [
        (wrong, right)
        for wrong, right in zip(astuple(rule.rules), astuple(RIGHT), strict=True)
        if wrong is not right
    ]
    [(wrong, right)] = replaced
    assert wrong.__bases__ == (right,)
    own = [
        name
        for name, what in vars(wrong).items()
        if name != "__annotate_func__" and (inspect.isfunction(what) or isinstance(what, property))
    ]
    assert len(own) == 1
    assert hasattr(right, own[0])


def test_the_tables_of_blind_runs_have_every_rule_and_each_run_is_small() -> None:
    assert [*DOCUMENTED_RUNS] == [rule.name for rule in (*UNSAFE, *ENDLESS)]
    assert all(seed_of(rule) < BLIND for rule in WRONG_RULES.values())
    for rule in UNSAFE:
        _, _, _, deliveries, between, _ = DOCUMENTED_RUNS[rule.name]
        assert int(between) <= int(deliveries) <= AT_MOST.get(rule.name, DELIVERIES)
        assert int(between) <= BETWEEN_SERVERS.get(rule.name, DELIVERIES)
    for rule in ENDLESS:
        leaders, acceptors, commands, acts = map(
            int, re.findall(r"\d+", DOCUMENTED_RUNS[rule.name][2])
        )
        assert leaders + acceptors <= SERVERS
        assert 1 <= commands <= COMMANDS
        assert acts <= ACTS


@pytest.mark.parametrize("rule", WRONG_RULES.values(), ids=lambda rule: rule.name)
def test_a_wrong_rule_shows_itself_in_its_run_and_the_right_one_bears_the_same(
    rule: WrongRule,
) -> None:
    outcome = run_plan(generate_plan(seed_of(rule), rule.rules, new_disks=rule.needs_new_disks))
    broken = outcome.violation.rule if outcome.violation is not None else ""
    assert broken == (DOCUMENTED_RUNS[rule.name][2] if rule.breaks == "safety" else ""), __doc__
    assert not outcome.good, __doc__
    assert is_good(seed_of(rule), rule.needs_new_disks)


@pytest.mark.slow
@pytest.mark.parametrize("name", one_in(2, QUICK_TO_SHRINK))
def test_the_run_is_made_as_small_as_the_tables_say(name: str) -> None:
    rule = WRONG_RULES[name]
    assert cells(line(rule, begin=seed_of(rule))) == DOCUMENTED_RUNS[name], __doc__


@pytest.mark.soak
@pytest.mark.parametrize("rule", WRONG_RULES.values(), ids=lambda rule: rule.name)
def test_a_blind_search_finds_what_the_tables_say(rule: WrongRule) -> None:
    assert cells(line(rule)) == DOCUMENTED_RUNS[rule.name], __doc__


@pytest.mark.slow
def test_where_the_first_run_stays_large_the_shortest_of_each_portion_are_tried(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(wrong_rules, "BATCH", 5)
    rule = WRONG_RULES["own-value"]
    runs = [run_plan(generate_plan(seed, rule.rules)) for seed in range(5, 10)]
    failing = [run for run in runs if not run.good]
    first, *others = sorted(failing, key=lambda run: run.seed)
    shortest = sorted(failing, key=lambda run: len(run.steps))[:SHORTEST_KEPT]
    expected = [run.seed for run in others if run in shortest]
    assert expected
    tried = islice(wrong_rules._short_ones(rule, 5), 1 + len(expected))
    assert [*tried] == [first.seed, *expected]


def trace_of(small: Shrunk) -> list[str]:
    """Replay a shrunk run and return the lines of its trace."""
    entries: list[Entry] = []
    again = replay_steps(small.plan, small.steps, (entries.append,))
    assert again == small
    return [json.dumps(to_json(entry)) for entry in entries]


@pytest.mark.slow
@pytest.mark.parametrize("name", one_in(3, ["no-op-at-once", "half-is-enough", "local-read"]))
def test_a_small_run_has_the_same_trace_each_time_and_says_what_it_delivers(name: str) -> None:
    rule = WRONG_RULES[name]
    small = (
        shrunk_run()
        if rule.rules == RULES
        else shrink_run(generate_plan(seed_of(rule), rule.rules))
    )
    assert small is not None
    lines = trace_of(small)
    assert lines == trace_of(small)
    delivered = [e for e in map(json.loads, lines) if e["event"] == "delivered"]
    assert len(delivered) == small.deliveries
    servers = {*small.plan.shape.leader_names, *small.plan.shape.acceptor_names}
    assert sum({e["node"], e["from"]} <= servers for e in delivered) == small.between_servers
    assert 0 < small.between_servers < small.deliveries


@pytest.mark.slow
def test_a_run_that_breaks_nothing_is_not_shrunk() -> None:
    outcome = run_plan(generate_plan(0))
    assert shrink(generate_plan(0), outcome.steps) is None
    assert shrink_stuck(generate_plan(0)) is None


@pytest.mark.slow
def test_a_run_is_made_small_only_as_one_that_breaks_the_rule_that_is_asked_for() -> None:
    rule = WRONG_RULES["no-op-at-once"]
    plan = generate_plan(seed_of(rule), rule.rules)
    outcome = run_plan(plan)
    assert outcome.violation is not None
    small = shrink(plan, outcome.steps, outcome.violation.rule)
    assert small is not None
    assert small.violation.rule == outcome.violation.rule
    assert shrink(plan, outcome.steps, "at most one value is chosen") is None
