"""Rereads the entries before the cursor as evidence for explanations."""

from __future__ import annotations

from typing import Final

from paxos_engine import Entry, Evidence
from paxos_tui.timeline.playback import Playback

RECALLED: Final = 8_000
"""Number of entries reread for an explanation. The view retains rare older events."""


def recall(playback: Playback, instance: int | None = None) -> tuple[Evidence, list[Entry]]:
    """Return the evidence at the cursor, and the entries that it was built from.

    Args:
        cursor: the position to explain.
        instance: if given, the window moves back to include this instance's first event.
    """
    survey, last = playback.survey, playback.place.line
    first = max(playback.source.start.line, last - RECALLED)
    if instance is not None:
        first = min(first, survey.first_about.get(instance, first))
    found = survey.checkpoints.before(first)
    start = found[1].place if found is not None else playback.source.start
    reading, entries = playback.source.read(start), [start.entry]
    end = min(last, first + RECALLED)
    while (entry := next(reading, None)) is not None and reading.line <= end:
        entries.append(entry)
    return Evidence(playback.view, entries), entries
