"""Random runs draw ordered clients with bursts, and often choose a command too early."""

from collections import defaultdict

import pytest

from paxos_engine.roles.events import Answered
from paxos_engine.simulation.swarm import ORDERED_EVERY, generate_plan
from paxos_engine.simulation.trial import run_plan
from tests.work_budget import seeds


def ordered_seed(index):
    return (index + 1) * ORDERED_EVERY - 1


def instances_by_client(entries):
    """Return the instances in each client's answers, in the order of its submissions."""
    answers = [entry.event for entry in entries if isinstance(entry.event, Answered)]
    instances = defaultdict(list)
    for answer in sorted(answers, key=lambda answer: answer.sequence):
        instances[answer.client].append(answer.instance)
    return instances


def test_one_seed_in_eight_has_ordered_clients():
    assert [seed for seed in range(16) if generate_plan(seed).shape.in_order] == [7, 15]


@pytest.mark.slow
@seeds(20, many=2_000)
def test_runs_with_bursts_are_safe_live_and_in_order_and_often_skip_a_command(seeds):
    with_early_command = 0
    for index in seeds:
        entries = []
        run = run_plan(generate_plan(ordered_seed(index)), (entries.append,))
        assert run.good, (run.seed, run.verdict)
        for instances in instances_by_client(entries).values():
            assert instances == sorted(instances), run.seed
        with_early_command += run.coverage.patterns["a command is chosen too early"] > 0
    assert with_early_command >= 0.15 * len(seeds)
