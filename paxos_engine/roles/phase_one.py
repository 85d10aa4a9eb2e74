"""Phase 1 for a range of instances: collects paged promises until a quorum is complete.

A promise for "all instances from n on" can be longer than a datagram, so the leader requests it
page by page, retransmitting as needed. A promise counts only when all its pages have arrived,
because a missing page could report a chosen value.

Promises also carry disk tables, which show whether one came from a replaced disk
(`new_disks/rejoin.py`).
"""

import random
from bisect import bisect_right
from typing import Final, NamedTuple

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import PromiseDropped
from paxos_engine.roles.leader_protocol import PromiseReceived
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.messages import AcceptedReport, Prepare, Promise
from paxos_engine.roles.network.resend import EAGER_BYTES
from paxos_engine.roles.network.transfer_time import PageTimer
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP
from paxos_engine.roles.new_disks.disks import DiskTable, disk_of, merge_tables
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber, value_size

MAX_UNANSWERED_ATTEMPTS: Final = 8
"""More unanswered prepares than a slow network explains; they take about four seconds."""


class _ReceivedPage(NamedTuple):
    """A received page of a promise: its first instance and its message id."""

    cursor: int
    message: str


class _DefaultPromises(NamedTuple):
    """The promises for every instance beyond `after`, where no acceptor has reported a vote."""

    after: int
    promises: list[PromiseReceived]


class PhaseOne:
    """The promises for one number and every instance from `first` on.

    Args:
        number: the proposal number, never used before.
        first: the first instance of the range.
        quorums: how many complete promises are enough.
        reason: why it is run, for the trace: "takeover", "gap", "on demand", "rejoin".
        admits: the new disk that this phase 1 is to admit, if any.
        eager_bytes: see `Parameters`.
    """

    def __init__(
        self,
        number: ProposalNumber,
        first: int,
        quorums: Quorums,
        reason: str,
        admits: DiskTable = (),
        eager_bytes: int = EAGER_BYTES,
    ) -> None:
        self.number = number
        self.first = first
        self.reason = reason
        self.admits = admits
        self.disks = admits  # merged with the tables of all promises so far
        self.attempts = 0
        self.resumptions = 0  # how often a repeated pre-vote has let this claim go on
        self.retransmit_at = 0.0
        self._page_timers = {name: self._make_page_timer(eager_bytes) for name in quorums.acceptors}
        self._quorums = quorums
        self.needed = quorums.admission if admits else quorums.phase1
        self._cursor = dict.fromkeys(quorums.acceptors, first)
        self._pages: dict[str, list[_ReceivedPage]] = {name: [] for name in quorums.acceptors}
        self._reports: dict[str, dict[int, AcceptedReport]] = {
            name: {} for name in quorums.acceptors
        }
        self._complete: list[str] = []  # the acceptors whose last page has arrived
        self.compacted = 0  # the highest compaction point among the complete promises
        self._default_promises: _DefaultPromises | None = None

    def _make_page_timer(self, eager_bytes: int) -> PageTimer:
        return PageTimer(eager_bytes)

    @property
    def is_complete(self) -> bool:
        """Whether all pages of the promises of a quorum have arrived."""
        return len(self._quorums.distinct(self._complete)) >= self.needed

    @property
    def promised_by(self) -> tuple[str, ...]:
        """The acceptors whose promise is complete, in the order in which they completed it."""
        return tuple(self._complete)

    @property
    def has_promise(self) -> bool:
        """Whether any acceptor is known to have promised."""
        return any(self._pages.values())

    @property
    def is_unanswered(self) -> bool:
        """Whether no acceptor has promised, despite many retransmissions.

        Such a claim can only obstruct a primary that does reach a quorum.
        """
        return self.attempts >= MAX_UNANSWERED_ATTEMPTS and not self.has_promise

    @property
    def highest_reported(self) -> int:
        """The highest instance in which the quorum has accepted anything; 0 for none.

        Each chosen instance is in some report of the quorum, and nothing is accepted more than
        `MAX_INSTANCE_JUMP` beyond the chosen prefix: a report beyond a wider jump is invalid, and
        filling up to it would never end.
        """
        highest = max(self.first - 1, self.compacted)  # what is compacted is chosen
        for instance in sorted(self._reported_instances()):
            if instance > highest + MAX_INSTANCE_JUMP:
                break
            highest = max(highest, instance)  # an acceptor that lags reports compacted ones
        return highest

    def _reported_instances(self) -> set[int]:
        """Return the instances in which a complete promise reports a vote."""
        instances: set[int] = set()
        for acceptor in self._complete:
            instances.update(self._reports[acceptor])
        return instances

    def send_prepares(
        self, now: float, timing: Timing, rng: random.Random, effects: Effects
    ) -> None:
        """Ask for the next page of every promise that is not complete yet."""
        for acceptor, timer in self._page_timers.items():
            if acceptor not in self._complete and not timer.is_under_way(now):
                timer.on_request(now)
                effects.send(acceptor, self.next_prepare(acceptor))
        self.schedule_retry(now, timing, rng)

    def schedule_retry(self, now: float, timing: Timing, rng: random.Random) -> None:
        """Set the time of the next attempt, and back off."""
        self.retransmit_at = now + timing.retransmit_timeout(self.attempts, rng)
        self.attempts += 1

    def request_missing_page(
        self, acceptor: str, last_page: Promise, now: float, effects: Effects
    ) -> None:
        """Ask for the rest of a long promise, which may hold the vote for a chosen value."""
        if acceptor not in self.promised_by:
            timer = self._page_timers[acceptor]
            timer.on_page(sum(value_size(report.value) for report in last_page.reported), now)
            timer.on_request(now)
            effects.send(acceptor, self.next_prepare(acceptor))

    def next_prepare(self, acceptor: str) -> Prepare:
        """Return the prepare that requests the next page from `acceptor`."""
        return Prepare(self.number, self.first, None, self._cursor[acceptor], self.admits)

    def drop_replaced(self, sender: str, promise: Promise, effects: Effects) -> bool:
        """Drop all promises from replaced disks; return whether `promise` itself is from one.

        The old disk may have promised more than the new one was admitted under. Every quorum with
        such a promise has an acceptor that knows of the new disk (new-disk rule 5).
        `send_prepares` then asks again.
        """
        if not (promise.disks or self.disks) or not self._is_ours(promise):
            return False
        known = self.disks
        self.disks = merge_tables(self.disks, promise.disks)
        for acceptor, pages in self._pages.items():
            if pages and self.is_replaced(acceptor, known):
                self._cursor[acceptor] = self.first
                self._pages[acceptor] = []
                self._reports[acceptor] = {}
                self._complete = [other for other in self._complete if other != acceptor]
                effects.emit(PromiseDropped(self.number, acceptor, disk_of(self.disks, acceptor)))
        is_late = self.is_replaced(sender, promise.disks)
        if is_late and not self._pages[sender]:
            effects.emit(PromiseDropped(self.number, sender, disk_of(self.disks, sender)))
        return is_late

    def is_replaced(self, acceptor: str, table: DiskTable) -> bool:
        """Return whether a newer disk of `acceptor` is known than the one in `table`."""
        return disk_of(table, acceptor) < disk_of(self.disks, acceptor)

    def _is_ours(self, promise: Promise) -> bool:
        """Return whether `promise` is for the number and the range of this phase 1."""
        return (
            promise.number == self.number and promise.first == self.first and promise.last is None
        )

    def _is_fresh(self, promise: Promise) -> bool:
        """Return whether `promise` is newer than the disk to be admitted (new-disk rule 4).

        The number does not prove that: a leader with a new disk may repeat a number, and then
        receive promises that were meant for its old disk.
        """
        return all(disk_of(promise.disks, node) >= disk for node, disk in self.admits)

    def on_promise(self, acceptor: str, promise: Promise, message: str) -> bool:
        """Add one page of a promise; return whether it was the expected page.

        A page is ignored if it is a duplicate, out of order, or for another number or range, or if
        it is older than the disk to be admitted. Call `drop_replaced` first.
        """
        expected = self._cursor.get(acceptor)
        ours = self._is_ours(promise) and self._is_fresh(promise)
        if not ours or acceptor in self._complete or promise.cursor != expected:
            return False
        covers = promise.reported[-1].instance if promise.reported else 0
        if not promise.final and (promise.covers_to != covers or covers < promise.cursor):
            return False  # a page that is not the last ends with its last report
        self._pages[acceptor].append(_ReceivedPage(promise.cursor, message))
        for report in promise.reported:
            if report.instance >= promise.cursor:
                self._reports[acceptor][report.instance] = report
        if promise.final:
            self.compacted = max(self.compacted, promise.compacted)
            self._complete.append(acceptor)
            return True
        self.attempts = 0  # progress: reset the backoff
        self._cursor[acceptor] = covers + 1
        return True

    def promises_for(self, instance: int) -> list[PromiseReceived]:
        """Return each complete promise as it applies to `instance`, in arrival order.

        The result is the same for every instance after the last reported vote, which is nearly
        every instance that a primary proposes for. That is why one phase 1 is enough for all of
        them (paper 3). No promise is added or dropped after the first call.
        """
        assert instance >= self.first, f"nobody was asked to promise anything for {instance}"
        if self._default_promises is None:
            assert self.is_complete, "a proposal rests on the promises of a quorum"
            last_pages = [self._pages[acceptor][-1].cursor for acceptor in self._complete]
            last = max([*last_pages, *self._reported_instances()], default=0)
            self._default_promises = _DefaultPromises(last, self._promises_for(last + 1))
        if instance > self._default_promises.after:
            return self._default_promises.promises
        return self._promises_for(instance)

    def _promises_for(self, instance: int) -> list[PromiseReceived]:
        promises = []
        for acceptor in self._complete:
            report = self._reports[acceptor].get(instance)
            promises.append(PromiseReceived(acceptor, report, self._messages(acceptor, instance)))
        return promises

    def _messages(self, acceptor: str, instance: int) -> tuple[str, ...]:
        """Return the message ids of the page that covers `instance` and of the final page."""
        pages = self._pages[acceptor]
        page = pages[bisect_right(pages, instance, key=lambda page: page.cursor) - 1]
        last = pages[-1]
        return (page.message,) if page is last else (page.message, last.message)
