"""Groups messages into rounds, each of which is one row of the ladder."""

from collections.abc import Hashable, Sequence
from functools import lru_cache
from typing import Any, Final

from msgspec import Struct

from paxos_engine.ladder.rows import FaultState, Row, RowMessage
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import Command
from paxos_engine.trace.holes import Spans, merged
from paxos_engine.trace.value_text import as_typed, words

MAX_MESSAGES_PER_ROW: Final = 200
"""The maximum number of individual messages stored in a row. A burst may fill several rows."""

MAX_MESSAGE_GAP: Final = 0.05
"""The maximum seconds between consecutive messages of one row."""

SAME_MOMENT: Final = 0.001
"""In slow motion, messages within these seconds leave together: times are shown no finer."""

MAX_PRE_VOTE_GAP: Final = 2.0
"""The same limit for pre-votes, which a leader repeats for as long as it is cut off."""

ROW_KINDS: Final[dict[type[msg.Message], str]] = {
    **msg.KINDS,
    msg.Requests: "request",
    msg.Accepts: "accept",
    msg.Replies: "reply",
    msg.SnapshotRequest: "snapshot",
    msg.SnapshotChunk: "snapshot",
}
"""The row kind of each message type; a coalesced message has the kind of its parts."""

RESPONSE_KINDS: Final = frozenset({"promise", "accepted", "nack", "compacted", "pre-vote-reply"})
"""The row kinds in which the responses of several nodes to one request share a row."""

REPEATED_KINDS: Final = frozenset({"rejoin", "take-snapshot", "admit"})
"""The row kinds that are sent again with every heartbeat, for as long as a new disk waits."""

type _Links = frozenset[tuple[str, str]]


def topic_of(message: RowMessage) -> Hashable:
    """Return the message's topic: the key that all messages of one round share."""
    body: Any = message.body
    kind: type = type(body)
    match body:
        case msg.Promise() | msg.Accepts():
            key: Hashable = (body.number, body.first, body.last)
        case msg.Prepare():  # one that asks for the next page is no retransmission
            key = (body.number, body.first, body.last, body.cursor)
        case msg.Nack():
            key = (body.number, body.instance, body.promised)
        case msg.Accept():
            # A leader that uses a number twice may propose two values under it. Topics are kept
            # for long, so they hold only the hash.
            key = (body.number, body.instance, hash(body.value))
        case msg.Accepted() | msg.Decision():
            key = (body.number, body.intervals)
        case msg.Request() | msg.Requests():
            key = _key(body.commands[0])
        case msg.Redirect():
            return msg.Request, (body.client, body.sequence), message.to
        case msg.Reply() | msg.Replies():
            reply = body.replies[0] if isinstance(body, msg.Replies) else body
            key = (reply.client, reply.sequence)
        case msg.SnapshotRequest() | msg.SnapshotChunk():
            return "snapshot", frozenset((message.sender, message.to))
        case msg.CatchUpRequest() | msg.CatchUpReply():
            key = (message.to, body.first)
        case msg.PreVoteReply():
            key = (message.to, body.number)
        case _:
            key = _other_key(message)
    return (kind, key) if ROW_KINDS[kind] in RESPONSE_KINDS else (kind, key, message.sender)


def _other_key(message: RowMessage) -> Hashable:
    body = message.body
    if isinstance(body, msg.Rejoin | msg.Admit):
        return message.to, body
    if isinstance(body, msg.Compacted):
        return body.number, body.instance
    return body.up_to if isinstance(body, msg.TakeSnapshot) else getattr(body, "number", None)


@lru_cache(1_024)  # thousands of rounds share the same few sets
def _with_link(links: _Links, sender: str, to: str) -> _Links:
    return links | {(sender, to)}


class Round(Struct, frozen=True, gc=False):
    """The messages of one topic, and their row, which merged rounds may share.

    Args:
        row: the first entry of that row.
        links: the (sender, receiver) pairs of its messages.
        last: the time at which its last message was sent.
    """

    row: int
    links: _Links = frozenset()
    last: float = 0.0

    def admits(
        self, row: Row, message: RowMessage, fault_state: FaultState, *, is_last: bool
    ) -> bool:
        """Return whether a message on this topic continues the round or starts a new one.

        Retransmissions and snapshot chunks stay in one row however long they take, unless a node or
        the network has changed: a row is drawn with the fault state at its start.
        """
        if message.t > self.last + MAX_MESSAGE_GAP and fault_state != row.setting:
            return False
        if {message.sender, message.to} & (row.setting.down - fault_state.down):
            return False
        if row.what == "snapshot" or row.what in REPEATED_KINDS:
            return True
        if isinstance(message.body, msg.Redirect):
            return is_last or row.again  # otherwise it may result from later rows
        if row.what in ("request", "prepare", "accept", "catch-up-request") and row.again:
            return True
        if row.what in ("pre-vote", "pre-vote-reply"):
            return message.t <= self.last + MAX_PRE_VOTE_GAP
        return message.t <= self.last + MAX_MESSAGE_GAP and not self.has_link(message)

    def has_link(self, message: RowMessage) -> bool:
        """Return whether the round already has a message with this sender and receiver."""
        return (message.sender, message.to) in self.links

    def flies_with(self, row: Row, message: RowMessage, *, was_slow: bool) -> bool:
        """Return whether a message may share the row in slow motion, where each try has its own.

        That is a further copy of a broadcast, or an answer that leaves with the others. Unless
        the cluster `was_slow`, its threads may have spread them over some milliseconds.
        """
        if isinstance(message.body, msg.Redirect) or self.has_link(message):
            return False
        if message.t > row.t + (SAME_MOMENT if was_slow else MAX_MESSAGE_GAP):
            return False
        is_on_its_way = any(not (other.fate or other.delayed) for other in row.messages)
        return is_on_its_way or message.sender == row.node or message.t < self.last + SAME_MOMENT

    def add(self, row: Row, message: RowMessage) -> Round:
        """Add a message to the row, and return the updated round."""
        row.last_seq = message.seq
        if len(row.messages) < MAX_MESSAGES_PER_ROW or _is_counted(row, message):
            row.messages.append(message)
        return Round(row.seq, _with_link(self.links, message.sender, message.to), message.t)


def _is_counted(row: Row, message: RowMessage) -> bool:
    """Return whether a full row needs this vote to count what its proposer has heard.

    In a large cluster, the copies of one round for the other leaders already fill a row.
    """
    body = message.body
    is_whole = type(body) is msg.Accepted and body.intervals == row.instances
    return is_whole and row.number is not None and message.to == row.number.leader


def start_row(
    message: RowMessage,
    fault_state: FaultState,
    *,
    names_sessions: bool = False,
    has_store: bool = False,
) -> Row:
    """Create the row for a round that starts with `message`. It may say whose session it opens."""
    body = message.body
    row = Row(message.seq, message.t, ROW_KINDS[type(body)], fault_state, message.sender)
    row.number = getattr(body, "number", None)
    row.kind = row.what
    row.instances = instances_of(body)
    match body:
        case msg.Accept(value=Command(opens_session=True) as command) if names_sessions:
            row.subject = f"session of {command.client}"
        case msg.Accept(value=value) | msg.Request(command=value):
            row.subject = words(as_typed(value, has_store))
        case msg.Reply(result=result):
            row.subject = result
        case msg.Accepted(intervals=intervals) | msg.Decision(intervals=intervals):
            row.count = sum(high - low + 1 for low, high in intervals)
        case msg.Accepts(values=items) | msg.CatchUpReply(entries=items):
            row.count = len(items)
        case msg.Requests(commands=items) | msg.Replies(replies=items):
            row.count = len(items)
    return row


def instances_of(body: msg.Message) -> Spans:
    """Return the instances that a message is about, as pairs of first and last."""
    match body:
        case (
            msg.Accept(instance=instance)
            | msg.Nack(instance=instance)
            | msg.Reply(instance=instance)
        ):
            return ((instance, instance),)
        case msg.Accepted(intervals=intervals) | msg.Decision(intervals=intervals):
            return intervals
        case msg.Prepare(first=first, last=last) | msg.Promise(first=first, last=last):
            return ((first, last or first),)
        case msg.Accepts(first=first, last=last) | msg.CatchUpRequest(first=first, last=last):
            return ((first, last),)
        case msg.CatchUpReply(first=first, entries=entries) if entries:
            return ((first, first + len(entries) - 1),)
        case msg.Compacted(up_to=up_to):
            return ((1, up_to),)
        case msg.SnapshotChunk(applied=applied) | msg.SnapshotRequest(applied=applied) if applied:
            return ((1, applied),)
        case msg.Replies(replies=replies):
            return merged((reply.instance, reply.instance) for reply in replies)
    return ()


def requested_keys(body: msg.Message) -> Sequence[tuple[str, int]]:
    """Return the (client, sequence) of each command in a request; empty for other messages."""
    match body:
        case msg.Request(command=command):
            return (_key(command),)
        case msg.Requests(commands=commands):
            return list(map(_key, commands))
    return ()


def _key(command: Command) -> tuple[str, int]:
    return command.client, command.sequence
