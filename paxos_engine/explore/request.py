"""The parameters of a simulation campaign."""

import shlex
from dataclasses import dataclass

from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.swarm import generate_plan


@dataclass(frozen=True, slots=True)
class CampaignRequest:
    """The parameters of a campaign.

    Args:
        runs: the number of runs.
        seed: the first of the consecutive seeds.
        rule: the name of a wrong rule, or "" for the correct protocol.
        quorums: the acceptors and quorum sizes; by default, each seed has its own majorities.
        new_disks: whether disks are lost and replaced in every run.
        small_pages: whether each seed chooses a small size for the pages of promises.
        liveness: whether to test progress under lasting faults, takeovers and bursts.
        variant: the classes of the Python file that `rule` names, if it names one.
    """

    runs: int
    seed: int
    rule: str = ""
    quorums: Quorums | None = None
    new_disks: bool = False
    small_pages: bool = False
    liveness: bool = False
    variant: Rules | None = None

    @property
    def has_new_disks(self) -> bool:
        """Whether disks are replaced: on request, or because the wrong rule is about that."""
        return self.new_disks or (
            self.rule in WRONG_RULES and WRONG_RULES[self.rule].needs_new_disks
        )

    @property
    def seeds(self) -> range:
        """The seeds to run."""
        return range(self.seed, self.seed + self.runs)

    @property
    def rules(self) -> Rules:
        """The classes that implement the roles."""
        return self.variant or (WRONG_RULES[self.rule].rules if self.rule else RIGHT)

    @property
    def plan_options(self) -> tuple[Rules, Quorums | None, bool, bool, bool]:
        """The arguments after the seed from which the plan of a run is generated."""
        return self.rules, self.quorums, self.has_new_disks, self.small_pages, self.liveness

    @property
    def sizes(self) -> dict[str, int]:
        """The number of acceptors and the quorum sizes by option name, if they are fixed."""
        if (quorums := self.quorums) is None:
            return {}
        count = len(quorums.acceptors)
        return {"acceptors": count, "phase1": quorums.phase1, "phase2": quorums.phase2}

    def plan(self, seed: int) -> SimulationPlan:
        """Return the plan of the run of `seed`."""
        return generate_plan(seed, *self.plan_options)

    def command(self, seed: int, *, shrunk: bool = False) -> str:
        """Return the shortest command line that reproduces the run of `seed`."""
        words = ["paxos-tui", "explore", "--runs", "1", "--seed", str(seed)]
        words += ["--rule", self.rule] if self.rule else []
        words += ["--new-disks"] if self.new_disks else []
        words += ["--small-pages"] if self.small_pages else []
        words += ["--liveness"] if self.liveness else []
        for option, size in self.sizes.items():
            words += [f"--{option}", str(size)]
        return shlex.join([*words, "--shrunk"] if shrunk else words)
