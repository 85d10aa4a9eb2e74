"""Promises report the acceptor's votes accurately, omitting none and inventing none.

("Paxos Made Simple", 2.2, phase 1 (b): the acceptor responds with a promise and with the
highest-numbered proposal, if any, that it has accepted.) Votes at or above the promised number are
optional, because they reveal nothing about values chosen under lower numbers.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar, Final

from msgspec import Struct

from paxos_engine.checks.acceptor_state import AcceptorTracker, TrackedAcceptor
from paxos_engine.checks.base import Invariant, InvariantCheck, WatchedTypes, digest
from paxos_engine.roles.events import Crashed, Dropped, Entry, Promised, Restarted, Sent, Violation
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.value_text import brief

TRUE_REPORT: Final = "a promise reports what was accepted"


class _ReportPage(Struct, frozen=True, gc=False):
    """The votes that a promise reports for `first`..`last` (None: open-ended)."""

    number: ProposalNumber
    first: int
    last: int | None
    compacted: int
    reported: Iterable[AcceptedReport]


class PromiseReportCheck(InvariantCheck):
    """Checks the votes reported in `Promised` events and in each `Promise` message.

    A trace without messages still has the events.

    Args:
        acceptors: the acceptors' state, which must observe each entry before this check.
    """

    watches: ClassVar[WatchedTypes] = (Promised, Promise, Dropped, Crashed, Restarted)
    rules: ClassVar[tuple[Invariant, ...]] = (
        Invariant(
            TRUE_REPORT,
            '"Paxos Made Simple", 2.2, phase 1 (b)',
            "A promise reports, for each instance that it covers, the highest-numbered proposal"
            " that the acceptor has accepted there, and hides only what it has compacted.",
        ),
    )

    def __init__(self, acceptors: AcceptorTracker) -> None:
        self._acceptors = acceptors
        self._dropped: dict[str, tuple[int, int]] = {}  # node -> (last compacted instance, seq)

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        match entry.event:
            case Promised(number, first, last, reported, compacted):
                page = _ReportPage(number, first, last, compacted, reported)
                return self._check_page(entry, page) or self._check_compaction(entry, page)
            case Dropped(up_to=up_to):
                self._dropped[entry.node] = up_to, entry.seq
            case Crashed() | Restarted():
                self._dropped.pop(entry.node, None)  # the compaction may not have been on disk
            case Sent(body=Promise() as body):
                last = body.last if body.covers_to is None else body.covers_to
                page = _ReportPage(body.number, body.cursor, last, body.compacted, body.reported)
                return self._check_page(entry, page)
        return None

    def _check_compaction(self, entry: Entry, page: _ReportPage) -> Violation | None:
        """Detect a promise that reports compacted instances as having no votes.

        Only events are checked: a message may predate the compaction while it waits for a sync.
        """
        up_to, seq = self._dropped.get(entry.node, (0, 0))
        if up_to < page.first or up_to <= page.compacted:
            return None
        text = f"{entry.node} has dropped up to #{up_to}, and hides that in its promise"
        return Violation(TRUE_REPORT, (seq, entry.seq), f"{text} of {page.number}")

    def _check_page(self, entry: Entry, page: _ReportPage) -> Violation | None:
        state = self._acceptors.state_of(entry.node) or TrackedAcceptor()
        if page.compacted > state.compacted and not state.inherited:
            text = (
                f"{entry.node} says that it has compacted everything up to {page.compacted}, but"
                f" it has done so up to {state.compacted}"
            )
            return Violation(TRUE_REPORT, (entry.seq,), text)
        reports = {report.instance: report for report in page.reported}
        for report in reports.values():
            invented = _check_not_invented(entry, state, report)
            if invented is not None:
                return invented
        for instance, _ in state.latest_votes(page.first, page.last):
            hidden = _check_not_hidden(entry, state, page, instance, reports.get(instance))
            if hidden is not None:
                return hidden
        return None


def _check_not_invented(
    entry: Entry, state: TrackedAcceptor, report: AcceptedReport
) -> Violation | None:
    vote = state.vote(report.instance, report.number)
    if vote is not None and vote.digest == digest(report.value):
        return None
    claim = f"{entry.node} reports {report.number} {brief(report.value)} for #{report.instance}"
    if vote is not None:
        text = f"{claim}, but under that number it accepted another value"
        return Violation(TRUE_REPORT, (vote.seq, entry.seq), text)
    if state.may_have_voted(report.instance):
        return None
    return Violation(TRUE_REPORT, (entry.seq,), f"{claim}, which it never accepted")


def _check_not_hidden(
    entry: Entry,
    state: TrackedAcceptor,
    page: _ReportPage,
    instance: int,
    report: AcceptedReport | None,
) -> Violation | None:
    if instance <= page.compacted:
        return None
    highest = state.highest_below(instance, page.number)
    if highest is None or (report is not None and report.number >= highest.number):
        return None
    claim = f"{report.number} {brief(report.value)}" if report else "nothing"
    text = (
        f"{entry.node} reports {claim} for #{instance} in its promise of {page.number}, although it"
        f" had accepted a proposal numbered {highest.number}"
    )
    return Violation(TRUE_REPORT, (highest.seq, entry.seq), text)
