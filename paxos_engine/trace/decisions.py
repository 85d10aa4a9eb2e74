"""Says at which vote a value is chosen: counted from what is on disk, whoever hears of it."""

from __future__ import annotations

import threading
from bisect import bisect_left, bisect_right
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable
from typing import Final, NamedTuple, TypeAlias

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

Publish: TypeAlias = Callable[..., None]

KEEPS: Final = "crash"
"""The crash that loses nothing which is written; any other takes what is not durable."""

REMEMBERED: Final = 4_096
"""Instances that are remembered once a value is chosen, so that a second one is noticed."""

MAX_UNDECIDED: Final = 65_536
"""Undecided instances that are remembered. One whose votes were missed is never seen decided."""


class Vote(NamedTuple):
    """A vote that counts from now on.

    Args:
        instance: where.
        number: for which proposal.
        voters: who has voted for it by now.
        chooses: whether they are a quorum by this vote, and the value is not chosen already.
        second: whether another value had been chosen there before.
    """

    instance: int
    number: ProposalNumber
    voters: set[str]
    chooses: bool
    second: bool


class VoteCount:
    """Counts votes as they become durable.

    Args:
        quorum: how many acceptors have to accept a proposal.
        remembered: instances whose votes are remembered once a value is chosen.
    """

    def __init__(self, quorum: int, remembered: int = REMEMBERED) -> None:
        self._quorum, self._remembered = quorum, remembered
        self._written: defaultdict[str, deque[AcceptedValue]] = defaultdict(deque)
        # A wrong rule may use a number twice: votes count for what they were cast for.
        self._votes: OrderedDict[int, dict[tuple[ProposalNumber, Value], set[str]]] = OrderedDict()
        self._chosen: OrderedDict[int, Value] = OrderedDict()  # of the instances in `_votes`
        self._gone: list[int] = []  # sorted bounds of the half-open ranges that were forgotten

    def copy(self) -> VoteCount:
        """Return an independent copy."""
        other = VoteCount(self._quorum, self._remembered)
        other._written |= {node: deque(written) for node, written in self._written.items()}
        for instance, votes in self._votes.items():
            other._votes[instance] = {proposal: {*voters} for proposal, voters in votes.items()}
        other._chosen, other._gone = self._chosen.copy(), self._gone.copy()
        return other

    def observe(self, node: str, event: Event) -> list[Vote]:
        """Take what happened on an acceptor; return the votes that count by it."""
        match event:
            case AcceptedValue():
                self._written[node].append(event)
            case Synced(mark=mark):
                written, counted = self._written[node], []
                while written and written[0].mark <= mark:
                    vote = written.popleft()
                    if not self._is_gone(vote.instance):
                        counted.append(self._count(node, vote.instance, vote.number, vote.value))
                return counted
            case Restarted(newest=newest):
                for report in newest:  # votes of before the trace: nobody is told of them
                    self._count(node, *report)
            case Crashed(kind=kind) if kind != KEEPS:
                self._written[node].clear()
            case Skipped():  # a missed power cut may have taken these votes back
                self._written.clear()
        return []

    def _count(self, node: str, instance: int, number: ProposalNumber, value: Value) -> Vote:
        voters = self._votes.setdefault(instance, {}).setdefault((number, value), set())
        voters.add(node)
        before = self._chosen.get(instance)
        chooses = len(voters) >= self._quorum and before != value
        if chooses:
            self._chosen[instance] = value
        self._forget()
        return Vote(instance, number, voters, chooses, chooses and before is not None)

    def _forget(self) -> None:
        """Drop the oldest decided instances; undecided ones do not hold them back."""
        while len(self._chosen) > self._remembered:
            self._drop(next(iter(self._chosen)))
        while len(self._votes) > self._remembered + MAX_UNDECIDED:
            self._drop(next(iter(self._votes)))

    def _is_gone(self, instance: int) -> bool:
        return bisect_right(self._gone, instance) % 2 == 1

    def _drop(self, instance: int) -> None:
        del self._votes[instance]
        self._chosen.pop(instance, None)
        if self._is_gone(instance):
            return
        for bound in (instance, instance + 1):  # a bound shared by two ranges joins them
            at = bisect_left(self._gone, bound)
            if self._gone[at : at + 1] == [bound]:
                del self._gone[at]
            else:
                self._gone.insert(at, bound)


class Decisions:
    """Stands between acceptors and the trace, and adds a `chosen` where a quorum is complete.

    Args:
        quorum: how many acceptors have to accept a proposal.
        publish: how the trace is told.
    """

    def __init__(self, quorum: int, publish: Publish) -> None:
        self._publish = publish
        self._votes = VoteCount(quorum)
        self._lock = threading.Lock()  # acceptors may have threads of their own

    def publish(self, node: str, *events: Event) -> None:
        """Tell the trace what happened on an acceptor, and what is chosen by it."""
        self._publish(node, *events)
        for event in events:
            if type(event) in _OF_VOTES:
                with self._lock:
                    votes = self._votes.observe(node, event)
                for vote in votes:
                    if vote.chooses and not vote.second:
                        voters = tuple(sorted(vote.voters))
                        self._publish(node, ValueChosen(vote.instance, vote.number, voters))


_OF_VOTES: Final = frozenset({AcceptedValue, Synced, Restarted, Crashed, Skipped})
