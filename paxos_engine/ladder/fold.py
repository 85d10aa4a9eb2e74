"""Folds trace entries into the rows of the ladder diagram.

`Ladder` passes each entry to the parts that handle its event. Every part keeps its own state, and
they all add to one `RowTable`.
"""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence, Set
from copy import copy
from itertools import islice
from typing import Any, Final, TypeAlias

from msgspec import Struct

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.labels import MAX_LISTED, NOT_REPORTED, REPORTED, text_of
from paxos_engine.ladder.network import cut_off, describe_change
from paxos_engine.ladder.order import OpenRows
from paxos_engine.ladder.rounds import (
    MAX_MESSAGE_GAP,
    RESPONSE_KINDS,
    Round,
    instances_of,
    requested_keys,
    start_row,
    topic_of,
)
from paxos_engine.ladder.rows import FaultState, MarkedViolations, Row, RowMessage, VoteTally
from paxos_engine.roles import events as ev
from paxos_engine.roles.election import Timing
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    AcceptedReport,
    Accepts,
    Heartbeat,
    HeartbeatReply,
    Message,
    Promise,
    Redirect,
    Replies,
    Reply,
)
from paxos_engine.roles.values import NoOp, ProposalNumber
from paxos_engine.trace.decisions import VoteCounter
from paxos_engine.trace.value_text import words
from paxos_engine.trace.wording import counted

MAX_ROWS: Final = 4_000
"""The number of rows kept; older rows are rebuilt by seeking back."""

SCRIPTED_COMMANDS: Final = ("paxos-tui play ", "paxos-tui lab")
"""The prefix of the header's command line that identifies a scenario."""


class RowTable:
    """The rows of one run, to which every part of the fold adds.

    Args:
        max_rows: how many rows are kept.
    """

    def __init__(self, max_rows: int) -> None:
        self.max_rows = max_rows
        self.rows: deque[Row] = deque()
        self.open = OpenRows()
        self.dropped = 0  # the number of old rows evicted
        self.version = 0  # incremented when any row is added or changed
        self.header: ev.Header | None = None
        self.fault_state = FaultState()
        self.merges_rows = True

    def copy_from(
        self, source: RowTable, max_rows: int, messages: Mapping[int, RowMessage], waiting: Set[int]
    ) -> None:
        """Fill this empty table with the last rows of `source`.

        Args:
            source: the table to copy.
            max_rows: how many of its rows to take.
            messages: by their `seq`, copies of the messages that may still change.
            waiting: the `seq` of each row that has a message in flight.
        """
        self.open.update((seq, row.copy(messages)) for seq, row in source.open.items())
        for row in [*source.rows][-max_rows:]:
            if source.open.get(row.seq) is row:
                self.rows.append(self.open[row.seq])
            else:  # a closed row changes only with its messages, so both tables can hold it
                self.rows.append(row.copy(messages) if row.seq in waiting else row)
        self.dropped = source.dropped + len(source.rows) - len(self.rows)
        self.version, self.header = source.version, source.header
        self.fault_state, self.merges_rows = source.fault_state, source.merges_rows

    @property
    def last(self) -> Row | None:
        """The newest row, if there is one."""
        return self.rows[-1] if self.rows else None

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Keep the header, and decide whether rows are merged."""
        self.header = event
        # Scenarios run on a fast virtual clock, but each of their messages must be visible.
        self.merges_rows = not event.command.startswith(SCRIPTED_COMMANDS)

    def add(self, row: Row) -> Row:
        """Append a row, evict the oldest if there are too many, and return the new one."""
        self.rows.append(row)
        self.open.add(row)
        self.version += 1
        if len(self.rows) > self.max_rows:
            self.rows.popleft()
            self.dropped += 1
        return row

    def remove_last(self) -> None:
        """Remove the newest row."""
        self.open.pop(self.rows.pop().seq, None)

    def add_event_row(self, entry: ev.Entry, what: str, **fields: Any) -> None:
        """Add a row for an event that is not a message."""
        node = entry.node
        self.add(Row(entry.seq, entry.t, what, self.fault_state, node, active={node}, **fields))


BURST_ROWS: Final = 24
"""Once this many rows arrive within `BURST_SECONDS`, rows of the same kind are merged."""

BURST_SECONDS: Final = 0.5
"""The window for detecting a burst: about the time that the user needs to read new rows."""

SIMULTANEOUS_SECONDS: Final = 0.0005
"""Rounds of one kind that a node starts within this time count as sent together."""

MERGEABLE_KINDS: Final = frozenset(
    {"request", "redirect", "accept", "accepted", "reply", "decision"}
)
"""The per-command row kinds, which can be merged across commands."""

CAUSED_BY: Final = {
    "accept": "request",
    "accepted": "accept",
    "reply": "accepted",
    "decision": "accepted",
}
"""For each row kind, the kind that triggers it in normal operation."""


class RowMerger:
    """Finds the row that a new round can share, and merges the round into it."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._times: deque[float] = deque(maxlen=BURST_ROWS)  # start times of the last rows

    def copy_from(self, source: RowMerger) -> None:
        """Take over the state of `source`."""
        self._times = source._times.copy()

    def find_target(self, new_row: Row) -> Row | None:
        """Return the existing row that `new_row` should be merged into, or None.

        That is a row of the same kind that was sent at the same moment or, during a burst, the
        latest row of that kind.
        """
        times = self._times
        fast = len(times) == BURST_ROWS and new_row.t < times[0] + BURST_SECONDS and not new_row.why
        near = (
            islice(reversed(self._table.rows), 8)
            if new_row.kind in MERGEABLE_KINDS and self._table.merges_rows
            else ()
        )
        for row in near:
            alike = (row.what, row.kind, row.why, row.again, row.setting) == (
                *(new_row.what, new_row.kind, new_row.why, new_row.again, new_row.setting),
            )
            ours = row.node == new_row.node or new_row.kind in RESPONSE_KINDS
            same = row.number == new_row.number and (
                fast or new_row.t < row.t + SIMULTANEOUS_SECONDS
            )
            if alike and ours and same:
                return row
            if row.what == CAUSED_BY.get(new_row.what):
                break  # an effect must not appear above its possible cause
        return None

    def merge(self, new_row: Row, row: Row | None) -> Row:
        """Merge a new round of messages into `row`, or else append it; return its row."""
        if row is None:
            self._times.append(new_row.t)
            return self._table.add(new_row)
        row.add(new_row.instances)
        row.count += new_row.count
        row.seconds = max(row.seconds, new_row.seconds)
        # Values are named only if all are known, and in the order of their instances.
        in_order = not new_row.instances or new_row.instances[-1][1] == row.instances[-1][1]
        named = row.count <= MAX_LISTED and row.subject and new_row.subject and in_order
        row.subject = f"{text_of(row.subject)}, {text_of(new_row.subject)}" if named else ""
        return row


MAX_PROMISES: Final = 4_000
"""The number of promises whose reports are remembered."""


class ProposalReasons:
    """Remembers why each value was proposed, for the row of its accept messages.

    Args:
        max_rows: how many rows the ladder keeps.
    """

    def __init__(self, max_rows: int) -> None:
        self._reported: BoundedDict[str, tuple[str, dict[int, AcceptedReport]]] = BoundedDict(
            MAX_PROMISES
        )
        self._reasons: BoundedDict[tuple[ProposalNumber, int], tuple[str, bool]] = BoundedDict(
            max_rows
        )

    def copy_from(self, source: ProposalReasons) -> None:
        """Take over the state of `source`."""
        self._reported, self._reasons = source._reported.copy(), source._reasons.copy()

    def get(self, number: ProposalNumber, instance: int) -> tuple[str, bool]:
        """Return the reason for a proposal, which may be empty, and whether it breaks the rule."""
        return self._reasons.get((number, instance), ("", False))

    def record_promise(self, message: RowMessage, body: Promise) -> None:
        """Remember the votes that a promise reports."""
        if body.reported:
            reports = {report.instance: report for report in body.reported}
            self._reported.put(message.ident, (message.sender, reports))

    def on_proposed(self, entry: ev.Entry, event: ev.Proposed) -> None:
        """Record the reason for a proposed value, if the phase 1 reports determined it."""
        if self._reported.keys().isdisjoint(event.promises) and type(event.value) is not NoOp:
            return
        # Only the promises of its quorum bind a leader: others may be lost, or still in flight.
        promises = [self._reported[ident] for ident in event.promises if ident in self._reported]
        found = [(name, had[event.instance]) for name, had in promises if event.instance in had]
        why, wrong = "", False
        if found:
            acceptor, report = max(found, key=lambda each: each[1].number)
            wrong = report.value != event.value
            why = REPORTED
            if wrong:
                why = f"WRONG: {acceptor} had reported {text_of(words(report.value))}"
        elif type(event.value) is NoOp:
            why = NOT_REPORTED
        if why:
            self._reasons.put((event.number, event.instance), (why, wrong))


MAX_CHOSEN_TRACKED: Final = 500
"""The number of chosen instances whose votes are remembered."""

MAX_COUNTED: Final = 32
"""Instances of a row whose votes are all counted; of more, only the first and the last are."""

NO_VOTES: Final = VoteTally()


class _Choice(Struct, frozen=True, gc=False):
    """The vote that chose a value, its proposal number, and whether it is a second value."""

    vote: ev.Entry
    number: ProposalNumber
    second: bool


class VoteRows:
    """Gives the rows of promises and votes their tallies."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._votes = VoteCounter(1, MAX_CHOSEN_TRACKED)
        self._tallies: BoundedDict[tuple[int, ProposalNumber], VoteTally] = BoundedDict(
            4 * table.max_rows
        )
        self._unshown_choices: dict[int, _Choice] = {}  # chosen instances that no row shows yet

    def copy_from(self, source: VoteRows) -> None:
        """Take over the state of `source`."""
        self._votes, self._tallies = source._votes.copy(), source._tallies.copy()
        self._unshown_choices = source._unshown_choices.copy()

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Start counting with the quorum of the run."""
        self._votes = VoteCounter(event.quorum[1], MAX_CHOSEN_TRACKED)

    def on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        """Tell the counter that events are missing."""
        self._votes.observe(entry.node, event)

    def will_show_second_value(self, entry: ev.Entry) -> bool:
        """Return whether the vote at `entry` chose a second value that no row shows yet."""
        return any(
            choice.second and choice.vote == entry for choice in self._unshown_choices.values()
        )

    def count_promise(self, row: Row, message: RowMessage, body: Promise) -> None:
        """Count a promise that is sent, and give its row the tally."""
        tally = self._tally(-body.first, body.number)
        if body.final and message.sender not in tally.heard:
            tally = VoteTally((*tally.votes, message.seq), tally.heard | {message.sender})
            self._tallies.put((-body.first, body.number), tally)
        row.tallies = (tally,)

    def attach_tallies(self, row: Row, body: Accepted) -> None:
        """Give a row of votes the tallies of its instances."""
        spans = row.instances
        counted = [spans[0][0], spans[-1][1]]
        if counted[1] - counted[0] < MAX_COUNTED:
            counted = [at for low, high in spans for at in range(low, high + 1)]
        row.tallies = tuple([self._tally(instance, body.number) for instance in counted])
        row.quorum = self._table.header.quorum[1] if self._table.header else 0
        if self._unshown_choices:
            self._mark_chosen(row)

    def count_votes(self, entry: ev.Entry, event: ev.Event) -> None:
        """Count the votes that take effect with this event."""
        for vote in self._votes.observe(entry.node, event):
            proposal = vote.instance, vote.number
            tally = self._tallies.get(proposal, NO_VOTES)
            if len(vote.voters) > len(tally.votes):  # false if a proposal number was reused
                tally = VoteTally((*tally.votes, entry.seq))
                self._tallies.put(proposal, tally)
            if vote.chooses:
                self._unshown_choices[vote.instance] = _Choice(entry, vote.number, vote.conflicts)
            self._table.version += 1

    def add_unannounced_choices(self, entry: ev.Entry, event: ev.Event) -> None:
        """Add rows for values chosen by votes that a node could not send before going down."""
        for instance in [
            at for at, it in self._unshown_choices.items() if it.vote.node == entry.node
        ]:
            second = self._unshown_choices.pop(instance).second
            self._table.add_event_row(
                entry, "chosen", instances=((instance, instance),), second=second
            )

    def _tally(self, instance: int, number: ProposalNumber) -> VoteTally:
        """Return the tally of a proposal's votes; promises use the negated first instance."""
        return self._tallies.get((instance, number), NO_VOTES)

    def _mark_chosen(self, row: Row) -> None:
        """Mark `row` if it has the first `Accepted` sent after an instance was chosen."""
        for low, high in row.instances:
            for instance in [at for at in self._unshown_choices if low <= at <= high]:
                if self._unshown_choices[instance].number == row.number:
                    choice = self._unshown_choices.pop(instance)
                    row.tell_chosen(choice.vote.seq, instance)
                    row.second = row.second or choice.second


SLOW_REPLY_SECONDS: Final = 0.2
"""The latency from which a reply row shows how long the client waited."""


class ClientRows:
    """Knows what clients have asked and received, and adds a row when one gives up."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._submitted_at: BoundedDict[tuple[str, int], float] = BoundedDict(4 * table.max_rows)
        self._requested: BoundedDict[tuple[str, str, int], None] = BoundedDict(4 * table.max_rows)
        self.replies: dict[str, RowMessage] = {}  # client -> its last delivered reply

    def copy_from(self, source: ClientRows, messages: Mapping[int, RowMessage]) -> None:
        """Take over the state of `source`; `messages` has copies of its replies, by `seq`."""
        self._submitted_at, self._requested = source._submitted_at.copy(), source._requested.copy()
        self.replies = {name: messages[reply.seq] for name, reply in source.replies.items()}

    def on_submitted(self, entry: ev.Entry, event: ev.Submitted) -> None:
        """Remember when a command was submitted."""
        self._submitted_at.put((event.client, event.sequence), entry.t)

    def on_answered(self, entry: ev.Entry, event: ev.Answered | ev.SessionOpened) -> None:
        """Complete the reply's row, or add a row if the client gives up."""
        if isinstance(event, ev.Answered) and event.outcome != "chosen":
            why = "" if event.result == "given up" else event.result
            self._table.add_event_row(entry, "gives up", why=why)
        elif (reply := self.replies.get(entry.node)) is not None:
            reply.end = entry.seq  # a reply counts as arrived once the client has handled it

    def record_request(self, sender: str, commands: Sequence[tuple[str, int]]) -> bool:
        """Remember a request's commands; return whether `sender` has requested one before."""
        keys = [(sender, *command) for command in commands]
        is_retry = any(key in self._requested for key in keys)
        for key in keys:
            self._requested.put(key, None)
        return is_retry

    def slow_latency(self, reply: Reply, now: float) -> float:
        """Return how long the client has waited for `reply`; 0 if that is not worth showing."""
        submitted_at = self._submitted_at.get((reply.client, reply.sequence))
        return (
            now - submitted_at
            if submitted_at is not None and now - submitted_at >= SLOW_REPLY_SECONDS
            else 0.0
        )


HEARTBEAT_TYPES: Final = (Heartbeat, HeartbeatReply)
"""The periodic messages, which get rows only on request."""

MAX_TOPICS: Final = 4_000
"""The number of topics remembered, to distinguish retransmissions from new messages."""

MAX_ENDED: Final = 2_000
"""Messages that are remembered after they arrived or were lost, because a duplicate may follow."""


class MessageRows:
    """Builds the rows of messages and of late arrivals.

    Args:
        table: takes the rows.
        votes: counts for the rows of promises and votes.
        reasons: explains the rows of accept messages.
        clients: knows about retries and latency, for the rows of requests and replies.
        show_heartbeats: whether heartbeats have rows, too.
    """

    def __init__(
        self,
        table: RowTable,
        votes: VoteRows,
        reasons: ProposalReasons,
        clients: ClientRows,
        *,
        show_heartbeats: bool,
    ) -> None:
        self._table, self._votes, self._reasons, self._clients = table, votes, reasons, clients
        self._show_heartbeats = show_heartbeats
        self._merger = RowMerger(table)
        self.senders: dict[str, None] = {}  # an ordered set of the nodes that have sent
        self._rounds: BoundedDict[Hashable, Round] = BoundedDict(MAX_TOPICS)  # the latest per topic
        # By message id: the message, and the first entry of the last row that shows it.
        self._in_flight: OrderedDict[str, tuple[RowMessage, int]] = OrderedDict()
        self._finished: BoundedDict[str, tuple[RowMessage, int]] = BoundedDict(MAX_ENDED)

    def copy_from(self, source: MessageRows, messages: Mapping[int, RowMessage]) -> None:
        """Take over the state of `source`; `messages` has copies of those in flight, by `seq`."""
        self._merger.copy_from(source._merger)
        self.senders.update(source.senders)
        self._rounds, self._finished = source._rounds.copy(), source._finished.copy()
        for ident, (message, seq) in source._in_flight.items():
            self._in_flight[ident] = messages[message.seq], seq

    @property
    def in_flight(self) -> Collection[tuple[RowMessage, int]]:
        """The messages in flight, each with the `seq` of its row."""
        return self._in_flight.values()

    # --- sending -------------------------------------------------------------------------

    def on_sent(self, entry: ev.Entry, event: ev.Sent) -> None:
        """Add a message to the row of its round, or begin a new round."""
        body = event.body
        if type(body) in HEARTBEAT_TYPES and not self._show_heartbeats:
            return
        self.senders[entry.node] = None
        message = RowMessage(entry.seq, entry.t, event.message, entry.node, event.to, body)
        topic = topic_of(message)
        round_ = self._rounds.get(topic)
        row = None if round_ is None else self._table.open.get(round_.row)
        again = round_ is not None
        if round_ is not None and row is not None:
            is_last = self._table.last is row
            if not round_.admits(row, message, self._table.fault_state, is_last=is_last):
                row = None
            elif not self._may_send(row, message, event.cause):
                again, row = row.again, None
        if round_ is None or row is None:
            if isinstance(body, Redirect):
                # a separate topic: a retry continues the request's row
                topic = (Redirect, topic)
            row = self._begin_round(message, event.cause, again=again)
            round_ = Round(row.seq)
        self._rounds.put(topic, round_.add(row, message))
        self._in_flight[event.message] = message, row.seq
        if len(self._in_flight) > 4 * MAX_ROWS:
            self._in_flight.popitem(last=False)
        row.active.add(entry.node)
        if type(body) is Promise:
            self._votes.count_promise(row, message, body)
            self._reasons.record_promise(message, body)
        elif type(body) is Accepted:
            self._votes.attach_tallies(row, body)
        self._table.version += 1

    def _may_send(self, row: Row, message: RowMessage, cause: str) -> bool:
        """Return whether a message that leaves now can be drawn in an earlier row."""
        if self._table.last is row:
            return True
        if cause in self._finished and self._finished[cause][1] > row.seq:
            return False
        # An answer or a retry that could only arrive late begins a new row; a broadcast goes on.
        nodes = (
            {message.sender, message.to}
            if row.what in RESPONSE_KINDS or row.again
            else {message.sender}
        )
        if row.what == "accepted":
            if self._table.open.has_later_votes(row, row.instances + instances_of(message.body)):
                return False
            if self._table.header is not None:  # the copies of one vote stay in one row
                nodes.update(self._table.header.leaders)
        return not self._table.open.overtaken(row, nodes, message, message.t)

    def _begin_round(self, message: RowMessage, cause: str, *, again: bool) -> Row:
        new_row = start_row(message, self._table.fault_state)
        commands = requested_keys(message.body)
        is_retry = bool(commands) and self._clients.record_request(message.sender, commands)
        new_row.again = again or is_retry
        self._annotate(new_row, message.body)
        row = self._merger.find_target(new_row)
        fits = row is not None and self._may_send(row, message, cause)
        return self._merger.merge(new_row, row if fits else None)

    def _annotate(self, row: Row, body: Message) -> None:
        """Annotate a row with the reason for its message, and the client's latency."""
        match body:
            case Accept(number=number, instance=instance) | Accepts(number=number, first=instance):
                row.why, row.wrong = self._reasons.get(number, instance)
            case Reply() as reply:
                row.seconds = self._clients.slow_latency(reply, row.t)
            case Replies(replies=replies):
                row.seconds = max(self._clients.slow_latency(reply, row.t) for reply in replies)

    # --- arriving ------------------------------------------------------------------------

    def on_message_end(self, entry: ev.Entry, event: ev.Delivered | ev.Lost | ev.Refused) -> None:
        """Record a message's fate; a late arrival gets a row of its own."""
        arrives = isinstance(event, ev.Delivered)
        if event.message in self._in_flight:
            message, seq = self._in_flight.pop(event.message)
            message.late = arrives and self._is_late(seq, message, entry.t)
            message.end, message.ended, message.fate = entry.seq, entry.t, event.name
            message.why = getattr(event, "reason", message.why)
            if message.late:
                seq = self._add_arrival(entry, message, again=False)
            elif arrives:
                self._receive(self._table.open[seq], message)
        elif arrives and event.message in self._finished:
            message, seq = self._finished[event.message]
            again = message.fate != "lost"
            if again and self._table.merges_rows and not self._is_late(seq, message, entry.t):
                return  # the duplicate follows the original, and `twice` says so
            seq = self._add_arrival(entry, message, again=again)
        else:
            return
        self._finished.put(event.message, (message, seq))
        self._table.version += 1

    def _is_late(self, seq: int, message: RowMessage, now: float) -> bool:
        """Return whether a message that arrives now belongs below the row that begins at `seq`."""
        row = self._table.open.get(seq)
        if row is None:
            return True
        scripted = message.why == "hold" or (bool(message.why) and not self._table.merges_rows)
        return self._table.open.is_late(
            row, message, now, held=scripted or now >= message.t + SLOW_REPLY_SECONDS
        )

    def _add_arrival(self, entry: ev.Entry, sent: RowMessage, *, again: bool) -> int:
        """Add a late message's arrival to an arrival row; return that row's `seq`."""
        message = RowMessage(entry.seq, sent.t, sent.ident, sent.sender, sent.to, sent.body)
        message.end, message.ended, message.fate = entry.seq, entry.t, "delivered"
        message.why = sent.why if sent.fate == "delivered" else ""
        message.delayed = sent.delayed
        topic = ("arrival", again, type(message.body), topic_of(message))
        round_ = self._rounds.get(topic)
        row = None if round_ is None else self._table.open.get(round_.row)
        if (
            round_ is None
            or row is None
            or entry.t > row.t + MAX_MESSAGE_GAP
            or self._is_late(row.seq, message, entry.t)
        ):
            new_row = start_row(message, self._table.fault_state)
            new_row.what, new_row.t, new_row.sent, new_row.again = (
                "arrival",
                entry.t,
                sent.seq,
                again,
            )
            row = self._merger.find_target(new_row)
            fits = row is not None and not self._is_late(row.seq, message, entry.t)
            row = self._merger.merge(new_row, row if fits else None)
            round_ = Round(row.seq)
        self._rounds.put(topic, round_.add(row, message))
        self._receive(row, message)
        return row.seq

    def _receive(self, row: Row, message: RowMessage) -> None:
        row.active.add(message.to)
        if type(message.body) in (Reply, Replies):
            self._clients.replies[message.to] = message

    def on_delay_or_duplicate(self, entry: ev.Entry, event: ev.Duplicated | ev.Delayed) -> None:
        """Note on a message in flight that the network delayed or duplicated it."""
        if event.message in self._in_flight:
            message, _ = self._in_flight[event.message]
            if isinstance(event, ev.Duplicated):
                message.twice = True
            else:
                message.why, message.delayed = event.by, message.delayed or entry.seq
            self._table.version += 1


class LeaderRows:
    """Adds a row when a leader changes its role, uses a snapshot or misses an instance."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._last_heartbeat: dict[str, tuple[float, str]] = {}  # node -> (time, sender)
        self._led: set[str] = set()  # leaders that have led

    def copy_from(self, source: LeaderRows) -> None:
        """Take over the state of `source`."""
        self._last_heartbeat, self._led = source._last_heartbeat.copy(), source._led.copy()

    def on_heartbeat(self, entry: ev.Entry, event: ev.HeartbeatHeard) -> None:
        """Remember the last heartbeat that a leader heard."""
        self._last_heartbeat[entry.node] = (entry.t, event.from_)

    def on_suspected(self, entry: ev.Entry, event: ev.Suspected) -> None:
        """Add a row for a leader that tries to lead, with the reason."""
        heard = self._last_heartbeat.get(entry.node)
        why = "it hears no other leader" if entry.node in self._led else "there was no primary yet"
        if heard is not None:
            silent = entry.t - heard[0]
            why = f"no heartbeat from {heard[1]} for {silent:.1f} s"
            if silent < Timing().election_timeout:  # probably forced; the event does not say
                why = f"it wants to replace {heard[1]}"
        self._table.add_event_row(entry, "tries to lead", why=why)

    def on_primary(self, entry: ev.Entry, event: ev.BecamePrimary) -> None:
        """Add a row for a new primary."""
        self._led.add(entry.node)
        self._table.add_event_row(entry, "leads", number=event.number)

    def on_yielded(self, entry: ev.Entry, event: ev.Yielded) -> None:
        """Add a row for a leader that gives way."""
        why = event.reason.replace("a heartbeat of a higher", "it heard a higher")
        self._table.add_event_row(entry, "gives way", number=event.number, why=why)

    def on_fell_silent(self, entry: ev.Entry, event: ev.FellSilent) -> None:
        """Add a row for a leader that has lost or regained its quorum."""
        heard = " ".join(event.heard) or "none"
        if event.over:
            self._table.add_event_row(
                entry,
                "sends heartbeats to leaders again",
                why=counted(len(event.heard), "acceptor", "answer"),
            )
        else:
            self._table.add_event_row(
                entry,
                "has lost its quorum",
                why=f"hears {heard}, needs {counted(event.needed, 'acceptor')}",
            )

    def on_snapshot(self, entry: ev.Entry, event: ev.SnapshotMade) -> None:
        """Add a row for a snapshot that is taken or installed."""
        what = "takes a snapshot" if event.kind == "taken" else "installs a snapshot"
        self._table.add_event_row(entry, what, instances=((1, event.applied),))

    def on_gap(self, entry: ev.Entry, event: ev.GapFound) -> None:
        """Add a gap to the diagram, except in a takeover, where the promise row shows it."""
        if event.reason == "takeover":
            return
        span = ((event.instance, event.instance),)
        last = self._table.last
        if last is None or (last.what, last.node) != ("misses", entry.node):
            self._table.add_event_row(entry, "misses", instances=span)
        else:
            last.add(span)
            self._table.version += 1

    def on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        """Assume that heartbeats and takeovers are among the missing events."""
        self._last_heartbeat.clear()
        self._led.update(self._table.header.leaders if self._table.header else ())


FAULT_MERGE_SECONDS: Final = 0.002
"""Fault plan changes within this time share a row; cutting ten links is ten changes."""


class FaultRows:
    """Adds a row for each fault, and keeps the table's fault state current."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._plan: dict[str, Any] = {}
        self._plan_before: dict[str, Any] = {}  # the plan before the last network row

    def copy_from(self, source: FaultRows) -> None:
        """Take over the state of `source`."""
        self._plan, self._plan_before = source._plan, source._plan_before

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Start from the fault plan of the run."""
        self._plan = event.faults

    def on_node_down(self, entry: ev.Entry, event: ev.Failed | ev.Paused | ev.Crashed) -> None:
        """Add a row for a node that fails, is paused or crashes."""
        words_of = {"fail": "fails", "pause": "is paused", "crash": "crashes"}
        lost = f"it loses {event.forgotten}" if isinstance(event, ev.Crashed) else ""
        kind = event.kind
        if isinstance(event, ev.Crashed) and event.exit_reason:
            kind, lost = event.exit_reason, "it loses its memory"
        self._table.add_event_row(entry, words_of.get(kind, f"goes down: {kind}"), why=lost)
        self._update_fault_state(down=self._table.fault_state.down | {entry.node})

    def on_node_up(self, entry: ev.Entry, event: ev.Event) -> None:
        """Add a row for a node that is back."""
        self._update_fault_state(down=self._table.fault_state.down - {entry.node})
        self._table.add_event_row(entry, "is back")

    def on_faults_changed(self, entry: ev.Entry, event: ev.FaultsChanged) -> None:
        """Add a row that describes a change of the network."""
        if self._table.header is None:
            return
        nodes = (*self._table.header.leaders, *self._table.header.acceptors)
        last = self._table.last
        if last is not None and last.what == "network" and entry.t < last.t + FAULT_MERGE_SECONDS:
            self._table.remove_last()  # simultaneous changes share one row
        else:
            self._plan_before = self._plan
        self._plan = event.plan
        self._update_fault_state(
            cut_off=frozenset(cut_off(event.plan, nodes, self._table.header.acceptors))
        )
        if text := describe_change(self._plan_before, event.plan, nodes):
            self._table.add_event_row(entry, "network", subject=text)

    def on_overflow(self, entry: ev.Entry, event: ev.Overflowed) -> None:
        """Add a row for a full receive buffer."""
        self._table.add_event_row(
            entry, "overflows", count=event.count, why="its receive buffer was full"
        )

    def on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        """Add a row for events that are missing from the trace."""
        self._update_fault_state(down=frozenset())  # recoveries may be among them
        self._table.add_event_row(entry, "missing", count=event.count, why=event.reason)

    def _update_fault_state(self, **changes: frozenset[str]) -> None:
        known = self._table.fault_state
        self._table.fault_state = FaultState(
            changes.get("down", known.down), changes.get("cut_off", known.cut_off)
        )


class ViolationRows:
    """Shows the violations that the trace contains, and those that a checker marks.

    Args:
        table: takes the rows.
        votes: knows whether a row of votes will show a violation.
        reasons: knows whether a row of accept messages will.
    """

    def __init__(self, table: RowTable, votes: VoteRows, reasons: ProposalReasons) -> None:
        self._table, self._votes, self._reasons = table, votes, reasons
        self.marked = MarkedViolations()
        self._owns_marked = True
        self._broken: set[str] = set()  # the invariants that were marked so far
        self.deferred: deque[tuple[ev.Entry, ev.Violation]] = deque()  # waiting for their rows

    def copy_from(self, source: ViolationRows, *, branch: bool) -> None:
        """Take over the state of `source`. Unless this is a `branch`, see its later marks too."""
        if not branch:
            self.marked, self._owns_marked = source.marked, False
        self._broken, self.deferred = source._broken.copy(), source.deferred.copy()

    def mark(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Show a violation found at the last applied entry, once per invariant."""
        if violation.rule not in self._broken:
            if not self._owns_marked:
                self.marked, self._owns_marked = MarkedViolations(), True
            self.marked[entry.seq] = entry, violation
            self.show_violation(entry, violation)

    def on_violation(self, entry: ev.Entry, event: ev.Violation) -> None:
        """Add a row for a violation that the trace contains."""
        if event.rule not in self._broken:
            self._add_violation_row(entry, event)

    def show_violation(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Add a row for a violation found at `entry`, now or at a later entry."""
        self._broken.add(violation.rule)
        if isinstance(entry.event, ev.Proposed):
            _, wrong = self._reasons.get(entry.event.number, entry.event.instance)
            if wrong:
                return  # the accept row already shows the violation
        if self._votes.will_show_second_value(entry):
            return  # and so does the row of the votes for a second value
        self.deferred.append((entry, violation))
        self.add_deferred(entry.seq)

    def add_deferred(self, seq: int) -> None:
        """Add the oldest waiting violation's row at entry `seq`, if that is free."""
        if seq not in self._table.open:  # no two rows begin with one entry
            entry, violation = self.deferred.popleft()
            self._add_violation_row(ev.Entry(seq, entry.t, entry.node, violation), violation)

    def _add_violation_row(self, entry: ev.Entry, found: ev.Violation) -> None:
        self._table.add_event_row(
            entry, "violation", subject=found.text or found.rule, wrong=True, violation=found
        )


_Handler: TypeAlias = Callable[[ev.Entry, Any], None]


class Ladder:
    """The rows of one run, oldest first.

    Args:
        most: how many rows are kept.
        pulse: whether heartbeats have rows, too.
    """

    def __init__(self, most: int = MAX_ROWS, *, pulse: bool = False) -> None:
        self._show_heartbeats = pulse
        self._table = table = RowTable(most)
        self._votes = VoteRows(table)
        self._reasons = ProposalReasons(most)
        self._clients = ClientRows(table)
        self._messages = MessageRows(
            table, self._votes, self._reasons, self._clients, show_heartbeats=pulse
        )
        self._leaders = LeaderRows(table)
        self._faults = FaultRows(table)
        self._violations = ViolationRows(table, self._votes, self._reasons)
        self._handlers = self._make_handlers()
        self.rungs: deque[Row] = table.rows
        self.senders: dict[str, None] = self._messages.senders

    @property
    def dropped(self) -> int:
        """The number of old rows that were evicted."""
        return self._table.dropped

    @property
    def version(self) -> int:
        """A number that grows when any row is added or changed."""
        return self._table.version

    @property
    def header(self) -> ev.Header | None:
        """The header of the run, once it is applied."""
        return self._table.header

    def copy(self, most: int = MAX_ROWS, *, branch: bool = False) -> Ladder:
        """Return a copy with the last `most` rows. Entries applied to one never change the other.

        A copy that replays this run shows the violations that `mark` reports here, even later
        ones. Pass `branch` for a copy that continues with different entries.
        """
        other = Ladder(self._table.max_rows, pulse=self._show_heartbeats)
        # Only these messages can still change, so both ladders can hold all others.
        in_flight = self._messages.in_flight
        changing = [*(message for message, _ in in_flight), *self._clients.replies.values()]
        messages = {message.seq: copy(message) for message in changing}
        other._table.copy_from(self._table, most, messages, {seq for _, seq in in_flight})
        other._votes.copy_from(self._votes)
        other._reasons.copy_from(self._reasons)
        other._clients.copy_from(self._clients, messages)
        other._messages.copy_from(self._messages, messages)
        other._leaders.copy_from(self._leaders)
        other._faults.copy_from(self._faults)
        other._violations.copy_from(self._violations, branch=branch)
        return other

    def stop_merging(self) -> None:
        """Give every further round its own row, however fast the rounds come."""
        self._table.merges_rows = False

    def apply(self, entry: ev.Entry) -> None:
        """Update the rows with one trace entry."""
        for handler in self._handlers.get(type(entry.event), ()):
            handler(entry, entry.event)
        violations = self._violations
        if violations.deferred:
            violations.add_deferred(entry.seq)
        if entry.seq in violations.marked and violations.marked[entry.seq][0] == entry:
            violations.show_violation(*violations.marked[entry.seq])

    def mark(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Show a violation found at the last applied entry, once per invariant."""
        self._violations.mark(entry, violation)

    def apply_all(self, entries: Iterable[ev.Entry]) -> None:
        """Apply trace entries in order."""
        for entry in entries:
            self.apply(entry)

    def _make_handlers(self) -> dict[type[ev.Event], tuple[_Handler, ...]]:
        """Return the handlers of each event, in the order in which they run."""
        # A method of the ladder itself would make a cycle, which only a full collection frees.
        votes, clients, messages = self._votes, self._clients, self._messages
        leaders, faults = self._leaders, self._faults
        on_down = (votes.count_votes, votes.add_unannounced_choices, faults.on_node_down)
        on_up = (votes.count_votes, faults.on_node_up)
        return {
            ev.Header: (self._table.on_header, votes.on_header, faults.on_header),
            ev.Sent: (messages.on_sent,),
            **dict.fromkeys((ev.Delivered, ev.Lost, ev.Refused), (messages.on_message_end,)),
            **dict.fromkeys((ev.Duplicated, ev.Delayed), (messages.on_delay_or_duplicate,)),
            ev.Proposed: (self._reasons.on_proposed,),
            **dict.fromkeys((ev.AcceptedValue, ev.Synced), (votes.count_votes,)),
            ev.Submitted: (clients.on_submitted,),
            **dict.fromkeys((ev.Answered, ev.SessionOpened), (clients.on_answered,)),
            ev.HeartbeatHeard: (leaders.on_heartbeat,),
            ev.Suspected: (leaders.on_suspected,),
            ev.BecamePrimary: (leaders.on_primary,),
            ev.Yielded: (leaders.on_yielded,),
            ev.FellSilent: (leaders.on_fell_silent,),
            ev.SnapshotMade: (leaders.on_snapshot,),
            ev.GapFound: (leaders.on_gap,),
            ev.Overflowed: (faults.on_overflow,),
            **dict.fromkeys((ev.Failed, ev.Paused, ev.Crashed), on_down),
            **dict.fromkeys((ev.Recovered, ev.Resumed, ev.Restarted), on_up),
            ev.FaultsChanged: (faults.on_faults_changed,),
            ev.Violation: (self._violations.on_violation,),
            ev.Skipped: (votes.on_skipped, leaders.on_skipped, faults.on_skipped),
        }
