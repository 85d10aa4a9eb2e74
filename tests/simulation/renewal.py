"""A simulated operator who replaces every disk, each as soon as the last node is up."""

import random
from dataclasses import replace

from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.events import Answered, Entry
from paxos_engine.simulation.plan import PlannedFault
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import RunChecker, describe_defects, describe_unfinished
from paxos_engine.simulation.world import World

MAX_WAIT = 300.0
"""Virtual seconds for one step; a quarter of the messages may be lost."""

COMMAND_INTERVAL = 0.25


class Stuck(Exception):
    """The cluster did not get as far as the operator waited for."""


class Renewal:
    """One run. The seed chooses the cluster, the network, the order and the power cuts.

    Unlike a plan of `explore`, it never asks the simulator whether a disk can be spared.
    """

    def __init__(self, seed: int, rules: Rules = RIGHT) -> None:
        self._rng = random.Random(f"{seed}/renewal")
        plan = generate_plan(seed, rules, new_disks=True)
        config = replace(plan.shape, leaders=self._rng.choice((2, 2, 2, 3, 4)))
        self.checker = RunChecker()
        self.answers: list[str] = []
        self.submitted = 0
        plan = replace(plan, shape=config, acts=(), asks=())
        self.world = World(plan, (self.checker.observe, self._note_answer))
        self.world.cluster._may_lose = lambda name: True

    def run(self) -> None:
        """Replace every disk, cut all power, and compare the state with the answers."""
        servers = self.world.cluster.servers
        self._submit(self._rng.choice((1, 5, 12)))
        self._settle()
        for name in self._rng.sample(servers, len(servers)):
            self._renew(name)
            self._cut_power(self._rng.choice(([], [], [name], servers)))
        self.world.heal()
        self._settle()
        self._cut_power(servers)
        self._submit(1)
        self._settle()
        self.checker.finish()
        assert self.checker.violation is None
        assert sorted(map(int, self.answers)) == list(range(1, self.submitted + 1))
        for name in self.world.plan.shape.leader_names:
            state = self.world.node(name).role.log.machine
            assert state.apply("get n").result == str(self.submitted), name

    def _renew(self, name: str) -> None:
        world = self.world
        rng = self._rng
        self._inject("wipe", name)
        for _ in range(rng.choice((0, 0, 3))):  # the others go on, and may compact without it
            self._submit(1)
            world.run(world.now + COMMAND_INTERVAL)
        self._inject("new disk", name)
        self._submit(rng.choice((0, 2)))
        for _ in range(rng.choice((0, 1, 2))):
            if not world.run(world.now + rng.random(), lambda: not world.node(name).is_joining):
                self._cut_power([rng.choice((name, rng.choice(world.cluster.servers)))])
        self._wait(lambda: f"{name} is still joining" if world.node(name).is_joining else "")

    def _cut_power(self, names: list[str]) -> None:
        for kind in ("power cut", "recover"):
            for name in names:
                self._inject(kind, name)

    def _inject(self, kind: str, name: str) -> None:
        self.world.inject(PlannedFault(self.world.now, kind, (name,)))

    def _submit(self, count: int) -> None:
        for _ in range(count):
            self.submitted += 1
            self.world.submit(self._rng.choice(self.world.plan.shape.client_names), "incr n")

    def _settle(self) -> None:
        self._wait(lambda: describe_unfinished(self.world))

    def _wait(self, obstacle) -> None:
        if obstacle() and not self.world.run(self.world.now + MAX_WAIT, lambda: not obstacle()):
            raise Stuck(describe_defects(self.world) or obstacle())

    def _note_answer(self, entry: Entry) -> None:
        if type(entry.event) is Answered:
            self.answers.append(entry.event.result)
