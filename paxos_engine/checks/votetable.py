"""An acceptor's latest vote per instance, packed into 64-bit integers.

A packed row takes 48 bytes; a tuple of Python integers takes about five times as much.
"""

import struct
from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import starmap
from typing import Final

from msgspec import Struct

from paxos_engine.roles.values import ProposalNumber


class VoteRow(Struct, frozen=True, gc=False):
    """One vote, as integers.

    Args:
        mark: the mark of its WAL record.
        round: the round of its proposal number.
        rank: the rank of its proposal number.
        digest: the hash of its value.
        seq: the `seq` of its trace entry.
    """

    mark: int
    round: int
    rank: int
    digest: int
    seq: int

    @property
    def number(self) -> ProposalNumber:
        """The proposal number of the vote."""
        return ProposalNumber(self.round, self.rank)


_ROW: Final = struct.Struct(f"{len(VoteRow.__struct_fields__)}q")


class VoteTable:
    """A sorted map from instance to latest vote, stored in two parallel arrays."""

    __slots__ = ("_instances", "_rows")

    def __init__(self) -> None:
        self._instances = array("q")
        self._rows = bytearray()

    def __len__(self) -> int:
        return len(self._instances)

    def __contains__(self, instance: int) -> bool:
        return self._index_of(instance) is not None

    def get(self, instance: int) -> VoteRow | None:
        """Return the vote in `instance`, None where there is none."""
        index = self._index_of(instance)
        return None if index is None else VoteRow(*_ROW.unpack_from(self._rows, index * _ROW.size))

    def put(self, instance: int, vote: VoteRow) -> VoteRow | None:
        """Store a vote, and return the earlier one for `instance` that it replaces, if any."""
        instances = self._instances
        row = _ROW.pack(vote.mark, vote.round, vote.rank, vote.digest, vote.seq)
        if not instances or instance > instances[-1]:  # the common case
            instances.append(instance)
            self._rows += row
            return None
        index = bisect_left(instances, instance)
        previous = self.get(instance)
        if previous is None:
            instances.insert(index, instance)
        self._rows[index * _ROW.size : (index + (previous is not None)) * _ROW.size] = row
        return previous

    def covers(self, first: int, last: int, number: ProposalNumber, max_mark: int) -> bool:
        """Return whether all of `first`..`last` have a vote under `number`, up to `max_mark`."""
        low = self._index_of(first)
        high = self._index_of(last)
        if low is None or high is None or high - low != last - first:
            return False
        rows = self._rows[low * _ROW.size : (high + 1) * _ROW.size]
        for mark, round_, rank, _, _ in _ROW.iter_unpack(rows):
            if mark > max_mark or (round_, rank) != number:
                return False
        return True

    def remove(self, instance: int) -> None:
        """Remove the vote for `instance`; raise KeyError if there is none."""
        index = self._index_of(instance)
        if index is None:
            raise KeyError(instance)
        self._delete_range(index, index + 1)

    def drop(self, up_to: int) -> None:
        """Remove the votes for all instances up to `up_to`."""
        self._delete_range(0, bisect_right(self._instances, up_to))

    def between(self, first: int, last: int | None) -> Iterator[tuple[int, VoteRow]]:
        """Return (instance, vote) pairs for `first`..`last`; None means no upper limit."""
        low = bisect_left(self._instances, first)
        high = len(self._instances) if last is None else bisect_right(self._instances, last)
        rows = _ROW.iter_unpack(self._rows[low * _ROW.size : high * _ROW.size])
        return zip(self._instances[low:high], starmap(VoteRow, rows), strict=True)

    def _delete_range(self, low: int, high: int) -> None:
        del self._instances[low:high]
        del self._rows[low * _ROW.size : high * _ROW.size]

    def _index_of(self, instance: int) -> int | None:
        instances = self._instances
        if not instances or instance > instances[-1]:
            return None  # fast path: most lookups are for new instances
        index = instance - instances[0]  # correct unless there are gaps, which is rare
        if not 0 <= index < len(instances) or instances[index] != instance:
            index = bisect_left(instances, instance)
        return index if instances[index] == instance else None
