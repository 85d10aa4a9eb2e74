"""Proposal numbers: each has one owner, and is prepared once.

("Paxos Made Simple", 2.5: different proposers choose their numbers from disjoint sets, and each
remembers the highest-numbered proposal that it has tried to issue.)
"""

from collections import defaultdict
from typing import Final

from paxos_engine.checks.base import IntSet, Invariant, InvariantCheck, violated
from paxos_engine.roles.events import (
    BecamePrimary,
    Crashed,
    Entry,
    NewDisk,
    Prepared,
    Proposed,
    Synced,
    Violation,
)
from paxos_engine.roles.values import ProposalNumber

ONE_OWNER: Final = "a number has one owner"
ONE_USE: Final = "a number is prepared once"


class ProposalNumberCheck(InvariantCheck):
    """Checks that leaders use only their own numbers and never reuse one, even after a crash.

    A number whose unsynced record was lost in a power cut was never sent, so it may be reused. A
    new disk may repeat a number that no quorum has heard from the old one.

    Memory: one entry per prepared number, and an `IntSet` of its single-instance prepares.
    """

    watches = (Prepared, Proposed, BecamePrimary, Synced, Crashed, NewDisk)
    rules = (
        Invariant(
            ONE_OWNER,
            '"Paxos Made Simple", 2.5',
            "Leaders choose their numbers from disjoint sets: none uses the number of another.",
        ),
        Invariant(
            ONE_USE,
            '"Paxos Made Simple", 2.5',
            "A leader begins phase 1 with a number that it has not used before with this disk,"
            " crashes or not.",
        ),
    )

    def __init__(self) -> None:
        self._ranges: dict[ProposalNumber, int] = {}  # number -> seq of its prepare for a range
        self._singles: dict[ProposalNumber, IntSet] = defaultdict(IntSet)
        self._unsynced: dict[str, list[ProposalNumber]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Synced:
            self._unsynced.pop(entry.node, None)
        elif type(event) is Proposed or type(event) is BecamePrimary:
            return _check_owner(entry, event.number)
        elif type(event) is Prepared:
            return _check_owner(entry, event.number) or self._check_prepare(entry, event)
        elif type(event) is Crashed and event.kind != "crash":  # a process crash keeps writes
            for number in self._unsynced.pop(entry.node, ()):
                self._ranges.pop(number, None)
        elif type(event) is NewDisk:
            self._ranges = {n: seq for n, seq in self._ranges.items() if n.leader != entry.node}
        return None

    def _check_prepare(self, entry: Entry, event: Prepared) -> Violation | None:
        number = event.number
        if event.to_instance is None:
            first_seq = self._ranges.setdefault(number, entry.seq)
            if first_seq == entry.seq:
                self._unsynced.setdefault(entry.node, []).append(number)
                return None
            return violated(entry, ONE_USE, "prepared twice", first_seq)
        if self._singles[number].add(event.from_instance):
            return None
        return violated(entry, ONE_USE, "instance prepared twice", instance=event.from_instance)


def _check_owner(entry: Entry, number: ProposalNumber) -> Violation | None:
    if entry.node == number.leader:
        return None
    return violated(entry, ONE_OWNER, "foreign number", owner=number.leader)
