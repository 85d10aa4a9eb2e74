"""Thrifty mode and the distinguished learner keep safety and liveness under mixed faults."""

from __future__ import annotations

from dataclasses import replace

from paxos_engine.simulation.swarm import draw
from paxos_engine.simulation.trial import play
from tests.work import seeds


@seeds(10, many=100)
def test_asking_a_quorum_first_costs_no_run_its_safety_or_its_end(seeds: range) -> None:
    for plan in map(draw, seeds):
        assert play(replace(plan, shape=replace(plan.shape, thrifty=True))).good, plan.seed


@seeds(10, many=100)
def test_telling_votes_to_one_leader_costs_no_run_its_safety_or_its_end(seeds: range) -> None:
    for plan in map(draw, seeds):
        shape = replace(plan.shape, distinguished=True, thrifty=plan.seed % 2 == 1)
        assert play(replace(plan, shape=shape)).good, plan.seed
