"""What the voting rules remember of one acceptor, apart from single instances."""

import math
from bisect import bisect_left, bisect_right
from typing import NamedTuple

from paxos_engine.checks.voting.records import Ballot, Record


class _Step(NamedTuple):
    first: float
    last: float
    promise: Record


class RangePromises:
    """Promises for long ranges of instances. One that a later promise supersedes is dropped.

    So both their first instances and their ballots ascend, and a lookup is a binary search.
    """

    def __init__(self) -> None:
        self._steps: list[_Step] = []

    @property
    def highest(self) -> Record | None:
        """The highest promise for any range."""
        return self._steps[-1].promise if self._steps else None

    def add(self, promise: Record, first: float, last: float) -> None:
        """Add a promise for the instances from `first` to `last`, which may be infinite."""
        steps = self._steps
        after = bisect_right(steps, first, key=lambda step: step.first)
        if after and steps[after - 1].promise.ballot >= promise.ballot:
            return
        start = bisect_left(steps, first, key=lambda step: step.first)
        end = bisect_right(steps, promise.ballot, key=lambda step: step.promise.ballot)
        steps[start:end] = [_Step(first, last, promise)]

    def covering(self, instance: float) -> Record | None:
        """Return the highest promise for `instance`, if there is one."""
        if not self._steps:
            return None
        after = bisect_right(self._steps, instance, key=lambda step: step.first)
        if after and instance <= self._steps[after - 1].last:
            return self._steps[after - 1].promise
        return None

    def drop_above(self, ballot: Ballot) -> None:
        """Drop the promises of higher ballots."""
        while self._steps and self._steps[-1].promise.ballot > ballot:
            self._steps.pop()


class AcceptorPromises:
    """An acceptor's promises for long ranges, and the restarts in which it has lost promises.

    Attributes:
        held: the promises that bind it.
        reached: all that it has ever written, even those that are lost or not yet durable.
    """

    def __init__(self) -> None:
        self.held = RangePromises()
        self.reached = RangePromises()
        self._durable = RangePromises()  # with negated instances, to look up by the last one
        self._restarts: list[Record] = []  # each with the highest promise kept; these ascend too

    def note_durable(self, promise: Record, last: float) -> None:
        """Note a durable promise for a range of any length that ends at `last`."""
        self._durable.add(promise, -last, math.inf)

    def highest_from(self, first: float) -> Record | None:
        """Return its highest durable promise for any instance from `first` on, even a lost one."""
        return self._durable.covering(-first)

    def restart(self, kept: Record) -> None:
        """Note a restart that has lost every promise above the ballot of `kept`."""
        self.held.drop_above(kept.ballot)
        while self._restarts and self._restarts[-1].ballot >= kept.ballot:
            self._restarts.pop()
        self._restarts.append(kept)

    def has_lost(self, promise: Record) -> bool:
        """Return whether a restart after `promise` has lost it."""
        restarts = self._restarts
        if not restarts:
            return False
        later = bisect_right(restarts, promise.position, key=lambda kept: kept.position)
        return later < len(restarts) and restarts[later].ballot < promise.ballot
