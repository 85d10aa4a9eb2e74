"""Tracks leaders' phase 1 attempts and their outcomes, which are rare and kept for long."""

from __future__ import annotations

from collections import OrderedDict
from dataclasses import dataclass, field, replace
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber

MAX_TAKEOVERS: Final = 64
"""Number of takeovers to keep; those that have ended are evicted first."""

MAX_PROMISES: Final = 200
"""Promise entries kept per takeover; a long promise comes in several pages."""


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
    """

    number: ProposalNumber
    prepared: ev.Entry
    suspected: ev.Entry | None = None
    promises: list[ev.Entry] = field(default_factory=list)
    became_primary: ev.Entry | None = None
    ended: ev.Entry | None = None
    earlier_use: ev.Entry | None = None


class Takeovers:
    """The most recent takeovers, by proposal number."""

    def __init__(self) -> None:
        self.by_number: OrderedDict[ProposalNumber, Takeover] = OrderedDict()
        self._suspected: dict[str, ev.Entry] = {}

    def copy(self) -> Takeovers:
        """Return an independent copy."""
        clone = Takeovers()
        clone._suspected = {**self._suspected}
        for number, takeover in self.by_number.items():
            clone.by_number[number] = replace(takeover, promises=[*takeover.promises])
        return clone

    def observe(self, entry: ev.Entry) -> None:
        """Update the takeovers from a leadership or promise event."""
        match entry.event:
            case ev.Suspected():
                self._suspected[entry.node] = entry
            case ev.Prepared(number, _, None):
                self._begin(entry, number)
            case ev.Promised(number, _, None):
                takeover = self.by_number.get(number)
                if takeover is not None and len(takeover.promises) < MAX_PROMISES:
                    takeover.promises.append(entry)
            case ev.BecamePrimary(number):
                if number in self.by_number:
                    self.by_number[number].became_primary = entry
            case ev.Yielded() | ev.Crashed():
                for takeover in self.by_number.values():
                    if takeover.prepared.node == entry.node and takeover.ended is None:
                        takeover.ended = entry

    def _begin(self, entry: ev.Entry, number: ProposalNumber) -> None:
        for earlier in self.by_number.values():
            if earlier.prepared.node == entry.node and earlier.ended is None:
                earlier.ended = entry
        begun = Takeover(number, entry, self._suspected.pop(entry.node, None))
        same = self.by_number.pop(number, None)
        if same is not None:
            begun.earlier_use, begun.promises = same.earlier_use or same.prepared, same.promises
        self.by_number[number] = begun
        while len(self.by_number) > MAX_TAKEOVERS:
            ended_number = next(
                (n for n, takeover in self.by_number.items() if takeover.ended), None
            )
            del self.by_number[
                ended_number if ended_number is not None else next(iter(self.by_number))
            ]
