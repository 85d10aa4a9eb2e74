"""Thrifty mode and the distinguished learner keep safety and liveness under mixed faults."""

from dataclasses import replace

import pytest

from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from tests.work_budget import seeds


@pytest.mark.slow
@seeds(10, many=100)
def test_asking_a_quorum_first_costs_no_run_its_safety_or_its_end(seeds: range) -> None:
    for plan in map(generate_plan, seeds):
        assert run_plan(replace(plan, shape=replace(plan.shape, thrifty=True))).good, plan.seed


@pytest.mark.slow
@seeds(10, many=100)
def test_telling_votes_to_one_leader_costs_no_run_its_safety_or_its_end(seeds: range) -> None:
    for plan in map(generate_plan, seeds):
        config = replace(plan.shape, distinguished=True, thrifty=plan.seed % 2 == 1)
        assert run_plan(replace(plan, shape=config)).good, plan.seed
