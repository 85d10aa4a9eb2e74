"""A test that exceeds its work budget fails, regardless of elapsed time."""

import pytest

from paxos_engine import Cluster
from paxos_engine.simulation.nodes import SimulatedNodes
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from tests.runtime.driving import new_cluster
from tests.work_budget import COMMANDS, TURNS, WORK_LIMITS, bounded_work


def test_a_test_that_does_more_than_is_allowed_fails_with_one_line(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setitem(WORK_LIMITS, TURNS, 100)
    pattern = rf"^\d+ {TURNS}, 100 are allowed: mark the test soak, or do less$"
    with pytest.raises(pytest.fail.Exception, match=pattern), bounded_work():
        run_plan(generate_plan(0))
    with bounded_work(soak=True) as spent:
        run_plan(generate_plan(0))
    assert spent[TURNS] > 100


def test_turns_and_commands_are_counted_in_every_test_and_by_nobody_else() -> None:
    of_this_test = SimulatedNodes.turn, Cluster.submit, Cluster.submit_then
    with bounded_work() as spent:
        steps = run_plan(generate_plan(0)).steps
        with new_cluster() as cluster:
            cluster.submit("x").result(60)
            cluster.submit_then("y", lambda outcome: None)
    assert spent == {TURNS: spent[TURNS], COMMANDS: 2}
    assert spent[TURNS] >= sum(step.kind == "turn" for step in steps) > 100
    assert of_this_test == (SimulatedNodes.turn, Cluster.submit, Cluster.submit_then)
    assert all(hasattr(method, "__wrapped__") for method in of_this_test)
