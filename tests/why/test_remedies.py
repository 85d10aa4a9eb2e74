"""After random faults, applying the suggested remedies gets every command answered."""

import random

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.why.waits import why_pending
from tests.why.simulated import SimulatedCluster
from tests.work_budget import seeds

PASSES_WITHIN = 12.0
"""Seconds within which a cause that needs no remedy must pass."""

MAX_REMEDIES = 12
"""The maximum number of remedies before a command must be answered."""


def inject_fault(cluster: SimulatedCluster, rng: random.Random) -> None:
    """Inject a random fault."""
    config = cluster.world.plan.shape
    acceptors = config.acceptor_names
    servers = [*config.leader_names, *config.acceptor_names]
    some = rng.sample(servers, rng.randint(1, len(servers) - 1))
    match rng.choice(("leader", "acceptors", "partition", "cuts", "disks", "some disks", "links")):
        case "leader":
            cluster.inject(rng.choice(("fail", "pause", "crash")), rng.choice(config.leader_names))
        case "acceptors":
            down = rng.sample(acceptors, rng.randint(1, len(acceptors)))
            cluster.inject(rng.choice(("fail", "pause", "power cut")), *down)
        case "partition":
            cluster.inject("partition", *some)
        case "cuts":
            for _ in range(rng.randint(1, 12)):
                cluster.inject("cut", *rng.sample([*servers, "C1"], 2))
        case "disks":
            cluster.slow_disks(rng.choice((0.05, 0.5, 5.0)))
        case "some disks":
            cluster.slow_disks(5.0, *some)
        case "links":
            cluster.network(loss=rng.choice((0.2, 0.9, 1.0)), delay=rng.choice((0.0, 0.5)))


def follow_remedies(seed: int) -> None:
    """Inject faults, submit a command, and apply remedies until it is answered."""
    rng = random.Random(seed)
    cluster = SimulatedCluster(
        ProtocolConfig(leaders=rng.randint(1, 3), acceptors=rng.choice((3, 5))), seed
    )
    if rng.random() < 0.8:
        cluster.submit("first")
        cluster.run(2.0)
    for _ in range(rng.randint(1, 4)):
        inject_fault(cluster, rng)
        cluster.run(rng.choice((0.0, 0.1, 2.0)))
    cluster.submit("second")
    said: list[str] = []
    for _ in range(MAX_REMEDIES):
        if cluster.is_answered(rng.choice((0.05, 0.5, 3.0))):
            return
        said.append(why_pending(cluster.view))
        explained = cluster.explain_wait()
        assert all(seq <= cluster.world.count for line in explained.lines for seq in line.events)
        cluster.apply_remedy(explained.remedy)
        if not explained.remedy and not cluster.is_answered(PASSES_WITHIN):
            assert why_pending(cluster.view) != said[-1], f"seed {seed}: {said}"
    raise AssertionError(f"seed {seed}: {said}")


@pytest.mark.slow
@seeds(10, many=150)
def test_applying_the_remedies_gets_a_command_answered(seeds: range) -> None:
    for seed in seeds:
        follow_remedies(seed)
