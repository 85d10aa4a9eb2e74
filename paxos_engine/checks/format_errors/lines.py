"""Finds well-formed lines that the checks would skip or misread, such as a vote in instance 0.

Memory: the last one to two `GENERATION_SIZE` messages.
"""

import re
from collections.abc import Callable, Iterable
from typing import ClassVar, Final

from paxos_engine.checks.deliveries import GENERATION_SIZE
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept, Accepted, AcceptedReport, Prepare, Promise
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.recording.forms import other_spelling
from paxos_engine.trace.recording.reader import FormatError

_LEADER_NAME: Final = re.compile(r"L[1-9][0-9]*")
_SOURCES: Final = ("votes", "decision", "catch-up")
_OUTCOMES: Final = ("chosen", "unknown")
_SNAPSHOT_KINDS: Final = ("taken", "installed")
_CRASH_KINDS: Final = ("crash", "power cut", "wipe")


class LineValidator:
    """Compares each line with the header and with the recent messages.

    Args:
        header: the first line of the trace.
    """

    def __init__(self, header: ev.Header) -> None:
        self._header = header
        self._acceptors = frozenset(header.acceptors)
        self._leaders = frozenset(header.leaders)
        self._has_seen_header = False
        self._new: dict[str, ev.Entry] = {}  # message id -> its `sent`
        self._old: dict[str, ev.Entry] = {}

    def observe(self, entry: ev.Entry) -> FormatError | None:
        """Return the format error that `entry` shows, if any."""
        find = self._FINDERS.get(type(entry.event))
        return find(self, entry, entry.event) if find else None

    def _on_header(self, entry: ev.Entry, header: ev.Header) -> FormatError | None:
        if self._has_seen_header:
            return FormatError(
                entry.seq, "this is a second header: only the first line should be one"
            )
        self._has_seen_header = True
        for name in header.leaders:
            if not _LEADER_NAME.fullmatch(name):
                text = f'a leader is L and its rank, as in "leaders": ["L1"], not {name!r:.60}'
                return FormatError(entry.seq, text)
        names: set[str] = set()
        for name in (*header.acceptors, *header.leaders):
            if name in names:
                text = (
                    f"the header names {name!r:.60} twice: each role needs a name of its own, even"
                    ' in one process, as in "acceptors": ["A1"], "leaders": ["L1"]'
                )
                return FormatError(entry.seq, text)
            names.add(name)
        return None

    def _check_id(self, entry: ev.Entry, event: ev.Sent | ev.SentOwn) -> FormatError | None:
        first = self._old.get(event.message) or self._new.setdefault(event.message, entry)
        if first is not entry and not _is_same_message(first, entry):
            text = (
                f"{first.node} has used the id {event.message!r:.60} for another message: an id"
                ' should be unique among all nodes and restarts, such as "message": "A1.7"'
            )
            return FormatError(entry.seq, text, spares_votes=True, taints_earlier=True)
        if len(self._new) >= GENERATION_SIZE:
            self._old = self._new
            self._new = {}
        return None

    def _on_sent(self, entry: ev.Entry, event: ev.Sent) -> FormatError | None:
        if error := self._check_id(entry, event):
            return error
        body = event.body
        if type(body) is Accept:
            return _instance(entry, body.instance)
        if type(body) is Accepted:
            return _intervals(entry, body.intervals)
        if type(body) is Prepare:
            return _range(entry, body.first, body.last, "last")
        if type(body) is Promise:
            return (
                _range(entry, body.first, body.last, "last")
                or _range(entry, body.cursor, body.covers_to, "covers_to")
                or _reports(entry, body.reported)
            )
        return None

    def _on_prepared(self, entry: ev.Entry, event: ev.Prepared) -> FormatError | None:
        span = (event.from_instance, event.to_instance)
        return self._by_leader(entry) or _range(entry, *span, "to_instance")

    def _on_promised(self, entry: ev.Entry, event: ev.Promised) -> FormatError | None:
        return (
            self._by_acceptor(entry)
            or _range(entry, event.from_instance, event.to_instance, "to_instance")
            or _reports(entry, event.reported)
        )

    def _on_proposed(self, entry: ev.Entry, event: ev.Proposed) -> FormatError | None:
        return self._by_leader(entry) or _instance(entry, event.instance)

    def _on_accepted(self, entry: ev.Entry, event: ev.AcceptedValue) -> FormatError | None:
        return self._by_acceptor(entry) or _instance(entry, event.instance)

    def _on_learned(self, entry: ev.Entry, event: ev.Learned) -> FormatError | None:
        return _instance(entry, event.instance) or _word(entry, "source", event.source, _SOURCES)

    def _on_applied(self, entry: ev.Entry, event: ev.Applied) -> FormatError | None:
        return _instance(entry, event.instance)

    def _on_submitted(self, entry: ev.Entry, event: ev.Submitted) -> FormatError | None:
        if (event.client, event.sequence) == (event.command.client, event.command.sequence):
            return None
        text = (
            "the command has another client or sequence than its `submitted`: both should agree, as"
            ' in "client": "C1", "sequence": 1, "command": {"client": "C1", "sequence": 1, ...}'
        )
        return FormatError(entry.seq, text)

    def _on_answered(self, entry: ev.Entry, event: ev.Answered) -> FormatError | None:
        return _word(entry, "outcome", event.outcome, _OUTCOMES)

    def _on_snapshot(self, entry: ev.Entry, event: ev.SnapshotMade) -> FormatError | None:
        return _word(entry, "kind", event.kind, _SNAPSHOT_KINDS)

    def _on_crashed(self, entry: ev.Entry, event: ev.Crashed) -> FormatError | None:
        meant = other_spelling(event.kind, _CRASH_KINDS)  # any other text names an error
        if meant in ("", event.kind):
            return None
        return FormatError(
            entry.seq, f'the kind {event.kind!r:.60} is unknown: write "kind": "{meant}"'
        )

    def _by_acceptor(self, entry: ev.Entry) -> FormatError | None:
        if entry.node in self._acceptors:
            return None
        return _stranger(entry, "acceptors", self._header.acceptors)

    def _by_leader(self, entry: ev.Entry) -> FormatError | None:
        if entry.node in self._leaders:
            return None
        return _stranger(entry, "leaders", self._header.leaders)

    _FINDERS: ClassVar[dict[type, Callable[..., FormatError | None]]] = {
        ev.Header: _on_header,
        ev.Sent: _on_sent,
        ev.SentOwn: _check_id,
        ev.Prepared: _on_prepared,
        ev.Promised: _on_promised,
        ev.Proposed: _on_proposed,
        ev.AcceptedValue: _on_accepted,
        ev.Learned: _on_learned,
        ev.Applied: _on_applied,
        ev.Submitted: _on_submitted,
        ev.Answered: _on_answered,
        ev.SnapshotMade: _on_snapshot,
        ev.Crashed: _on_crashed,
    }


def _is_same_message(first: ev.Entry, second: ev.Entry) -> bool:
    """Return whether `second` repeats `first`, as a broadcast or a retransmission may."""
    first_body = getattr(first.event, "body", None)  # a program's own message has none
    return first.node == second.node and first_body == getattr(second.event, "body", None)


def _stranger(entry: ev.Entry, role: str, names: tuple[str, ...]) -> FormatError:
    example = other_spelling(entry.node, names) or next(iter(names), "")
    advice = example and f'write one of them, such as "node": "{example:.60}", or '
    text = (
        f"`{entry.event.name}` is written by {entry.node!r:.60}, which is not among the header's"
        f" {role}: {advice}list it there"
    )
    return FormatError(entry.seq, text)


def _instance(entry: ev.Entry, instance: int) -> FormatError | None:
    if instance >= 1:
        return None
    text = f'there is no instance {instance}: they count from 1, so the first is "instance": 1'
    return FormatError(entry.seq, text)


def _range(entry: ev.Entry, first: int, last: int | None, key: str) -> FormatError | None:
    if last is None:
        return None
    if last >= first:
        return _instance(entry, last)
    text = f'the range from {first} to {last} is empty: for one without an end, write "{key}": null'
    return FormatError(entry.seq, text, spares_votes=True)


def _intervals(entry: ev.Entry, intervals: tuple[tuple[int, int], ...]) -> FormatError | None:
    if intervals and all(first <= last for first, last in intervals):
        return None
    text = 'the vote names no instance: for instance 4, write "intervals": [[4, 4]]'
    return FormatError(entry.seq, text, spares_votes=True)


def _reports(entry: ev.Entry, reports: Iterable[AcceptedReport]) -> FormatError | None:
    for report in reports:
        if report.number <= ZERO:
            text = (
                f"a vote under {report.number} is reported, which is nobody's number: without a"
                ' vote, write "reported": []'
            )
            return FormatError(entry.seq, text, spares_votes=True)
    return None


def _word(entry: ev.Entry, key: str, word: str, known: tuple[str, ...]) -> FormatError | None:
    if word in known:
        return None
    choices = " or ".join(f'"{name}"' for name in known)
    text = f'the {key} {word!r:.60} is unknown: write "{key}": {choices}'
    return FormatError(entry.seq, text, spares_votes=True)
