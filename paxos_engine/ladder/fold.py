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
from typing import Any, Final, NamedTuple, TypeVar

from paxos_engine.ladder.network import change, cut_off
from paxos_engine.ladder.order import OpenRows
from paxos_engine.ladder.rounds import (
    OF_MANY,
    TOGETHER,
    Round,
    asked_by,
    instances_of,
    round_of,
    topic_of,
)
from paxos_engine.ladder.rungs import Letter, Rung, Setting, Tally
from paxos_engine.ladder.words import NAMED, NOT_REPORTED, REPORTED, text_of
from paxos_engine.roles import events as ev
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
from paxos_engine.trace.decisions import VoteCount
from paxos_engine.trace.words import words

K = TypeVar("K", bound=Hashable)
V = TypeVar("V")

KEPT: Final = 4_000
"""The number of rows kept; older rows are rebuilt by seeking back."""

FAST: Final = 24
"""Once this many rows arrive within `BURST_SECONDS`, rows of the same kind are merged."""

GLANCE: Final = 0.5
"""The window for detecting a burst: about the time that the user needs to read new rows."""

PULSE: Final = (Heartbeat, HeartbeatReply)
"""The periodic messages, which get rows only on request."""

AT_ONCE: Final = 0.0005
"""Rounds of one kind that a node starts within this time count as sent together."""

ONE_CHANGE: Final = 0.002
"""Fault plan changes within this time share a row; cutting ten links is ten changes."""

JOINING: Final = frozenset({"request", "redirect", "accept", "accepted", "reply", "decision"})
"""The per-command row kinds, which can be merged across commands."""

FOLLOWS: Final = {
    "accept": "request",
    "accepted": "accept",
    "reply": "accepted",
    "decision": "accepted",
}
"""For each row kind, the kind that triggers it in normal operation."""

OPEN: Final = 4_000
"""The number of topics remembered, to distinguish retransmissions from new messages."""

VOTES: Final = 500
"""The number of chosen instances whose votes are remembered."""

MAX_ENDED: Final = 2_000
"""Messages that are remembered after they arrived or were lost, because a duplicate may follow."""

MAX_COUNTED: Final = 32
"""Instances of a row whose votes are all counted; of more, only the first and the last are."""

SLOW: Final = 0.2
"""The latency from which a reply row shows how long the client waited."""

SCENARIO: Final = "paxos-tui play "
"""The prefix of the header's command line that identifies a scenario."""

TABLES: Final = (
    *("_open", "_finished", "_tallies", "_untold", "_reported", "_broken", "_deferred"),
    *("_reasons", "_asked", "_requested", "_heard", "_led"),
)
"""The tables whose values never change, so that a shallow copy is independent."""


class _Choice(NamedTuple):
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

    def __init__(self, most: int = KEPT, *, pulse: bool = False) -> None:
        self.rungs: deque[Rung] = deque()
        self.dropped = 0  # the number of old rows evicted
        self.version = 0  # incremented when any row is added or changed
        self.header: ev.Header | None = None
        self.senders: dict[str, None] = {}  # an ordered set of the nodes that have sent
        self._most, self._pulse = most, pulse
        self._joins = True
        self._setting = Setting()
        self._plan: dict[str, Any] = {}
        self._plan_before: dict[str, Any] = {}  # the plan before the last network row
        self._votes = VoteCount(1, VOTES)
        self._open: OrderedDict[Hashable, Round] = OrderedDict()  # the latest per topic
        self._rows = OpenRows()
        # By message id: the message, and the first entry of the last row that shows it.
        self._in_flight: OrderedDict[str, tuple[Letter, int]] = OrderedDict()
        self._finished: OrderedDict[str, tuple[Letter, int]] = OrderedDict()
        self._tallies: OrderedDict[tuple[int, ProposalNumber], Tally] = OrderedDict()
        self._untold: dict[int, _Choice] = {}  # chosen instances that no row shows yet
        self._reported: OrderedDict[str, tuple[str, dict[int, AcceptedReport]]] = OrderedDict()
        self._reasons: OrderedDict[tuple[ProposalNumber, int], tuple[str, bool]] = OrderedDict()
        self._asked: OrderedDict[tuple[str, int], float] = OrderedDict()
        self._requested: OrderedDict[tuple[str, str, int], None] = OrderedDict()
        self._heard: dict[str, tuple[float, str]] = {}  # node -> (time, sender)
        self._replies: dict[str, Letter] = {}  # client -> its last delivered reply
        self._led: set[str] = set()  # leaders that have led
        self._found: dict[int, tuple[ev.Entry, ev.Violation]] = {}  # by entry; copies read it
        self._owns_found = True
        self._broken: set[str] = set()  # the invariants that were marked so far
        self._deferred: deque[tuple[ev.Entry, ev.Violation]] = deque()  # waiting for their rows
        self._times: deque[float] = deque(maxlen=FAST)  # of the last rows
        self._follow: Mapping[type[ev.Event], Callable[[ev.Entry, Any], None]] = {
            ev.Header: self._begin,
            ev.Sent: self._sent,
            **dict.fromkeys((ev.Delivered, ev.Lost, ev.Refused), self._ended),
            **dict.fromkeys((ev.Duplicated, ev.Delayed), self._treated),
            ev.Proposed: self._proposed,
            **dict.fromkeys((ev.AcceptedValue, ev.Synced), self._voted),
            ev.Submitted: self._submitted,
            **dict.fromkeys((ev.Answered, ev.SessionOpened), self._answered),
            ev.HeartbeatHeard: self._heartbeat,
            ev.Suspected: self._suspected,
            ev.BecamePrimary: self._leads,
            ev.Yielded: self._yields,
            ev.FellSilent: self._silent,
            ev.SnapshotMade: self._snapshot,
            ev.GapFound: self._misses,
            ev.Overflowed: self._overflowed,
            **dict.fromkeys((ev.Failed, ev.Paused, ev.Crashed), self._falls),
            **dict.fromkeys((ev.Recovered, ev.Resumed, ev.Restarted), self._rises),
            ev.FaultsChanged: self._faults,
            ev.Violation: self._violated,
            ev.Skipped: self._skipped,
        }

    def copy(self, most: int = KEPT, *, branch: bool = False) -> Ladder:
        """Return a copy with the last `most` rows. Entries applied to one never change the other.

        A copy that replays this run shows the violations that `mark` reports here, even later
        ones. Pass `branch` for a copy that continues with different entries.
        """
        other = Ladder(self._most, pulse=self._pulse)
        # Finished messages and closed rows never change, so both ladders can hold them.
        changing = [*(letter for letter, _ in self._in_flight.values()), *self._replies.values()]
        letters = {letter.seq: copy(letter) for letter in changing}
        other._replies = {name: letters[letter.seq] for name, letter in self._replies.items()}
        for ident, (letter, seq) in self._in_flight.items():
            other._in_flight[ident] = letters[letter.seq], seq
        other._rows.update((seq, row.copy(letters)) for seq, row in self._rows.items())
        waiting = {seq for _, seq in self._in_flight.values()}
        for row in [*self.rungs][-most:]:
            if self._rows.get(row.seq) is row:
                other.rungs.append(other._rows[row.seq])
            else:
                other.rungs.append(row.copy(letters) if row.seq in waiting else row)
        other.dropped = self.dropped + len(self.rungs) - len(other.rungs)
        other.version, other.header, other._joins = self.version, self.header, self._joins
        other.senders = {**self.senders}
        other._setting = self._setting
        if not branch:
            other._found, other._owns_found = self._found, False
        other._plan, other._plan_before = self._plan, self._plan_before
        other._votes = self._votes.copy()
        for name in TABLES:
            setattr(other, name, getattr(self, name).copy())
        other._times.extend(self._times)
        return other

    def apply(self, entry: ev.Entry) -> None:
        """Update the rows with one trace entry."""
        follow = self._follow.get(type(entry.event))
        if follow is not None:
            follow(entry, entry.event)
        if self._deferred:
            self._add_deferred(entry.seq)
        if entry.seq in self._found and self._found[entry.seq][0] == entry:
            self._tell_found(*self._found[entry.seq])

    def mark(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Show a violation found at the last applied entry, once per invariant."""
        if violation.rule not in self._broken:
            if not self._owns_found:
                self._found, self._owns_found = {}, True
            self._found[entry.seq] = entry, violation
            self._tell_found(entry, violation)

    def apply_all(self, entries: Iterable[ev.Entry]) -> None:
        """Apply trace entries in order."""
        for entry in entries:
            self.apply(entry)

    # --- rows ----------------------------------------------------------------------------

    def _add(self, rung: Rung) -> Rung:
        self.rungs.append(rung)
        self._rows.add(rung)
        self.version += 1
        if len(self.rungs) > self._most:
            self.rungs.popleft()
            self.dropped += 1
        return rung

    def _say(self, entry: ev.Entry, what: str, **more: Any) -> None:
        """Add a row for an event that is not a message."""
        self._add(
            Rung(entry.seq, entry.t, what, self._setting, entry.node, active={entry.node}, **more)
        )

    # --- messages ------------------------------------------------------------------------

    def _sent(self, entry: ev.Entry, event: ev.Sent) -> None:
        body = event.body
        if isinstance(body, PULSE) and not self._pulse:
            return
        self.senders[entry.node] = None
        letter = Letter(entry.seq, entry.t, event.message, entry.node, event.to, body)
        topic = topic_of(letter)
        talk = self._open.get(topic)
        row = None if talk is None else self._rows.get(talk.row)
        again = talk is not None
        if talk is not None and row is not None:
            is_last = bool(self.rungs) and self.rungs[-1] is row
            if not talk.joins(row, letter, self._setting, is_last=is_last):
                row = None
            elif not self._may_send(row, letter, event.cause):
                again, row = row.again, None
        if talk is None or row is None:
            if isinstance(body, Redirect):
                # a separate topic: a retry continues the request's row
                topic = (Redirect, topic)
            row = self._begin_round(letter, event.cause, again=again)
            talk = Round(row.seq)
        _remember(self._open, topic, talk.take(row, letter), OPEN)
        _remember(self._in_flight, event.message, (letter, row.seq), 4 * KEPT)
        row.active.add(entry.node)
        if isinstance(body, Promise):
            self._count_promise(row, letter, body)
        elif isinstance(body, Accepted):
            self._count_votes(row, body)
        self.version += 1

    def _may_send(self, row: Rung, letter: Letter, cause: str) -> bool:
        """Return whether a message that leaves now can be drawn in an earlier row."""
        if self.rungs and self.rungs[-1] is row:
            return True
        if cause in self._finished and self._finished[cause][1] > row.seq:
            return False
        # An answer or a retry that could only arrive late begins a new row; a broadcast goes on.
        nodes = {letter.sender, letter.to} if row.what in OF_MANY or row.again else {letter.sender}
        if row.what == "accepted":
            if self._rows.has_later_votes(row, row.instances + instances_of(letter.body)):
                return False
            if self.header is not None:  # the copies of one vote stay in one row
                nodes.update(self.header.leaders)
        return not self._rows.overtaken(row, nodes, letter, letter.t)

    def _begin_round(self, letter: Letter, cause: str, *, again: bool) -> Rung:
        rung = round_of(letter, self._setting)
        asked = [(letter.sender, *command) for command in asked_by(letter.body)]
        rung.again = again or any(key in self._requested for key in asked)
        for key in asked:
            _remember(self._requested, key, None, 4 * self._most)
        self._explain(rung, letter.body)
        row = self._row_for(rung)
        fits = row is not None and self._may_send(row, letter, cause)
        return self._merge(rung, row if fits else None)

    def _merge(self, rung: Rung, row: Rung | None) -> Rung:
        """Merge a new round into `row`, or else append it; return the row that has it."""
        if row is None:
            self._times.append(rung.t)
            return self._add(rung)
        row.add(rung.instances)
        row.count += rung.count
        row.seconds = max(row.seconds, rung.seconds)
        # Values are named only if all are known, and in the order of their instances.
        in_order = not rung.instances or rung.instances[-1][1] == row.instances[-1][1]
        named = row.count <= NAMED and row.subject and rung.subject and in_order
        row.subject = f"{text_of(row.subject)}, {text_of(rung.subject)}" if named else ""
        return row

    def _row_for(self, rung: Rung) -> Rung | None:
        """Return the existing row that `new_row` should be merged into, or None.

        That is a row of the same kind that was sent at the same moment or, during a burst, the
        latest row of that kind.
        """
        times = self._times
        fast = len(times) == FAST and rung.t < times[0] + GLANCE and not rung.why
        near = islice(reversed(self.rungs), 8) if rung.kind in JOINING and self._joins else ()
        for row in near:
            alike = (row.what, row.kind, row.why, row.again, row.setting) == (
                *(rung.what, rung.kind, rung.why, rung.again, rung.setting),
            )
            ours = row.node == rung.node or rung.kind in OF_MANY
            same = row.number == rung.number and (fast or rung.t < row.t + AT_ONCE)
            if alike and ours and same:
                return row
            if row.what == FOLLOWS.get(rung.what):
                break  # an effect must not appear above its possible cause
        return None

    def _explain(self, rung: Rung, body: Message) -> None:
        """Add what a message does not say: why it was sent, and how long a client waited."""
        match body:
            case Accept(number=number, instance=instance) | Accepts(number=number, first=instance):
                rung.why, rung.wrong = self._reasons.get((number, instance), ("", False))
            case Reply() as reply:
                rung.seconds = self._waited(reply, rung.t)
            case Replies(replies=replies):
                rung.seconds = max(self._waited(reply, rung.t) for reply in replies)

    def _waited(self, reply: Reply, now: float) -> float:
        asked = self._asked.get((reply.client, reply.sequence))
        return now - asked if asked is not None and now - asked >= SLOW else 0.0

    def _ended(self, entry: ev.Entry, event: ev.Delivered | ev.Lost | ev.Refused) -> None:
        arrives = isinstance(event, ev.Delivered)
        if event.message in self._in_flight:
            letter, seq = self._in_flight.pop(event.message)
            letter.late = arrives and self._is_late(seq, letter, entry.t)
            letter.end, letter.ended, letter.fate = entry.seq, entry.t, event.name
            letter.why = getattr(event, "reason", letter.why)
            if letter.late:
                seq = self._add_arrival(entry, letter, again=False)
            elif arrives:
                self._receive(self._rows[seq], letter)
        elif arrives and event.message in self._finished:
            letter, seq = self._finished[event.message]
            again = letter.fate != "lost"
            if again and self._joins and not self._is_late(seq, letter, entry.t):
                return  # the duplicate follows the original, and `twice` says so
            seq = self._add_arrival(entry, letter, again=again)
        else:
            return
        _remember(self._finished, event.message, (letter, seq), MAX_ENDED)
        self.version += 1

    def _is_late(self, seq: int, letter: Letter, now: float) -> bool:
        """Return whether a message that arrives now belongs below the row that begins at `seq`."""
        row = self._rows.get(seq)
        if row is None:
            return True
        scripted = letter.why == "hold" or (bool(letter.why) and not self._joins)
        return self._rows.is_late(row, letter, now, held=scripted or now >= letter.t + SLOW)

    def _add_arrival(self, entry: ev.Entry, sent: Letter, *, again: bool) -> int:
        """Show that a message of an earlier row arrives; return the first entry of its new row."""
        letter = Letter(entry.seq, sent.t, sent.ident, sent.sender, sent.to, sent.body)
        letter.end, letter.ended, letter.fate = entry.seq, entry.t, "delivered"
        letter.why = sent.why if sent.fate == "delivered" else ""
        letter.delayed = sent.delayed
        topic = ("arrival", again, type(letter.body), topic_of(letter))
        talk = self._open.get(topic)
        row = None if talk is None else self._rows.get(talk.row)
        if (
            talk is None
            or row is None
            or entry.t > row.t + TOGETHER
            or self._is_late(row.seq, letter, entry.t)
        ):
            rung = round_of(letter, self._setting)
            rung.what, rung.t, rung.sent, rung.again = "arrival", entry.t, sent.seq, again
            row = self._row_for(rung)
            fits = row is not None and not self._is_late(row.seq, letter, entry.t)
            row = self._merge(rung, row if fits else None)
            talk = Round(row.seq)
        _remember(self._open, topic, talk.take(row, letter), OPEN)
        self._receive(row, letter)
        return row.seq

    def _receive(self, row: Rung, letter: Letter) -> None:
        row.active.add(letter.to)
        if isinstance(letter.body, Reply | Replies):
            self._replies[letter.to] = letter

    def _treated(self, entry: ev.Entry, event: ev.Duplicated | ev.Delayed) -> None:
        if event.message in self._in_flight:
            letter, _ = self._in_flight[event.message]
            if isinstance(event, ev.Duplicated):
                letter.twice = True
            else:
                letter.why, letter.delayed = event.by, letter.delayed or entry.seq
            self.version += 1

    # --- votes ---------------------------------------------------------------------------

    def _tally(self, instance: int, number: ProposalNumber) -> Tally:
        """Return the tally of a proposal's votes; promises use the negated first instance."""
        return self._tallies.get((instance, number)) or Tally()

    def _count_promise(self, row: Rung, letter: Letter, body: Promise) -> None:
        tally = self._tally(-body.first, body.number)
        if body.final and letter.sender not in tally.heard:
            tally = Tally((*tally.votes, letter.seq), tally.heard | {letter.sender})
            _remember(self._tallies, (-body.first, body.number), tally, 4 * self._most)
        row.tallies = (tally,)
        if body.reported:
            reports = {report.instance: report for report in body.reported}
            _remember(self._reported, letter.ident, (letter.sender, reports), OPEN)

    def _count_votes(self, row: Rung, body: Accepted) -> None:
        spans = row.instances
        counted = [spans[0][0], spans[-1][1]]
        if counted[1] - counted[0] < MAX_COUNTED:
            counted = [at for low, high in spans for at in range(low, high + 1)]
        row.tallies = tuple([self._tally(instance, body.number) for instance in counted])
        row.quorum = self.header.quorum[1] if self.header else 0
        if self._untold:
            self._tell_chosen(row)

    def _voted(self, entry: ev.Entry, event: ev.Event) -> None:
        for vote in self._votes.observe(entry.node, event):
            tally = self._tally(vote.instance, vote.number)
            if len(vote.voters) > len(tally.votes):  # false if a proposal number was reused
                tally = Tally((*tally.votes, entry.seq))
                _remember(self._tallies, (vote.instance, vote.number), tally, 4 * self._most)
            if vote.chooses:
                self._untold[vote.instance] = _Choice(entry, vote.number, vote.second)
            self.version += 1

    def _tell_chosen(self, rung: Rung) -> None:
        """Mark `row` if it has the first `Accepted` sent after an instance was chosen."""
        for low, high in rung.instances:
            for instance in [at for at in self._untold if low <= at <= high]:
                if self._untold[instance].number == rung.number:
                    vote, _, second = self._untold.pop(instance)
                    rung.tell_chosen(vote.seq, instance)
                    rung.second = rung.second or second

    def _chosen_in_silence(self, entry: ev.Entry) -> None:
        """Add rows for values chosen by votes that a node could not send before going down."""
        for instance in [at for at, it in self._untold.items() if it.vote.node == entry.node]:
            second = self._untold.pop(instance).second
            self._say(entry, "chosen", instances=((instance, instance),), second=second)

    def _proposed(self, entry: ev.Entry, event: ev.Proposed) -> None:
        """Record the reason for a proposed value, if the phase 1 reports determined it."""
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
        elif isinstance(event.value, NoOp):
            why = NOT_REPORTED
        if why:
            _remember(self._reasons, (event.number, event.instance), (why, wrong), self._most)

    # --- clients -------------------------------------------------------------------------

    def _submitted(self, entry: ev.Entry, event: ev.Submitted) -> None:
        _remember(self._asked, (event.client, event.sequence), entry.t, 4 * self._most)

    def _answered(self, entry: ev.Entry, event: ev.Answered | ev.SessionOpened) -> None:
        if isinstance(event, ev.Answered) and event.outcome != "chosen":
            why = "" if event.result == "given up" else event.result
            self._say(entry, "gives up", why=why)
        elif (reply := self._replies.get(entry.node)) is not None:
            reply.end = entry.seq  # a reply counts as arrived once the client has handled it

    # --- leading -------------------------------------------------------------------------

    def _heartbeat(self, entry: ev.Entry, event: ev.HeartbeatHeard) -> None:
        self._heard[entry.node] = (entry.t, event.from_)

    def _suspected(self, entry: ev.Entry, event: ev.Suspected) -> None:
        heard = self._heard.get(entry.node)
        why = "it hears no other leader" if entry.node in self._led else "there was no primary yet"
        if heard is not None:
            silent = entry.t - heard[0]
            since = f" for {silent:.1f} s" if silent >= 0.1 else ""
            why = f"no heartbeat from {heard[1]}{since}"
        self._say(entry, "tries to lead", why=why)

    def _leads(self, entry: ev.Entry, event: ev.BecamePrimary) -> None:
        self._led.add(entry.node)
        self._say(entry, "leads", number=event.number)

    def _yields(self, entry: ev.Entry, event: ev.Yielded) -> None:
        why = event.reason.replace("a heartbeat of a higher", "it heard a higher")
        self._say(entry, "gives way", number=event.number, why=why)

    def _silent(self, entry: ev.Entry, event: ev.FellSilent) -> None:
        heard = " ".join(event.heard) or "none"
        if event.over:
            self._say(
                entry,
                "sends heartbeats to leaders again",
                why=f"{len(event.heard)} acceptors answer",
            )
        else:
            self._say(
                entry,
                "stops heartbeats to leaders",
                why=f"hears {heard}, needs {event.needed} acceptors",
            )

    def _snapshot(self, entry: ev.Entry, event: ev.SnapshotMade) -> None:
        what = "takes a snapshot" if event.kind == "taken" else "installs a snapshot"
        self._say(entry, what, instances=((1, event.applied),))

    def _misses(self, entry: ev.Entry, event: ev.GapFound) -> None:
        """Add a gap to the diagram, except in a takeover, where the promise row shows it."""
        if event.reason == "takeover":
            return
        span = ((event.instance, event.instance),)
        last = self.rungs[-1] if self.rungs else None
        if last is None or (last.what, last.node) != ("misses", entry.node):
            self._say(entry, "misses", instances=span)
        else:
            last.add(span)
            self.version += 1

    # --- failures ------------------------------------------------------------------------

    def _falls(self, entry: ev.Entry, event: ev.Failed | ev.Paused | ev.Crashed) -> None:
        self._voted(entry, event)
        self._chosen_in_silence(entry)
        words_of = {"fail": "fails", "pause": "is paused", "crash": "crashes"}
        lost = f"it loses {event.forgotten}" if isinstance(event, ev.Crashed) else ""
        self._say(entry, words_of.get(event.kind, f"goes down: {event.kind}"), why=lost)
        self._stand(down=self._setting.down | {entry.node})

    def _rises(self, entry: ev.Entry, event: ev.Event) -> None:
        self._voted(entry, event)
        self._stand(down=self._setting.down - {entry.node})
        self._say(entry, "is back")

    def _faults(self, entry: ev.Entry, event: ev.FaultsChanged) -> None:
        if self.header is None:
            return
        nodes = (*self.header.leaders, *self.header.acceptors)
        last = self.rungs[-1] if self.rungs else None
        if last is not None and last.what == "network" and entry.t < last.t + ONE_CHANGE:
            self._rows.pop(self.rungs.pop().seq, None)  # simultaneous changes share one row
        else:
            self._plan_before = self._plan
        self._plan = event.plan
        self._stand(cut_off=frozenset(cut_off(event.plan, nodes, self.header.acceptors)))
        if said := change(self._plan_before, event.plan, nodes):
            self._say(entry, "network", subject=said)

    def _stand(self, **changes: frozenset[str]) -> None:
        known = self._setting
        self._setting = Setting(
            changes.get("down", known.down), changes.get("cut_off", known.cut_off)
        )

    def _overflowed(self, entry: ev.Entry, event: ev.Overflowed) -> None:
        self._say(entry, "overflows", count=event.count, why="its receive buffer was full")

    # --- the trace itself ----------------------------------------------------------------

    def _begin(self, entry: ev.Entry, event: ev.Header) -> None:
        self.header, self._plan = event, event.faults
        # Scenarios run on a fast virtual clock, but each of their messages must be visible.
        self._joins = not event.command.startswith(SCENARIO)
        self._votes = VoteCount(event.quorum[1], VOTES)

    def _violated(self, entry: ev.Entry, event: ev.Violation) -> None:
        if event.rule not in self._broken:
            self._say_broken(entry, event)

    def _tell_found(self, entry: ev.Entry, violation: ev.Violation) -> None:
        self._broken.add(violation.rule)
        if isinstance(entry.event, ev.Proposed):
            _, wrong = self._reasons.get((entry.event.number, entry.event.instance), ("", False))
            if wrong:
                return  # the accept row already shows the violation
        if any(choice.second and choice.vote == entry for choice in self._untold.values()):
            return  # and so does the row of the votes for a second value
        self._deferred.append((entry, violation))
        self._add_deferred(entry.seq)

    def _add_deferred(self, seq: int) -> None:
        if seq not in self._rows:  # no two rows begin with one entry
            entry, violation = self._deferred.popleft()
            self._say_broken(ev.Entry(seq, entry.t, entry.node, violation), violation)

    def _say_broken(self, entry: ev.Entry, found: ev.Violation) -> None:
        self._say(entry, "violation", subject=found.text or found.rule, wrong=True, violation=found)

    def _skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        self._votes.observe(entry.node, event)
        self._say(entry, "missing", count=event.count)


def _remember(table: OrderedDict[K, V], key: K, value: V, most: int) -> None:
    """Insert an item, evicting the oldest if the table exceeds `max_size`."""
    table[key] = value
    if len(table) > most:
        table.popitem(last=False)
