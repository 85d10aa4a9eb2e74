"""Acceptors keep their promises: they never promise or accept a lower number afterwards.

("Paxos Made Simple", 2.2, P1a: an acceptor can accept a proposal numbered n iff it has not
responded to a prepare request having a number greater than n.)
"""

from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from typing import Final

from msgspec import Struct

from paxos_engine.checks.acceptor_state import WIPE
from paxos_engine.checks.base import (
    DURABILITY_EVENTS,
    MAX_INTERVAL_LENGTH,
    DurabilityTracker,
    IntSet,
    Invariant,
    InvariantCheck,
    violated,
)
from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.events import (
    AcceptedValue,
    Crashed,
    Dropped,
    Entry,
    Promised,
    Restarted,
    Violation,
)
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.trace.value_text import format_instance_range

NEVER_LESS: Final = "a promise is never taken back"
NOT_BELOW: Final = "nothing is accepted below a promise"


class _Promise(Struct, frozen=True, gc=False):
    """A promise for `first`..`last` (None: open-ended); a vote implies one for its instance."""

    number: ProposalNumber
    first: int
    last: int | None
    seq: int
    is_vote: bool = False


class _HighestPromise(Struct, frozen=True, gc=False):
    """The highest promised number, and the `seq` of the entries that prove it.

    `is_vote` means that a vote has set the number, and no prepare.
    """

    number: ProposalNumber
    evidence: tuple[int, ...]
    is_vote: bool = False


class _NumberRuns:
    """A number for each instance, `ZERO` at first, stored as runs of instances with the same."""

    def __init__(self) -> None:
        self._firsts: list[int] = []  # of each run; it ends where the next one begins
        self._numbers: list[ProposalNumber] = []

    def get(self, instance: int) -> ProposalNumber:
        """Return the number of `instance`."""
        index = bisect_right(self._firsts, instance)
        return self._numbers[index - 1] if index else ZERO

    def put(self, instance: int, number: ProposalNumber) -> None:
        """Set the number of `instance`."""
        runs = {}
        if self.get(instance - 1) != number:
            runs[instance] = number
        if (following := self.get(instance + 1)) != number:
            runs[instance + 1] = following
        low = bisect_left(self._firsts, instance)
        high = bisect_right(self._firsts, instance + 1)
        self._firsts[low:high] = runs.keys()
        self._numbers[low:high] = runs.values()


class _PromiseTable:
    """The promises of one acceptor.

    Open-ended promises are sorted by first instance, with ascending numbers. Single-instance
    promises are stored only where they are higher, as one `IntSet` per number, so a million
    consecutive votes under one number take one run.
    """

    def __init__(self) -> None:
        self._starts: list[int] = []
        self._open_ended: list[_Promise] = []
        self._numbers: list[ProposalNumber] = []  # of the single promises, ascending
        self._singles: dict[ProposalNumber, IntSet] = {}
        self._prepared: dict[ProposalNumber, IntSet] = {}  # the singles that are no votes
        self._highest_single = _NumberRuns()  # a program may use a new number for each instance

    def add(self, promise: _Promise) -> None:
        """Add a promise, unless an equal or higher one covers it."""
        if promise.last is None:
            self._add_open_ended(promise)
            return
        for instance in range(
            promise.first, min(promise.last, promise.first + MAX_INTERVAL_LENGTH) + 1
        ):
            if promise.number > self.highest(instance, instance).number:
                if promise.number not in self._singles:
                    insort(self._numbers, promise.number)
                    self._singles[promise.number] = IntSet()
                self._singles[promise.number].add(instance)
                self._highest_single.put(instance, promise.number)
                if not promise.is_vote:
                    self._prepared.setdefault(promise.number, IntSet()).add(instance)

    def highest(self, first: int, last: int | None, compacted: int = 0) -> _HighestPromise:
        """Return the highest promise for `first` if `last == first`, else from `first` on.

        For a range, single-instance promises up to `compacted` are ignored: those are decided.
        """
        index = bisect_right(self._starts, first) if last == first else len(self._starts)
        best = _HighestPromise(ZERO, ())
        if index:
            covering = self._open_ended[index - 1]
            best = _HighestPromise(covering.number, (covering.seq,))
        candidates = [self._highest_single.get(first)] if last == first else self._numbers
        for number in reversed(candidates):
            if number <= best.number:
                break
            if _overlaps(self._singles[number], first, last, compacted):
                prepared = self._prepared.get(number)
                is_vote = prepared is None or not _overlaps(prepared, first, last, compacted)
                return _HighestPromise(number, (), is_vote)
        return best

    def is_latest_promise(self, number: ProposalNumber, instance: int) -> bool:
        """Return whether `number` is the highest promise, open-ended and covering `instance`.

        This is the fast path for votes under a stable primary, which leave the table unchanged.
        """
        if not self._open_ended or self._open_ended[-1].number != number:
            return False
        return self._starts[-1] <= instance and not (self._numbers and self._numbers[-1] > number)

    def _add_open_ended(self, promise: _Promise) -> None:
        index = bisect_right(self._starts, promise.first)
        if index and self._open_ended[index - 1].number >= promise.number:
            return
        keep = bisect_left(self._starts, promise.first)
        # Higher promises for later instances still bind. Only another program has any here.
        higher = [later for later in self._open_ended[keep:] if later.number > promise.number]
        self._open_ended[keep:] = [promise, *higher]
        self._starts[keep:] = [kept.first for kept in self._open_ended[keep:]]


def _overlaps(instances: IntSet, first: int, last: int | None, compacted: int) -> bool:
    """Return whether `instances` has one of those that `_PromiseTable.highest` is asked about."""
    if last == first:
        return first in instances
    return instances.has_at_least(max(first, compacted + 1))


class PromiseCheck(InvariantCheck):
    """Checks each promise and vote against the acceptor's earlier promises.

    A synced promise is binding across crashes; an unsynced one that a crash loses is not. A disk
    wipe clears all promises; `new_disks.py` checks how the node rejoins.

    Memory: an `IntSet` of instances per acceptor and proposal number.
    """

    watches = (Promised, AcceptedValue, Dropped, *DURABILITY_EVENTS)
    rules = (
        Invariant(
            NEVER_LESS,
            '"Paxos Made Simple", 2.2, phase 1 (b)',
            "An acceptor promises a number only if it has promised no higher one for any of the"
            " instances, crashes or not.",
        ),
        Invariant(
            NOT_BELOW,
            '"Paxos Made Simple", 2.2, P1a',
            "An acceptor accepts a proposal only if it has promised no higher number for that"
            " instance, crashes or not.",
        ),
    )

    def __init__(self) -> None:
        self._current: dict[str, _PromiseTable] = defaultdict(_PromiseTable)
        self._durable: dict[str, _PromiseTable] = defaultdict(_PromiseTable)
        self._compacted: dict[str, int] = {}
        self._written: DurabilityTracker[tuple[str, _Promise]] = DurabilityTracker()

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is AcceptedValue:
            number = event.number
            instance = event.instance
            current = self._current.get(entry.node)
            if current is not None and current.is_latest_promise(number, instance):
                return None
            # Accepting raises the promise of that instance to the number.
            promise = _Promise(number, instance, instance, entry.seq, is_vote=True)
            return self._check_and_add(entry, promise, event.mark, NOT_BELOW)
        if type(event) is Promised:
            promise = _Promise(event.number, event.from_instance, event.to_instance, entry.seq)
            return self._check_and_add(entry, promise, event.mark, NEVER_LESS)
        if type(event) is Dropped:
            self._compacted[entry.node] = event.up_to
            return None
        if type(event) is Crashed and event.kind == WIPE:
            self._current.pop(entry.node, None)
            self._durable.pop(entry.node, None)
        for node, promise in self._written.observe(entry):
            self._durable[node].add(promise)
        if self._written.lost_writes or type(event) is Restarted:
            self._current[entry.node] = clone(self._durable.get(entry.node, _PromiseTable()))
        return None

    def _check_and_add(
        self, entry: Entry, promise: _Promise, mark: int, rule: str
    ) -> Violation | None:
        node = entry.node
        current = self._current[entry.node]
        before = current.highest(promise.first, promise.last, self._compacted.get(node, 0))
        current.add(promise)
        if self._written.add(node, mark, (node, promise)):
            self._durable[node].add(promise)
        if promise.number >= before.number:
            return None
        instances = format_instance_range(promise.first, promise.last)
        fields = {"instances": instances, "highest": before.number}
        if before.is_vote:
            kind = "accepted below vote" if promise.is_vote else "promised below vote"
        else:
            kind = "accepted lower" if promise.is_vote else "promised lower"
        return violated(entry, rule, kind, *before.evidence, **fields)
