"""Which messages make one row, and what that row is about."""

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
"""Messages of a row that are kept one by one."""

TOGETHER: Final = 0.05
"""Seconds between two messages of one row, at the most."""

SAME_SILENCE: Final = 2.0
"""Seconds between two pre-votes of one row: a leader that is cut off asks for as long as it is."""

JOINED: Final[dict[type[Message], str]] = {
    **KINDS,
    Requests: "request",
    Accepts: "accept",
    Replies: "reply",
    SnapshotRequest: "snapshot",
    SnapshotChunk: "snapshot",
}
"""The word for a row: what is said of many at once is what each of them is."""

OF_MANY: Final = frozenset({"promise", "accepted", "nack", "compacted", "pre-vote-reply"})
"""What several nodes say to the same question, in one row."""


def topic_of(letter: Letter) -> Hashable:
    """Return what the messages of one row have in common."""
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
    """The messages of one topic, and the row that they are in, perhaps with those of others.

    Args:
        row: the first entry of that row.
        links: who has spoken to whom.
        last: when the last of them left.
    """

    row: int
    links: frozenset[tuple[str, str]] = frozenset()
    last: float = 0.0

    def joins(self, rung: Rung, letter: Letter, setting: Setting, *, is_last: bool) -> bool:
        """Say whether a message belongs to these, or begins another round about the same.

        What is asked again and again, or comes in many pieces, stays one row however long it takes,
        unless a node or the network has changed: a row is drawn as they stood when it began.
        """
        if letter.t > self.last + TOGETHER and setting != rung.setting:
            return False
        if {letter.sender, letter.to} & (rung.setting.down - setting.down):
            return False
        if rung.what == "snapshot":
            return True
        if isinstance(letter.body, Redirect):
            return is_last or rung.again  # else it tells of what happened since
        if rung.what in ("request", "accept", "catch-up-request") and rung.again:
            return True
        if rung.what in ("pre-vote", "pre-vote-reply"):
            return letter.t <= self.last + SAME_SILENCE
        return letter.t <= self.last + TOGETHER and (letter.sender, letter.to) not in self.links

    def take(self, rung: Rung, letter: Letter) -> Round:
        """Put a message into the row; return the round with it."""
        rung.told = letter.seq
        if len(rung.letters) < LETTERS_KEPT:
            rung.letters.append(letter)
        return Round(rung.seq, self.links | {(letter.sender, letter.to)}, letter.t)


def round_of(letter: Letter, setting: Setting) -> Rung:
    """Return the row that a message begins."""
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
    """Return which commands a client asks for."""
    match body:
        case Request(command=command):
            return (_key(command),)
        case Requests(commands=commands):
            return [*map(_key, commands)]
    return ()


def _key(command: Command) -> tuple[str, int]:
    return command.client, command.sequence
