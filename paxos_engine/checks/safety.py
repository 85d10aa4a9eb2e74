"""`SafetyChecker`: runs all safety checks over one trace."""

from collections.abc import Callable, Mapping
from typing import Any, ClassVar, Final

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import Invariant, InvariantCheck
from paxos_engine.checks.explain import explain
from paxos_engine.checks.invariants import INVARIANTS, all_checks, checks_at
from paxos_engine.checks.outcomes import OutcomeCheck
from paxos_engine.checks.quorums import ConfiguredQuorums
from paxos_engine.checks.recent import KINDS_KEPT, RecentEntries
from paxos_engine.checks.variant import VariantCheck
from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.events import ALL_EVENTS, Entry, Header, Sent, Skipped, Violation
from paxos_engine.roles.messages import KINDS
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import Value
from paxos_engine.trace.level import TraceLevel

MAX_VIOLATIONS: Final = 100
"""How many violations are kept; the first is the one that matters."""

type _Observe = Callable[[Entry], Violation | None]


class SafetyChecker:
    """Checks a trace against all `INVARIANTS`, entry by entry.

    After missing entries, only agreement is checked: the other checks would report false
    violations.

    Args:
        quorums: the acceptors and both quorum sizes.
        level: the trace level, which determines the `rules` that can be checked.
    """

    INVARIANTS: ClassVar[tuple[Invariant, ...]] = INVARIANTS

    def __init__(self, quorums: Quorums, level: TraceLevel = TraceLevel.EVERYTHING) -> None:
        self.violations: list[Violation] = []
        self.omitted_violations = 0  # those beyond `MAX_VIOLATIONS`
        self.found_at: list[int] = []  # for each violation, the `seq` of the entry that showed it
        self.explanation: list[str] = []  # of the first violation, line by line
        self.hole = ""  # describes entries missing before the first violation
        self.events = 0
        self.agreement = AgreementChecker(quorums)
        self.recent = RecentEntries()
        self.checks = checks_at(level, all_checks(quorums, self.agreement))
        watched = {rule for check in self.checks for rule in check.rules}
        self.rules = tuple(rule for rule in INVARIANTS if rule in watched)
        if not self.checks:
            self.agreement.unchecked = "counters only"
        self._variant: VariantCheck | None = None
        self._active = self.checks
        self._observers = self._dispatch_table()

    def copy(self) -> SafetyChecker:
        """Return an independent checker that has seen the same entries."""
        other: SafetyChecker = clone(self, shared=[self._observers, self.rules])
        other._observers = other._dispatch_table()
        return other

    @classmethod
    def of(cls, header: Header) -> SafetyChecker:
        """Return a checker for the cluster that a trace's header describes.

        Quorums that share no acceptor are not an error here, but the first violation.
        """
        quorums = ConfiguredQuorums(header.acceptors, *header.quorum)
        checker = cls(quorums, TraceLevel(header.level))
        if header.variant_file:
            checker.judge_variant(quorums.phase2)
        return checker

    @property
    def leads(self) -> list[Violation]:
        """For a variant: the first departure from each rule that is no outcome."""
        return list(self._variant.warnings.values()) if self._variant else []

    @property
    def violation(self) -> Violation | None:
        """The first violation, if there was any."""
        return self.violations[0] if self.violations else None

    @property
    def checked(self) -> bool:
        """Whether every entry was checked; if not, `unchecked` gives the reason."""
        return self.agreement.checked

    @property
    def unchecked(self) -> str:
        """Why the run cannot be declared safe; empty if every entry was checked."""
        return self.agreement.unchecked

    @property
    def agreed(self) -> int:
        """How many instances have been seen chosen, each with one value."""
        return self.agreement.agreed

    def observe(self, entry: Entry) -> Violation | None:
        """Check one entry, and return the first violation that it reveals, if any."""
        event = entry.event
        kind: type[Any] = type(event.body) if type(event) is Sent else type(event)
        self.events += 1
        first: Violation | None = None
        for observe in self._observers[kind]:
            violation = observe(entry)
            if violation is not None:
                recorded = self._record(violation, entry)
                first = first or recorded
        if type(event) is Skipped:
            self._check_only(self.agreement)
        return first

    def miss(self, hole: str) -> None:
        """Report missing entries that no `Skipped` event announces.

        Args:
            hole: a description of the missing entries.
        """
        self.agreement.miss(hole)
        self._check_only(self.agreement)

    def check_outcomes_only(self, quorum: int, wanted: Mapping[str, Value] | None = None) -> None:
        """From now on, check only what is chosen and learned. No acceptor may have voted yet."""
        self._check_only(OutcomeCheck(self.agreement, quorum, wanted))
        self.checks = self._active
        self.rules = OutcomeCheck.rules

    def judge_variant(self, quorum: int) -> None:
        """From now on, report only harms; `quorum` votes choose a value."""
        if self._variant is None and self.checked:
            self._variant = VariantCheck(self.checks, quorum, self.recent)
            self._check_only(self._variant)
            self.rules = VariantCheck.rules

    def _record(self, violation: Violation, entry: Entry) -> Violation:
        """Store a violation, and build the explanation if it is the first."""
        if len(self.violations) >= MAX_VIOLATIONS:
            self.omitted_violations += 1
            return violation
        if not self.violations:
            violation = self.recent.with_related(violation, entry)
            self.hole = self.unchecked
            self.explanation = explain(violation, [*self.recent, entry], self.hole)
        self.violations.append(violation)
        self.found_at.append(entry.seq)
        return violation

    def _check_only(self, check: InvariantCheck) -> None:
        self.agreement.on_decided = lambda decided: None
        self._active = (check,)
        self._observers = self._dispatch_table()

    def _dispatch_table(self) -> dict[type[Any], list[_Observe]]:
        """Return the observers of each type: most entries are messages, which few checks need."""
        observers: dict[type[Any], list[_Observe]] = {kind: [] for kind in (*ALL_EVENTS, *KINDS)}
        for kind in KINDS_KEPT:
            observers[kind].append(self.recent.sink_for(kind))
        for check in self._active:
            for kind in check.watches:
                for observed in KINDS if kind is Sent else (kind,):
                    observers[observed].append(check.observe)
        return observers
