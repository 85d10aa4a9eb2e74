"""Explains a proposed value by what the acceptors reported in phase 1."""

from __future__ import annotations

from typing import Final

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.label_parts import text_of
from paxos_engine.ladder.labels import NOT_REPORTED, REPORTED
from paxos_engine.ladder.rows import RowMessage
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import (
    AcceptedReport,
    Promise,
)
from paxos_engine.roles.values import NoOp, ProposalNumber
from paxos_engine.trace.value_text import words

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
