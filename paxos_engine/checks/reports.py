"""Promises report the acceptor's votes accurately, omitting none and inventing none.

("Paxos Made Simple", 2.2, phase 1 (b): the acceptor responds with a promise and with the
highest-numbered proposal, if any, that it has accepted.) Votes at or above the promised number are
optional, because they reveal nothing about values chosen under lower numbers.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar, Final, NamedTuple

from paxos_engine.checks.base import Check, Invariant, Watched, digest
from paxos_engine.checks.holdings import Holding, Holdings
from paxos_engine.roles.events import Crashed, Dropped, Entry, Promised, Restarted, Sent, Violation
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.words import brief

TRUE_REPORT: Final = "a promise reports what was accepted"


class _Page(NamedTuple):
    """The votes that a promise reports for `first`..`last` (None: open-ended)."""

    number: ProposalNumber
    first: int
    last: int | None
    compacted: int
    reported: Iterable[AcceptedReport]


class ReportsTrue(Check):
    """Checks the votes reported in `Promised` events and in each `Promise` message.

    A trace without messages still has the events.

    Args:
        acceptors: the acceptors' state, which must observe each entry before this check.
    """

    watches: ClassVar[Watched] = (Promised, Promise, Dropped, Crashed, Restarted)
    rules: ClassVar[tuple[Invariant, ...]] = (
        Invariant(
            TRUE_REPORT,
            '"Paxos Made Simple", 2.2, phase 1 (b)',
            "A promise reports, for each instance that it covers, the highest-numbered proposal"
            " that the acceptor has accepted there, and hides only what it has compacted.",
        ),
    )

    def __init__(self, holdings: Holdings) -> None:
        self._holdings = holdings
        self._dropped: dict[str, tuple[int, int]] = {}  # node -> (last compacted instance, seq)

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        match entry.event:
            case Promised(number, first, last, reported, compacted):
                page = _Page(number, first, last, compacted, reported)
                return self._judge(entry, page) or self._denied(entry, page)
            case Dropped(up_to=up_to):
                self._dropped[entry.node] = up_to, entry.seq
            case Crashed() | Restarted():
                self._dropped.pop(entry.node, None)  # the compaction may not have been on disk
            case Sent(body=Promise() as body):
                last = body.last if body.covers_to is None else body.covers_to
                page = _Page(body.number, body.cursor, last, body.compacted, body.reported)
                return self._judge(entry, page)
        return None

    def _denied(self, entry: Entry, page: _Page) -> Violation | None:
        """Detect a promise that reports compacted instances as having no votes.

        Only events are checked: a message may predate the compaction while it waits for a sync.
        """
        up_to, seq = self._dropped.get(entry.node, (0, 0))
        if up_to < page.first or up_to <= page.compacted:
            return None
        text = f"{entry.node} has dropped up to #{up_to}, and hides that in its promise"
        return Violation(TRUE_REPORT, (seq, entry.seq), f"{text} of {page.number}")

    def _judge(self, entry: Entry, page: _Page) -> Violation | None:
        holding = self._holdings.of(entry.node) or Holding()
        if page.compacted > holding.compacted and not holding.inherited:
            text = (
                f"{entry.node} says that it has compacted everything up to {page.compacted}, but"
                f" it has done so up to {holding.compacted}"
            )
            return Violation(TRUE_REPORT, (entry.seq,), text)
        said = {report.instance: report for report in page.reported}
        for report in said.values():
            lie = _invented(entry, holding, report)
            if lie is not None:
                return lie
        for instance, _ in holding.held(page.first, page.last):
            hidden = _hidden(entry, holding, page, instance, said.get(instance))
            if hidden is not None:
                return hidden
        return None


def _invented(entry: Entry, holding: Holding, report: AcceptedReport) -> Violation | None:
    vote = holding.vote(report.instance, report.number)
    if vote is not None and vote.digest == digest(report.value):
        return None
    told = f"{entry.node} reports {report.number} {brief(report.value)} for #{report.instance}"
    if vote is not None:
        text = f"{told}, but under that number it accepted another value"
        return Violation(TRUE_REPORT, (vote.seq, entry.seq), text)
    if holding.may_have_voted(report.instance):
        return None
    return Violation(TRUE_REPORT, (entry.seq,), f"{told}, which it never accepted")


def _hidden(
    entry: Entry, holding: Holding, page: _Page, instance: int, report: AcceptedReport | None
) -> Violation | None:
    if instance <= page.compacted:
        return None
    highest = holding.highest_below(instance, page.number)
    if highest is None or (report is not None and report.number >= highest.number):
        return None
    says = f"{report.number} {brief(report.value)}" if report else "nothing"
    text = (
        f"{entry.node} reports {says} for #{instance} in its promise of {page.number}, although it"
        f" had accepted a proposal numbered {highest.number}"
    )
    return Violation(TRUE_REPORT, (highest.seq, entry.seq), text)
