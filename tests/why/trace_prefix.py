"""Naive queries on a prefix of a trace, answered by scanning its events.

This module is independent of `paxos_engine.why` and of the views that it uses.
"""

import re
from collections import defaultdict
from collections.abc import Sequence
from functools import cache
from typing import Any, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import Command, ProposalNumber, Value

DOWN = (ev.Failed, ev.Paused, ev.Crashed)
UP = (ev.Recovered, ev.Resumed, ev.Restarted)


def result_for_program(entries, client, sequence, stored):
    """Return the result that a program got, where the trace has the store's "ok"."""
    if stored != "ok" or getattr(entries[0].event, "has_own_machine", None) is not False:
        return stored
    for entry in entries:
        command = getattr(entry.event, "command", None)
        if type(command) is Command and (command.client, command.sequence) == (client, sequence):
            is_command = re.match("(set|get|del|incr|cas):? ", str(command.value))
            return stored if is_command else "ordered"
    return stored


class Choice(NamedTuple):
    """A value that a quorum had on disk, since `t`."""

    number: ProposalNumber
    value: Value
    t: float


class TracePrefix:
    """The entries of a run up to one moment.

    Args:
        entries: the entries so far.
        end: the complete run, for claims that must hold for ever; None to use this prefix.
        is_whole: whether the explanation had all entries, and not only the latest.
        now: the current time, if later than the last entry.
    """

    def __init__(
        self,
        entries: Sequence[ev.Entry],
        end: TracePrefix | None = None,
        is_whole: bool = True,
        now: float = 0.0,
    ) -> None:
        self.entries = entries
        self.end = end or self
        self.is_whole = is_whole
        self.last = entries[-1].seq
        self.now = max(now, entries[-1].t)
        self._by_kind: defaultdict[type[ev.Event], list[ev.Entry]] = defaultdict(list)
        self._disks: defaultdict[str, list[ev.Entry]] = defaultdict(list)
        for entry in entries:
            self._by_kind[type(entry.event)].append(entry)
            if isinstance(entry.event, ev.Synced | ev.Restarted | ev.Crashed):
                self._disks[entry.node].append(entry)
        self.chosen = cache(self._chosen)

    @property
    def header(self) -> ev.Header:
        """The trace's header."""
        ((_, header),) = self.all(ev.Header)
        return header

    @property
    def faults(self) -> dict[str, Any]:
        """The current fault plan of the network and the disks."""
        changed = self.all(ev.FaultsChanged)
        return changed[-1][1].plan if changed else self.header.faults

    def all[E: ev.Event](self, kind: type[E]) -> list[tuple[ev.Entry, E]]:
        """Return all events of type `kind`."""
        return [(entry, e) for entry in self._by_kind[kind] if isinstance(e := entry.event, kind)]

    def about[E: ev.Event](self, kind: type[E], instance: int) -> list[tuple[ev.Entry, E]]:
        """Return all events of type `kind` for `instance`."""
        return [found for found in self.all(kind) if getattr(found[1], "instance", 0) == instance]

    def on_disk(self, written: ev.Entry) -> ev.Entry | None:
        """Return the entry that made a promise or vote durable, or None."""
        mark = getattr(written.event, "mark", 0)
        lost = False
        for entry in self._disks[written.node]:
            if entry.seq < written.seq:
                continue
            match entry.event:
                case ev.Synced(mark=synced) if synced >= mark and not lost:
                    return entry
                case ev.Restarted(mark=kept):
                    return entry if kept >= mark else None
                case ev.Crashed(kind=kind) if kind != "crash":
                    lost = True
        return None

    def votes(self, instance: int, number: ProposalNumber, value: Value) -> dict[str, ev.Entry]:
        """Return the acceptors with a durable vote for a proposal, and since which entry."""
        found: dict[str, ev.Entry] = {}
        for entry, vote in self.about(ev.AcceptedValue, instance):
            if (vote.number, vote.value) == (number, value) and entry.node not in found:
                since = self.on_disk(entry)
                if since is not None:
                    found[entry.node] = since
        return found

    def _chosen(self, instance: int) -> list[Choice]:
        """Return every proposal for an instance that a quorum had on disk, the first one first."""
        needed = self.header.quorum[1]
        votes = {(vote.number, vote.value) for _, vote in self.about(ev.AcceptedValue, instance)}
        found = []
        for number, value in votes:
            since = sorted(self.votes(instance, number, value).values(), key=lambda e: e.seq)
            if len(since) >= needed:
                found.append((since[needed - 1].seq, Choice(number, value, since[needed - 1].t)))
        found.sort(key=lambda vote: (vote[0], vote[1].number))  # one sync may choose by two
        return [choice for _, choice in found]

    def values(self, instance: int) -> list[Value]:
        """Return the values that were chosen for an instance: one, or the rules are broken."""
        found: list[Value] = []
        for choice in self.chosen(instance):
            if choice.value not in found:
                found.append(choice.value)
        return found

    def proposed(
        self, instance: int, number: ProposalNumber, value: Value | None = None
    ) -> ev.Entry | None:
        """Return the entry of a proposal, or None if it was never made."""
        for entry, event in self.about(ev.Proposed, instance):
            if event.number == number and value in (None, event.value):
                return entry
        return None

    def promised(
        self, acceptor: str, number: ProposalNumber, instance: int
    ) -> tuple[bool, AcceptedReport | None]:
        """Return whether an acceptor promised a number to its leader, and what it reported."""
        proposal = self.proposed(instance, number)
        for entry, event in reversed(self.all(ev.Promised)):
            is_its = entry.node == acceptor and event.number == number
            last = event.to_instance
            covers = event.from_instance <= instance and (last is None or instance <= last)
            if is_its and covers and (proposal is None or entry.seq < proposal.seq):
                reports = [report for report in event.reported if report.instance == instance]
                return True, reports[0] if reports else None
        return False, None

    def delivered_promises(self, number: ProposalNumber) -> list[tuple[ev.Entry, str, Promise]]:
        """Return (delivery, acceptor, last page) of the promises for `number`, in order."""
        pages = {
            sent.message: sent.body
            for _, sent in self.all(ev.Sent)
            if isinstance(sent.body, Promise) and sent.body.number == number and sent.body.final
        }
        arrived = [(e, event) for e, event in self.all(ev.Delivered) if event.message in pages]
        return [(entry, event.from_, pages[event.message]) for entry, event in arrived]

    def heard_before(self, entry: ev.Entry, proposed: ev.Proposed) -> set[str]:
        """Return the acceptors that a proposal cites, filled up to a quorum with others heard."""
        names = {message.split(".")[0] for message in proposed.promises}
        if len(names) >= self.header.quorum[0]:
            return names
        for delivery, acceptor, page in self.delivered_promises(proposed.number):
            covers = page.first <= proposed.instance <= (page.last or proposed.instance)
            if covers and delivery.seq < entry.seq and len(names) < self.header.quorum[0]:
                names.add(acceptor)
        return names

    def highest_number(
        self, acceptor: str, instance: int, before: int | None = None
    ) -> ProposalNumber:
        """Return the highest number that an acceptor had promised, or accepted, for an instance."""
        numbers = [ProposalNumber(0, 0)]
        for entry, event in self.all(ev.Promised):
            last = event.to_instance
            if event.from_instance <= instance and (last is None or instance <= last):
                numbers += self._binding(entry, event.number, acceptor, before)
        for entry, vote in self.about(ev.AcceptedValue, instance):
            numbers += self._binding(entry, vote.number, acceptor, before)
        return max(numbers)

    def _binding(
        self, entry: ev.Entry, number: ProposalNumber, acceptor: str, before: int | None
    ) -> list[ProposalNumber]:
        if entry.node != acceptor or (before is not None and entry.seq >= before):
            return []
        disks = [e.seq for e, _ in self.all(ev.NewDisk) if e.node == acceptor]
        if any(entry.seq < made and (before is None or made < before) for made in disks):
            return []
        return [number] if self.on_disk(entry) or not self._lost(entry) else []

    def _lost(self, written: ev.Entry) -> bool:
        """Return whether a crash lost the write `written`."""
        crashes = [e for e, event in self.all(ev.Crashed) if event.kind != "crash"]
        return any(e.node == written.node and e.seq > written.seq for e in crashes)

    def is_up(self, node: str) -> bool:
        """Return whether `node` is up, according to its last fault or recovery."""
        done = [
            entry for kind in (*DOWN, *UP) for entry in self._by_kind[kind] if entry.node == node
        ]
        last = max(done, key=lambda entry: entry.seq, default=None)
        return last is None or isinstance(last.event, UP)

    def is_joining(self, node: str) -> bool:
        """Return whether `node` has a new disk whose admission is missing, or was lost."""
        made = [entry.seq for entry, _ in self.all(ev.NewDisk) if entry.node == node]
        admitted = [e for e, _ in self.all(ev.Admitted) if e.node == node and e.seq > max(made)]
        if not admitted:
            return bool(made)
        restarts = [e for e, _ in self.all(ev.Restarted) if e.node == node]
        return restarts[-1].seq > admitted[-1].seq and self.on_disk(admitted[-1]) is None

    def knows(self, leader: str, instance: int, value: Value) -> bool:
        """Return whether `leader` has learned `value`, or has a state that includes it."""
        learned = self.about(ev.Learned, instance)
        if any(entry.node == leader and event.value == value for entry, event in learned):
            return True
        reached = [(e, event.applied) for e, event in self.all(ev.SnapshotMade)]
        reached += [(e, event.applied) for e, event in self.all(ev.Restarted)]
        return any(entry.node == leader and up_to >= instance for entry, up_to in reached)
