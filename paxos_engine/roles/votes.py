"""An acceptor's votes, in parallel lists: a million objects would stall the garbage collector."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator

from paxos_engine.roles.values import ProposalNumber, Value

type Vote = tuple[ProposalNumber, Value]
"""The proposal number and value last accepted for an instance."""


class Votes:
    """The latest vote for each instance, sorted by instance.

    Earlier votes can go: the last one has the highest number, and a promise reports no other
    ("Paxos Made Simple", 2.2).
    """

    __slots__ = ("_numbers", "_values", "instances")

    def __init__(self) -> None:
        self.instances: list[int] = []
        self._numbers: list[ProposalNumber] = []
        self._values: list[Value] = []

    @property
    def last(self) -> int:
        """The highest instance with a vote, 0 if there is none."""
        return self.instances[-1] if self.instances else 0

    def cast(self, instance: int, number: ProposalNumber, value: Value) -> None:
        """Store a vote, replacing any earlier vote for the same instance."""
        if not self.instances or instance > self.instances[-1]:  # the common case
            self.instances.append(instance)
            self._numbers.append(number)
            self._values.append(value)
            return
        index = bisect_left(self.instances, instance)
        if self.instances[index] == instance:
            self._numbers[index] = number
            self._values[index] = value
        else:
            self.instances.insert(index, instance)
            self._numbers.insert(index, number)
            self._values.insert(index, value)

    def get(self, instance: int) -> Vote | None:
        """Return the vote for `instance`, None where there is none."""
        if not self.instances or instance > self.instances[-1]:
            return None  # the common case: a new instance
        index = bisect_left(self.instances, instance)
        if self.instances[index] != instance:
            return None
        return self._numbers[index], self._values[index]

    def numbers(self, first: int) -> Iterator[tuple[int, ProposalNumber]]:
        """Yield the instances from `first` on, each with the number of its vote."""
        for index in range(bisect_left(self.instances, first), len(self.instances)):
            yield self.instances[index], self._numbers[index]

    def drop(self, up_to: int) -> None:
        """Forget every vote up to `up_to`."""
        count = bisect_right(self.instances, up_to)
        for column in (self.instances, self._numbers, self._values):
            del column[:count]
        assert len(self.instances) == len(self._numbers) == len(self._values)
