"""Groups messages into rounds, each of which is one row of the ladder."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Any, Final, NamedTuple

from paxos_engine.ladder.rungs import Letter, Rung, Setting, Spans, merged
from paxos_engine.roles.messages import (
    KINDS,
    Accept,
    Accepted,
    Accepts,
    CatchUpReply,
    CatchUpRequest,
    Compacted,
    Decision,
    Message,
    Nack,
    Prepare,
    PreVoteReply,
    Promise,
    Redirect,
    Replies,
    Reply,
    Request,
    Requests,
    SnapshotChunk,
    SnapshotRequest,
)
from paxos_engine.roles.values import Command
from paxos_engine.trace.words import words

LETTERS_KEPT: Final = 200
"""The maximum number of individual messages stored in a row."""

TOGETHER: Final = 0.05
"""The maximum seconds between consecutive messages of one row."""

SAME_SILENCE: Final = 2.0
"""The same limit for pre-votes, which a leader repeats for as long as it is cut off."""

JOINED: Final[dict[type[Message], str]] = {
    **KINDS,
    Requests: "request",
    Accepts: "accept",
    Replies: "reply",
    SnapshotRequest: "snapshot",
    SnapshotChunk: "snapshot",
}
"""The row kind of each message type; a coalesced message has the kind of its parts."""

OF_MANY: Final = frozenset({"promise", "accepted", "nack", "compacted", "pre-vote-reply"})
"""The row kinds in which the responses of several nodes to one request share a row."""


def topic_of(letter: Letter) -> Hashable:
    """Return the message's topic: the key that all messages of one round share."""
    body: Any = letter.body
    kind = type(body)
    match body:
        case Promise() | Prepare():
            about: Hashable = (body.number, body.first, body.last)
        case Nack():
            about = (body.number, body.instance, body.promised)
        case Compacted() | Accept():
            about = (body.number, body.instance)
        case Accepted() | Decision():
            about = (body.number, body.intervals)
        case Accepts():
            about = (body.number, body.first, body.last)
        case Request() | Requests():
            about = _key(body.commands[0])
        case Redirect():
            return Request, (body.client, body.sequence), letter.to
        case Reply() | Replies():
            reply = body.replies[0] if isinstance(body, Replies) else body
            about = (reply.client, reply.sequence)
        case SnapshotRequest() | SnapshotChunk():
            return "snapshot", frozenset((letter.sender, letter.to))
        case CatchUpRequest() | CatchUpReply():
            about = (letter.to, body.first)
        case PreVoteReply():
            about = (letter.to, body.number)
        case _:
            about = getattr(body, "number", None)
    return (kind, about) if JOINED[kind] in OF_MANY else (kind, about, letter.sender)


class Round(NamedTuple):
    """The messages of one topic, and their row, which merged rounds may share.

    Args:
        row: the first entry of that row.
        links: who has spoken to whom.
        last: when the last of them left.
    """

    row: int
    links: frozenset[tuple[str, str]] = frozenset()
    last: float = 0.0

    def joins(self, rung: Rung, letter: Letter, setting: Setting, *, is_last: bool) -> bool:
        """Return whether a message on this topic continues the round or starts a new one.

        Retransmissions and snapshot chunks stay in one row however long they take, unless a node or
        the network has changed: a row is drawn with the fault state at its start.
        """
        if letter.t > self.last + TOGETHER and setting != rung.setting:
            return False
        if {letter.sender, letter.to} & (rung.setting.down - setting.down):
            return False
        if rung.what == "snapshot":
            return True
        if isinstance(letter.body, Redirect):
            return is_last or rung.again  # otherwise it may result from later rows
        if rung.what in ("request", "accept", "catch-up-request") and rung.again:
            return True
        if rung.what in ("pre-vote", "pre-vote-reply"):
            return letter.t <= self.last + SAME_SILENCE
        return letter.t <= self.last + TOGETHER and (letter.sender, letter.to) not in self.links

    def take(self, rung: Rung, letter: Letter) -> Round:
        """Add a message to the row, and return the updated round."""
        rung.told = letter.seq
        if len(rung.letters) < LETTERS_KEPT:
            rung.letters.append(letter)
        return Round(rung.seq, self.links | {(letter.sender, letter.to)}, letter.t)


def round_of(letter: Letter, setting: Setting) -> Rung:
    """Create the row for a round that starts with `message`."""
    body = letter.body
    rung = Rung(letter.seq, letter.t, JOINED[type(body)], setting, letter.sender)
    rung.number = getattr(body, "number", None)
    rung.kind, rung.instances = rung.what, instances_of(body)
    match body:
        case Accept(value=value) | Request(command=value):
            rung.subject = words(value)
        case Reply(result=result):
            rung.subject = result
        case Nack(promised=promised):
            rung.why = f"has promised {promised}"
        case Accepted(intervals=intervals) | Decision(intervals=intervals):
            rung.count = sum(high - low + 1 for low, high in intervals)
        case Accepts(values=several) | CatchUpReply(entries=several):
            rung.count = len(several)
        case Requests(commands=several) | Replies(replies=several):
            rung.count = len(several)
    return rung


def instances_of(body: Message) -> Spans:
    """Return the instances that a message is about, as pairs of first and last."""
    match body:
        case Accept(instance=instance) | Nack(instance=instance) | Reply(instance=instance):
            return ((instance, instance),)
        case Accepted(intervals=intervals) | Decision(intervals=intervals):
            return intervals
        case Prepare(first=first, last=last) | Promise(first=first, last=last):
            return ((first, last or first),)
        case Accepts(first=first, last=last) | CatchUpRequest(first=first, last=last):
            return ((first, last),)
        case CatchUpReply(first=first, entries=entries) if entries:
            return ((first, first + len(entries) - 1),)
        case Compacted(up_to=up_to):
            return ((1, up_to),)
        case SnapshotChunk(applied=applied) | SnapshotRequest(applied=applied) if applied:
            return ((1, applied),)
        case Replies(replies=replies):
            return merged((reply.instance, reply.instance) for reply in replies)
    return ()


def asked_by(body: Message) -> Sequence[tuple[str, int]]:
    """Return the (client, sequence) of each command in a request; empty for other messages."""
    match body:
        case Request(command=command):
            return (_key(command),)
        case Requests(commands=commands):
            return [*map(_key, commands)]
    return ()


def _key(command: Command) -> tuple[str, int]:
    return command.client, command.sequence
