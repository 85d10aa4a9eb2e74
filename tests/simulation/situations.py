"""Outages and bad networks, and what each costs a cluster in simulated time."""

import random
from collections.abc import Callable
from statistics import mean
from typing import NamedTuple

from paxos_engine.faults.profiles import PROFILES, LinkFaults
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, BecamePrimary, Retried
from paxos_engine.simulation.plan import LATENCY, PlannedFault, SimulationPlan
from paxos_engine.simulation.world import World

LEADERS = ("L1", "L2", "L3")
ACCEPTORS = ("A1", "A2", "A3")
DISTANT = (0.14, 0.15)
"""The latency for a round trip of 300 ms."""

WARM_UP_COMMANDS = 10
TIME_LIMIT = 120.0


class Cost(NamedTuple):
    """The longest and the mean wait in seconds, the takeovers, and the client's retries."""

    longest_wait: float
    mean_wait: float
    takeovers: float
    retries: float


class Trial:
    """A cluster that has answered some commands. Under load, clients submit each `interval`."""

    def __init__(self, config, latency, is_loaded, warm_up=0):
        self.config = config
        self.interval = 0.1
        self.rng = random.Random(config.seed)
        self.primary = None
        self.waits = []
        self.takeovers = 0
        self.retries = 0
        self.world = World(SimulationPlan(config.seed, config, latency=latency), [self._observe])
        self._is_loaded = is_loaded
        self.world.run(1 + 20 * max(latency))
        self.answer(WARM_UP_COMMANDS)
        self.wait(warm_up + self.rng.uniform(0, config.timing.heartbeat_every))
        self.reset_cost()

    def reset_cost(self):
        self.waits.clear()
        self.takeovers = 0
        self.retries = 0

    def _observe(self, entry):
        if type(entry.event) is Answered:
            self.waits.append(entry.event.seconds)
        elif type(entry.event) is Retried:
            self.retries += 1
        elif type(entry.event) is BecamePrimary:
            self.primary = entry.node
            self.takeovers += 1

    def wait(self, seconds):
        end = self.world.now + seconds
        while self._is_loaded and self.world.now < end:
            self.submit()
            self.world.run(min(end, self.world.now + self.interval))
        self.world.run(end)

    def submit(self, count=1):
        """Let each client submit `count` commands."""
        for client in self.config.client_names * count:
            self.world.submit(client, "incr n")

    def answer(self, count=1):
        """Submit `count` commands, and wait until they and all others are answered."""
        self.submit(count)
        clients = [self.world.node(name).role for name in self.config.client_names]
        deadline = self.world.now + TIME_LIMIT
        assert self.world.run(deadline, lambda: not any(client.unanswered for client in clients))

    def final_cost(self):
        """Wait for all answers, and return the cost since `reset_cost`."""
        self.answer(0)
        return Cost(max(self.waits), mean(self.waits), self.takeovers, self.retries)

    def slow_disks(self, seconds):
        self.world.inject(PlannedFault(self.world.now, "slow disks", (), seconds))

    def slow_links(self, node, delay):
        """Add `delay` seconds to each direction of all links of `node`, which then lose nothing."""
        config = self.config
        faults = LinkFaults(delay=delay)
        for peer in (*config.leader_names, *config.acceptor_names, *config.client_names):
            if peer != node:
                self.world.faults.set_link(node, peer, faults)
                self.world.faults.set_link(peer, node, faults)

    def do(self, kind, *nodes):
        for node in nodes:
            self.world.inject(PlannedFault(self.world.now, kind, (node,)))

    def outage(self, kind, nodes, seconds):
        self.do(kind, *nodes)
        self.wait(seconds)
        self.do("heal" if kind == "partition" else "recover", *nodes)

    def recovery(self, seconds=1):
        """Submit a command, so that an idle cluster has a wait too, and let time pass."""
        self.submit()
        self.wait(seconds)


def nothing_happens(trial):
    trial.wait(1)


def failover(trial):
    trial.do("fail", trial.primary)


def failover_with_slow_syncs(trial):
    trial.slow_disks(2.0)
    trial.interval = 0.25  # a lighter load keeps this long run cheap
    trial.wait(trial.rng.uniform(3, 5))
    failover(trial)
    trial.recovery(5)


def failover_during_a_stall(trial, after=0.3):
    trial.do("pause", *ACCEPTORS)
    trial.wait(after)
    failover(trial)
    trial.wait(1.5 - after)
    trial.do("recover", *ACCEPTORS)


def failover_late_in_a_stall(trial):
    failover_during_a_stall(trial, after=0.9)


def failover_after_a_stall(trial):
    acceptors_stall(trial)
    failover(trial)


def acceptors_stall(trial):
    trial.outage("pause", ACCEPTORS, 1.5)


def most_acceptors_stall(trial):
    trial.outage("pause", ACCEPTORS[:2], trial.rng.uniform(0.5, 3))


def everything_freezes(trial):
    for _ in range(4):
        trial.outage("pause", (*LEADERS, *ACCEPTORS), 0.8)
        trial.wait(trial.rng.uniform(0.1, 0.6))


def primary_stalls(trial):
    trial.outage("pause", [trial.primary], 1.0)


def quorum_is_lost(trial):
    trial.outage("fail", ACCEPTORS[:2], 1.5)


def client_is_cut_off(trial):
    trial.outage("partition", ["C1"], 1.5)


def follower_is_cut_off(trial):
    trial.outage("partition", ["L1"], 1.5)


def client_loses_the_primary(trial):
    trial.world.faults.cut("C1", trial.primary)
    trial.wait(1)


def messages_are_lost(trial):
    trial.world.faults.set_everywhere(PROFILES["lossy"])
    trial.wait(2)


class Situation(NamedTuple):
    """What happens to a `Trial`, on which network, and after how many seconds without a fault."""

    disturb: Callable[[Trial], None]
    latency: tuple[float, float] = LATENCY
    warm_up: float = 0

    @property
    def name(self):
        return self.disturb.__name__ + ("_at_300_ms" if self.latency == DISTANT else "")

    def cost(self, config, is_loaded):
        trial = Trial(config, self.latency, is_loaded, self.warm_up)
        self.disturb(trial)
        trial.recovery()
        return trial.final_cost()

    def costs(self, revision, is_loaded, seeds):
        configs = (ProtocolConfig(3, 3, seed=seed, revision=revision) for seed in seeds)
        return [self.cost(config, is_loaded) for config in configs]
