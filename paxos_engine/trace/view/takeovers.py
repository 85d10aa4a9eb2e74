"""Tracks leaders' phase 1 attempts and their outcomes, which are rare and kept for long."""

from collections import OrderedDict
from dataclasses import dataclass, field, replace
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Admit, Message, Prepare, TakeSnapshot
from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.view.incidents.claim_deeds import ClaimDeeds
from paxos_engine.trace.view.incidents.deeds import DEEDS, Deed

MAX_TAKEOVERS: Final = 64
"""Number of takeovers to keep; those that have ended are evicted first."""

MAX_PROMISES: Final = 200
"""Promise entries kept per takeover; a long promise comes in several pages."""

OLD_AFTER_EVENTS: Final = 300_000
"""By then the view has evicted what a former primary proposed, unless the cluster is idle."""

MAX_OLD_REPORTS: Final = 500
"""The votes that a leader's old takeovers may report. More would weigh on every checkpoint."""


@dataclass(slots=True)
class Takeover:
    """A leader's attempt to become primary: phase 1 for an open-ended range of instances.

    Args:
        number: the proposal number.
        prepared: the entry that started the attempt.
        suspected: the leader's preceding `Suspected` entry, if any.
        promises: the acceptors' `Promised` entries.
        became_primary: the `BecamePrimary` entry, if the attempt succeeded.
        ended: the entry that ended the attempt or the leadership.
        earlier_use: an earlier `Prepared` entry with the same number. Reuse breaks a rule,
            because promises for one attempt count for the other.
        dropped: the leader's `PromiseDropped` entries; those promises are not in `promises`.
        admits: the new disk that the prepare names, if the trace shows it.
        least_floor: the highest floor that its `admit` or a later `take-snapshot` has named.
        deed: what a user or a script has done to bring it about, if anything.
    """

    number: ProposalNumber
    prepared: ev.Entry
    suspected: ev.Entry | None = None
    promises: list[ev.Entry] = field(default_factory=list)
    became_primary: ev.Entry | None = None
    ended: ev.Entry | None = None
    earlier_use: ev.Entry | None = None
    dropped: tuple[ev.Entry, ...] = ()
    admits: DiskTable = ()
    least_floor: int | None = None
    deed: Deed | None = None

    def may_be_for(self, node: str) -> bool:
        """Return whether the trace does not show this phase 1 to be for another node's disk."""
        return all(name == node for name, _ in self.admits)

    @property
    def admits_a_disk(self) -> bool:
        """Whether a primary runs this phase 1 for a new disk."""
        return getattr(self.prepared.event, "reason", "") == "rejoin"

    def has_lost_lead_before(self, seq: int) -> bool:
        """Return whether it ended before entry `seq`, and not just by another phase 1."""
        end = self.ended
        return end is not None and end.seq < seq and not isinstance(end.event, ev.Prepared)

    def count_reports(self) -> int:
        """Return how many votes its promises report."""
        events = (entry.event for entry in self.promises)
        return sum(len(event.reported) for event in events if isinstance(event, ev.Promised))


class Takeovers:
    """The most recent takeovers, by proposal number."""

    def __init__(self) -> None:
        self.by_number: OrderedDict[ProposalNumber, Takeover] = OrderedDict()
        self.claim_deeds = ClaimDeeds()
        self._suspected: dict[str, tuple[ev.Entry, Deed | None]] = {}
        self._new_disks: dict[str, int] = {}  # node -> `seq` of its latest new disk
        self._admitted: tuple[str, ProposalNumber] | None = None  # its `Promised` comes next

    def copy(self) -> Takeovers:
        """Return an independent copy."""
        clone = Takeovers()
        clone.claim_deeds = self.claim_deeds.copy()
        clone._suspected = dict(self._suspected)
        clone._new_disks = dict(self._new_disks)
        clone._admitted = self._admitted
        for number, takeover in self.by_number.items():
            clone.by_number[number] = replace(takeover, promises=list(takeover.promises))
        return clone

    def observe(self, entry: ev.Entry) -> None:
        """Update the takeovers from a leadership or promise event."""
        match entry.event:
            case ev.Suspected() as event:
                self._suspected[entry.node] = (entry, self.claim_deeds.behind(entry, event))
            case ev.Prepared(number, _, None):
                self._begin(entry, number)
            case ev.NewDisk():
                self._new_disks[entry.node] = entry.seq
            case ev.Admitted(number=number):
                self._admitted = (entry.node, number)
            case ev.PromiseDropped(number, acceptor) if number in self.by_number:
                self._drop(self.by_number[number], entry, acceptor)
            case ev.Promised(number) if self._admitted == (entry.node, number):
                self._admitted = None  # part of the admission, and no answer to a prepare
            case ev.Promised(number, _, None):
                takeover = self.by_number.get(number)
                if takeover is not None and len(takeover.promises) < MAX_PROMISES:
                    takeover.promises.append(entry)
            case ev.BecamePrimary(number) if number in self.by_number:
                self.by_number[number].became_primary = entry
            case ev.Yielded() | ev.Crashed():
                self._end(entry)

    def deed_behind(self, suspected: ev.Entry) -> Deed | None:
        """Return the deed that explains a `Suspected` entry, as far as that is still known."""
        kept = ((takeover.suspected, takeover.deed) for takeover in self.by_number.values())
        for entry, deed in (*self._suspected.values(), *kept):
            if entry is not None and entry.seq == suspected.seq:
                return deed
        return DEEDS.get((ev.Suspected, getattr(suspected.event, "reason", "")))

    def observe_message(self, sender: str, body: Message) -> None:
        """Note what only messages show: the disk of a phase 1, and its floor."""
        match body:
            case Prepare(number, disks=disks) if disks and number in self.by_number:
                self.by_number[number].admits = disks
            case Admit(number, floor) if number in self.by_number:
                self.by_number[number].least_floor = floor
            case TakeSnapshot(up_to):
                self._note_floor(sender, up_to)

    def evict_old_reports(self, leader: str, seq: int) -> None:
        """Evict the takeovers of a leader that are old at entry `seq`, if they report many votes.

        All up to a loss of the lead go together, since a later one alone would not tell who led.
        """
        old = [it for it in self.by_number.values() if it.prepared.node == leader]
        while old and not old[-1].has_lost_lead_before(seq - OLD_AFTER_EVENTS):
            old.pop()
        if sum(takeover.count_reports() for takeover in old) > MAX_OLD_REPORTS:
            for takeover in old:
                del self.by_number[takeover.number]

    def _note_floor(self, leader: str, floor: int) -> None:
        """Note the floor of an admission, which no later one of the same primary is below."""
        own = (
            takeover
            for takeover in reversed(self.by_number.values())
            if takeover.prepared.node == leader
        )
        last = next((takeover for takeover in own if takeover.admits_a_disk), None)
        if last is not None and last.promises:
            last.least_floor = max(floor, last.least_floor or 0)

    def _drop(self, takeover: Takeover, entry: ev.Entry, acceptor: str) -> None:
        made = self._new_disks.get(acceptor, entry.seq)
        takeover.promises = [p for p in takeover.promises if p.node != acceptor or p.seq > made]
        takeover.dropped = (*takeover.dropped, entry)[:MAX_PROMISES]

    def _end(self, entry: ev.Entry) -> None:
        for takeover in self.by_number.values():
            if takeover.prepared.node == entry.node and takeover.ended is None:
                takeover.ended = entry

    def _begin(self, entry: ev.Entry, number: ProposalNumber) -> None:
        self._end(entry)
        suspected, deed = self._suspected.pop(entry.node, (None, None))
        begun = Takeover(number, entry, suspected, deed=deed)
        same = self.by_number.pop(number, None)
        if same is not None:
            begun.promises = same.promises
            if same.prepared.seq > self._new_disks.get(entry.node, -1):  # a new disk may repeat it
                begun.earlier_use = same.earlier_use or same.prepared
        self.by_number[number] = begun
        while len(self.by_number) > MAX_TAKEOVERS:
            ended_number = next(
                (n for n, takeover in self.by_number.items() if takeover.ended), None
            )
            del self.by_number[
                ended_number if ended_number is not None else next(iter(self.by_number))
            ]
