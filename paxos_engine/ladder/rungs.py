"""A row of the ladder: who sent what to whom, what happened to it, and why it was sent.

Everything in a row knows the number of its entry, so that the row can be shown as it was at any
moment.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from msgspec import Struct

from paxos_engine.roles.events import Violation
from paxos_engine.roles.messages import Message
from paxos_engine.roles.values import ProposalNumber

NOW: Final = 1 << 62
"""A moment behind every entry."""


class Letter(Struct, gc=False):  # thousands a second, which the collector need not look through
    """One message on its way.

    Args:
        seq: the entry by which it left.
        t: when that was, in seconds.
        ident: the id of the message.
        sender: who sent it.
        to: to whom.
        body: what it says.
        end: the entry by which its fate was decided; 0 while it is under way.
        ended: when that was.
        fate: delivered, lost or refused; empty while it is under way.
        why: what took it, or kept it back, or why it was refused.
        twice: whether the network sent it a second time.
    """

    seq: int
    t: float
    ident: str
    sender: str
    to: str
    body: Message
    end: int = 0
    ended: float = 0.0
    fate: str = ""
    why: str = ""
    twice: bool = False

    def fate_at(self, seq: int) -> str:
        """Return its fate as it was after the entry of this number."""
        return self.fate if self.end <= seq else ""


@dataclass(frozen=True, slots=True)
class Setting:
    """How nodes and network stand while a row happens; rows share it until it changes.

    Args:
        down: the nodes that are not up.
        cut_off: the nodes that are parted from the side with most acceptors.
    """

    down: frozenset[str] = frozenset()
    cut_off: frozenset[str] = frozenset()


@dataclass(slots=True)
class Tally:
    """The votes for one proposal, or the promises of one number, by the entries that made them.

    Args:
        votes: those entries, ascending, one for each acceptor.
        heard: the acceptors that have promised, which may do so again.
    """

    votes: list[int] = field(default_factory=list)
    heard: frozenset[str] = frozenset()

    def add(self, seq: int) -> None:
        """Count a vote, once."""
        if not self.votes or seq > self.votes[-1]:
            self.votes.append(seq)

    def add_promise(self, seq: int, acceptor: str) -> None:
        """Count a promise, once for each acceptor."""
        if acceptor not in self.heard:
            self.heard |= {acceptor}
            self.add(seq)

    def until(self, at: int) -> int:
        """Return how many there were after the entry of this number."""
        return bisect_right(self.votes, at)


@dataclass(slots=True)
class Rung:
    """A row of the ladder.

    Args:
        seq: its first entry.
        t: when that was, in seconds.
        what: what happens: a kind of message (accept, accepted, request, ...), or a word for what
            befell a node or the network.
        setting: how everything stands.
        node: to whom it happens, where it is no message.
        letters: the messages, in order.
        instances: those that it is about, as ascending pairs of first and last.
        number: the proposal number that it is about.
        subject: the value, or what else it is about, in the words of whoever submitted it.
        why: what it was said for, in a few words.
        wrong: whether `why` tells of a broken rule.
        again: whether it was said before.
        count: how many commands, or how many rounds that came faster than anybody reads.
        seconds: how long somebody waited for it.
        tallies: the votes for its first and its last instance, or the promises.
        choices: what it first tells to be chosen: the vote that did it, and the instance.
        second: whether there is a second value for an instance among them.
        told: the last message that is in it. A ladder that was copied goes over entries again, and
            shares the rows that were there: they take nothing twice.
        violation: the broken invariant that it tells of.
    """

    seq: int
    t: float
    what: str
    setting: Setting
    node: str = ""
    letters: list[Letter] = field(default_factory=list)
    instances: tuple[tuple[int, int], ...] = ()
    number: ProposalNumber | None = None
    subject: str | bytes = ""
    why: str = ""
    wrong: bool = False
    again: bool = False
    count: int = 1
    seconds: float = 0.0
    tallies: tuple[Tally, ...] = ()
    choices: list[tuple[int, int]] = field(default_factory=list)
    second: bool = False
    told: int = 0
    violation: Violation | None = None

    @property
    def is_round(self) -> bool:
        """Whether it is made of messages."""
        return bool(self.letters)

    @property
    def end(self) -> int:
        """The last entry that belongs to it."""
        return max([self.seq, *(letter.end or letter.seq for letter in self.letters)])

    @property
    def settled(self) -> int:
        """The entry from which on a choice or answer in the row counts; 0 if it has neither."""
        if self.what == "reply":
            return min((letter.end for letter in self.letters if letter.fate), default=0)
        return self.chosen

    @property
    def chosen(self) -> int:
        """The first vote that it tells of by which something is chosen; 0 if there is none."""
        return self.choices[0][0] if self.choices else 0

    @property
    def state(self) -> tuple[object, ...]:
        """All that can still change: while it stays the same, the row looks the same."""
        fates = tuple([(letter.end, letter.why, letter.twice) for letter in self.letters])
        return self.told, self.count, self.instances, len(self.choices), self.second, fates

    def tell_chosen(self, vote: int, instance: int) -> None:
        """Tell that an instance is chosen by a vote, once."""
        at = bisect_left(self.choices, (vote, instance))
        if self.choices[at : at + 1] != [(vote, instance)]:
            self.choices.insert(at, (vote, instance))

    def chosen_until(self, seq: int) -> int:
        """Return how many instances it tells to be chosen by the entry of this number."""
        return bisect_left(self.choices, (seq + 1, 0))

    def add(self, instances: Iterable[tuple[int, int]]) -> None:
        """Let it be about further instances."""
        joined: list[tuple[int, int]] = []
        for low, high in sorted({*self.instances, *instances}):
            if joined and low <= joined[-1][1] + 1:
                joined[-1] = (joined[-1][0], max(high, joined[-1][1]))
            else:
                joined.append((low, high))
        self.instances = tuple(joined)

    def until(self, seq: int) -> Iterator[Letter]:
        """Yield the messages that had left by then."""
        return (letter for letter in self.letters if letter.seq <= seq)

    def takes_part(self) -> Sequence[str]:
        """Return the nodes that it is about."""
        if not self.letters:
            return [self.node] if self.node else []
        ends = [name for letter in self.letters for name in (letter.sender, letter.to)]
        return [*dict.fromkeys(ends)]
