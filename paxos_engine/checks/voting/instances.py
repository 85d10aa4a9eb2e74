"""What the voting rules remember of each instance.

Memory: `MAX_UNPACKED` instances as objects, and about 250 bytes for each older one that the
acceptors have not compacted. Packing loses nothing, because files that were joined with `cat` come
back to every instance once for each node.
"""

from collections import OrderedDict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import chain
from typing import Final

from msgspec import Struct, msgpack

from paxos_engine.checks.voting.records import NO_BALLOT, Ballot, Record

MAX_UNPACKED: Final = 2_000

MAX_PACKED_BALLOTS: Final = 32
"""An instance with more stays unpacked, so that no line costs time in proportion to its size."""


class Tally(Struct, array_like=True, gc=False):
    """The first proposal or vote under a ballot, and the position of each acceptor's vote."""

    first: Record
    votes: dict[str, int] = {}


class InstanceState(Struct, array_like=True, gc=False):
    """The promises, votes and decisions of one instance.

    Attributes:
        promises: each acceptor's highest promise for this instance alone.
        reached: the highest ballot that each acceptor has voted under, or has begun to promise.
            Unlike `promises`, it includes what is lost or not yet durable.
        highest: the highest ballot in `tallies`.
        highest_rival: the highest one with another value than that of `highest`.
        chosen: the lowest ballot with a quorum of votes.
        choosable: a heap of the ballots that have votes, and no rival above them so far.
        decision: the first decision.
        deciders: the nodes that have decided. In an unknown order, those that agree with the first.
        other_decisions: in an unknown order, the decisions that differ from the first, by value.
        other_tallies: in an unknown order, the votes that differ from the first of their ballot.
    """

    promises: dict[str, Record] = {}
    reached: dict[str, Ballot] = {}
    tallies: dict[Ballot, Tally] = {}
    highest: Ballot = NO_BALLOT
    highest_rival: Ballot = NO_BALLOT
    chosen: Ballot = NO_BALLOT
    choosable: list[Ballot] = []
    decision: Record | None = None
    deciders: set[str] = set()
    other_decisions: dict[int, Tally] = {}
    other_tallies: dict[tuple[Ballot, int], Tally] = {}

    def add_ballot(self, first: Record) -> Tally:
        """Begin the tally of a new ballot, and return it."""
        is_rival = bool(self.highest) and self.tallies[self.highest].first.value != first.value
        if is_rival:
            self.highest_rival = max(self.highest_rival, min(self.highest, first.ballot))
        self.highest = max(self.highest, first.ballot)
        self.tallies[first.ballot] = Tally(first)
        return self.tallies[first.ballot]

    def rival_above(self, low: Record) -> Record | None:
        """Return a proposal or vote with a higher ballot than `low` and another value, if any."""
        for ballot in (self.highest, self.highest_rival):
            if ballot > low.ballot and self.tallies[ballot].first.value != low.value:
                return self.tallies[ballot].first
        return None

    def highest_vote(self, node: str) -> Record | None:
        """Return the vote of `node` under the highest ballot that it has reached, if it has one."""
        tally = self.tallies.get(self.reached.get(node, NO_BALLOT))
        if tally is None or node not in tally.votes:
            return None
        return Record(node, tally.votes[node], tally.first.ballot, tally.first.value)

    def deciders_of(self, value: int) -> Iterable[str]:
        """Return the nodes that have decided `value`, if the order is unknown."""
        if self.decision and self.decision.value == value:
            return self.deciders
        return self.other_decisions[value].votes if value in self.other_decisions else ()

    def decision_against(self, value: int) -> Record | None:
        """Return a decision for another value than `value`, if there is one."""
        others = (tally.first for tally in self.other_decisions.values())
        return next((it for it in chain([self.decision], others) if it and it.value != value), None)

    def votes_for(self, value: int) -> dict[str, int]:
        """Return the position of one vote for `value` by each acceptor, under any ballot."""
        tallies = (tally for tally in self.tallies.values() if tally.first.value == value)
        return {node: position for tally in tallies for node, position in tally.votes.items()}


_DECODER: Final = msgpack.Decoder(InstanceState)


class Instances:
    """The state of each instance. A state may be changed only until the next `open`."""

    def __init__(self) -> None:
        self._recent: OrderedDict[int, InstanceState] = OrderedDict()
        self._older: dict[int, bytes | InstanceState] = {}
        self._forgotten_up_to: int | None = None

    def open(self, instance: int) -> InstanceState | None:
        """Return the state of `instance`, which is empty at first; None if it is forgotten."""
        state = self._recent.get(instance)
        if state is not None or self._is_forgotten(instance):
            return state
        older = self._older.pop(instance, None)
        state = InstanceState() if older is None else _unpacked(older)
        self._recent[instance] = state
        if len(self._recent) > MAX_UNPACKED:
            self._pack(*self._recent.popitem(last=False))
        return state

    def __iter__(self) -> Iterator[tuple[int, InstanceState]]:
        """Yield each instance that is not forgotten, in order, with a state that is only read."""
        for instance in sorted([*self._older, *self._recent]):
            yield instance, _unpacked(self._recent.get(instance) or self._older[instance])

    def forget_up_to(self, last: int) -> None:
        """Forget the instances up to `last`, as soon as they are no longer recent."""
        if self._is_forgotten(last):
            return
        self._forgotten_up_to = last
        self._older = {instance: kept for instance, kept in self._older.items() if instance > last}

    def _is_forgotten(self, instance: int) -> bool:
        return self._forgotten_up_to is not None and instance <= self._forgotten_up_to

    def _pack(self, instance: int, state: InstanceState) -> None:
        if self._is_forgotten(instance):
            return
        self._older[instance] = state
        tallies = len(state.tallies) + len(state.other_tallies) + len(state.other_decisions)
        if tallies <= MAX_PACKED_BALLOTS:
            with suppress(OverflowError, UnicodeEncodeError):  # a huge ballot, or an odd name
                self._older[instance] = msgpack.encode(state)


def _unpacked(kept: bytes | InstanceState) -> InstanceState:
    return _DECODER.decode(kept) if isinstance(kept, bytes) else kept
