"""The messages, votes and proposal numbers that the user's nodes exchange.

The user's code never sees these types. `interface.py` builds them from the arguments of its calls,
and `arguments_of` turns them back into plain values.
"""

from functools import lru_cache
from typing import Any, Final, Literal, NamedTuple

type Kind = Literal[
    "prepare",
    "promise",
    "accept",
    "accepted",
    "nack",
    "learn",
    "apply",
    "request",
    "timeout",
    "crash",
    "other slot",
]

type PlainMessage = tuple[Any, ...]
"""A message as built-in tuples, which `marshal` can pass between the processes."""

CACHED_MESSAGES: Final = 8192
"""The size of the caches here. A search converts the same few messages again and again."""


class Number(NamedTuple):
    """A proposal number. The integer `n` is `Number(n, INTEGER)`, so it keeps its order."""

    round: int
    rank: int


INTEGER: Final = -2
NONE: Final = Number(-2, -1)
"""Stands for `None` in place of a number. The parts of a user's pair are never below -1."""

NO_NUMBER: Final = Number(0, 0)
"""The usual number in a promise that reports no vote."""

NO_OP: Final = "no-op"
"""The command that fills a gap in a log. The user's code writes `None` for it."""


class Vote(NamedTuple):
    """A proposal that an acceptor has accepted. The slot is 0 in Paxos for one value."""

    slot: int
    number: Number
    value: str


class Message(NamedTuple):
    """Anything that a node sends or gets. Fields that its kind does not use keep their defaults.

    Args:
        kind: the method of `node` that sends it, or the `on_KIND` that handles it.
        number: the proposal number of a prepare, promise, accept, accepted or nack.
        slot: the slot of an accept or accepted in a log.
        voted: the number of the vote that a promise for one value reports.
        value: the value or command that is proposed, voted for, reported, learned, applied or
            requested. It is empty in a promise that reports none.
        votes: the votes that a promise in a log reports.
        promised: the higher number that a nack names.
        acceptor: the sender of an answer, once that is the `Input` of a proposer.
    """

    kind: Kind
    number: Number = NONE
    slot: int = 0
    voted: Number = NO_NUMBER
    value: str = ""
    votes: tuple[Vote, ...] = ()
    promised: Number = NO_NUMBER
    acceptor: str = ""

    @property
    def has_number(self) -> bool:
        """Whether it passes between a proposer and an acceptor, and so has a proposal number."""
        return self.number != NONE

    @property
    def reports_vote(self) -> bool:
        """Whether a promise for one value reports a vote, or at least half of one."""
        return bool(self.value) or self.voted > NO_NUMBER

    @property
    def values(self) -> list[str]:
        """The values or commands that it carries, also in the votes that it reports."""
        return [self.value] if self.value else [vote.value for vote in self.votes]

    def matches(self, kind: Kind, number: Number) -> bool:
        """Return whether it has this kind and proposal number."""
        return self.kind == kind and self.number == number

    def is_like(self, other: Message) -> bool:
        """Return whether both have the same kind and number. Without a number, all must agree."""
        return self.matches(other.kind, other.number) if self.has_number else self == other


type Input = Message
"""A message as a node gets it: an answer names its acceptor, and a vote lacks its value."""

TIMEOUT: Final = Message("timeout")
CRASH: Final = Message("crash")
"""Calls `__init__` again, with what is on the disk."""

REQUESTS: Final[tuple[Kind, ...]] = ("prepare", "accept")
"""The kinds that a proposer sends to the acceptors."""

PHASE_TWO: Final[tuple[Kind, ...]] = ("request", "accept", "accepted")
"""The kinds that take a command into a slot of a log, in their order."""


@lru_cache(CACHED_MESSAGES)
def vote_in(answer: Message) -> Vote | None:
    """Return the vote that an accepted casts, or that a promise for one value reports."""
    if answer.kind == "accepted":
        return Vote(answer.slot, answer.number, answer.value)
    if answer.kind == "promise" and answer.value:
        return Vote(answer.slot, answer.voted, answer.value)
    return None


@lru_cache(CACHED_MESSAGES)
def answer_input(acceptor: str, answer: Message) -> Input:
    """Return the input of a proposer that gets an answer. A vote does not tell its value."""
    value = "" if answer.kind == "accepted" else answer.value
    return answer._replace(acceptor=acceptor, value=value)


def as_written(number: Number) -> tuple[int, int] | int | None:
    """Return a number as the user's code wrote it: a plain tuple, an integer or None."""
    if number.rank == INTEGER:
        return number.round
    return None if number == NONE else (number.round, number.rank)


def number_text(number: Number) -> str:
    """Format a number as the user's code wrote it."""
    return str(as_written(number))


def _value_as_written(value: str) -> str | None:
    return None if value in ("", NO_OP) else value


def arguments_of(given: Input, *, is_log: bool) -> list[object]:
    """Return the arguments of the user's method for an input, as plain values."""
    number = as_written(given.number)
    value = _value_as_written(given.value)
    slot = [given.slot] if is_log else []
    match given.kind:
        case "request":
            return [value]
        case "prepare":
            return [number]
        case "accept":
            return [number, *slot, value]
        case "promise" if is_log:
            reports = {
                vote.slot: (as_written(vote.number), _value_as_written(vote.value))
                for vote in given.votes
            }
            return [given.acceptor, number, reports]
        case "promise":
            return [given.acceptor, number, as_written(given.voted), value]
        case "accepted":
            return [given.acceptor, number, *slot]
        case "nack":
            return [given.acceptor, number, as_written(given.promised)]
    return []


def method_name(given: Input) -> str:
    """Return the name of the user's method that handles an input."""
    return "__init__" if given.kind == "crash" else f"on_{given.kind}"


@lru_cache(CACHED_MESSAGES)
def to_plain(message: Message) -> PlainMessage:
    """Return a message as built-in tuples. The result compares equal to the message."""
    kind, number, slot, voted, value, votes, promised, acceptor = message
    plain_votes = tuple((vote.slot, tuple(vote.number), vote.value) for vote in votes)
    return kind, tuple(number), slot, tuple(voted), value, plain_votes, tuple(promised), acceptor


@lru_cache(CACHED_MESSAGES)
def from_plain(plain: PlainMessage) -> Message:
    """Return the message that `to_plain` was given."""
    kind, number, slot, voted, value, plain_votes, promised, acceptor = plain
    votes = tuple(Vote(its_slot, Number(*pair), command) for its_slot, pair, command in plain_votes)
    return Message(
        kind, Number(*number), slot, Number(*voted), value, votes, Number(*promised), acceptor
    )
