"""Reads are linearizable, across takeovers and through a lagging leader."""

import random

import pytest

from paxos_engine.checks.linearizability import check_linearizable
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import BecamePrimary, Entry, SnapshotMade
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Reply
from paxos_engine.roles.values import Command
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.simulation.world import World
from tests.work_budget import one_in

KINDS = ("get {k}", "get {k}", "set {k} {n}", "incr {k}.n", "get {k}.n", "cas {k} {m} {n}")
STORM_SECONDS = 16.0


class AnswersFromItsOwnState(PaxosLeader):
    """A leader that answers reads at once, from what it has applied: fast, and wrong (S26)."""

    def _on_request(self, node: str, command: Command, now: float, effects: Effects) -> bool:
        if isinstance(command.value, str) and command.value.startswith("get "):
            found = self.log.machine.apply(command.value).result
            at = max(1, self.log.applied_up_to)
            effects.send(node, Reply(command.client, command.sequence, at, found))
        else:
            return super()._on_request(node, command, now, effects)
        return False


def plan(seed: int, rules: Rules = RIGHT) -> SimulationPlan:
    """Return a plan in which primaries change, and a leader returns that has missed much.

    L3 is paused as primary and goes on with old ideas; L1 is away while the logs are dropped, and
    then is the only one left to lead, twice. The first time, it may still lack the snapshot that
    only the crashed leaders have.
    """
    rng = random.Random(seed)
    config = ProtocolConfig(
        leaders=3, acceptors=3, clients=4, seed=seed, snapshot_every=8, rules=rules
    )
    asks = []
    for number in range(240):
        value = rng.choice(KINDS).format(k=rng.choice("ab"), n=number, m=rng.randrange(240))
        asks.append(PlannedCommand(rng.uniform(0.0, 15.0), rng.choice(config.client_names), value))
    acts = (
        PlannedFault(2.0, "pause", ("L3",)),
        PlannedFault(3.0, "fail", ("L1",)),
        PlannedFault(5.0, "recover", ("L3",)),
        PlannedFault(8.0, "recover", ("L1",)),
        PlannedFault(8.2, "crash", ("L3",)),
        PlannedFault(8.3, "crash", ("L2",)),
        PlannedFault(11.0, "recover", ("L2",)),
        PlannedFault(11.0, "recover", ("L3",)),
        PlannedFault(12.5, "crash", ("L3",)),
        PlannedFault(12.5, "crash", ("L2",)),
        PlannedFault(15.0, "recover", ("L2",)),
        PlannedFault(15.0, "recover", ("L3",)),
    )
    faults = LinkFaults(delay=0.02, longest=0.5, loss=0.05, duplicate=0.1, reorder=0.1, gap=0.1)
    return SimulationPlan(seed, config, faults, acts, tuple(sorted(asks)), storm=STORM_SECONDS)


@pytest.mark.slow
@pytest.mark.parametrize("seed", one_in(4, range(4)))
def test_reads_are_linearizable_across_takeovers_and_a_late_leader(seed: int) -> None:
    entries: list[Entry] = []
    outcome = run_plan(plan(seed), (entries.append,))
    assert outcome.good, outcome.verdict
    assert check_linearizable(entries) is None
    primaries = [e.node for e in entries if isinstance(e.event, BecamePrimary)]
    assert len(set(primaries)) == 3
    caught_up = [e for e in entries if isinstance(e.event, SnapshotMade) and e.node == "L1"]
    assert "installed" in {e.event.kind for e in caught_up if isinstance(e.event, SnapshotMade)}


def test_reads_that_bypass_the_log_are_caught() -> None:
    rules = Rules(leader=AnswersFromItsOwnState)

    def is_caught(seed: int) -> bool:
        entries: list[Entry] = []
        World(plan(seed, rules), (entries.append,)).run(STORM_SECONDS)  # nobody stops it
        return check_linearizable(entries) is not None

    assert any(map(is_caught, range(4)))
