"""The runs of the searches of a variant, each of which can be played again under any rules."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple, Protocol

from paxos_engine.explore.request import CampaignRequest
from paxos_engine.lab.shrink import Finding, confirm
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.events import Entry
from paxos_engine.simulation.trial import run_plan
from paxos_engine.variants.chains import ChainSearch, open_lab
from paxos_engine.variants.scripts import Script, play_script


class Run(Protocol):
    """A script, a chain or a random run."""

    @property
    def name(self) -> str:
        """What the report calls it, such as "scenario S11"."""

    def traces(self, rules: Variant) -> Iterator[Sequence[Entry]]:
        """Play it, and yield its trace. A short chain has one for each ending."""


class ScriptRun(NamedTuple):
    """A scenario or a lesson."""

    script: Script

    @property
    def name(self) -> str:
        """See `Run`."""
        return self.script.name

    def traces(self, rules: Variant) -> Iterator[Sequence[Entry]]:
        """See `Run`."""
        if run := play_script(self.script, rules).run:
            yield run.recording


class ChainRun(NamedTuple):
    """One chain of a search, by its position from 0."""

    search: ChainSearch
    position: int

    @property
    def name(self) -> str:
        """See `Run`."""
        return f"{self.search.kind.value} {self.position + 1}"

    def traces(self, rules: Variant) -> Iterator[Sequence[Entry]]:
        """See `Run`."""
        for lab in self.search.endings(RuleSet(rules.name, classes=rules), self.position):
            yield [*lab.history(), *lab.entries]

    def confirmed_traces(self, variant: RuleSet, rule: str) -> Iterator[Sequence[Entry]]:
        """Yield the traces with a warning about `rule`, as `confirm` plays them."""
        start = open_lab(variant, self.search.start_of(self.position))
        for ending in self.search.endings(variant, self.position):
            for warning in (lead for lead in ending.checker.leads if lead.rule == rule):
                lab = confirm(start, Finding(ending.moves, warning))
                yield [*lab.history(), *lab.entries]


class SeedRun(NamedTuple):
    """One random run of a campaign."""

    request: CampaignRequest
    seed: int

    @property
    def name(self) -> str:
        """See `Run`."""
        return f"the random run of seed {self.seed}"

    def traces(self, rules: Variant) -> Iterator[Sequence[Entry]]:
        """See `Run`."""
        plan = self.request.plan(self.seed)
        entries: list[Entry] = []
        run_plan(replace(plan, shape=replace(plan.shape, rules=rules)), [entries.append])
        yield entries
