"""Random configurations under random faults, with the list of what was injected and when."""

import random
from dataclasses import dataclass
from math import inf
from pathlib import Path

from paxos_engine import Cluster, ClusterConfig, Entry, TraceLevel
from tests.runtime.driving import new_cluster, primaries, until

TICK = 0.1
FAULTY_TICKS = 70
CALM_TICKS = 35


@dataclass
class Fault:
    """One injected fault, and when it was repaired."""

    state: str  # as the screen words it
    nodes: set[str]  # those that it may keep from voting or learning
    start: float
    end: float = inf
    links: frozenset[tuple[str, str]] = frozenset()  # those that it blocks

    def touches(self, start: float, end: float) -> bool:
        return self.start <= end and start <= self.end


def random_config(rng: random.Random, directory: Path) -> ClusterConfig:
    acceptors = rng.choice([3, 3, 4, 5])
    phase2 = rng.choice([0, 0, 2, acceptors - 1])
    return ClusterConfig(
        seed=rng.randrange(1000),
        leaders=rng.choice([1, 2, 2, 3]),
        acceptors=acceptors,
        phase1=acceptors + 1 - phase2 if phase2 else 0,
        phase2=phase2,
        mode=rng.choice(["multi", "multi", "classic"]),
        batch=rng.choice([1, 1, 4]),
        thrifty=rng.random() < 0.3,
        distinguished=rng.random() < 0.3,
        snapshot_every=rng.choice([20, 10_000]),
        trace_level=TraceLevel(rng.choice(["everything", "everything", "protocol"])),
        data_dir=directory if rng.random() < 0.2 else None,
        threads="one",
    )


class InjectedRun:
    """A run under load. With a data directory, it continues the disks of an earlier one."""

    def __init__(self, seed: int, directory: Path) -> None:
        self._rng = random.Random(seed)
        self.config = random_config(self._rng, directory)
        self.faults: list[Fault] = []
        self.quorums: list[tuple[float, bool]] = []  # whether a leader reached one, by time
        if self.config.data_dir:
            with new_cluster(self.config) as earlier:
                for reply in [earlier.submit(f"work-{n}") for n in range(40)]:
                    reply.result()
        cluster = new_cluster(self.config)
        reader = cluster.trace.reader(limit=1_000_000)
        with cluster:
            until(lambda: primaries(cluster))
            self._drive(cluster)
            self.entries: list[Entry] = list(reader.drain(1_000_000))

    @property
    def _lasting(self) -> list[Fault]:
        return [fault for fault in self.faults if fault.end == inf]

    def _drive(self, cluster: Cluster) -> None:
        for tick in range(FAULTY_TICKS):
            if tick % 7 == 6:
                if self._rng.random() < 0.25 * len(self._lasting):
                    self._repair(cluster, self._rng.choice(self._lasting))
                else:
                    self._inject(cluster)
            cluster.runner.sleep(TICK / 2)
            self.quorums.append((cluster.now, self._has_quorum(cluster)))
            cluster.submit(f"work-{tick}")
            cluster.runner.sleep(TICK / 2)
        cluster.runner.sleep(TICK)  # repairs within a tenth of a second would count as one change
        for fault in self._lasting[self._rng.randrange(2) :]:  # one may never end
            self._repair(cluster, fault)
        cluster.runner.sleep(CALM_TICKS * TICK)

    def _inject(self, cluster: Cluster) -> None:
        rng = self._rng
        members = [*cluster.leaders, *cluster.acceptors]
        taken = {fault.state for fault in self._lasting} - {"down", "paused"}
        states = ["down", "down", "down", "paused", "cut off", "cut off", "bad network"]
        fault = Fault(rng.choice([it for it in states if it not in taken]), {*members}, cluster.now)
        if fault.state == "bad network":
            cluster.faults.set_profile(rng.choice(["lossy", "hostile"]))
        elif fault.state == "cut off" and rng.random() < 0.3:
            link = rng.choice(cluster.leaders), rng.choice(cluster.acceptors)
            cluster.faults.cut(*link)
            fault.nodes = {link[1]}
            fault.links = frozenset([link])
        elif fault.state == "cut off":
            side = rng.sample(members, rng.randint(1, 3))
            cluster.faults.partition([side])
            pairs = ((one, other) for one in members for other in members)
            fault.links = frozenset(it for it in pairs if (it[0] in side) != (it[1] in side))
        else:
            node = rng.choice([name for name in members if cluster.status(name) == "up"])
            stops = [cluster.fail, cluster.crash, lambda name: cluster.crash(name, "power cut")]
            stop = cluster.pause if fault.state == "paused" else rng.choice(stops)
            stop(node)
            fault.nodes = {node}
        self.faults.append(fault)

    def _repair(self, cluster: Cluster, fault: Fault) -> None:
        if fault.state == "bad network":
            cluster.faults.set_profile("calm")
        elif fault.state == "cut off":
            cluster.faults.heal()
        else:
            cluster.recover(*fault.nodes)
        fault.end = cluster.now

    def _has_quorum(self, cluster: Cluster) -> bool:
        blocked = {link for fault in self._lasting for link in fault.links}
        up = [name for name in cluster.acceptors if cluster.status(name) == "up"]
        for leader in cluster.leaders:
            needed = cluster.quorums.phase2
            if self.config.mode == "classic" or leader not in primaries(cluster):
                needed = max(needed, cluster.quorums.phase1)
            reached = sum((leader, name) not in blocked for name in up)
            if cluster.status(leader) == "up" and reached >= needed:
                return True
        return False
