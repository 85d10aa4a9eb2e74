"""Every sufficient set of disks yields every chosen value, and no other set is accepted."""

import itertools
import random
from collections import Counter

import pytest

from paxos_engine import StorageError
from paxos_engine.distributed.init.salvage import recover_history, void_disks
from paxos_engine.roles.assembly.parameters import node_names
from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, CompactedRecord, DisksRecord
from paxos_engine.roles.events import AcceptedValue, Entry, ValueChosen
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.new_disks.rejoin import first_record
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.world import World
from tests.distributed.disks import play_rounds

THREE = Quorums.majorities(node_names("A", 3))
NUMBER = ProposalNumber(1, 1)
VALUE = Command("C1", 1, "x")


@pytest.mark.parametrize(("phase1", "phase2"), [(3, 3), (4, 2), (2, 4), (5, 3), (1, 5)])
def test_chosen_values_survive_although_no_leader_learned_them(phase1: int, phase2: int) -> None:
    quorums = Quorums(node_names("A", 5), phase1, phase2)
    for seed in range(10):
        wals, chosen = play_rounds(random.Random(seed), quorums)
        for survivors in itertools.combinations(wals.items(), 5 - phase2 + 1):
            entries = recover_history(dict(survivors), quorums).entries
            assert chosen.items() <= {entry.instance: entry.value for entry in entries}.items()
            with pytest.raises(StorageError, match="it takes the disks of"):
                recover_history(dict(survivors[1:]), quorums)


def test_a_hole_becomes_a_no_op() -> None:
    history = recover_history({"A1": [AcceptRecord(NUMBER, 2, VALUE)], "A2": []}, THREE)
    assert [entry.value for entry in history.entries] == [NOOP, VALUE]
    assert history.apply(ReplicatedLog()).applied_up_to == 2


def test_a_dropped_instance_must_come_from_a_leader() -> None:
    wals = {"A1": [CompactedRecord(1)], "A2": [AcceptRecord(NUMBER, 1, NOOP)]}
    with pytest.raises(StorageError, match="dropped the instances up to 1"):
        recover_history(wals, THREE)
    learned = ChosenRecord(1, ProposalNumber(2, 1), VALUE)
    assert recover_history({**wals, "L1": [learned]}, THREE).entries == [learned]


def test_a_waiting_or_replaced_acceptor_does_not_count() -> None:
    """A1 and A2 have chosen a value, and both disks are lost."""
    knows = [DisksRecord((("A1", 2),), is_joining=False)]
    for wals in ({"A1": [first_record("A1", 2)], "A3": []}, {"A1": [], "A3": knows}):
        with pytest.raises(StorageError, match="and 1 can be used"):
            recover_history(wals, THREE)


def salvage_during_run(seed: int) -> Counter[str]:
    """Stop a run at random moments, and salvage random sets of its present and earlier disks."""
    rng = random.Random(seed)
    plan = generate_plan(seed, new_disks=True)
    seen = Counter()
    proposed = {}
    chosen = {}

    def observe(entry: Entry) -> None:
        if type(event := entry.event) is AcceptedValue:
            proposed[event.instance, event.number] = event.value
        elif type(event) is ValueChosen:
            chosen[event.instance] = proposed[event.instance, event.number]

    world = World(plan, [observe])
    cluster = world.cluster
    quorums = plan.shape.quorums
    copies = {name: {} for name in cluster.servers}  # by disk number
    for moment in sorted(rng.uniform(0, plan.storm) for _ in range(20)):
        world.run(moment)
        disks = {n: cluster.disks[n] for n in cluster.servers}
        present = {n: d.durable for n, d in disks.items() if not (d.wiped or d.is_damaged)}
        for name, records in present.items():
            copies[name][cluster.nodes[name].disk_number] = records
        for _ in range(6):
            wals = {name: wal for name, wal in present.items() if rng.random() < 0.8}
            name = rng.choice(cluster.servers)
            old = [wal for n, wal in copies[name].items() if n < cluster.nodes[name].disk_number]
            # Until its successor is admitted, only the high-water mark tells a copy from the disk.
            if old and name in present and name not in void_disks({name: present[name]}):
                wals[name] = rng.choice(old)
            try:
                history = recover_history(wals, quorums)
            except StorageError:
                seen["refused"] += 1
                continue
            seen.update("waits" if "is new" in why else "old" for why in void_disks(wals).values())
            base = history.snapshot.applied if history.snapshot else 0
            found = {entry.instance: entry.value for entry in history.entries}
            lost = [i for i, value in chosen.items() if i > base and found.get(i) != value]
            assert not lost, (seed, moment, [*wals])
            seen["values"] += len(chosen)
    return seen


@pytest.mark.parametrize("seeds", [range(8), pytest.param(range(8, 400), marks=pytest.mark.soak)])
def test_chosen_values_survive_while_disks_are_replaced(seeds: range) -> None:
    seen = sum(map(salvage_during_run, seeds), Counter())
    assert seen.keys() == {"refused", "waits", "old", "values"}, seen
