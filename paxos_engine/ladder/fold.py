"""Folds trace entries into the rows of the ladder diagram.

A row is a round of messages, not a datagram: what one node sends to many is one row, and so are
their answers. When rows come faster than people can read, those of one kind are merged. A message
that is overtaken (see `order.py`) stays in flight in its row, and its arrival gets another.
"""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Callable, Hashable, Iterable, Mapping
from copy import copy
from itertools import islice
from typing import Any, ClassVar, Final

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

BURST_ROWS: Final = 24
"""Once this many rows arrive within `BURST_SECONDS`, rows of the same kind are merged."""

BURST_SECONDS: Final = 0.5
"""The window for detecting a burst: about the time that the user needs to read new rows."""

HEARTBEAT_TYPES: Final = (Heartbeat, HeartbeatReply)
"""The periodic messages, which get rows only on request."""

SIMULTANEOUS_SECONDS: Final = 0.0005
"""Rounds of one kind that a node starts within this time count as sent together."""

FAULT_MERGE_SECONDS: Final = 0.002
"""Fault plan changes within this time share a row; cutting ten links is ten changes."""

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

MAX_TOPICS: Final = 4_000
"""The number of topics remembered, to distinguish retransmissions from new messages."""

MAX_CHOSEN_TRACKED: Final = 500
"""The number of chosen instances whose votes are remembered."""

MAX_ENDED: Final = 2_000
"""Messages that are remembered after they arrived or were lost, because a duplicate may follow."""

MAX_COUNTED: Final = 32
"""Instances of a row whose votes are all counted; of more, only the first and the last are."""

SLOW_REPLY_SECONDS: Final = 0.2
"""The latency from which a reply row shows how long the client waited."""

SCRIPTED_COMMANDS: Final = ("paxos-tui play ", "paxos-tui lab")
"""The prefix of the header's command line that identifies a scenario."""

NO_VOTES: Final = VoteTally()

TABLES: Final = (
    *("_rounds", "_finished", "_tallies", "_unshown_choices", "_reported", "_broken", "_deferred"),
    *("_reasons", "_submitted_at", "_requested", "_last_heartbeat", "_led"),
)
"""The tables whose values never change, so that a shallow copy is independent."""


class _Choice(Struct, frozen=True, gc=False):
    """The vote that chose a value, its proposal number, and whether it is a second value."""

    vote: ev.Entry
    number: ProposalNumber
    second: bool


class Ladder:
    """The rows of one run, oldest first.

    Args:
        most: how many rows are kept.
        pulse: whether heartbeats have rows, too.
    """

    def __init__(self, most: int = MAX_ROWS, *, pulse: bool = False) -> None:
        self.rungs: deque[Row] = deque()
        self.dropped = 0  # the number of old rows evicted
        self.version = 0  # incremented when any row is added or changed
        self.header: ev.Header | None = None
        self.senders: dict[str, None] = {}  # an ordered set of the nodes that have sent
        self._max_rows, self._show_heartbeats = most, pulse
        self._merges_rows = True
        self._fault_state = FaultState()
        self._plan: dict[str, Any] = {}
        self._plan_before: dict[str, Any] = {}  # the plan before the last network row
        self._votes = VoteCounter(1, MAX_CHOSEN_TRACKED)
        self._rounds: BoundedDict[Hashable, Round] = BoundedDict(MAX_TOPICS)  # the latest per topic
        self._rows = OpenRows()
        # By message id: the message, and the first entry of the last row that shows it.
        self._in_flight: OrderedDict[str, tuple[RowMessage, int]] = OrderedDict()
        self._finished: BoundedDict[str, tuple[RowMessage, int]] = BoundedDict(MAX_ENDED)
        self._tallies: BoundedDict[tuple[int, ProposalNumber], VoteTally] = BoundedDict(4 * most)
        self._unshown_choices: dict[int, _Choice] = {}  # chosen instances that no row shows yet
        self._reported: BoundedDict[str, tuple[str, dict[int, AcceptedReport]]] = BoundedDict(
            MAX_TOPICS
        )
        self._reasons: BoundedDict[tuple[ProposalNumber, int], tuple[str, bool]] = BoundedDict(most)
        self._submitted_at: BoundedDict[tuple[str, int], float] = BoundedDict(4 * most)
        self._requested: BoundedDict[tuple[str, str, int], None] = BoundedDict(4 * most)
        self._last_heartbeat: dict[str, tuple[float, str]] = {}  # node -> (time, sender)
        self._replies: dict[str, RowMessage] = {}  # client -> its last delivered reply
        self._led: set[str] = set()  # leaders that have led
        self._violations = MarkedViolations()
        self._owns_found = True
        self._broken: set[str] = set()  # the invariants that were marked so far
        self._deferred: deque[tuple[ev.Entry, ev.Violation]] = deque()  # waiting for their rows
        self._times: deque[float] = deque(maxlen=BURST_ROWS)  # start times of the last rows

    def copy(self, most: int = MAX_ROWS, *, branch: bool = False) -> Ladder:
        """Return a copy with the last `most` rows. Entries applied to one never change the other.

        A copy that replays this run shows the violations that `mark` reports here, even later
        ones. Pass `branch` for a copy that continues with different entries.
        """
        other = Ladder(self._max_rows, pulse=self._show_heartbeats)
        # Finished messages and closed rows never change, so both ladders can hold them.
        changing = [*(message for message, _ in self._in_flight.values()), *self._replies.values()]
        letters = {message.seq: copy(message) for message in changing}
        other._replies = {name: letters[message.seq] for name, message in self._replies.items()}
        for ident, (message, seq) in self._in_flight.items():
            other._in_flight[ident] = letters[message.seq], seq
        other._rows.update((seq, row.copy(letters)) for seq, row in self._rows.items())
        waiting = {seq for _, seq in self._in_flight.values()}
        for row in [*self.rungs][-most:]:
            if self._rows.get(row.seq) is row:
                other.rungs.append(other._rows[row.seq])
            else:
                other.rungs.append(row.copy(letters) if row.seq in waiting else row)
        other.dropped = self.dropped + len(self.rungs) - len(other.rungs)
        other.version, other.header, other._merges_rows = (
            self.version,
            self.header,
            self._merges_rows,
        )
        other.senders = {**self.senders}
        other._fault_state = self._fault_state
        if not branch:
            other._violations, other._owns_found = self._violations, False
        other._plan, other._plan_before = self._plan, self._plan_before
        other._votes = self._votes.copy()
        for name in TABLES:
            setattr(other, name, getattr(self, name).copy())
        other._times.extend(self._times)
        return other

    def stop_merging(self) -> None:
        """Give every further round its own row, however fast the rounds come."""
        self._merges_rows = False

    def apply(self, entry: ev.Entry) -> None:
        """Update the rows with one trace entry."""
        handler = self._handlers.get(type(entry.event))
        if handler is not None:
            handler(self, entry, entry.event)
        if self._deferred:
            self._add_deferred(entry.seq)
        if entry.seq in self._violations and self._violations[entry.seq][0] == entry:
            self._show_violation(*self._violations[entry.seq])

    def mark(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Show a violation found at the last applied entry, once per invariant."""
        if violation.rule not in self._broken:
            if not self._owns_found:
                self._violations, self._owns_found = MarkedViolations(), True
            self._violations[entry.seq] = entry, violation
            self._show_violation(entry, violation)

    def apply_all(self, entries: Iterable[ev.Entry]) -> None:
        """Apply trace entries in order."""
        for entry in entries:
            self.apply(entry)

    # --- rows ----------------------------------------------------------------------------

    def _add(self, row: Row) -> Row:
        self.rungs.append(row)
        self._rows.add(row)
        self.version += 1
        if len(self.rungs) > self._max_rows:
            self.rungs.popleft()
            self.dropped += 1
        return row

    def _add_event_row(self, entry: ev.Entry, what: str, **fields: Any) -> None:
        """Add a row for an event that is not a message."""
        self._add(
            Row(
                entry.seq,
                entry.t,
                what,
                self._fault_state,
                entry.node,
                active={entry.node},
                **fields,
            )
        )

    # --- messages ------------------------------------------------------------------------

    def _on_sent(self, entry: ev.Entry, event: ev.Sent) -> None:
        body = event.body
        if type(body) in HEARTBEAT_TYPES and not self._show_heartbeats:
            return
        self.senders[entry.node] = None
        message = RowMessage(entry.seq, entry.t, event.message, entry.node, event.to, body)
        topic = topic_of(message)
        round_ = self._rounds.get(topic)
        row = None if round_ is None else self._rows.get(round_.row)
        again = round_ is not None
        if round_ is not None and row is not None:
            is_last = bool(self.rungs) and self.rungs[-1] is row
            if not round_.admits(row, message, self._fault_state, is_last=is_last):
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
            self._count_promise(row, message, body)
        elif type(body) is Accepted:
            self._attach_tallies(row, body)
        self.version += 1

    def _may_send(self, row: Row, message: RowMessage, cause: str) -> bool:
        """Return whether a message that leaves now can be drawn in an earlier row."""
        if self.rungs and self.rungs[-1] is row:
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
            if self._rows.has_later_votes(row, row.instances + instances_of(message.body)):
                return False
            if self.header is not None:  # the copies of one vote stay in one row
                nodes.update(self.header.leaders)
        return not self._rows.overtaken(row, nodes, message, message.t)

    def _begin_round(self, message: RowMessage, cause: str, *, again: bool) -> Row:
        new_row = start_row(message, self._fault_state)
        submitted_at = [(message.sender, *command) for command in requested_keys(message.body)]
        new_row.again = again or any(key in self._requested for key in submitted_at)
        for key in submitted_at:
            self._requested.put(key, None)
        self._annotate(new_row, message.body)
        row = self._merge_target(new_row)
        fits = row is not None and self._may_send(row, message, cause)
        return self._merge(new_row, row if fits else None)

    def _merge(self, new_row: Row, row: Row | None) -> Row:
        """Merge a new round of messages into `row`, or else append it; return its row."""
        if row is None:
            self._times.append(new_row.t)
            return self._add(new_row)
        row.add(new_row.instances)
        row.count += new_row.count
        row.seconds = max(row.seconds, new_row.seconds)
        # Values are named only if all are known, and in the order of their instances.
        in_order = not new_row.instances or new_row.instances[-1][1] == row.instances[-1][1]
        named = row.count <= MAX_LISTED and row.subject and new_row.subject and in_order
        row.subject = f"{text_of(row.subject)}, {text_of(new_row.subject)}" if named else ""
        return row

    def _merge_target(self, new_row: Row) -> Row | None:
        """Return the existing row that `new_row` should be merged into, or None.

        That is a row of the same kind that was sent at the same moment or, during a burst, the
        latest row of that kind.
        """
        times = self._times
        fast = len(times) == BURST_ROWS and new_row.t < times[0] + BURST_SECONDS and not new_row.why
        near = (
            islice(reversed(self.rungs), 8)
            if new_row.kind in MERGEABLE_KINDS and self._merges_rows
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

    def _annotate(self, row: Row, body: Message) -> None:
        """Annotate a row with the reason for its message, and the client's latency."""
        match body:
            case Accept(number=number, instance=instance) | Accepts(number=number, first=instance):
                row.why, row.wrong = self._reasons.get((number, instance), ("", False))
            case Reply() as reply:
                row.seconds = self._slow_latency(reply, row.t)
            case Replies(replies=replies):
                row.seconds = max(self._slow_latency(reply, row.t) for reply in replies)

    def _slow_latency(self, reply: Reply, now: float) -> float:
        submitted_at = self._submitted_at.get((reply.client, reply.sequence))
        return (
            now - submitted_at
            if submitted_at is not None and now - submitted_at >= SLOW_REPLY_SECONDS
            else 0.0
        )

    def _on_message_end(self, entry: ev.Entry, event: ev.Delivered | ev.Lost | ev.Refused) -> None:
        arrives = isinstance(event, ev.Delivered)
        if event.message in self._in_flight:
            message, seq = self._in_flight.pop(event.message)
            message.late = arrives and self._is_late(seq, message, entry.t)
            message.end, message.ended, message.fate = entry.seq, entry.t, event.name
            message.why = getattr(event, "reason", message.why)
            if message.late:
                seq = self._add_arrival(entry, message, again=False)
            elif arrives:
                self._receive(self._rows[seq], message)
        elif arrives and event.message in self._finished:
            message, seq = self._finished[event.message]
            again = message.fate != "lost"
            if again and self._merges_rows and not self._is_late(seq, message, entry.t):
                return  # the duplicate follows the original, and `twice` says so
            seq = self._add_arrival(entry, message, again=again)
        else:
            return
        self._finished.put(event.message, (message, seq))
        self.version += 1

    def _is_late(self, seq: int, message: RowMessage, now: float) -> bool:
        """Return whether a message that arrives now belongs below the row that begins at `seq`."""
        row = self._rows.get(seq)
        if row is None:
            return True
        scripted = message.why == "hold" or (bool(message.why) and not self._merges_rows)
        return self._rows.is_late(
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
        row = None if round_ is None else self._rows.get(round_.row)
        if (
            round_ is None
            or row is None
            or entry.t > row.t + MAX_MESSAGE_GAP
            or self._is_late(row.seq, message, entry.t)
        ):
            new_row = start_row(message, self._fault_state)
            new_row.what, new_row.t, new_row.sent, new_row.again = (
                "arrival",
                entry.t,
                sent.seq,
                again,
            )
            row = self._merge_target(new_row)
            fits = row is not None and not self._is_late(row.seq, message, entry.t)
            row = self._merge(new_row, row if fits else None)
            round_ = Round(row.seq)
        self._rounds.put(topic, round_.add(row, message))
        self._receive(row, message)
        return row.seq

    def _receive(self, row: Row, message: RowMessage) -> None:
        row.active.add(message.to)
        if type(message.body) in (Reply, Replies):
            self._replies[message.to] = message

    def _on_delay_or_duplicate(self, entry: ev.Entry, event: ev.Duplicated | ev.Delayed) -> None:
        if event.message in self._in_flight:
            message, _ = self._in_flight[event.message]
            if isinstance(event, ev.Duplicated):
                message.twice = True
            else:
                message.why, message.delayed = event.by, message.delayed or entry.seq
            self.version += 1

    # --- votes ---------------------------------------------------------------------------

    def _tally(self, instance: int, number: ProposalNumber) -> VoteTally:
        """Return the tally of a proposal's votes; promises use the negated first instance."""
        return self._tallies.get((instance, number), NO_VOTES)

    def _count_promise(self, row: Row, message: RowMessage, body: Promise) -> None:
        tally = self._tally(-body.first, body.number)
        if body.final and message.sender not in tally.heard:
            tally = VoteTally((*tally.votes, message.seq), tally.heard | {message.sender})
            self._tallies.put((-body.first, body.number), tally)
        row.tallies = (tally,)
        if body.reported:
            reports = {report.instance: report for report in body.reported}
            self._reported.put(message.ident, (message.sender, reports))

    def _attach_tallies(self, row: Row, body: Accepted) -> None:
        spans = row.instances
        counted = [spans[0][0], spans[-1][1]]
        if counted[1] - counted[0] < MAX_COUNTED:
            counted = [at for low, high in spans for at in range(low, high + 1)]
        row.tallies = tuple([self._tally(instance, body.number) for instance in counted])
        row.quorum = self.header.quorum[1] if self.header else 0
        if self._unshown_choices:
            self._mark_chosen(row)

    def _count_votes(self, entry: ev.Entry, event: ev.Event) -> None:
        for vote in self._votes.observe(entry.node, event):
            proposal = vote.instance, vote.number
            tally = self._tallies.get(proposal, NO_VOTES)
            if len(vote.voters) > len(tally.votes):  # false if a proposal number was reused
                tally = VoteTally((*tally.votes, entry.seq))
                self._tallies.put(proposal, tally)
            if vote.chooses:
                self._unshown_choices[vote.instance] = _Choice(entry, vote.number, vote.conflicts)
            self.version += 1

    def _mark_chosen(self, row: Row) -> None:
        """Mark `row` if it has the first `Accepted` sent after an instance was chosen."""
        for low, high in row.instances:
            for instance in [at for at in self._unshown_choices if low <= at <= high]:
                if self._unshown_choices[instance].number == row.number:
                    choice = self._unshown_choices.pop(instance)
                    row.tell_chosen(choice.vote.seq, instance)
                    row.second = row.second or choice.second

    def _add_unannounced_choices(self, entry: ev.Entry) -> None:
        """Add rows for values chosen by votes that a node could not send before going down."""
        for instance in [
            at for at, it in self._unshown_choices.items() if it.vote.node == entry.node
        ]:
            second = self._unshown_choices.pop(instance).second
            self._add_event_row(entry, "chosen", instances=((instance, instance),), second=second)

    def _on_proposed(self, entry: ev.Entry, event: ev.Proposed) -> None:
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

    # --- clients -------------------------------------------------------------------------

    def _on_submitted(self, entry: ev.Entry, event: ev.Submitted) -> None:
        self._submitted_at.put((event.client, event.sequence), entry.t)

    def _on_answered(self, entry: ev.Entry, event: ev.Answered | ev.SessionOpened) -> None:
        if isinstance(event, ev.Answered) and event.outcome != "chosen":
            why = "" if event.result == "given up" else event.result
            self._add_event_row(entry, "gives up", why=why)
        elif (reply := self._replies.get(entry.node)) is not None:
            reply.end = entry.seq  # a reply counts as arrived once the client has handled it

    # --- leading -------------------------------------------------------------------------

    def _on_heartbeat(self, entry: ev.Entry, event: ev.HeartbeatHeard) -> None:
        self._last_heartbeat[entry.node] = (entry.t, event.from_)

    def _on_suspected(self, entry: ev.Entry, event: ev.Suspected) -> None:
        heard = self._last_heartbeat.get(entry.node)
        why = "it hears no other leader" if entry.node in self._led else "there was no primary yet"
        if heard is not None:
            silent = entry.t - heard[0]
            why = f"no heartbeat from {heard[1]} for {silent:.1f} s"
            if silent < Timing().election_timeout:  # probably forced; the event does not say
                why = f"it wants to replace {heard[1]}"
        self._add_event_row(entry, "tries to lead", why=why)

    def _on_primary(self, entry: ev.Entry, event: ev.BecamePrimary) -> None:
        self._led.add(entry.node)
        self._add_event_row(entry, "leads", number=event.number)

    def _on_yielded(self, entry: ev.Entry, event: ev.Yielded) -> None:
        why = event.reason.replace("a heartbeat of a higher", "it heard a higher")
        self._add_event_row(entry, "gives way", number=event.number, why=why)

    def _on_fell_silent(self, entry: ev.Entry, event: ev.FellSilent) -> None:
        heard = " ".join(event.heard) or "none"
        if event.over:
            self._add_event_row(
                entry,
                "sends heartbeats to leaders again",
                why=counted(len(event.heard), "acceptor", "answer"),
            )
        else:
            self._add_event_row(
                entry,
                "has lost its quorum",
                why=f"hears {heard}, needs {counted(event.needed, 'acceptor')}",
            )

    def _on_snapshot(self, entry: ev.Entry, event: ev.SnapshotMade) -> None:
        what = "takes a snapshot" if event.kind == "taken" else "installs a snapshot"
        self._add_event_row(entry, what, instances=((1, event.applied),))

    def _on_gap(self, entry: ev.Entry, event: ev.GapFound) -> None:
        """Add a gap to the diagram, except in a takeover, where the promise row shows it."""
        if event.reason == "takeover":
            return
        span = ((event.instance, event.instance),)
        last = self.rungs[-1] if self.rungs else None
        if last is None or (last.what, last.node) != ("misses", entry.node):
            self._add_event_row(entry, "misses", instances=span)
        else:
            last.add(span)
            self.version += 1

    # --- failures ------------------------------------------------------------------------

    def _on_node_down(self, entry: ev.Entry, event: ev.Failed | ev.Paused | ev.Crashed) -> None:
        self._count_votes(entry, event)
        self._add_unannounced_choices(entry)
        words_of = {"fail": "fails", "pause": "is paused", "crash": "crashes"}
        lost = f"it loses {event.forgotten}" if isinstance(event, ev.Crashed) else ""
        kind = event.kind
        if isinstance(event, ev.Crashed) and event.exit_reason:
            kind, lost = event.exit_reason, "it loses its memory"
        self._add_event_row(entry, words_of.get(kind, f"goes down: {kind}"), why=lost)
        self._update_fault_state(down=self._fault_state.down | {entry.node})

    def _on_node_up(self, entry: ev.Entry, event: ev.Event) -> None:
        self._count_votes(entry, event)
        self._update_fault_state(down=self._fault_state.down - {entry.node})
        self._add_event_row(entry, "is back")

    def _on_faults_changed(self, entry: ev.Entry, event: ev.FaultsChanged) -> None:
        if self.header is None:
            return
        nodes = (*self.header.leaders, *self.header.acceptors)
        last = self.rungs[-1] if self.rungs else None
        if last is not None and last.what == "network" and entry.t < last.t + FAULT_MERGE_SECONDS:
            self._rows.pop(self.rungs.pop().seq, None)  # simultaneous changes share one row
        else:
            self._plan_before = self._plan
        self._plan = event.plan
        self._update_fault_state(
            cut_off=frozenset(cut_off(event.plan, nodes, self.header.acceptors))
        )
        if text := describe_change(self._plan_before, event.plan, nodes):
            self._add_event_row(entry, "network", subject=text)

    def _update_fault_state(self, **changes: frozenset[str]) -> None:
        known = self._fault_state
        self._fault_state = FaultState(
            changes.get("down", known.down), changes.get("cut_off", known.cut_off)
        )

    def _on_overflow(self, entry: ev.Entry, event: ev.Overflowed) -> None:
        self._add_event_row(
            entry, "overflows", count=event.count, why="its receive buffer was full"
        )

    # --- the trace itself ----------------------------------------------------------------

    def _on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        self.header, self._plan = event, event.faults
        # Scenarios run on a fast virtual clock, but each of their messages must be visible.
        self._merges_rows = not event.command.startswith(SCRIPTED_COMMANDS)
        self._votes = VoteCounter(event.quorum[1], MAX_CHOSEN_TRACKED)

    def _on_violation(self, entry: ev.Entry, event: ev.Violation) -> None:
        if event.rule not in self._broken:
            self._add_violation_row(entry, event)

    def _show_violation(self, entry: ev.Entry, violation: ev.Violation) -> None:
        self._broken.add(violation.rule)
        if isinstance(entry.event, ev.Proposed):
            _, wrong = self._reasons.get((entry.event.number, entry.event.instance), ("", False))
            if wrong:
                return  # the accept row already shows the violation
        if any(choice.second and choice.vote == entry for choice in self._unshown_choices.values()):
            return  # and so does the row of the votes for a second value
        self._deferred.append((entry, violation))
        self._add_deferred(entry.seq)

    def _add_deferred(self, seq: int) -> None:
        if seq not in self._rows:  # no two rows begin with one entry
            entry, violation = self._deferred.popleft()
            self._add_violation_row(ev.Entry(seq, entry.t, entry.node, violation), violation)

    def _add_violation_row(self, entry: ev.Entry, found: ev.Violation) -> None:
        self._add_event_row(
            entry, "violation", subject=found.text or found.rule, wrong=True, violation=found
        )

    def _on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        self._votes.observe(entry.node, event)
        # Recoveries, heartbeats and takeovers may be among the missing events.
        self._update_fault_state(down=frozenset())
        self._last_heartbeat.clear()
        self._led.update(self.header.leaders if self.header else ())
        self._add_event_row(entry, "missing", count=event.count, why=event.reason)

    # Bound methods would make a reference cycle, which only a full collection frees.
    _handlers: ClassVar[Mapping[type[ev.Event], Callable[[Any, ev.Entry, Any], None]]] = {
        ev.Header: _on_header,
        ev.Sent: _on_sent,
        **dict.fromkeys((ev.Delivered, ev.Lost, ev.Refused), _on_message_end),
        **dict.fromkeys((ev.Duplicated, ev.Delayed), _on_delay_or_duplicate),
        ev.Proposed: _on_proposed,
        **dict.fromkeys((ev.AcceptedValue, ev.Synced), _count_votes),
        ev.Submitted: _on_submitted,
        **dict.fromkeys((ev.Answered, ev.SessionOpened), _on_answered),
        ev.HeartbeatHeard: _on_heartbeat,
        ev.Suspected: _on_suspected,
        ev.BecamePrimary: _on_primary,
        ev.Yielded: _on_yielded,
        ev.FellSilent: _on_fell_silent,
        ev.SnapshotMade: _on_snapshot,
        ev.GapFound: _on_gap,
        ev.Overflowed: _on_overflow,
        **dict.fromkeys((ev.Failed, ev.Paused, ev.Crashed), _on_node_down),
        **dict.fromkeys((ev.Recovered, ev.Resumed, ev.Restarted), _on_node_up),
        ev.FaultsChanged: _on_faults_changed,
        ev.Violation: _on_violation,
        ev.Skipped: _on_skipped,
    }
