"""Keeps each node's column in the order in which that node sent and received.

A row collects a round of messages, so it keeps growing after later rows have begun. A send or an
arrival may be drawn in an earlier row only if nothing below that row has overtaken it.
"""

from collections.abc import Iterator, Set
from typing import Final

from paxos_engine.ladder.rounds import MAX_MESSAGE_GAP, instances_of
from paxos_engine.ladder.rows import Row, RowMessage
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept, Accepted, Accepts, Message, Prepare, Promise
from paxos_engine.trace.holes import Spans
from paxos_engine.trace.milestones import DOWN_OR_UP

MAX_OPEN_ROWS: Final = 200
"""How many of the newest rows can still take messages."""

LAST_INSTANCE: Final = 1 << 64

LEADERSHIP: Final = frozenset({ev.Suspected, ev.BecamePrimary, ev.Yielded})


class OpenRows(dict[int, Row]):
    """The rows to which messages can still be added, oldest first, keyed by `seq`."""

    def add(self, row: Row) -> None:
        """Append a row, and close the oldest if there are too many."""
        self[row.seq] = row
        if len(self) > MAX_OPEN_ROWS:
            del self[next(iter(self))]

    def below(self, row: Row) -> Iterator[Row]:
        """Yield the rows below `row`, newest first."""
        for later in reversed(self.values()):
            if later.seq <= row.seq:
                return
            yield later

    def overtaken(self, row: Row, nodes: Set[str], message: RowMessage, now: float) -> bool:
        """Return whether drawing `message` in `row` would disorder a column of `nodes`."""
        if row.seq not in self:
            return True
        scope = None
        for later in self.below(row):
            if nodes.isdisjoint(later.active):
                continue
            if later.event in DOWN_OR_UP:
                return True
            if later.what == "violation" and isinstance(message.body, Accepted | Promise):
                return True  # the leader may have acted without a quorum
            # The answers beyond a quorum follow at once, and are not worth a row of their own.
            if later.event in LEADERSHIP and now > later.t + MAX_MESSAGE_GAP:
                return True
            at_sender = message.sender in nodes and message.sender in later.active
            scope = scope or _scope(message.body)
            if _concerns(later, scope) and (
                at_sender or not _is_harmless(row, message, later, now)
            ):
                return True
        return False

    def has_later_votes(self, row: Row, instances: Spans) -> bool:
        """Return whether a row below `row` counts votes for one of `instances`."""
        return any(
            later.what in ("accepted", "chosen") and _overlap(later.instances, instances)
            for later in self.below(row)
        )

    def is_late(self, row: Row, message: RowMessage, now: float, *, held: bool) -> bool:
        """Return whether a message that arrives `now` cannot be drawn as arriving in `row`.

        A message that was `held` is also overtaken by anything else at its receiver, by its
        sender's next message about the instance, and by any failure, takeover or network change.
        """
        if self.overtaken(row, {message.to}, message, now):
            return True
        if not held and type(message.body) is not Promise:
            return False
        for later in self.below(row):
            has_won = later.event is ev.BecamePrimary and later.node == message.to
            if has_won and _reports_more(row, message):
                return True
            if held and (
                message.to in later.active
                or later.event in DOWN_OR_UP
                or later.what in ("network", "prepare")
                or (message.sender == later.node and _concerns(later, _scope(message.body)))
            ):
                return True
        return False


def _is_harmless(row: Row, message: RowMessage, later: Row, now: float) -> bool:
    """Return whether `later` overtakes an undelayed message in a race that is normal.

    Votes and promises beyond the quorum trail the leader's reaction to it, and a backup's copy of
    an accept may trail the votes for it. Neither changes the outcome.
    """
    if message.delayed or now > message.t + MAX_MESSAGE_GAP:
        return False
    if isinstance(message.body, Accepted):
        return later.what in ("reply", "decision")
    if isinstance(message.body, Accept | Accepts):
        votes = later.what == "accepted" and later.number == row.number and not row.again
        return votes and any(vote.to == message.to for vote in later.messages)
    reacts = later.what == "accept" and later.number == row.number
    return reacts and isinstance(message.body, Promise) and not _reports_more(row, message)


def _reports_more(row: Row, message: RowMessage) -> bool:
    """Return whether a promise reports a vote that none of those received in `row` did."""
    if not isinstance(message.body, Promise):
        return False
    received = (
        message.body for message in row.messages if message.fate == "delivered" and not message.late
    )
    known = {
        report[:2] for body in received if isinstance(body, Promise) for report in body.reported
    }
    return any(report[:2] not in known for report in message.body.reported)


def _concerns(row: Row, scope: Spans) -> bool:
    """Return whether a row is about one of the instances in `scope`."""
    if not row.messages:
        return row.what == "misses" and _overlap(row.instances, scope)
    first = row.messages[0].body
    spans = _scope(first) if type(first) in (Prepare, Promise) else row.instances
    return _overlap(spans, scope)


def _scope(body: Message) -> Spans:
    if (type(body) is Prepare or type(body) is Promise) and body.last is None:
        return ((body.first, LAST_INSTANCE),)
    return instances_of(body)


def _overlap(these: Spans, those: Spans) -> bool:
    return any(low <= last and first <= high for low, high in these for first, last in those)
