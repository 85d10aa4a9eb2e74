"""P2c: a leader proposes the highest-numbered value that a quorum's promises report.

("Paxos Made Simple", 2.2, P2c and phase 2 (a): the value is that of the highest-numbered proposal
among the responses of a majority, or any value if they reported no proposals.)

Memory: up to `MESSAGES_KEPT` promise messages for each of a leader's last `NUMBERS_KEPT` numbers,
and for lower ones under which it still prepares single instances: each may count its own rounds.
Single-instance promises are dropped once the instance is proposed.
"""

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from paxos_engine.checks.base import IntSet, Invariant, InvariantCheck, violated
from paxos_engine.roles.events import Delivered, Entry, Prepared, Proposed, Sent, Violation
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.trace.reports import highest_reports

QUORUM_PROMISED: Final = "a quorum promises before a value is proposed"
DEMANDED: Final = "what is proposed is what the promises demand"

NUMBERS_KEPT: Final = 2
"""Proposal numbers of one leader for which promises are kept: the present one, and one before."""

MAX_NUMBERS_IN_USE: Final = 64
"""The limit for one leader's numbers, including the lower ones that single instances still use."""

MESSAGES_KEPT: Final = 100_000
"""Promise messages that are kept for one number: some millions of reported instances."""


@dataclass(slots=True)
class _PromisePage:
    """One sent promise message, and the `seq` of its first delivery (0 before that)."""

    acceptor: str
    body: Promise
    seq: int
    arrived: int = 0


@dataclass(slots=True)
class _PromiseSet:
    """All promise messages for one number."""

    pages: dict[str, _PromisePage] = field(default_factory=dict)  # message -> page, oldest first
    singles: dict[int, list[str]] = field(default_factory=lambda: defaultdict(list))
    proposed: IntSet = field(default_factory=IntSet)  # only those with single-instance promises
    preparing: set[int] = field(default_factory=set)  # single instances that are not proposed yet
    is_revived: bool = False  # whether only the promises for `preparing` are complete
    evicted: bool = False
    justification: _Justification | None = None


@dataclass(slots=True)
class _Justification:
    """The complete promises among the messages that a proposal cites.

    All proposals that follow the same phase 1 share one justification.
    """

    promises: tuple[str, ...]
    defect: tuple[str, str] = ("too few promises", "")  # a kind, and what is cited in vain
    complete: dict[str, list[Promise]] = field(default_factory=dict)  # acceptor -> pages
    evidence: tuple[int, ...] = ()
    highest_votes: dict[int, AcceptedReport] = field(default_factory=dict)

    def covering(self, instance: int) -> list[str]:
        """Return the acceptors whose complete promise reports on `instance`."""
        return [name for name, pages in self.complete.items() if _covers(pages, instance)]


def _covers(pages: list[Promise], instance: int) -> bool:
    """Return whether any page reports on `instance`."""
    for page in pages:
        if (
            page.first <= instance
            and page.cursor <= instance
            and page.compacted < instance
            and (page.last is None or instance <= page.last)
            and (page.covers_to is None or instance <= page.covers_to)
        ):
            return True
    return False


class ProposalValueCheck(InvariantCheck):
    """Checks each proposal against the promise messages that it cites.

    If it `tries_all_quorums`, it also asks whether other promises that the leader has received
    allow the value. Another program may cite more promises than it has used, or none.

    Args:
        quorums: the acceptors and the phase 1 quorum size.
    """

    watches = (Prepared, Proposed, Promise, Delivered)
    needs_messages = True
    rules = (
        Invariant(
            QUORUM_PROMISED,
            '"Paxos Made Simple", 2.2, phase 2 (a)',
            "A leader proposes only after a quorum of distinct acceptors has promised its number"
            " for that instance, each with its whole report.",
        ),
        Invariant(
            DEMANDED,
            '"Paxos Made Simple", 2.2, P2c',
            "A leader proposes the value of the highest-numbered proposal that the promises of"
            " its quorum report, and a value of its own only where none is reported.",
        ),
    )

    def __init__(self, quorums: Quorums) -> None:
        self.tries_all_quorums = False
        self._quorums = quorums
        self._numbers: dict[ProposalNumber, _PromiseSet] = {}
        self._retired: dict[int, ProposalNumber] = {}  # rank -> the highest number dropped
        self._in_flight: dict[str, _PromisePage] = {}  # message id -> undelivered page

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Delivered:
            page = self._in_flight.pop(event.message, None)
            if page is not None:
                page.arrived = entry.seq
        elif type(event) is Proposed:
            return self._check_proposal(entry, event)
        elif type(event) is Sent and type(event.body) is Promise:
            if event.to == event.body.number.leader:
                self._store(entry, event.message, event.body)
        elif type(event) is Prepared:
            self._on_prepared(event)
        return None

    # --- storing promises ----------------------------------------------------------------

    def _on_prepared(self, event: Prepared) -> None:
        number = event.number
        if event.from_instance != event.to_instance:
            self._promises_for(number)
            return
        for other, stored in self._numbers.items():
            if other.rank == number.rank:
                stored.preparing.discard(event.from_instance)
        is_retired = number <= self._retired.get(number.rank, ZERO)
        is_new = number not in self._numbers
        if is_new:
            self._numbers[number] = _PromiseSet(is_revived=is_retired)
        self._numbers[number].preparing.add(event.from_instance)
        if is_new:
            self._retire_old(number.rank)

    def _promises_for(self, number: ProposalNumber) -> _PromiseSet | None:
        """Return or create the promise set of `number`; None if it is already evicted."""
        known = self._numbers.get(number)
        if known is not None:
            return known
        if number <= self._retired.get(number.rank, ZERO):
            return None
        self._numbers[number] = _PromiseSet()
        self._retire_old(number.rank)
        return self._numbers.get(number)

    def _retire_old(self, rank: int) -> None:
        own = sorted(number for number in self._numbers if number.rank == rank)
        for old in own[:-NUMBERS_KEPT]:
            if self._numbers[old].preparing and old in own[-MAX_NUMBERS_IN_USE:]:
                continue
            for message in self._numbers.pop(old).pages:
                self._in_flight.pop(message, None)
            self._retired[rank] = max(old, self._retired.get(rank, ZERO))

    def _store(self, entry: Entry, message: str, body: Promise) -> None:
        stored = self._promises_for(body.number)
        if stored is None or (body.last == body.first and body.first in stored.proposed):
            return  # the number is evicted, or the instance is already proposed
        if message in stored.pages:
            return  # a repeated id must not reset `arrived`
        page = _PromisePage(entry.node, body, entry.seq)
        stored.pages[message] = page
        self._in_flight[message] = page
        if body.last == body.first:
            stored.singles[body.first].append(message)
        if len(stored.pages) > MESSAGES_KEPT:
            self._drop(stored, next(iter(stored.pages)))
            stored.evicted = True

    def _drop(self, stored: _PromiseSet, message: str) -> None:
        stored.pages.pop(message, None)
        self._in_flight.pop(message, None)

    def _close(self, stored: _PromiseSet, instance: int) -> None:
        """Drop the single-instance promises for `instance`, once it is proposed."""
        stored.proposed.add(instance)
        for message in stored.singles.pop(instance, ()):
            self._drop(stored, message)

    # --- checking proposals --------------------------------------------------------------

    def _check_proposal(self, entry: Entry, event: Proposed) -> Violation | None:
        stored = self._promises_for(event.number)
        if stored is None or (stored.is_revived and event.instance not in stored.preparing):
            return None
        stored.preparing.discard(event.instance)
        justification = stored.justification
        if justification is None or justification.promises != event.promises:
            justification = self._justify(stored, event)
            stored.justification = justification
        has_quorum = len(justification.covering(event.instance)) >= self._quorums.phase1
        if not has_quorum:
            justification = self._with_uncited(stored, event, justification)
        too_few = None if has_quorum else self._check_quorum(entry, event, justification, stored)
        found = too_few or _check_value(entry, event, justification)
        if found and not too_few and self.tries_all_quorums and self._is_allowed(stored, event):
            found = replace(found, kind="needless report ignored") if has_quorum else None
        if event.instance in stored.singles:
            self._close(stored, event.instance)
            stored.justification = None
        return found

    def _justify(self, stored: _PromiseSet, event: Proposed) -> _Justification:
        """Assemble the pages that a proposal cites into one promise per acceptor."""
        justification = _Justification(event.promises)
        pages: dict[str, list[_PromisePage]] = defaultdict(list)
        for message in event.promises:
            page = stored.pages.get(message)
            if page is None:
                justification.defect = "cites no promise", message
            elif not page.arrived:
                justification.defect = "cites undelivered", message
            else:
                pages[page.acceptor].append(page)
        for acceptor, cited in pages.items():
            promise = _assemble(cited)
            if promise is None:
                justification.defect = "cites partial", acceptor
            elif acceptor in self._quorums.acceptors:
                justification.complete[acceptor] = promise
                _merge_highest_votes(justification.highest_votes, cited)
        justification.evidence = tuple(page.seq for cited in pages.values() for page in cited)
        return justification

    def _with_uncited(
        self, stored: _PromiseSet, event: Proposed, cited: _Justification
    ) -> _Justification:
        """Fill up a short quorum with the earliest promises of acceptors that are not cited.

        The leader has heard them, so they count, and their reports bind it.
        """
        found = _Justification(event.promises, cited.defect, dict(cited.complete), cited.evidence)
        if report := cited.highest_votes.get(event.instance):
            found.highest_votes[event.instance] = report
        cited_pages = (stored.pages.get(message) for message in event.promises)
        named = {page.acceptor for page in cited_pages if page is not None and page.arrived}
        arrived: dict[tuple[str, int, int | None], list[_PromisePage]] = defaultdict(list)
        for page in sorted(stored.pages.values(), key=lambda page: page.arrived):
            if len(found.covering(event.instance)) >= self._quorums.phase1:
                break
            if not page.arrived or page.acceptor in named or page.acceptor in found.complete:
                continue
            pages = arrived[page.acceptor, page.body.first, page.body.last]
            pages.append(page)
            promise = _assemble(pages) if page.acceptor in self._quorums.acceptors else None
            if promise is not None and _covers(promise, event.instance):
                found.complete[page.acceptor] = promise
                found.evidence += tuple(page.seq for page in pages)
                _merge_highest_votes(found.highest_votes, pages)
        return found

    def _is_allowed(self, stored: _PromiseSet, event: Proposed) -> bool:
        """Return whether the delivered promises rule out that another value is chosen."""
        votes = [
            (page.acceptor, highest_reports(page.body.reported).get(event.instance))
            for page in stored.pages.values()
            if page.arrived and _covers([page.body], event.instance)
        ]
        numbers = (vote.number for _, vote in votes if vote and vote.value == event.value)
        highest = max(numbers, default=ZERO)
        without_higher = {name for name, vote in votes if vote is None or vote.number <= highest}
        return len(set(self._quorums.acceptors) - without_higher) < self._quorums.phase2

    def _check_quorum(
        self, entry: Entry, event: Proposed, justification: _Justification, stored: _PromiseSet
    ) -> Violation | None:
        covering = justification.covering(event.instance)
        if len(covering) >= self._quorums.phase1 or stored.evicted:
            return None
        kind, cited = justification.defect
        fields = {"count": len(covering), "needed": self._quorums.phase1, "cited": cited}
        return violated(entry, QUORUM_PROMISED, kind, *sorted(justification.evidence), **fields)


def _assemble(pages: list[_PromisePage]) -> list[Promise] | None:
    """Combine one acceptor's pages; None if their ranges differ or none is final.

    Pages about other instances are irrelevant to the proposal, and need not be cited.
    """
    bodies = [page.body for page in pages]
    ranges = {(body.first, body.last) for body in bodies}
    return bodies if len(ranges) == 1 and any(body.final for body in bodies) else None


def _merge_highest_votes(
    highest_votes: dict[int, AcceptedReport], pages: list[_PromisePage]
) -> None:
    """Merge an acceptor's reported votes, keeping the highest-numbered one per instance."""
    for page in pages:
        for report in page.body.reported:
            known = highest_votes.get(report.instance)
            if known is None or report.number > known.number:
                highest_votes[report.instance] = report


def _check_value(entry: Entry, event: Proposed, justification: _Justification) -> Violation | None:
    report = justification.highest_votes.get(event.instance)
    if report is None or report.value == event.value:
        return None
    fields = {"other_number": report.number, "other": report.value}
    return violated(entry, DEMANDED, "report ignored", *sorted(justification.evidence), **fields)
