"""Detects when a value is chosen by counting durable votes, independently of the learners."""

import threading
from bisect import bisect_left, bisect_right
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable
from typing import Final

from msgspec import Struct

from paxos_engine.roles.events import (
    AcceptedValue,
    Crashed,
    Event,
    Restarted,
    Skipped,
    Synced,
    ValueChosen,
)
from paxos_engine.roles.values import ProposalNumber, Value

type Publish = Callable[..., None]

PROCESS_CRASH: Final = "crash"
"""The crash kind that preserves unsynced writes; every other kind loses them."""

MAX_TRACKED_INSTANCES: Final = 4_096
"""Number of decided instances that stay tracked, to detect a second chosen value."""

MAX_UNDECIDED: Final = 65_536
"""Undecided instances that are remembered. One whose votes were missed is never seen decided."""


class ObservedVote(Struct, frozen=True, gc=False):
    """A vote that has just become durable.

    Args:
        instance: the instance of the vote.
        number: the proposal number.
        voters: all acceptors that have voted for the proposal so far.
        chooses: whether this vote completes a quorum for a value that was not chosen yet.
        conflicts: whether a different value was already chosen for the instance.
    """

    instance: int
    number: ProposalNumber
    voters: set[str]
    chooses: bool
    conflicts: bool


class VoteCounter:
    """Counts votes as they become durable.

    Args:
        quorum: how many acceptors have to accept a proposal.
        max_instances: instances whose votes are remembered once a value is chosen.
    """

    def __init__(self, quorum: int, max_instances: int = MAX_TRACKED_INSTANCES) -> None:
        self._quorum = quorum
        self._max_instances = max_instances
        self._unsynced: defaultdict[str, deque[AcceptedValue]] = defaultdict(deque)
        # Keyed by number and value, because a wrong rule may reuse a number.
        self._votes: OrderedDict[int, dict[tuple[ProposalNumber, Value], set[str]]] = OrderedDict()
        self._chosen: OrderedDict[int, Value] = OrderedDict()  # of the instances in `_votes`
        self._evicted: list[int] = []  # sorted bounds of the half-open ranges that were forgotten

    def copy(self) -> VoteCounter:
        """Return an independent copy."""
        other = VoteCounter(self._quorum, self._max_instances)
        other._unsynced |= {node: deque(written) for node, written in self._unsynced.items()}
        for instance, votes in self._votes.items():
            other._votes[instance] = {proposal: set(voters) for proposal, voters in votes.items()}
        other._chosen = self._chosen.copy()
        other._evicted = self._evicted.copy()
        return other

    def observe(self, node: str, event: Event) -> list[ObservedVote]:
        """Process an acceptor's event, and return the votes that it makes durable."""
        if type(event) is AcceptedValue:
            self._unsynced[node].append(event)
        elif type(event) is Synced:
            written = self._unsynced[node]
            counted = []
            while written and written[0].mark <= event.mark:
                vote = written.popleft()
                if not self.is_forgotten(vote.instance):
                    counted.append(self._count(node, vote.instance, vote.number, vote.value))
            return counted
        elif type(event) is Restarted:
            for report in event.newest:  # votes that predate the trace are not returned
                self._count(node, *report)
        elif type(event) is Crashed and event.kind != PROCESS_CRASH:
            self._unsynced[node].clear()
        elif type(event) is Skipped:  # a missed power cut may have taken these votes back
            self._unsynced.clear()
        return []

    def _count(
        self, node: str, instance: int, number: ProposalNumber, value: Value
    ) -> ObservedVote:
        voters = self._votes.setdefault(instance, {}).setdefault((number, value), set())
        voters.add(node)
        before = self._chosen.get(instance)
        chooses = len(voters) >= self._quorum and before is not value and before != value
        if chooses:
            self._chosen[instance] = value
        if chooses or len(voters) == 1:  # otherwise neither table has grown
            self._evict()
        return ObservedVote(instance, number, voters, chooses, chooses and before is not None)

    def _evict(self) -> None:
        """Drop the oldest decided instances; undecided ones do not hold them back."""
        while len(self._chosen) > self._max_instances:
            self._drop(next(iter(self._chosen)))
        while len(self._votes) > self._max_instances + MAX_UNDECIDED:
            self._drop(next(iter(self._votes)))

    def is_forgotten(self, instance: int) -> bool:
        """Return whether the votes in `instance` are no longer counted."""
        return bisect_right(self._evicted, instance) % 2 == 1

    def _drop(self, instance: int) -> None:
        del self._votes[instance]
        self._chosen.pop(instance, None)
        if self._evicted and self._evicted[-1] == instance:  # the last range grows
            self._evicted[-1] += 1
            return
        if self.is_forgotten(instance):
            return
        for bound in (instance, instance + 1):  # a bound shared by two ranges joins them
            at = bisect_left(self._evicted, bound)
            if self._evicted[at : at + 1] == [bound]:
                del self._evicted[at]
            else:
                self._evicted.insert(at, bound)


class DecisionDetector:
    """Forwards acceptors' events to the trace, adding `ValueChosen` when a quorum completes.

    Args:
        quorum: the phase 2 quorum size.
        publish: the trace's publish function.
    """

    def __init__(self, quorum: int, publish: Publish) -> None:
        self._publish = publish
        self._votes = VoteCounter(quorum)
        self._lock = threading.Lock()  # acceptors may have threads of their own

    def publish(self, node: str, *events: Event) -> None:
        """Publish an acceptor's events, then a `ValueChosen` for each new decision."""
        self._publish(node, *events)
        for event in events:
            if type(event) in _VOTE_EVENTS:
                with self._lock:
                    votes = self._votes.observe(node, event)
                for vote in votes:
                    if vote.chooses and not vote.conflicts:
                        voters = tuple(sorted(vote.voters))
                        self._publish(node, ValueChosen(vote.instance, vote.number, voters))


_VOTE_EVENTS: Final = frozenset({AcceptedValue, Synced, Restarted, Crashed, Skipped})
