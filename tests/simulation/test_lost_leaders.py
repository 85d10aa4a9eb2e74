"""A permanently lost leader blocks no other node; a long absent one catches up in steps."""

import pytest

from paxos_engine.checks.compaction import COVERED
from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules
from paxos_engine.roles.effects import CompactedRecord, Effects, SnapshotRecord
from paxos_engine.roles.events import Crashed, Dropped, Entry, WrittenOff
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.simulation.world import World

RETAIN = 40
COMMANDS = 200
"""Commands, a hundred a second."""


def plan(*acts: PlannedFault, rules: Rules = RIGHT) -> SimulationPlan:
    """Return a plan that submits more commands than its logs of 40 instances retain."""
    return SimulationPlan(
        seed=1,
        shape=ProtocolConfig(leaders=2, acceptors=3, snapshot_every=10, retain=RETAIN, rules=rules),
        acts=acts,
        asks=tuple(PlannedCommand(0.01 * n, "C1", f"set k{n % 7} {n}") for n in range(COMMANDS)),
        storm=12.0,
    )


@pytest.mark.slow
@pytest.mark.parametrize("leader", ["L1", "L2"])
def test_a_leader_that_is_wiped_for_good_leaves_the_logs_short_and_no_command_waiting(
    leader: str,
) -> None:
    entries: list[Entry] = []
    outcome = run_plan(plan(PlannedFault(0.5, "wipe", (leader,))), (entries.append,))
    assert outcome.good, outcome.verdict
    emitted = [e.event for e in entries if isinstance(e.event, WrittenOff)]
    assert emitted == [WrittenOff((leader,), f"{leader} was wiped", by_wipe=True)]
    dropped = max(e.event.up_to for e in entries if isinstance(e.event, Dropped))
    assert dropped > COMMANDS - RETAIN


@pytest.mark.parametrize("leader", ["L1", "L2"])
def test_a_leader_that_is_down_is_waited_for_and_nothing_it_may_need_is_dropped(
    leader: str,
) -> None:
    entries: list[Entry] = []
    acts = (PlannedFault(0.8, "crash", (leader,)), PlannedFault(8.0, "recover", (leader,)))
    outcome = run_plan(plan(*acts), (entries.append,))
    assert outcome.good, outcome.verdict
    dropped = [e for e in entries if isinstance(e.event, Dropped)]
    meanwhile = [e.event for e in dropped if e.t < 8.0 and isinstance(e.event, Dropped)]
    assert max(event.up_to for event in meanwhile) < 100
    assert max(e.event.up_to for e in dropped if isinstance(e.event, Dropped)) > COMMANDS - RETAIN


def test_no_run_loses_all_leaders_that_hold_what_the_others_never_had() -> None:
    entries: list[Entry] = []
    config = ProtocolConfig(leaders=3, acceptors=3, snapshot_every=1)
    acts = (
        PlannedFault(0.0, "partition", ("L3",)),
        PlannedFault(6.0, "bit flip", ("L1",), 0.5),
        PlannedFault(6.1, "bit flip", ("L2",), 0.5),
        PlannedFault(6.2, "heal"),
        *(PlannedFault(7.0, "recover", (leader,)) for leader in ("L1", "L2")),
    )
    asks = tuple(PlannedCommand(float(n), "C1", f"set k {n}") for n in range(1, 12))
    outcome = run_plan(
        SimulationPlan(seed=1, shape=config, acts=acts, asks=asks, storm=12.0), (entries.append,)
    )
    before = [e for e in entries if e.t < 6.0 and isinstance(e.event, Dropped)]
    assert {e.node for e in before} >= {"A1", "A2", "A3"}, "there is something to lose"
    assert [e.node for e in entries if isinstance(e.event, Crashed)].count("L1") >= 1
    assert not [e for e in entries if e.node == "L2" and isinstance(e.event, Crashed)]
    assert outcome.good, outcome.verdict


def test_no_run_loses_the_leaders_whose_snapshots_are_about_to_allow_compaction() -> None:
    config = ProtocolConfig(leaders=3, acceptors=3, snapshot_every=1)
    acts = (PlannedFault(0.0, "partition", ("L3",)),)
    world = World(
        SimulationPlan(1, config, acts=acts, asks=(PlannedCommand(1.0, "C1", "set k 1"),)), ()
    )
    disks = world.cluster.disks

    def both_have_one() -> bool:
        return all(
            any(isinstance(record, SnapshotRecord) for record in disks[name].durable)
            for name in ("L1", "L2")
        )

    assert world.run(5.0, both_have_one)
    dropped = [r for a in config.acceptor_names for r in disks[a].durable]
    assert not any(isinstance(record, CompactedRecord) for record in dropped)
    for leader in ("L1", "L2"):
        world.inject(PlannedFault(world.now, "bit flip", (leader,), 0.5))
    assert [world.node(name).status for name in ("L1", "L2")] == ["crashed", "up"]


def test_no_run_loses_the_last_holder_of_history_that_the_rest_may_compact() -> None:
    entries: list[Entry] = []
    acts = (
        PlannedFault(0.0, "wipe", ("L2",)),
        PlannedFault(0.0, "partition", ("L3",)),
        PlannedFault(6.0, "wipe", ("L4",)),
        PlannedFault(6.1, "deafen", ("L1",)),
    )
    config = ProtocolConfig(leaders=4, acceptors=1, snapshot_every=1)
    asks = tuple(PlannedCommand(float(n), "C1", f"set k {n}") for n in range(1, 12))
    outcome = run_plan(
        SimulationPlan(seed=1, shape=config, acts=acts, asks=asks, storm=12.0), (entries.append,)
    )
    assert any(isinstance(e.event, Dropped) for e in entries), "L1 and L4 are two of three"
    assert outcome.good, outcome.verdict


class TakesSilenceForLoss(PaxosLeader):
    """A wrong rule: the leader writes off silent peers automatically."""

    def _send_heartbeat(self, now: float, effects: Effects) -> None:
        self.snapshot_tracker.write_off(self.peers)
        super()._send_heartbeat(now, effects)


def test_a_leader_that_writes_others_off_by_itself_is_caught() -> None:
    rules = Rules(leader=TakesSilenceForLoss)
    outcome = run_plan(plan(PlannedFault(0.5, "fail", ("L1",)), rules=rules))
    assert outcome.violation is not None
    assert outcome.violation.rule == COVERED
