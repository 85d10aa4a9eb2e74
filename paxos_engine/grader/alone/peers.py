"""Everything that correct peers could send to one node."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cache
from typing import Final, TypeAlias

from paxos_engine.grader.alone.rules import History, RuleChecker
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import (
    ACCEPTOR,
    CRASH,
    RANKS,
    TIMEOUT,
    VALUES,
    Message,
    acceptor_names,
)
from paxos_engine.grader.story import FaultModel, Move, rank_of

Request: TypeAlias = tuple[str, Message]
"""A prepare or an accept, after its sender."""

SPARE_TIMEOUTS: Final = 5
"""The timeouts after the lost ones from which the numbers of rivals are taken."""


@dataclass(frozen=True, slots=True)
class NodeBounds:
    """The limits of the search of one node.

    Args:
        node: its name.
        numbers: how many proposal numbers an acceptor gets, or a proposer may use.
        acceptors: the number of acceptors.
        rivals: how many proposals of other proposers a promise may report.
        lost: the timeouts at the start whose messages are all lost, which raise the numbers.
        votes: whether a proposer gets answers to its accepts.
    """

    node: str
    numbers: int
    acceptors: int = 3
    rivals: int = 0
    lost: int = 0
    votes: bool = True

    @property
    def is_acceptor(self) -> bool:
        """Whether the node is an acceptor."""
        return rank_of(self.node) == ACCEPTOR


class Peers:
    """The rest of a cluster around one node.

    Answers are those of the user's own acceptor, so they have the forms that the proposer expects.

    Attributes:
        prefix: the lost timeouts.
        start: the node's state after them.
        attempts: the numbers of the other proposers in ascending order, each with its owner.
        causes: for each answer that was offered, the requests after which an acceptor sends it.
    """

    def __init__(
        self, program: Program, rules: RuleChecker, bounds: NodeBounds, model: FaultModel
    ) -> None:
        self.program, self.rules, self.bounds, self.model = program, rules, bounds, model
        node, rank = bounds.node, rank_of(bounds.node)
        self.prefix = [Move(node, "", TIMEOUT)] * (0 if bounds.is_acceptor else bounds.lost)
        self.start = program.start(rank, bounds.acceptors).after
        for move in self.prefix:
            self.start = program.step(self.start, move.input).after
        self.attempts = [
            (number, f"L{other}")
            for other in RANKS
            if other != rank
            for number, timeouts in rules.numbers(other, bounds.lost + SPARE_TIMEOUTS).items()
            if timeouts >= bounds.lost
        ]
        self.attempts.sort(key=lambda attempt: rules.order(attempt[0]))
        self.causes: dict[Message, tuple[Request, ...]] = {}
        self._own = [Move(node, "", CRASH)] if model.crashes else []
        self._own += self._requests() if bounds.is_acceptor else [Move(node, "", TIMEOUT)]
        self._from_clients = [Move(node, "", each) for each in program.requests(max(1, rank))]
        self._answers = cache(self._answers_to)
        self._answers_of = cache(self._consistent_answers)

    def moves(self, history: History) -> list[Move]:
        """Return all that may happen next to a node with this history."""
        moves = list(self._own)
        if self.bounds.is_acceptor:
            return moves
        has_proposed = any(message[0] == "accept" for message in history.sent)
        moves += self._from_clients if has_proposed else self._from_clients[:1]
        for name in acceptor_names(self.bounds.acceptors):
            said = frozenset(move.message for move in history.heard if move.sender == name)
            moves += self._answers_of(name, history.sent, said)
        return moves

    def _requests(self) -> list[Move]:
        """Return the requests of two proposers, each of which proposes its own value."""
        owners = {number: owner for number, owner in self.attempts if owner != "L3"}
        return [
            Move(self.bounds.node, owner, request)
            for number, owner in list(owners.items())[: self.bounds.numbers]
            for request in (("prepare", number), ("accept", number, VALUES[rank_of(owner) - 1]))
        ]

    def _consistent_answers(
        self, name: str, sent: frozenset[Message], said: frozenset[Message]
    ) -> list[Move]:
        """Return the answers of one acceptor that agree with what it has said already."""
        return [
            Move(self.bounds.node, name, answer)
            for answer in self._answers(sent)
            if (self.model.duplicates or answer not in said)
            and not any(self._denies(answer, each) or self._denies(each, answer) for each in said)
        ]

    def _denies(self, promise: Message, other: Message) -> bool:
        """Return whether a promise hides the vote that another answer casts or reports."""
        has_vote = other[0] != "nack" and other[-1] is not None
        return promise[0] == "promise" and has_vote and self.rules.hides(promise, other[-2])

    def _answers_to(self, sent: frozenset[Message]) -> list[Message]:
        """Return what an acceptor answers to these requests, after each of the pasts that count."""
        node, is_below = self.bounds.node, self.rules.is_below
        proposals = [(node, message) for message in sorted(sent) if message[0] == "accept"]
        for number, owner in self.attempts[: self.bounds.rivals]:
            proposals.append((owner, ("accept", number, VALUES[rank_of(owner) - 1])))
        answers = []
        for request in sorted(m for m in sent if self.bounds.votes or m[0] == "prepare"):
            number = request[1]
            own = (node, ("prepare", number))
            higher = [(owner, ("prepare", n)) for n, owner in self.attempts if is_below(number, n)]
            pasts: list[tuple[Request, ...]] = [(), (own,)]
            pasts += [(each,) for each in higher[: max(1, self.bounds.numbers - 1)]]
            if request[0] == "prepare":
                pasts += [((by, ("prepare", each[1])), (by, each)) for by, each in proposals]
            for past in pasts:
                requests = (*past, (node, request))
                for answer in self._last_answers(requests):
                    self.causes.setdefault(answer, requests)
                    answers.append(answer)
        return list(dict.fromkeys(answers))

    def _last_answers(self, requests: tuple[Request, ...]) -> list[Message]:
        step = self.program.start(ACCEPTOR, 0)
        for _, request in requests:
            step = self.program.step(step.after, request)
        return [m for m, _ in step.sent if m[0] != "nack" or self.program.has_on_nack]
