"""Adds a row for the first violation of each invariant, unless another row shows it."""

from collections import deque

from paxos_engine.ladder.reasons import ProposalReasons
from paxos_engine.ladder.rows import MarkedViolations
from paxos_engine.ladder.table import RowTable
from paxos_engine.ladder.votes import VoteRows
from paxos_engine.roles import events as ev


class ViolationRows:
    """Shows the violations that the trace contains, and those that a checker marks.

    Args:
        table: takes the rows.
        votes: knows whether a row of votes will show a violation.
        reasons: knows whether a row of accept messages will.
    """

    def __init__(self, table: RowTable, votes: VoteRows, reasons: ProposalReasons) -> None:
        self._table = table
        self._votes = votes
        self._reasons = reasons
        self.marked = MarkedViolations()
        self._owns_marked = True
        self._broken: set[str] = set()  # the invariants that were marked so far
        self.deferred: deque[tuple[ev.Entry, ev.Violation]] = deque()  # waiting for their rows

    def copy_from(self, source: ViolationRows, *, branch: bool) -> None:
        """Take over the state of `source`. Unless this is a `branch`, see its later marks too."""
        if not branch:
            self.marked = source.marked
            self._owns_marked = False
        self._broken = source._broken.copy()
        self.deferred = source.deferred.copy()

    def mark(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Show a violation found at the last applied entry, once per invariant."""
        if violation.rule not in self._broken:
            if not self._owns_marked:
                self.marked = MarkedViolations()
                self._owns_marked = True
            self.marked[entry.seq] = entry, violation
            self.show_violation(entry, violation)

    def on_violation(self, entry: ev.Entry, event: ev.Violation) -> None:
        """Add a row for a violation that the trace contains."""
        if event.rule not in self._broken:
            self._add_violation_row(entry, event)

    def show_violation(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Add a row for a violation found at `entry`, now or at a later entry."""
        self._broken.add(violation.rule)
        if isinstance(entry.event, ev.Proposed):
            why = self._reasons.get(entry.event.number, entry.event.instance)
            if why.tone == "wrong":
                return  # the accept row already shows the violation
        if self._votes.will_show_second_value(entry):
            return  # and so does the row of the votes for a second value
        self.deferred.append((entry, violation))
        self.add_deferred(entry.seq)

    def add_deferred(self, seq: int) -> None:
        """Add the oldest waiting violation's row at entry `seq`, if that is free."""
        if seq not in self._table.open:  # no two rows begin with one entry
            entry, violation = self.deferred.popleft()
            self._add_violation_row(ev.Entry(seq, entry.t, entry.node, violation), violation)

    def _add_violation_row(self, entry: ev.Entry, found: ev.Violation) -> None:
        self._table.add_event_row(
            entry, "violation", subject=found.text or found.rule, wrong=True, violation=found
        )
