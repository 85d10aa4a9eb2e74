"""`RecordingChecker`: checks a trace that another program may have written."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Final

from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import ONE_PER_NUMBER, ONE_VALUE, AgreementChecker
from paxos_engine.checks.departures import Departures, departure_text, doubt_text, is_harm
from paxos_engine.checks.design_choices import DesignChoices
from paxos_engine.checks.explain import explain
from paxos_engine.checks.format_errors.causes import (
    APPLY_ADVICE,
    MISSING_LINE_KINDS,
    format_error_behind,
)
from paxos_engine.checks.format_errors.lines import LineValidator
from paxos_engine.checks.format_errors.suspect import Suspect
from paxos_engine.checks.format_errors.uncounted import UncountedVotes
from paxos_engine.checks.numbers import ProposalNumberCheck
from paxos_engine.checks.promises import PromiseCheck
from paxos_engine.checks.quorums import ConfiguredQuorums, QuorumIntersectionCheck
from paxos_engine.checks.reports import PromiseReportCheck
from paxos_engine.checks.restarts import RestartCheck
from paxos_engine.checks.safety import MAX_VIOLATIONS, SafetyChecker
from paxos_engine.checks.voting.full_form import TraceVoting
from paxos_engine.checks.voting.records import (
    ABSENCE_KINDS,
    DEPARTURE_KINDS,
    DISAGREEMENT_KINDS,
    VOTING_RULES,
)
from paxos_engine.roles.events import (
    Answered,
    Applied,
    Crashed,
    Dropped,
    Entry,
    Header,
    Restarted,
    Skipped,
    SnapshotMade,
    ValueChosen,
    Violation,
)
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.caveats import Caveats
from paxos_engine.trace.recording.reader import MERGE_NODE, EntryReader, FormatError

ORDER_FREE_CHECKS: Final = (
    RestartCheck,
    AcceptorTracker,
    AgreementChecker,
    ProposalNumberCheck,
    PromiseCheck,
    PromiseReportCheck,
)
"""The checks that need only the order of each node's own lines."""

ORDER_FREE_RULES: Final = frozenset(
    rule for check in (*ORDER_FREE_CHECKS, QuorumIntersectionCheck) for rule in check.rules
)


class RecordingChecker(SafetyChecker):
    """A `SafetyChecker` that reports no violation which a format error may have caused.

    After a format error, only a value that contradicts a chosen or learned one is a violation, and
    only if the error leaves the votes intact. Without such a violation, the trace is `unchecked`.

    In another program's log, only the voting rules and the outcomes prove a violation. Whatever
    else the checks find is one of the `departures`, or a warning if `DesignChoices` lists it.

    Args:
        header: the first line of the trace.
        reread: returns the trace from its start, to look for the format error behind a violation.
            None for a pipe, whose violations are then taken as they are.
    """

    def __init__(self, header: Header, reread: Callable[[], Iterable[Entry]] | None) -> None:
        quorums = ConfiguredQuorums(header.acceptors, *header.quorum)
        super().__init__(quorums, TraceLevel(header.level))
        self.format_error: FormatError | None = None  # the first
        self.unordered = ""  # why the order between merged files is unknown
        self.departures = Departures()
        self.doubt: Violation | None = None  # a finding that a missing file could have caused
        self.find_cause: Callable[[Suspect], FormatError | None] = format_error_behind
        self._header = header
        self._reread = reread
        self._is_merged = False
        self._chosen_at_violation = 0
        self._is_format_error_first = False  # whether no hole came before it
        self._are_votes_sound = True
        self._lines = LineValidator(header)
        self._votes = UncountedVotes(header, self.agreement)
        self._caveats = Caveats()
        self._design: DesignChoices | None = None
        self._voting: TraceVoting | None = None
        self._needs_order = True  # whether an unknown order keeps the trace from being safe
        self._has_results = False  # whether it has lines that only a known order can confirm
        self._events_at_end = 0  # at the last `judge_open_votes`
        if header.variant_file:
            self.judge_variant(quorums.phase2)
        elif header.is_foreign and self.checks:
            self._design = DesignChoices(header, self.checks)
            self._voting = TraceVoting(header)

    @property
    def leads(self) -> list[Violation]:
        """The warnings: the first departure from each rule that need not hold in this trace."""
        return list(self._design.warnings.values()) if self._design else super().leads

    @property
    def checked(self) -> bool:
        """Whether every entry was understood and checked; if not, `unchecked` gives the reason."""
        return not self.unchecked

    @property
    def unchecked(self) -> str:
        """Why the trace cannot be declared safe; empty if it can."""
        if self.why_incomplete or not self.departures.by_rule:
            return self.why_incomplete
        return departure_text(next(iter(self.departures.by_rule.values())))

    @property
    def why_incomplete(self) -> str:
        """Why a violation may have gone unnoticed; empty if none can have."""
        if self._is_format_error_first:
            return str(self.format_error)
        unordered = self.unordered if self._needs_order else ""
        doubt = doubt_text(self.doubt) if self.doubt else ""
        unknown = self._caveats.unknown_names
        if self._header.level == TraceLevel.PROTOCOL and doubt:
            unordered = ""  # no file is known to be missing, so the doubt says more
        return self.agreement.unchecked or unordered or unknown or doubt

    @property
    def chosen_before_violation(self) -> int:
        """How many instances had a chosen value at the first violation, or have one now."""
        return self._chosen_at_violation if self.violations else self.agreed

    def observe(self, entry: Entry) -> Violation | None:
        """Check one entry, and return the first violation that it reveals, if any."""
        if error := self._lines.observe(entry):
            self.note(error)
        event = entry.event
        if type(event) in UncountedVotes.watches:
            self._votes.observe(entry)
        elif entry.node == MERGE_NODE:
            self._is_merged = True
            if type(event) is Skipped:
                self._lose_order(event.summary)
                return None
        if self._design and type(event) is Restarted:
            self._assume_crash(self._design, entry)
        count = len(self.violations)
        if self._design and self.agreement.checked and not self.format_error:
            found = self._observe_foreign(self._design, entry)
        else:
            found = super().observe(entry)
        if self._voting:
            found = self._observe_votes(self._voting, entry, count) or found
        if found is None or count == MAX_VIOLATIONS:
            return found
        return self.violations[count] if len(self.violations) > count else None

    def follow(self, reader: EntryReader) -> None:
        """Take note of what `reader` has left out before its last entry, or before its end."""
        self._caveats = reader.decoder.caveats
        if reader.slip and (self.format_error is None or self._are_votes_sound):
            self.note(reader.slip)
        if reader.skip:
            self.miss(reader.gap)

    def miss(self, hole: str) -> None:
        """Report missing entries that no `Skipped` event announces."""
        super().miss(hole)
        if self._voting:
            self._voting.miss()

    def entries_of(self, reader: EntryReader) -> Iterator[Entry]:
        """Yield what the caller is to `observe`, with a `Skipped` for each hole; then `finish`."""
        self._caveats = reader.decoder.caveats
        for entry in reader.with_skips():
            if reader.slip:
                self.note(reader.slip)
            yield entry
        self.finish(reader)

    def note(self, error: FormatError) -> None:
        """Take note of a format error; from here on, only agreement is checked."""
        self._are_votes_sound &= error.spares_votes
        if self.format_error is not None:
            return
        self.format_error = error
        self._is_format_error_first = self.agreement.checked
        if error.taints_earlier:
            self._withdraw_findings()
        self._check_only(self.agreement)

    def format_error_at_end(self, reader: EntryReader) -> FormatError | None:
        """Return the format error that the trace has if it ends here, unless lines are missing."""
        if self.format_error or self.violations or reader.damage or not self.agreement.checked:
            return None
        if self._design and (answer := self._design.unverified_answer):
            return FormatError(answer.seq, f"no line is `applied`: {APPLY_ADVICE}")
        left_out = reader.left_out + reader.own_events + reader.other_lines
        return self._votes.format_error(reader.first_unknown, left_out >= self.events)

    def finish(self, reader: EntryReader) -> None:
        """Take note of the end of the trace, and find the line of the format error."""
        self.follow(reader)
        if error := self.format_error_at_end(reader):
            self.note(error)
        self.judge_open_votes()
        self.locate_format_error()

    def judge_open_votes(self) -> None:
        """Apply the voting rules that have waited for the end of the trace, once."""
        if self._events_at_end == self.events:
            return
        self._events_at_end = self.events
        if not self._voting or self.violations or self.format_error or not self.agreement.checked:
            return
        self._needs_order = self._has_results or self._header.level != TraceLevel.PROTOCOL
        for finding in filter(self._is_decidable, self._voting.open_findings()):
            if finding.kind not in DEPARTURE_KINDS:
                self.doubt = finding
                return
            self.departures.add(finding)

    def locate_format_error(self) -> None:
        """Find the file and line of `format_error`, if the trace is read from files."""
        if self.format_error is None or self.format_error.place or self._reread is None:
            return
        seq = self.format_error.seq
        entries = self._reread()
        if isinstance(entries, EntryReader) and any(entry.seq == seq for entry in entries):
            self.format_error = replace(self.format_error, place=entries.place)

    def _withdraw_findings(self) -> None:
        """Forget what was found so far, apart from two chosen values."""
        self.departures = Departures()
        if self.violation is None or self.violation.rule == ONE_VALUE:
            return
        found = zip(self.violations, self.found_at, strict=True)
        kept = [(violation, seq) for violation, seq in found if violation.rule == ONE_VALUE]
        self.violations[:] = [violation for violation, _ in kept]
        self.found_at[:] = [seq for _, seq in kept]
        self.omitted_violations = 0
        self.explanation = explain(self.violation, self.recent) if self.violation else []

    def _observe_foreign(self, design: DesignChoices, entry: Entry) -> Violation | None:
        if design.excuse_repetition(entry):
            self.events += 1
            return None
        design.observe(entry)
        found = super().observe(entry)
        if not self.unordered and (false_claim := design.check_claim(entry)):
            return self._record(false_claim, entry)
        return found

    def _observe_votes(self, voting: TraceVoting, entry: Entry, count: int) -> Violation | None:
        """Check an entry against the voting rules; there were `count` violations before it."""
        kind = type(entry.event)
        if kind not in voting.watches:
            if self._is_result(entry):
                self._has_results = True
            elif kind is Skipped:
                voting.miss()
            elif kind is Dropped and not self.unordered:
                voting.rules.instances.forget_up_to(self.agreement.settled_up_to)
            return None
        voting.rules.process_of = self._caveats.process_of
        first = None
        for finding in filter(self._is_decidable, voting.observe(entry)):
            if finding.kind in DEPARTURE_KINDS:
                self._depart(finding, entry)
            elif all(finding.rule != known.rule for known in self.violations[count:]):
                recorded = self._prove(finding, entry)
                first = first or recorded
        return first

    def _is_result(self, entry: Entry) -> bool:
        """Return whether an entry states a result that only a known order lets us check."""
        event = entry.event
        if type(event) is ValueChosen:  # a merge writes these too, but only after their votes
            return not self.agreement.is_decided(event.instance)
        return type(event) in (Applied, Answered, SnapshotMade)

    def _is_decidable(self, finding: Violation) -> bool:
        """Return whether a finding of the voting rules counts, given what the trace lacks."""
        if finding.kind == "two values":
            return False  # `AgreementChecker` reports them, and knows what is compacted
        if not self.agreement.checked:
            return finding.rule == ONE_PER_NUMBER or finding.kind == "learned two"
        has_inherited = self._design is not None and self._design.has_inherited
        return not (has_inherited and finding.kind in ABSENCE_KINDS)

    def _assume_crash(self, design: DesignChoices, restart: Entry) -> None:
        """Let the mark of a restart decide what survived: a killed process logs no `crashed`."""
        crash = Entry(restart.seq, restart.t, restart.node, Crashed("power cut", ""))
        design.observe(crash)
        if self._voting:
            self._voting.observe(crash)
        for check in self._active:
            if isinstance(check, AgreementChecker | PromiseCheck):
                check.observe(crash)

    def _lose_order(self, reason: str) -> None:
        if self._design:
            self._design.is_ordered = False
        if self._voting:
            self._voting.rules.is_ordered = False
        self.unordered = reason
        kept = ORDER_FREE_RULES.union(VOTING_RULES if self._voting else ())
        self.rules = tuple(rule for rule in self.rules if rule in kept)
        self.agreement.on_decided = lambda decided: None
        self._active = tuple(check for check in self._active if type(check) in ORDER_FREE_CHECKS)
        self._observers = self._dispatch_table()

    def _record(self, violation: Violation, entry: Entry) -> Violation:
        """Take what one of the checks has found, and decide what it is worth."""
        if self._design is None or self._voting is None:
            return self._prove(violation, entry)
        if not self.format_error:
            if self._design.excuse(violation, entry):
                return violation
            if reason := self._design.why_unchecked(violation, entry):
                self.note(FormatError(entry.seq, f"{violation.text}: {reason}", spares_votes=True))
        if is_harm(violation, self.agreement, self._voting.rules):
            return self._prove(violation, entry)
        self._depart(violation, entry)
        return violation

    def _depart(self, departure: Violation, entry: Entry) -> None:
        """Record a departure, unless it follows from a format error or from a violation."""
        if self.format_error or (self.violations and not self.unordered):
            return
        is_first = not (self.departures.by_rule or self.violations)
        if is_first and (error := self._cause_of(departure, entry)):
            self.note(error)
            return
        if departure.kind in DEPARTURE_KINDS:  # it says more than the check that found it first
            self.departures.withdraw(departure)
        if departure.rule not in self.departures.by_rule:
            departure = self.recent.with_related(departure, entry)
        self.departures.add(departure)

    def _prove(self, violation: Violation, entry: Entry) -> Violation:
        """Record a violation, unless a format error may have caused it."""
        is_doubtful = not self.violations and self._is_earned(violation)
        if is_doubtful and (error := self._cause_of(violation, entry)):
            self.note(error)
        if not self._is_earned(violation):
            return violation
        is_first = not self.violations
        recorded = super()._record(violation, entry)
        if is_first:  # format errors and an unknown order are allowed for, but a hole is not
            self.hole = self.agreement.unchecked
            self.departures.withdraw(recorded)
            self._chosen_at_violation = self.agreed + len(self.agreement.disputed)
            self.explanation = explain(recorded, [*self.recent, entry], self.hole)
        return recorded

    def _cause_of(self, violation: Violation, entry: Entry) -> FormatError | None:
        """Return the format error that may have caused a violation, or None if it stands."""
        if restart := self._caveats.unclear_restart:
            return FormatError(entry.seq, f"{violation.text}, but see {restart}")
        if not self.agreement.checked:
            return None
        if self._reread is not None:
            involved = [*self.recent.find(violation.evidence), entry]
            header = self._header
            suspect = Suspect(violation, entry, involved, header, self._reread, self._is_merged)
            if error := self.find_cause(suspect):
                return error
        unknown = self._caveats.unknown_names
        if self._design and unknown and violation.kind in MISSING_LINE_KINDS:
            return FormatError(entry.seq, f"{violation.text}, but see {unknown}", spares_votes=True)
        return None

    def _is_earned(self, violation: Violation) -> bool:
        is_disagreement = violation.rule == ONE_VALUE or violation.kind in DISAGREEMENT_KINDS
        is_contradiction = is_disagreement or violation.kind == "overrules chosen"
        return self.format_error is None or (self._are_votes_sound and is_contradiction)
