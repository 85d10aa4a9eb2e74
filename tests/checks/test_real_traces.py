"""Traces of the real roles violate no invariant; those of wrong rules are caught."""

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.checks.linearizability import check_linearizable
from paxos_engine.checks.promises import NOT_BELOW
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.events import Entry, Header
from paxos_engine.roles.leading.election import Timing
from paxos_engine.scenarios.wrong_rules.promises import AcceptsBelowPromise
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from tests.checks.traced_stage import TracedStage
from tests.roles.random_schedules import ACTIONS, run_actions
from tests.work_budget import seeds

ACTIONS_WITH_RESTART = (*ACTIONS, "restart")
action_lists = st.lists(
    st.tuples(st.sampled_from(ACTIONS_WITH_RESTART), st.integers(0, 10**6)),
    min_size=20,
    max_size=150,
)


def check_entries(entries: list[Entry]) -> SafetyChecker:
    header = entries[0].event
    assert isinstance(header, Header)
    checker = SafetyChecker.of(header)
    for entry in entries:
        checker.observe(entry)
    return checker


def run_with_restarts(stage: TracedStage, actions: list[tuple[str, int]]) -> None:
    """Run actions that include restarting nodes from their records."""
    for act, pick in actions:
        servers = [*stage.leaders, *stage.acceptors]
        node = servers[pick % len(servers)]
        if act == "submit":  # and let the client be sent on: messages keep their addressee here
            stage.submit(f"v{pick}")
        elif act != "restart":
            run_actions(stage, [(act, pick)])
        elif node not in stage.failed:
            stage.restart(node)


@given(action_lists, st.booleans(), st.sampled_from([3, 10_000]))
def test_no_run_of_the_right_roles_breaks_a_rule(
    actions: list[tuple[str, int]], classic: bool, snapshot_every: int
) -> None:
    stage = TracedStage(classic=classic, snapshot_every=snapshot_every, page_bytes=100)
    run_with_restarts(stage, actions)
    stage.run(3.0, step=0.05)
    checker = check_entries(stage.entries)
    assert checker.violations == [], "\n".join(checker.explanation)
    assert checker.agreed == len(stage.chosen)


@seeds(10, many=100)
def test_no_simulated_run_of_the_right_roles_breaks_a_rule(seeds: range) -> None:
    for seed in seeds:
        entries: list[Entry] = []
        assert run_plan(generate_plan(seed), [entries.append]).violation is None, seed
        assert check_entries(entries).violations == [], seed
        assert check_linearizable(entries) is None, seed


def test_the_stage_catches_a_wrong_rule_before_agreement_is_lost() -> None:
    stage = TracedStage(
        acceptor_protocol=AcceptsBelowPromise,
        timing=Timing(heartbeat_every=1.0, election_timeout=5.0),
    )
    rng = random.Random(2)
    acts = ("deliver", "deliver", "lead", "submit", "wait")
    run_with_restarts(stage, [(rng.choice(acts), rng.randrange(10**6)) for _ in range(400)])
    violation = check_entries(stage.entries).violation
    assert violation is not None
    assert violation.rule == NOT_BELOW


@pytest.mark.slow
def test_the_memory_of_all_checks_stays_bounded_over_many_commands() -> None:
    """Twice as many commands make no check remember more, once old instances are compacted."""
    sizes = []
    for commands in (150, 300):
        stage = TracedStage(snapshot_every=20)
        stage.lead("L2")
        stage.settle()
        for number in range(commands):
            stage.submit(f"set k{number % 5} {number}")
            stage.settle()
            if number % 10 == 0:
                stage.run(0.3, step=0.1)
        stage.run(1.0, step=0.1)
        checker = check_entries(stage.entries)
        assert checker.violations == []
        assert checker.agreed >= commands
        sizes.append(retained_entries(checker))
    assert sizes[1] < sizes[0] * 1.1 + 50


def retained_entries(checker: SafetyChecker) -> int:
    """Count the entries that the checks retain, apart from their fixed-size ring buffers."""
    agreement = checker.agreement
    total = len(agreement._decided) + len(agreement._open)
    for check in checker.checks:
        match type(check).__name__:
            case "AcceptorTracker":
                total += sum(len(holding.votes) for holding in check._states.values())  # type: ignore[attr-defined]
            case "ProposalValueCheck":
                total += sum(len(kept.pages) for kept in check._numbers.values())  # type: ignore[attr-defined]
            case "ReplyResultCheck":
                total += len(check._results)  # type: ignore[attr-defined]
            case "ValidityCheck":
                total += len(check._digests)  # type: ignore[attr-defined]
            case "ReplyOnceCheck":
                total += len(check._pending)  # type: ignore[attr-defined]
    return total
