"""`RecordingChecker`: checks a trace that another program may have written."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Final

from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import ONE_VALUE, AgreementChecker
from paxos_engine.checks.claims import LearnedValues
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
from paxos_engine.roles.events import Crashed, Entry, Header, Learned, Restarted, Skipped, Violation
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

    After a format error, only two chosen or learned values count as a violation, and only if the
    error leaves the votes intact. Without such a violation, the trace is `unchecked`.

    In another program's log, a departure from a rule that Paxos does not require is a warning.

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
        self._header = header
        self._reread = reread
        self._is_merged = False
        self._chosen_at_violation = 0
        self._is_format_error_first = False  # whether no hole came before it
        self._are_votes_sound = True
        self._lines = LineValidator(header)
        self._votes = UncountedVotes(header, self.agreement)
        self._learned = LearnedValues()
        self._caveats = Caveats()
        self._design: DesignChoices | None = None
        if header.variant_file:
            self.judge_variant(quorums.phase2)
        elif header.is_foreign and self.checks:
            self._design = DesignChoices(header, self.checks)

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
        if self._is_format_error_first:
            return str(self.format_error)
        return self.agreement.unchecked or self.unordered or self._caveats.unknown_names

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
        if self._design and type(event) is Learned:
            conflict = self._learned.add(entry, event)
            if conflict and not self.violations:
                found = self._record(conflict, entry)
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
        if error.taints_earlier and self.violation and self.violation.rule != ONE_VALUE:
            self.violations.clear()
            self.found_at.clear()
            self.omitted_violations = 0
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
        self.locate_format_error()

    def locate_format_error(self) -> None:
        """Find the file and line of `format_error`, if the trace is read from files."""
        if self.format_error is None or self.format_error.place or self._reread is None:
            return
        seq = self.format_error.seq
        entries = self._reread()
        if isinstance(entries, EntryReader) and any(entry.seq == seq for entry in entries):
            self.format_error = replace(self.format_error, place=entries.place)

    def _observe_foreign(self, design: DesignChoices, entry: Entry) -> Violation | None:
        if design.excuse_repetition(entry):
            self.events += 1
            return None
        design.observe(entry)
        found = super().observe(entry)
        if not self.unordered and (false_claim := design.check_claim(entry)):
            return self._record(false_claim, entry)
        return found

    def _assume_crash(self, design: DesignChoices, restart: Entry) -> None:
        """Let the mark of a restart decide what survived: a killed process logs no `crashed`."""
        crash = Entry(restart.seq, restart.t, restart.node, Crashed("power cut", ""))
        design.observe(crash)
        for check in self._active:
            if isinstance(check, AgreementChecker | PromiseCheck):
                check.observe(crash)

    def _lose_order(self, reason: str) -> None:
        if self._design:
            self._design.is_ordered = False
        self.unordered = reason
        self.agreement.on_decided = lambda decided: None
        self._active = tuple(check for check in self._active if type(check) in ORDER_FREE_CHECKS)
        self._observers = self._dispatch_table()

    def _record(self, violation: Violation, entry: Entry) -> Violation:
        if self._design and not self.format_error:
            violation = self._design.underlying(violation, entry)
            if self._design.excuse(violation, entry):
                return violation
            if reason := self._design.why_unchecked(violation, entry):
                self.note(FormatError(entry.seq, f"{violation.text}: {reason}", spares_votes=True))
        is_doubtful = not self.violations and self._is_earned(violation)
        if is_doubtful and (error := self._cause_of(violation, entry)):
            self.note(error)
        if not self._is_earned(violation):
            return violation
        is_first = not self.violations
        recorded = super()._record(violation, entry)
        if is_first:  # format errors and an unknown order are allowed for, but a hole is not
            self.hole = self.agreement.unchecked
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
            if error := format_error_behind(suspect):
                return error
        unknown = self._caveats.unknown_names
        if self._design and unknown and violation.kind in MISSING_LINE_KINDS:
            return FormatError(entry.seq, f"{violation.text}, but see {unknown}", spares_votes=True)
        return None

    def _is_earned(self, violation: Violation) -> bool:
        is_disagreement = violation.rule == ONE_VALUE or violation.kind == "learned two"
        return self.format_error is None or (self._are_votes_sound and is_disagreement)
