"""Adds lost and replaced disks to a plan, with a random generator of its own.

Random faults almost never leave a leader with the promise of a disk that is then replaced
(new-disk rule 5), so some runs aim at that.
"""

import random
from dataclasses import replace
from typing import Final

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan

AIMED_PROBABILITY: Final = 0.4
"""Fraction of runs that aim at the promise of a replaced disk."""

FLEXIBLE_PROBABILITY: Final = 0.3
"""Fraction of runs with `FLEXIBLE_QUORUMS` instead of majorities."""

FLEXIBLE_QUORUMS: Final = ((4, 2, 3), (4, 3, 2), (5, 2, 4), (5, 4, 2))
"""Acceptors and the quorum sizes of both phases; each leaves room for a lost disk."""

ADMISSION_SECONDS: Final = 2.0
"""The time that a plan leaves for an admission, which takes a few heartbeats."""


class NewDiskPlanner:
    """Chooses the cluster of one seed's run, and which disks it loses and replaces."""

    def __init__(self, seed: int) -> None:
        self._rng = random.Random(f"{seed}/new disks")
        self._is_aimed = self._rng.random() < AIMED_PROBABILITY

    def resize(self, config: ProtocolConfig) -> ProtocolConfig:
        """Return `config` with enough nodes to replace a disk."""
        # While one leader is cut off, the snapshots of two others must allow the admission.
        leaders = max(config.leaders, 3 if self._is_aimed else 1)
        config = replace(config, leaders=leaders, acceptors=max(config.acceptors, 3))
        if self._rng.random() < FLEXIBLE_PROBABILITY:
            acceptors, phase1, phase2 = self._rng.choice(FLEXIBLE_QUORUMS)
            return replace(config, acceptors=acceptors, phase1=phase1, phase2=phase2)
        return config

    def extend(self, plan: SimulationPlan) -> SimulationPlan:
        """Return `plan` with new disks, and with commands that follow them."""
        rng = self._rng
        config = plan.shape
        if self._is_aimed:
            faults = self._old_promise(config)
            faults += plan.acts if rng.random() < 0.3 else ()  # they often spoil the aim
        else:
            faults = [*plan.acts, *self._replacements(config, plan.storm)]
        end = max(plan.storm, *(fault.t for fault in faults)) + ADMISSION_SECONDS
        late = [
            PlannedCommand(rng.uniform(plan.storm, end), rng.choice(config.client_names), value)
            for value in ("incr a", "get a")
        ]
        asks = tuple(sorted([*plan.asks, *late]))
        return replace(plan, acts=tuple(sorted(faults)), asks=asks, storm=end)

    def _replacements(self, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
        """Replace random disks, some twice, and crash some nodes around their admission."""
        rng = self._rng
        faults = []
        name = ""
        t = rng.uniform(0.1, duration / 2)
        for _ in range(rng.choice((1, 2, 3, 5))):
            if not name or rng.random() < 0.7:
                name = rng.choice((*config.leader_names, *config.acceptor_names))
            after = rng.choice(("", "", "promised", "accepted", "prepared"))
            faults.append(PlannedFault(t, "wipe", (name,), 0.0, after))
            t += rng.choice((0.001, 0.05, 0.5))
            faults.append(PlannedFault(t, "new disk", (name,)))
            faults.append(PlannedFault(t + 1.0, "new disk", (name,)))  # if the wipe came late
            if rng.random() < 0.3:
                kind = rng.choice(("crash", "power cut", "torn write"))
                after = rng.choice(("heartbeat", "admitted"))
                faults.append(PlannedFault(t, kind, (name,), rng.random(), after))
                faults.append(PlannedFault(t + rng.uniform(0.5, 1.5), "recover", (name,)))
            t += rng.uniform(0.0, ADMISSION_SECONDS)
        return faults

    def _old_promise(self, config: ProtocolConfig) -> list[PlannedFault]:
        """Let a cut-off leader get one promise, and reconnect it once that disk is replaced (S25).

        The rival has the highest rank, so that its claim is above the number of the admission.
        """
        rng = self._rng
        rival = config.leader_names[-1]
        acceptor = rng.choice(config.acceptor_names)
        t = rng.uniform(1.2, 2.0)
        return [
            PlannedFault(t - 0.3, "suspect", (rng.choice(config.leader_names[:-1]),)),
            PlannedFault(t, "partition", (rival, acceptor)),
            PlannedFault(t + 0.001, "suspect", (rival,)),
            PlannedFault(t + 0.15, "wipe", (acceptor,)),
            PlannedFault(t + 0.16, "partition", (rival,)),
            PlannedFault(t + 0.17, "new disk", (acceptor,)),
            PlannedFault(t + 0.17, "heal", (acceptor,), after="admitted"),
            PlannedFault(t + 2 * ADMISSION_SECONDS, "heal"),
        ]
