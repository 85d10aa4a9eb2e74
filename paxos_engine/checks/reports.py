"""Promises report the acceptor's votes accurately, omitting none and inventing none.

("Paxos Made Simple", 2.2, phase 1 (b): the acceptor responds with a promise and with the
highest-numbered proposal, if any, that it has accepted.) Votes at or above the promised number are
optional, because they reveal nothing about values chosen under lower numbers.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Final

from msgspec import Struct

from paxos_engine.checks.acceptor_state import AcceptorTracker, TrackedAcceptor
from paxos_engine.checks.base import Invariant, InvariantCheck, digest, violated
from paxos_engine.roles.events import Crashed, Dropped, Entry, Promised, Restarted, Sent, Violation
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.reports import highest_reports

TRUE_REPORT: Final = "a promise reports what was accepted"


class _ReportPage(Struct, frozen=True, gc=False):
    """The votes that a promise reports for `first`..`last` (None: open-ended)."""

    number: ProposalNumber
    first: int
    last: int | None
    compacted: int
    reported: Sequence[AcceptedReport]


class PromiseReportCheck(InvariantCheck):
    """Checks the votes reported in `Promised` events and in each `Promise` message.

    A trace without messages still has the events. Of the violations in one promise, the first that
    `is_excused` does not accept is reported.

    Args:
        acceptors: the acceptors' state, which must observe each entry before this check.
    """

    watches = (Promised, Promise, Dropped, Crashed, Restarted)
    rules = (
        Invariant(
            TRUE_REPORT,
            '"Paxos Made Simple", 2.2, phase 1 (b)',
            "For each instance that it covers, a promise reports the acceptor's vote with the"
            " highest number. It may leave out only instances that the acceptor has compacted.",
        ),
    )

    def __init__(self, acceptors: AcceptorTracker) -> None:
        self.is_excused: Callable[[Violation, Entry], bool] = lambda violation, entry: False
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
        return violated(entry, TRUE_REPORT, "compaction hidden", seq, up_to=up_to)

    def _check_page(self, entry: Entry, page: _ReportPage) -> Violation | None:
        violations = self._violations(entry, page)
        return next((found for found in violations if not self.is_excused(found, entry)), None)

    def _violations(self, entry: Entry, page: _ReportPage) -> Iterator[Violation]:
        state = self._acceptors.state_of(entry.node) or TrackedAcceptor()
        reports = highest_reports(page.reported)
        for report in page.reported:
            if invented := _check_not_invented(entry, state, report):
                yield invented
        for instance, _ in state.latest_votes(page.first, page.last):
            if hidden := _check_not_hidden(entry, state, page, instance, reports.get(instance)):
                yield hidden
        if page.compacted > state.compacted and not state.inherited:
            fields = {"claimed": page.compacted, "up_to": state.compacted}
            yield violated(entry, TRUE_REPORT, "compaction invented", **fields)


def _check_not_invented(
    entry: Entry, state: TrackedAcceptor, report: AcceptedReport
) -> Violation | None:
    vote = state.vote(report.instance, report.number)
    if vote is not None and vote.digest == digest(report.value):
        return None
    fields = {"instance": report.instance, "number": report.number, "value": report.value}
    if vote is not None:
        return violated(entry, TRUE_REPORT, "vote altered", vote.seq, **fields)
    if state.may_have_voted(report.instance):
        return None
    return violated(entry, TRUE_REPORT, "vote invented", **fields)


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
    fields = {"instance": instance, "number": page.number, "highest": highest.number}
    if report is None:
        return violated(entry, TRUE_REPORT, "vote hidden", highest.seq, **fields)
    older = {"other_number": report.number, "other": report.value}
    return violated(entry, TRUE_REPORT, "older vote reported", highest.seq, **fields, **older)
