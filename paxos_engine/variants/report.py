"""What is known about a variant, and the verdict that follows from it."""

from __future__ import annotations

from dataclasses import asdict, dataclass, field
from typing import Any, NamedTuple

from paxos_engine.explore.request import CampaignRequest
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.simulation.campaign import Tally
from paxos_engine.simulation.exhaustive.search import Searched


@dataclass(frozen=True, slots=True)
class Finding:
    """A counterexample: a run that ends in harm, or does not finish.

    Args:
        verdict: "unsafe" or "stuck".
        broken: the name of the violated property.
        text: a sentence on how this run violates it.
        heading: the title above the steps, which says what search found them.
        steps: the steps of the run; empty if it was not shrunk.
        file: its recording; empty if it was not saved.
    """

    verdict: str
    broken: str
    text: str
    heading: str = ""
    steps: list[str] = field(default_factory=list)
    file: str = ""

    def as_data(self) -> dict[str, Any]:
        """Return it as JSON-serialisable data, with the steps under their released key."""
        data = asdict(self)
        data["story"] = data.pop("steps")
        return data


class RuleWarning(NamedTuple):
    """An invariant of the built-in rules that a variant breaks, which need not do any harm.

    Args:
        rule: the name of the invariant.
        text: a sentence on its first violation.
        runs: how many random runs broke it; 0 if it was broken in the counterexample.
        seeds: the first seeds of those runs.
    """

    rule: str
    text: str
    runs: int
    seeds: list[int]


class Takeovers(NamedTuple):
    """How many chains of takeovers were played (`branches`), and in what size of cluster."""

    acceptors: int
    leaders: int
    branches: int


@dataclass(slots=True)
class VariantReport:
    """The results of judging a variant.

    Args:
        request: the variant, and the random runs that were asked for.
        mistakes: messages about code in the file that never runs.
        scripts: how many scenarios and lessons were replayed.
        searches: the exhaustive searches that were made.
        search_refusal: why the exhaustive search does not apply, or "".
        contended: the contended chains of takeovers that were tried, if any.
        takeovers: the ordinary chains of takeovers that were tried, if any.
        tally: the results of the random runs.
        finding: the harm or the stall that decides the verdict.
        counterexample_warnings: the text of each warning by invariant, if the counterexample
            comes from another search than the random runs. Theirs are in `tally`.
        error: an exception of the variant with its place, or "".
        seconds: the wall-clock duration.
        workers: a description of the workers.
        signal: the signal that interrupted the work, or 0.
        recorded: the trace file of a single run, if one was requested.
    """

    request: CampaignRequest
    mistakes: list[str] = field(default_factory=list)
    scripts: int = 0
    searches: list[Searched] = field(default_factory=list)
    search_refusal: str = ""
    contended: Takeovers | None = None
    takeovers: Takeovers | None = None
    tally: Tally = field(default_factory=Tally)
    finding: Finding | None = None
    counterexample_warnings: dict[str, str] = field(default_factory=dict)
    error: str = ""
    seconds: float = 0.0
    workers: str = "this process"
    signal: int = 0
    recorded: str = ""

    @property
    def variant(self) -> Variant:
        """The classes that are judged."""
        rules = self.request.rules
        assert isinstance(rules, Variant)
        return rules

    @property
    def name(self) -> str:
        """The name of the variant's file."""
        return self.variant.name

    @property
    def refusal(self) -> str:
        """Why there is no verdict, in one line; empty if there is one."""
        if self.finding is not None:
            return ""
        if self.search_refusal and not self.request.runs:
            return (
                f"the exhaustive search cannot judge {self.name}: {self.search_refusal}."
                " Leave out --exhaustive, to play random runs"
            )
        return self.error

    @property
    def verdict(self) -> str:
        """One of "unsafe", "stuck" and "no harm found"."""
        return self.finding.verdict if self.finding else "no harm found"

    @property
    def is_complete(self) -> bool:
        """Whether every search ran to its end."""
        is_cut_short = any(search.unfinished for search in self.searches)
        return not (self.signal or self.search_refusal or is_cut_short)

    @property
    def warnings(self) -> list[RuleWarning]:
        """The departures from the built-in rules, the most frequent first."""
        warnings = [
            RuleWarning(rule, text, 0, []) for rule, text in self.counterexample_warnings.items()
        ]
        warnings += [
            RuleWarning(rule, runs.text, runs.count, runs.seeds)
            for rule, runs in self.tally.leads.items()
        ]
        return sorted(warnings, key=lambda warning: (-warning.runs, warning.rule))

    @property
    def exit_code(self) -> int:
        """The process exit code."""
        if self.signal and self.request.runs:
            return 128 + self.signal
        if self.finding is not None:
            return 1
        return 0 if self.is_complete else 3
