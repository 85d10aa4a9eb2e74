"""What is known about a variant, and the verdict that follows from it."""

from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from typing import Any, Final, NamedTuple

from paxos_engine.explore.request import CampaignRequest
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.simulation.campaign import Tally
from paxos_engine.simulation.exhaustive.search import Searched
from paxos_engine.trace.wording import counted
from paxos_engine.variants.chains import ChainKind
from paxos_engine.variants.effect import Effect
from paxos_engine.variants.exhaustive import changes_one_instance_only

NO_HARM: Final = "no harm found"
NOT_CHECKED: Final = "not checked"
INCONCLUSIVE: Final = "inconclusive"

EXIT_CODES: Final = {NO_HARM: 0, "unsafe": 1, "stuck": 1, NOT_CHECKED: 3, INCONCLUSIVE: 3}


@dataclass(frozen=True, slots=True)
class Finding:
    """A run that ends in harm, does not finish, or has a leader learn what is not chosen.

    Args:
        verdict: "unsafe", "stuck" or "inconclusive".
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
        where: the runs that broke it, such as "3 runs" or "scenario S11".
        runs: how many random runs broke it.
        seeds: the first seeds of those runs.
    """

    rule: str
    text: str
    where: str
    runs: int = 0
    seeds: Sequence[int] = ()


class Takeovers(NamedTuple):
    """How many chains of takeovers were played (`branches`), and the largest cluster."""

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
        unexercised: what code of the variant the only search, an exhaustive one, has not run.
        chains: the chains of takeovers that were tried, by kind.
        tally: the results of the random runs.
        finding: the harm or the stall that decides the verdict.
        counterexample_warnings: the text of each warning by invariant, if the counterexample
            comes from another search than the random runs. Theirs are in `tally`.
        harmless_warnings: the first warning for each invariant in scripts and chains without harm.
        effect: where the variant was seen to act unlike the built-in rules.
        is_compared: whether all runs were compared with the built-in rules, or up to `effect`.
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
    unexercised: str = ""
    chains: dict[ChainKind, Takeovers] = field(default_factory=dict)
    tally: Tally = field(default_factory=Tally)
    finding: Finding | None = None
    counterexample_warnings: dict[str, str] = field(default_factory=dict)
    harmless_warnings: dict[str, RuleWarning] = field(default_factory=dict)
    effect: Effect | None = None
    is_compared: bool = False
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
        """One of the keys of `EXIT_CODES`."""
        if self.finding is not None:
            return self.finding.verdict
        if self.unexercised:
            return NOT_CHECKED
        if self.effect is not None or not self.is_compared:
            return NO_HARM
        # The search gives the rules of one instance every case that its cluster can have.
        is_settled = not self.request.runs and changes_one_instance_only(self.variant)
        return NO_HARM if is_settled else NOT_CHECKED

    @property
    def limit(self) -> str:
        """What limits a pass of the exhaustive search, in one line; empty without such a pass."""
        if not self.searches or self.verdict != NO_HARM:
            return ""
        if self.request.runs:
            return "the exhaustive search simplifies time, message ids and the past"
        return "the search simplifies: run the default one too, without --exhaustive"

    @property
    def is_complete(self) -> bool:
        """Whether every search ran to its end."""
        is_cut_short = any(search.unfinished for search in self.searches)
        return not (self.signal or self.search_refusal or is_cut_short)

    @property
    def warnings(self) -> list[RuleWarning]:
        """The departures from the built-in rules, the most frequent first."""
        warnings = {} if self.verdict == "unsafe" else dict(self.harmless_warnings)
        for rule, text in self.counterexample_warnings.items():
            warnings[rule] = RuleWarning(rule, text, "the counterexample")
        for rule, runs in self.tally.leads.items():
            where = counted(runs.count, "run")
            warnings[rule] = RuleWarning(rule, runs.text, where, runs.count, runs.seeds)
        return sorted(warnings.values(), key=lambda warning: (-warning.runs, warning.rule))

    @property
    def exit_code(self) -> int:
        """The process exit code."""
        if self.signal and self.request.runs:
            return 128 + self.signal
        return EXIT_CODES[self.verdict] or (0 if self.is_complete else 3)
