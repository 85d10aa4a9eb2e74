"""Explains a proposed value by what the acceptors reported in phase 1."""

from typing import Final

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.rows import RowMessage
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import NoOp, ProposalNumber
from paxos_engine.trace.old_reports import are_compacted, is_sweep_due
from paxos_engine.trace.reports import highest_reports
from paxos_engine.trace.value_text import as_typed, text_of, words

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
        self._reasons: BoundedDict[tuple[ProposalNumber, int], LabelPart] = BoundedDict(max_rows)
        self._swept_up_to = 0
        self._is_variant = False
        self._has_store = False

    def copy_from(self, source: ProposalReasons) -> None:
        """Take over the state of `source`."""
        self._reported = source._reported.copy()
        self._reasons = source._reasons.copy()
        self._swept_up_to = source._swept_up_to
        self._is_variant = source._is_variant
        self._has_store = source._has_store

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Note whether this is a variant or another program, which may ignore a report safely."""
        self._is_variant = bool(event.variant_file) or event.is_foreign
        self._has_store = event.has_store

    def get(self, number: ProposalNumber, instance: int) -> LabelPart:
        """Return the reason for a proposal, which may be empty; its tone says if it is wrong."""
        return self._reasons.get((number, instance), LabelPart("", "why"))

    def record_promise(self, message: RowMessage, body: Promise) -> None:
        """Remember the votes that a promise reports."""
        if body.reported:
            reports = highest_reports(body.reported)
            self._reported.put(message.ident, (message.sender, reports))

    def on_dropped(self, entry: ev.Entry, event: ev.Dropped) -> None:
        """Forget the promises that report only compacted instances."""
        if not is_sweep_due(event.up_to, self._swept_up_to):
            return
        self._swept_up_to = event.up_to
        before = self._reported
        self._reported = BoundedDict(MAX_PROMISES)
        for ident, (acceptor, reports) in before.items():
            if not are_compacted(reports.values(), event.up_to):
                self._reported.put(ident, (acceptor, reports))

    def on_proposed(self, entry: ev.Entry, event: ev.Proposed) -> None:
        """Record the reason for a proposed value, if the phase 1 reports determined it."""
        if self._reported.keys().isdisjoint(event.promises) and type(event.value) is not NoOp:
            return
        # Only the promises of its quorum bind a leader: others may be lost, or still in flight.
        promises = [self._reported[ident] for ident in event.promises if ident in self._reported]
        found = [(name, had[event.instance]) for name, had in promises if event.instance in had]
        if not found:
            if type(event.value) is NoOp:
                why = LabelPart("no promise reported a value", "why", "fills a gap")
                self._reasons.put((event.number, event.instance), why)
            return
        acceptor, report = max(found, key=lambda reported: reported[1].number)
        why = LabelPart("a promise reported this value", "why", "as reported")
        if report.value != event.value:
            value = text_of(words(as_typed(report.value, self._has_store)))
            text = f"WRONG: {acceptor} had reported {value}"
            why = LabelPart(text, "wrong", f"WRONG: must be {value}")
            if self._is_variant:
                why = LabelPart(f"although {acceptor} had reported {value}", "why", f"not {value}")
        self._reasons.put((event.number, event.instance), why)
