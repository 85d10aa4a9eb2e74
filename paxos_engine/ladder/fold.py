"""The fold: entries in, rows out.

A row is a round of messages, not a datagram: what one node sends to many is one row, and so are
their answers. When rows come faster than people can read, those of one kind are merged.
"""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Callable, Hashable, Iterable, Mapping
from itertools import islice
from typing import Any, Final, TypeVar

from paxos_engine.ladder.network import change, cut_off
from paxos_engine.ladder.rounds import OF_MANY, Round, asked_by, round_of, topic_of
from paxos_engine.ladder.rungs import Letter, Rung, Setting, Tally
from paxos_engine.ladder.words import NAMED, text_of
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
"""Rows that are kept; what is older is had by going back."""

FAST: Final = 24
"""Rows within `GLANCE` from which on rows of a kind become one."""

GLANCE: Final = 0.5
"""Seconds in which a person takes in what is new."""

PULSE: Final = (Heartbeat, HeartbeatReply)
"""What is said all the time; it has rows only where somebody asks for them."""

AT_ONCE: Final = 0.0005
"""Seconds within which rounds of a kind that one node begins have left together."""

ONE_CHANGE: Final = 0.002
"""Seconds within which several changes of the network are one: to cut ten links takes ten."""

JOINING: Final = frozenset({"request", "redirect", "accept", "accepted", "reply", "decision"})
"""What is said of one command after the other, and can be said of several at once."""

FOLLOWS: Final = {
    "accept": "request",
    "accepted": "accept",
    "reply": "accepted",
    "decision": "accepted",
}
"""What follows from what, where nothing goes wrong."""

OPEN: Final = 4_000
"""Topics that are remembered, so that what is said again can be told from what is new."""

VOTES: Final = 500
"""Instances whose votes are remembered once a value is chosen."""

SLOW: Final = 0.2
"""Seconds of waiting from which on a row says how long it was."""

SCENARIO: Final = "paxos-tui play "
"""How the command in the header of a scenario begins."""

TABLES: Final = (
    *("_open", "_letters", "_tallies", "_untold"),
    *("_reasons", "_asked", "_requested", "_heard", "_replies", "_led"),
)
"""What a ladder remembers beside its rows, and a copy of it, too."""


class Ladder:
    """The rows of one run, oldest first.

    Args:
        most: how many rows are kept.
        pulse: whether heartbeats have rows, too.
    """

    def __init__(self, most: int = KEPT, *, pulse: bool = False) -> None:
        self.rungs: deque[Rung] = deque()
        self.dropped = 0  # rows that were there and are not kept
        self.version = 0  # changes with every row, and with everything in one
        self.header: ev.Header | None = None
        self.senders: dict[str, None] = {}  # whoever has sent something
        self._most, self._pulse = most, pulse
        self._joins = True
        self._setting = Setting()
        self._plan: dict[str, Any] = {}
        self._plan_before: dict[str, Any] = {}  # before what the last row of the network tells
        self._votes = VoteCount(1, VOTES)
        self._open: OrderedDict[Hashable, Round] = OrderedDict()  # the last of each topic
        self._letters: OrderedDict[str, Letter] = OrderedDict()
        self._tallies: OrderedDict[tuple[int, ProposalNumber], Tally] = OrderedDict()
        self._untold: dict[int, tuple[ev.Entry, bool]] = {}  # by which vote, and if a second time
        self._reported: dict[ProposalNumber, dict[int, tuple[str, AcceptedReport]]] = {}
        self._reasons: OrderedDict[tuple[ProposalNumber, int], tuple[str, bool]] = OrderedDict()
        self._asked: OrderedDict[tuple[str, int], float] = OrderedDict()
        self._requested: OrderedDict[tuple[str, int], None] = OrderedDict()
        self._heard: dict[str, tuple[float, str]] = {}  # leader -> when and of whom, last
        self._replies: dict[str, Letter] = {}  # client -> what it was last answered
        self._led: set[str] = set()  # leaders that have led
        self._found: dict[int, tuple[ev.Entry, ev.Violation]] = {}  # by row; copies share it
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

    def copy(self, most: int = KEPT) -> Ladder:
        """Return an independent copy, with the last `most` rows."""
        other = Ladder(self._most, pulse=self._pulse)
        other.rungs.extend([*self.rungs][-most:])
        other.dropped = self.dropped + len(self.rungs) - len(other.rungs)
        other.version, other.header, other._joins = self.version, self.header, self._joins
        other.senders = {**self.senders}
        other._setting, other._found = self._setting, self._found
        other._plan, other._plan_before = self._plan, self._plan_before
        other._votes = self._votes.copy()
        for name in TABLES:
            setattr(other, name, getattr(self, name).copy())
        other._reported = {number: {**found} for number, found in self._reported.items()}
        other._times.extend(self._times)
        return other

    def apply(self, entry: ev.Entry) -> None:
        """Take one entry of the trace."""
        follow = self._follow.get(type(entry.event))
        if follow is not None:
            follow(entry, entry.event)
        if entry.seq in self._found:
            self._tell_found(entry.seq)

    def mark(self, entry: ev.Entry, violation: ev.Violation) -> None:
        """Take what a checker found at the entry applied last; each invariant is told once."""
        if not self._is_found(violation, entry):
            self._found[entry.seq] = entry, violation
            self._tell_found(entry.seq)

    def apply_all(self, entries: Iterable[ev.Entry]) -> None:
        """Take entries in order."""
        for entry in entries:
            self.apply(entry)

    # --- rows ----------------------------------------------------------------------------

    def _add(self, rung: Rung) -> Rung:
        self.rungs.append(rung)
        self.version += 1
        if len(self.rungs) > self._most:
            self.rungs.popleft()
            self.dropped += 1
        return rung

    def _say(self, entry: ev.Entry, what: str, **more: Any) -> None:
        """Add a row about something that is no message."""
        self._add(Rung(entry.seq, entry.t, what, self._setting, entry.node, **more))

    # --- messages ------------------------------------------------------------------------

    def _sent(self, entry: ev.Entry, event: ev.Sent) -> None:
        body = event.body
        if isinstance(body, PULSE) and not self._pulse:
            return
        self.senders[entry.node] = None
        letter = Letter(entry.seq, entry.t, event.message, entry.node, event.to, body)
        _remember(self._letters, event.message, letter, 4 * self._most)
        if isinstance(body, Promise):
            if body.final:
                self._tally(-body.first, body.number).add_promise(entry.seq, entry.node)
            reports = self._reported.setdefault(body.number, {})
            for report in body.reported:
                known = reports.get(report.instance)
                if known is None or known[1].number < report.number:
                    reports[report.instance] = (entry.node, report)
        topic = topic_of(letter)
        talk = self._open.get(topic)
        is_last = talk is not None and bool(self.rungs) and self.rungs[-1] is talk.rung
        if talk is None or not talk.joins(letter, self._setting, is_last=is_last):
            if isinstance(body, Redirect):
                topic = (Redirect, topic)  # the client may ask again, and goes on with its own row
            again = talk is not None or any(key in self._requested for key in asked_by(body))
            talk = Round(self._begin_round(letter, again=again))
            for key in asked_by(body):
                _remember(self._requested, key, None, 4 * self._most)
        _remember(self._open, topic, talk.take(letter), OPEN)
        if self._untold and isinstance(body, Accepted):
            self._tell_chosen(talk.rung, body)
        self.version += 1

    def _begin_round(self, letter: Letter, *, again: bool) -> Rung:
        rung = round_of(letter, self._setting)
        rung.again = again
        self._explain(rung, letter.body)
        row = self._row_for(rung)
        if row is None:
            return self._add(rung)
        if letter.seq <= row.told:
            return row
        if rung.what == "accepted":
            first = min(row, rung, key=lambda each: each.instances[0])
            last = max(row, rung, key=lambda each: each.instances[-1][1])
            row.tallies = (first.tallies[0], last.tallies[1])
        row.add(rung.instances)
        row.count, row.number = row.count + rung.count, rung.number
        row.seconds = max(row.seconds, rung.seconds)
        if row.count <= NAMED:
            row.subject = f"{text_of(row.subject)}, {text_of(rung.subject)}"
        return row

    def _row_for(self, rung: Rung) -> Rung | None:
        """Return the row that a new one is part of.

        That is one of its kind which left with it, or, where rows come too fast to be read, the
        last of its kind.
        """
        times = self._times
        fast = len(times) == FAST and rung.t < times[0] + GLANCE and not rung.why
        near = islice(reversed(self.rungs), 8) if rung.what in JOINING and self._joins else ()
        for row in near:
            alike = (row.what, row.why, row.again, row.setting) == (
                *(rung.what, rung.why, rung.again, rung.setting),
            )
            ours = row.node == rung.node or rung.what in OF_MANY
            same = row.number == rung.number and (fast or rung.t < row.t + AT_ONCE)
            if alike and ours and same:
                return row
            if row.what == FOLLOWS.get(rung.what):
                break  # what may follow from that row does not stand before it
        times.append(rung.t)
        return None

    def _explain(self, rung: Rung, body: Message) -> None:
        """Add what a message itself does not tell: why, how many votes, how long was waited."""
        match body:
            case Accept(number=number, instance=instance) | Accepts(number=number, first=instance):
                rung.why, rung.wrong = self._reasons.get((number, instance), ("", False))
            case Accepted(number=number, intervals=intervals):
                ends = intervals[0][0], intervals[-1][1]
                rung.tallies = self._tally(ends[0], number), self._tally(ends[1], number)
            case Promise(number=number, first=first):
                rung.tallies = (self._tally(-first, number),)
            case Reply() as reply:
                rung.seconds = self._waited(reply, rung.t)
            case Replies(replies=replies):
                rung.seconds = max(self._waited(reply, rung.t) for reply in replies)

    def _waited(self, reply: Reply, now: float) -> float:
        asked = self._asked.get((reply.client, reply.sequence))
        return now - asked if asked is not None and now - asked >= SLOW else 0.0

    def _ended(self, entry: ev.Entry, event: Any) -> None:
        letter = self._letters.get(event.message)
        if letter is not None:
            letter.end, letter.ended, letter.fate = entry.seq, entry.t, event.name
            letter.why = getattr(event, "reason", letter.why)
            self.version += 1
            if event.name == "delivered":  # what comes a second time says nothing new
                del self._letters[event.message]
                if isinstance(letter.body, Reply | Replies):
                    self._replies[letter.to] = letter

    def _treated(self, entry: ev.Entry, event: Any) -> None:
        letter = self._letters.get(event.message)
        if letter is not None:
            letter.why = event.by
            letter.twice = letter.twice or event.name == "duplicated"
            self.version += 1

    # --- votes ---------------------------------------------------------------------------

    def _tally(self, instance: int, number: ProposalNumber) -> Tally:
        """Return the votes for an instance; for promises it is the first one, below zero."""
        known = self._tallies.get((instance, number))
        if known is None:
            known = Tally()
            _remember(self._tallies, (instance, number), known, 4 * self._most)
        return known

    def _voted(self, entry: ev.Entry, event: ev.Event) -> None:
        for vote in self._votes.observe(entry.node, event):
            tally = self._tally(vote.instance, vote.number)
            if len(vote.voters) > len(tally.votes):  # else under a number that was used twice
                tally.add(entry.seq)
            if vote.chooses:
                self._untold[vote.instance] = (entry, vote.second)
            self.version += 1

    def _tell_chosen(self, rung: Rung, body: Accepted) -> None:
        """Mark the row by which an acceptor first tells of what is chosen."""
        for low, high in body.intervals:
            for instance in [at for at in self._untold if low <= at <= high]:
                vote, second = self._untold.pop(instance)
                rung.tell_chosen(vote.seq, instance)
                rung.second = rung.second or second

    def _chosen_in_silence(self, entry: ev.Entry) -> None:
        """Say what is chosen by votes of a node that goes down before it could tell anybody."""
        for instance in [at for at, (vote, _) in self._untold.items() if vote.node == entry.node]:
            _, second = self._untold.pop(instance)
            self._say(entry, "chosen", instances=((instance, instance),), second=second)

    def _proposed(self, entry: ev.Entry, event: ev.Proposed) -> None:
        """Note why a leader proposes what it does, where phase 1 had a say in it."""
        found = self._reported.get(event.number, {}).get(event.instance)
        why, wrong = "", False
        if found is not None:
            acceptor, report = found
            wrong = report.value != event.value
            why = f"reported, so {entry.node} must"
            if wrong:
                why = f"WRONG: {acceptor} had reported {text_of(words(report.value))}"
        elif isinstance(event.value, NoOp):
            why = "no promise reported anything there"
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
            reply.end = entry.seq  # it has arrived once the client has taken it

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
        self._say(entry, "gives way", number=event.number, why=event.reason)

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
        """Tell of gaps that no takeover explains: there the promises tell of them."""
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
        lost = f"lost: {event.forgotten}" if isinstance(event, ev.Crashed) else ""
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
            self.rungs.pop()  # one row tells all that is changed at once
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
        # The clock of a scenario is fast, but each of its messages has to be seen.
        self._joins = not event.command.startswith(SCENARIO)
        self._votes = VoteCount(event.quorum[1], VOTES)

    def _violated(self, entry: ev.Entry, event: ev.Violation) -> None:
        if not self._is_found(event, entry):
            self._say_broken(entry, event)

    def _is_found(self, violation: ev.Violation, by: ev.Entry) -> bool:
        return violation.rule in {it.rule for at, it in self._found.values() if at.seq <= by.seq}

    def _tell_found(self, seq: int) -> None:
        entry, violation = self._found[seq]
        if isinstance(entry.event, ev.Proposed):
            _, wrong = self._reasons.get((entry.event.number, entry.event.instance), ("", False))
            if wrong:
                return  # the row of its accept says so
        if (entry, True) in self._untold.values():
            return  # and so does the row of the votes for a second value
        if self.rungs and self.rungs[-1].seq == seq:  # no two rows begin with one entry
            self._found[seq + 1] = entry, violation
        else:
            self._say_broken(ev.Entry(seq, entry.t, entry.node, violation), violation)

    def _say_broken(self, entry: ev.Entry, found: ev.Violation) -> None:
        self._say(entry, "violation", subject=found.text or found.rule, wrong=True, violation=found)

    def _skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        self._say(entry, "missing", count=event.count)


def _remember(table: OrderedDict[K, V], key: K, value: V, most: int) -> None:
    """Keep something in place of what is oldest."""
    table[key] = value
    if len(table) > most:
        table.popitem(last=False)
