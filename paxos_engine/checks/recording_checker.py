"""`RecordingChecker`: checks a trace that another program may have written, slips included."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Final

from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import ONE_VALUE, AgreementChecker
from paxos_engine.checks.explain import explain
from paxos_engine.checks.numbers import ProposalNumberCheck
from paxos_engine.checks.promises import PromiseCheck
from paxos_engine.checks.quorums import ConfiguredQuorums, QuorumIntersectionCheck
from paxos_engine.checks.reports import PromiseReportCheck
from paxos_engine.checks.restarts import RestartCheck
from paxos_engine.checks.safety import MAX_VIOLATIONS, SafetyChecker
from paxos_engine.checks.slips.causes import slip_behind
from paxos_engine.checks.slips.lines import LineSlips
from paxos_engine.checks.slips.suspect import Suspect
from paxos_engine.checks.slips.uncounted import UncountedVotes
from paxos_engine.roles.events import Entry, Header, Skipped, Violation
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.reader import MERGE_NODE, EntryReader, Slip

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
    """A `SafetyChecker` that reports no violation which a slip of the log may have caused.

    After a slip, only two chosen values count as a violation, and only if the slip spares the
    votes. Without one, the trace is `unchecked`.

    Args:
        header: the first line of the trace.
        reread: returns the trace from its start, to look for the slip behind a violation.
            None for a pipe, whose violations are then taken as they are.
    """

    def __init__(self, header: Header, reread: Callable[[], Iterable[Entry]] | None) -> None:
        quorums = ConfiguredQuorums(header.acceptors, *header.quorum)
        super().__init__(quorums, TraceLevel(header.level))
        self.slip: Slip | None = None  # the first
        self.unordered = ""  # why the order between merged files is unknown
        self._header = header
        self._reread = reread
        self._is_merged = False
        self._chosen_at_violation = 0
        self._is_slip_first = False  # whether no hole came before it
        self._are_votes_sound = True
        self._lines = LineSlips(header)
        self._votes = UncountedVotes(header, self.agreement)
        if header.variant_file:
            self.judge_variant(quorums.phase2)

    @property
    def checked(self) -> bool:
        """Whether every entry was understood and checked; if not, `unchecked` gives the reason."""
        return not self.unchecked

    @property
    def unchecked(self) -> str:
        """Why the trace cannot be declared safe; empty if it can."""
        if self._is_slip_first:
            return str(self.slip)
        return self.agreement.unchecked or self.unordered

    @property
    def chosen_before_violation(self) -> int:
        """How many instances had a chosen value at the first violation, or have one now."""
        return self._chosen_at_violation if self.violations else self.agreed

    def observe(self, entry: Entry) -> Violation | None:
        """Check one entry, and return the first violation that it reveals, if any."""
        if slip := self._lines.observe(entry):
            self.note(slip)
        event = entry.event
        if type(event) in UncountedVotes.watches:
            self._votes.observe(entry)
        elif entry.node == MERGE_NODE:
            self._is_merged = True
            if type(event) is Skipped:
                self._lose_order(event.summary)
                return None
        count = len(self.violations)
        found = super().observe(entry)
        if found is None or count == MAX_VIOLATIONS:
            return found
        return self.violations[count] if len(self.violations) > count else None

    def follow(self, reader: EntryReader) -> None:
        """Take note of what `reader` has left out before its last entry, or before its end."""
        if reader.slip and (self.slip is None or self._are_votes_sound):
            self.note(reader.slip)
        if reader.skip:
            self.miss(reader.gap)

    def entries_of(self, reader: EntryReader) -> Iterator[Entry]:
        """Yield what the caller is to `observe`, with a `Skipped` for each hole; then `finish`."""
        for entry in reader.with_skips():
            if reader.slip:
                self.note(reader.slip)
            yield entry
        self.finish(reader)

    def note(self, slip: Slip) -> None:
        """Take note of a slip; from here on, only agreement is checked."""
        self._are_votes_sound &= slip.spares_votes
        if self.slip is not None:
            return
        self.slip = slip
        self._is_slip_first = self.agreement.checked
        if slip.taints_earlier and self.violation and self.violation.rule != ONE_VALUE:
            self.violations.clear()
            self.found_at.clear()
            self.omitted_violations = 0
        self._check_only(self.agreement)

    def slip_at_end(self, reader: EntryReader) -> Slip | None:
        """Return the slip that shows only if the trace ends here; a hole may explain any such."""
        if self.slip or self.violations or reader.damage or not self.agreement.checked:
            return None
        return self._votes.slip(reader.first_unknown, reader.left_out >= self.events)

    def finish(self, reader: EntryReader) -> None:
        """Take note of the end of the trace, and find the line of the slip."""
        self.follow(reader)
        if slip := self.slip_at_end(reader):
            self.note(slip)
        self.locate_slip()

    def locate_slip(self) -> None:
        """Give `slip` the file and line in place of its `seq`, if the trace is read from files."""
        if self.slip is None or self.slip.place or self._reread is None:
            return
        seq = self.slip.seq
        entries = self._reread()
        if isinstance(entries, EntryReader) and any(entry.seq == seq for entry in entries):
            self.slip = replace(self.slip, place=entries.place)

    def _lose_order(self, reason: str) -> None:
        self.unordered = reason
        self.agreement.on_decided = lambda decided: None
        self._active = tuple(check for check in self._active if type(check) in ORDER_FREE_CHECKS)
        self._observers = self._dispatch_table()

    def _record(self, violation: Violation, entry: Entry) -> Violation:
        is_doubtful = not self.violations and self.agreement.checked and self._is_earned(violation)
        if is_doubtful and self._reread is not None:
            involved = [*self.recent.find(violation.evidence), entry]
            header = self._header
            suspect = Suspect(violation, entry, involved, header, self._reread, self._is_merged)
            if slip := slip_behind(suspect):
                self.note(slip)
        if not self._is_earned(violation):
            return violation
        is_first = not self.violations
        recorded = super()._record(violation, entry)
        if is_first:  # only a hole can refute it: a slip or an unknown order has been allowed for
            self.hole = self.agreement.unchecked
            self._chosen_at_violation = self.agreed + len(self.agreement.disputed)
            self.explanation = explain(recorded, [*self.recent, entry], self.hole)
        return recorded

    def _is_earned(self, violation: Violation) -> bool:
        return self.slip is None or (self._are_votes_sound and violation.rule == ONE_VALUE)
