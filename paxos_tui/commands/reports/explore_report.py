"""The parameters and results of a simulation campaign."""

from __future__ import annotations

import shlex
from dataclasses import asdict, dataclass, field
from typing import Any

from paxos_engine import RIGHT, Rules
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios import WRONG_RULES
from paxos_engine.simulation import Tally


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


@dataclass(frozen=True, slots=True)
class SavedFailure:
    """A failing run that was written to a file.

    Args:
        broken: the violated rule.
        seed: the run's seed.
        file: the path of the trace.
        command: the command line that reproduces the file byte for byte.
        size: a description of the size after shrinking; empty if the run was not shrunk.
        deliveries: messages delivered in the shrunk run; None if only its fault plan was
            shrunk, or nothing.
        between_servers: the number of those deliveries that involve no client.
    """

    broken: str
    seed: int
    file: str
    command: str
    size: str = ""
    deliveries: int | None = None
    between_servers: int | None = None


@dataclass(slots=True)
class CampaignReport:
    """The results of a campaign.

    Args:
        request: the campaign's parameters.
        tally: the aggregated results of the runs.
        seconds: the wall-clock duration.
        workers: a description of the workers.
        signal: the signal that interrupted the campaign, or 0.
        abort_reason: the error that aborted the campaign, or "".
        saved: the failing runs that were saved.
        recorded: the trace file of a single run, if one was requested.
    """

    request: CampaignRequest
    tally: Tally
    seconds: float = 0.0
    workers: str = "this process"
    signal: int = 0
    abort_reason: str = ""
    saved: list[SavedFailure] = field(default_factory=list)
    recorded: str = ""

    @property
    def exit_code(self) -> int:
        """The process exit code."""
        if self.signal:
            return 128 + self.signal
        if self.tally.failed:
            return 1
        return 2 if self.abort_reason else 0

    def as_data(self) -> dict[str, Any]:
        """Return the report as JSON-serialisable data."""
        tally = self.tally.as_data()
        coverage = tally.pop("coverage")
        return {
            "good": self.exit_code == 0,
            "asked": self.request.runs,
            "first_seed": self.request.seed,
            "rule": self.request.rule or None,
            **self.request.sizes,
            **({"new_disks": True} if self.request.has_new_disks else {}),
            **({"small_pages": True} if self.request.small_pages else {}),
            **({"liveness": True} if self.request.liveness else {}),
            **tally,
            "seconds": round(self.seconds, 3),
            "runs_per_second": round(self.tally.runs / max(self.seconds, 1e-3), 1),
            "events_per_second": round(self.tally.events / max(self.seconds, 1e-3)),
            "players": self.workers,
            "interrupted": bool(self.signal),
            "broken_off": self.abort_reason or None,
            "saved": [asdict(saved) for saved in self.saved],
            "recorded": self.recorded or None,
            "coverage": coverage,
        }
