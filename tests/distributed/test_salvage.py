"""Every sufficient set of disks yields every chosen value, and no other set is accepted."""

from __future__ import annotations

import itertools
import random

import pytest

from paxos_engine import StorageError
from paxos_engine.distributed.init.salvage import recover_history
from paxos_engine.roles.config import node_names
from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, CompactedRecord
from paxos_engine.roles.machine import KeyValueStore
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, Command, ProposalNumber

THREE = Quorums.majorities(node_names("A", 3))
NUMBER, VALUE = ProposalNumber(1, 1), Command("C1", 1, "x")


def play_rounds(rng: random.Random, quorums: Quorums) -> tuple[dict, dict]:
    """Run basic Paxos with lost accepts; return each acceptor's votes and the chosen values."""
    wals, chosen = {name: [] for name in quorums.acceptors}, {}
    for instance, round_ in itertools.product(range(1, 9), range(1, 4)):
        promised = rng.sample(quorums.acceptors, quorums.phase1)
        reports = [vote for name in promised for vote in wals[name] if vote.instance == instance]
        value = Command("C1", instance, f"round {round_}")
        if reports:
            value = max(reports, key=lambda vote: vote.number).value
        voters = rng.sample(quorums.acceptors, rng.randint(0, quorums.phase2))
        for name in voters:
            wals[name].append(AcceptRecord(ProposalNumber(round_, 1), instance, value))
        if len(voters) == quorums.phase2:
            chosen[instance] = value
    return wals, chosen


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
    assert history.apply(KeyValueStore).applied_up_to == 2


def test_a_dropped_instance_must_come_from_a_leader() -> None:
    wals = {"A1": [CompactedRecord(1)], "A2": [AcceptRecord(NUMBER, 1, NOOP)]}
    with pytest.raises(StorageError, match="dropped the instances up to 1"):
        recover_history(wals, THREE)
    learned = ChosenRecord(1, ProposalNumber(2, 1), VALUE)
    assert recover_history({**wals, "L1": [learned]}, THREE).entries == [learned]
