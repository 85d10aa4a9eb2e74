"""What is known about a variant, and the verdict that follows from it."""

from __future__ import annotations

from dataclasses import asdict, dataclass, field
from typing import Any, NamedTuple

from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.simulation import Searched, Tally
from paxos_tui.commands.reports.exhaustive import as_data as search_data
from paxos_tui.commands.reports.explore_report import CampaignRequest


@dataclass(frozen=True, slots=True)
class Finding:
    """A run that ends in harm, or does not end.

    Args:
        verdict: "unsafe" or "stuck".
        broken: the name of the outcome that fails.
        text: how it fails in this run.
        heading: where the story comes from.
        story: the steps of the run; empty if it was not shrunk.
        file: its recording; empty if it was not saved.
    """

    verdict: str
    broken: str
    text: str
    heading: str = ""
    story: list[str] = field(default_factory=list)
    file: str = ""


class Lead(NamedTuple):
    """A built-in rule that a variant departs from; without `seeds`, it does so in the story."""

    rule: str
    text: str
    runs: int
    seeds: list[int]


class Takeovers(NamedTuple):
    """The cluster in which random chains of takeovers were tried, and their number."""

    acceptors: int
    leaders: int
    branches: int


@dataclass(slots=True)
class VariantReport:
    """The results of judging a variant.

    Args:
        request: the variant, and the random runs that were asked for.
        searches: the exhaustive searches that were made.
        search_refusal: why the exhaustive search does not apply, or "".
        takeovers: the chains of takeovers that were tried, if any.
        tally: the results of the random runs.
        finding: the harm or the stall that decides the verdict.
        story_leads: the departures in a story that is no random run, by rule.
        error: an exception of the variant with its place, or "".
        seconds: the wall-clock duration.
        workers: a description of the workers.
        signal: the signal that interrupted the work, or 0.
        recorded: the trace file of a single run, if one was requested.
    """

    request: CampaignRequest
    searches: list[Searched] = field(default_factory=list)
    search_refusal: str = ""
    takeovers: Takeovers | None = None
    tally: Tally = field(default_factory=Tally)
    finding: Finding | None = None
    story_leads: dict[str, str] = field(default_factory=dict)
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
    def leads(self) -> list[Lead]:
        """The departures from the built-in rules, the most frequent first."""
        leads = [Lead(rule, text, 0, []) for rule, text in self.story_leads.items()]
        leads += [
            Lead(rule, runs.text, runs.count, runs.seeds) for rule, runs in self.tally.leads.items()
        ]
        return sorted(leads, key=lambda lead: (-lead.runs, lead.rule))

    @property
    def exit_code(self) -> int:
        """The process exit code."""
        if self.signal and self.request.runs:
            return 128 + self.signal
        if self.finding is not None:
            return 1
        return 0 if self.is_complete else 3

    def as_data(self) -> dict[str, Any]:
        """Return the report as JSON-serialisable data."""
        return {
            "good": self.exit_code == 0,
            "rule": self.request.rule,
            "verdict": self.verdict,
            "complete": self.is_complete,
            "finding": self.finding and asdict(self.finding),
            "leads": [lead._asdict() for lead in self.leads],
            "searches": [search_data(self.request.rule, search) for search in self.searches],
            "search_refused": self.search_refusal or None,
            "takeovers": self.takeovers and self.takeovers._asdict(),
            "error": self.error or None,
            "asked": self.request.runs,
            "first_seed": self.request.seed,
            "seconds": round(self.seconds, 3),
            "players": self.workers,
            "recorded": self.recorded or None,
            **self.tally.as_data(),
        }
