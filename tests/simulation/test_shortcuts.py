"""The simulator's shortcuts give the same results as the full computation."""

import pytest

from paxos_engine.checks.linearizability import ClientHistory, _by_key
from paxos_engine.checks.linearization_search import Budget
from paxos_engine.roles.events import Entry, Restarted
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import RunChecker, run_plan
from paxos_engine.simulation.world import World


class DeadlineCheckingWorld(World):
    """A world that compares the deadline from each turn with a newly computed one."""

    compared = 0

    def _wake_at(self, name: str, deadline: float | None) -> None:
        assert deadline == self.node(name).deadline
        self.compared += 1
        super()._wake_at(name, deadline)


def test_a_turn_returns_the_deadline_of_its_node() -> None:
    for seed in range(5):
        world = DeadlineCheckingWorld(generate_plan(seed), ())
        world.run(world.plan.storm)
        assert world.compared


@pytest.mark.slow
def test_the_filtered_client_history_equals_the_full_one() -> None:
    entries: list[Entry] = []
    for seed in range(8):
        checker = RunChecker()
        full = ClientHistory()
        run_plan(generate_plan(seed), (checker.observe, full.observe, entries.append))
        budget = Budget(1_000_000)
        filtered = _by_key(checker._clients._operations(), budget)
        assert filtered == _by_key(full._operations(), budget)
        assert not checker._clients.inherited
    assert any(isinstance(entry.event, Restarted) and entry.event.accepted for entry in entries)
