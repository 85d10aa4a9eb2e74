"""The rules that each node keeps in Lamport's proof, judged from its messages alone."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from enum import StrEnum
from functools import cache, cmp_to_key
from itertools import product
from typing import Final, NamedTuple

from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import ACCEPTOR, NO_NUMBER, RANKS, TIMEOUT, Message, Number, Step
from paxos_engine.grader.story import Move, Played

MAX_CACHED_INTEGER: Final = 256
"""Python has only one object for each integer up to this."""

REQUESTS: Final = ("prepare", "accept")


class Rule(StrEnum):
    """If every node keeps all of them, no two values are chosen and none is wrongly learned."""

    KEEPS_PROMISE = "an acceptor casts no new vote below a promise"
    PROMISES_AS_ASKED = "a promise has the number of the prepare that it answers"
    HIDES_NO_VOTE = "a promise hides no vote"
    TRUE_REPORT = "a promise reports only a proposal that its acceptor has voted for"
    ONE_VALUE = "a proposer proposes one value for a number"
    ALLOWED_VALUE = "a proposer proposes only a value that a majority of promises allows"
    LEARNS_CHOSEN = "a proposer learns only what a majority has voted for"
    OWN_NUMBERS = "proposers share no number"
    NO_ERROR = "no call fails"


class History(NamedTuple):
    """The promises and votes that a node has got, and what it has sent apart from nacks."""

    heard: frozenset[Move] = frozenset()
    sent: frozenset[Message] = frozenset()


class Breach(NamedTuple):
    """A broken rule, with the message or `learn` that breaks it."""

    rule: Rule
    message: Message


class RuleChecker:
    """Judges the steps of single nodes in a cluster of one size."""

    def __init__(self, program: Program, acceptors: int) -> None:
        self._program, self.acceptors, self.majority = program, acceptors, acceptors // 2 + 1
        self.is_below = cache(self._is_below)
        self.order = cmp_to_key(lambda a, b: self.is_below(b, a) - self.is_below(a, b))

    def numbers(self, rank: int, timeouts: int) -> dict[Number, int]:
        """Return the numbers of a proposer that hears nothing, with the timeouts before each."""
        state, found = self._start(rank), dict[Number, int]()
        for count in range(1, timeouts + 1):
            state, sent, *_ = self._program.step(state, TIMEOUT)
            for number in (message[1] for message, _ in sent if message[0] in REQUESTS):
                found.setdefault(number, count)
        return found

    def timeouts_to_large_numbers(self) -> int:
        """Return the timeouts after which `is` no longer works for the numbers of L1."""
        for timeouts in (10, 30, 90, MAX_CACHED_INTEGER + 2):
            numbers = self.numbers(1, timeouts).items()
            if large := [count for number, count in numbers if number[0] > MAX_CACHED_INTEGER]:
                return large[0]
        return 0

    def check(self, history: History, move: Move, step: Step) -> tuple[History, Breach | None]:
        """Return a node's history after a step, and the first rule that the step breaks."""
        breach = Breach(Rule.NO_ERROR, ()) if step.error else None
        if move.message[0] in ("promise", "accepted"):
            history = History(history.heard | {move}, history.sent)
        for message, _ in step.sent:
            if breach is None and (rule := self._broken(history, move, message)):
                breach = Breach(rule, message)
            if message[0] not in ("nack", "learn"):
                history = History(history.heard, history.sent | {message})
        return history, breach

    def first_breach(self, played: Sequence[Played]) -> tuple[int, Breach] | None:
        """Return the first step of a run, from 1, that breaks a rule.

        A shared number counts only once it has two values, since acceptors may make up for it.
        """
        histories: dict[str, History] = defaultdict(History)
        values: dict[Number, str] = {}
        for count, (move, _, step, _) in enumerate(played, 1):
            histories[move.node], breach = self.check(histories[move.node], move, step)
            for accept in _of((message for message, _ in step.sent), "accept"):
                if breach is None and values.setdefault(accept[1], accept[2]) != accept[2]:
                    breach = Breach(Rule.OWN_NUMBERS, accept)
            if breach:
                return count, breach
        return None

    def hides(self, promise: Message, vote: Number) -> bool:
        """Return whether a promise denies that its acceptor has voted for a number."""
        _, number, voted, value = promise
        return self.is_below(vote, number) and (value is None or self.is_below(voted, vote))

    def chosen(self, history: History) -> list[Message]:
        """Return the numbers and values for which a proposer knows of a majority of votes."""
        votes = {(move.sender, move.message[-2:]) for move in history.heard}
        counts = Counter(vote for _, vote in votes if vote[1] is not None)
        return [vote for vote, count in counts.items() if count >= self.majority]

    def is_possible(self, history: History) -> bool:
        """Return whether the answers agree: once a value is chosen, higher numbers have it too."""
        votes = [move.message[-2:] for move in history.heard if move.message[-1] is not None]
        pairs = product(self.chosen(history), votes)
        return not any(a[1] != b[1] and self.is_below(a[0], b[0]) for a, b in pairs)

    def _start(self, rank: int) -> int:
        return self._program.start(rank, self.acceptors).after

    def _broken(self, history: History, move: Move, message: Message) -> Rule | None:
        match message:
            case ("promise", number, voted, value):
                if move.message != ("prepare", number):
                    return Rule.PROMISES_AS_ASKED
                if any(self.hides(message, vote[1]) for vote in _of(history.sent, "accepted")):
                    return Rule.HIDES_NO_VOTE
                is_empty = value is None and voted <= NO_NUMBER
                if not is_empty and ("accepted", voted, value) not in history.sent:
                    return Rule.TRUE_REPORT
            case ("accepted", number, _) if message not in history.sent:
                if any(self.is_below(number, each[1]) for each in _of(history.sent, "promise")):
                    return Rule.KEEPS_PROMISE
            case ("accept", number, value) if message not in history.sent:
                if any(each[1] == number for each in _of(history.sent, "accept")):
                    return Rule.ONE_VALUE
                if not self._is_allowed(history, number, value):
                    return Rule.ALLOWED_VALUE
            case ("learn", value) if all(vote[1] != value for vote in self.chosen(history)):
                return Rule.LEARNS_CHOSEN
        return None

    def _is_allowed(self, history: History, number: Number, value: str) -> bool:
        """Return whether the proposer knows that no other value can be chosen below `number`."""
        promises = [move for move in history.heard if move.message[0] == "promise"]
        proposals = [*_of(history.sent, "accept"), *(move.message for move in promises)]
        safe_at = [each[-2] for each in proposals if each[-1] == value]
        backers = {
            sender
            for _, sender, (_, promised, voted, reported) in promises
            if not self.is_below(promised, number)
            and (reported is None or any(not self.is_below(each, voted) for each in safe_at))
        }
        if len(backers) >= self.majority or any(v == value for _, v in self.chosen(history)):
            return True
        # The lowest number of all may skip phase 1.
        firsts = [
            message[1]
            for rank in RANKS
            for given in (TIMEOUT, *self._program.requests(rank))
            for message, _ in self._program.step(self._start(rank), given).sent
            if message[0] in REQUESTS
        ]
        is_lowest = number == min(firsts, key=self.order, default=None)
        return is_lowest and ("prepare", number) not in history.sent

    def _is_below(self, one: Number, other: Number) -> bool:
        """Compare two numbers as the user's acceptor does; if it does not tell, as tuples."""
        if one == other or self._refuses(one, other) == self._refuses(other, one):
            return one < other
        return self._refuses(one, other)

    def _refuses(self, number: Number, after: Number) -> bool:
        state = self._program.step(self._program.start(ACCEPTOR, 0).after, ("prepare", after)).after
        sent = self._program.step(state, ("prepare", number)).sent
        return all(message[:2] != ("promise", number) for message, _ in sent)


def _of(messages: Iterable[Message], kind: str) -> list[Message]:
    return [message for message in messages if message[0] == kind]
