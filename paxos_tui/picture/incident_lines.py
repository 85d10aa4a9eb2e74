"""Words the line of the message log that stands for an incident, or for several."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from paxos_engine.trace.view.incidents.summary import (
    consequences,
    describe,
    describe_since,
    format_seconds,
)
from paxos_tui.folding.fold import IncidentFold
from paxos_tui.picture.parts import Part, clipped, width_of
from paxos_tui.text import counted, visible

LONG_WAIT_SECONDS: Final = 1.0
"""A wait from this length on is as loud as a fault."""


def incident_label(fold: IncidentFold, width: int) -> list[Part]:
    """Return the sentence of a fold, with as many whole phrases as fit."""
    first, *others = _named(fold) if fold.incidents else _counted(fold)
    if fold.command_count:
        typed = "typed commands" if fold.command_count > 1 else "typed command"
        others.append(Part(f" ({typed})", "primary"))
    if width_of([first, *others]) > width:
        others = [Part(text.replace("commands waited", "wait"), paint) for text, paint in others]
    parts = [first, *others]
    while others and width_of(parts) > width:
        others.pop()
        parts = [first, *others, Part(" …", "dim")]
    return clipped(parts, width)


def _named(fold: IncidentFold) -> Iterator[Part]:
    lead_in = "meanwhile " if fold.overlaps else ""
    for incident in fold.incidents:
        clause = describe(incident) if incident.is_over else describe_since(incident)
        yield Part(f"{lead_in}{visible(clause, full=True)}", "fault")
        lead_in = "; "
        for at, phrase in enumerate(consequences(incident)):
            yield Part(f"{',' if at else ':'} {visible(phrase, full=True)}", "strong")


def _counted(fold: IncidentFold) -> Iterator[Part]:
    summary = fold.summary()
    is_from_start = not fold.first.totals.rows
    if fold.incident_count:
        noun = "earlier incident" if is_from_start else "incident"
        yield Part(counted(fold.incident_count, noun), "strong")
    else:
        yield Part("the run began" if is_from_start else "the log was cleared", "dim")
        if summary and summary.chosen:
            yield Part(f", {summary.chosen:,} chosen", "dim")
    if summary and summary.longest_wait:
        paint = "fault" if summary.longest_wait >= LONG_WAIT_SECONDS else "dim"
        yield Part(f", longest wait {format_seconds(summary.longest_wait)}", paint)
