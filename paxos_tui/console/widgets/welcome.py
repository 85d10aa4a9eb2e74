"""The hint that stands in the empty instance table until the first value is submitted."""

from __future__ import annotations

from typing import Final

from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.parts import Part
from paxos_tui.timeline.timeline import Timeline

OFFERS: Final = (
    ("s", "to submit a value, and watch the nodes agree."),
    ("U", "for the course: learn Paxos in half an hour."),
    ("O", "for the lab: deliver each message yourself."),
)


def is_untouched(timeline: Timeline) -> bool:
    """Return whether this is a running cluster whose instance table is still empty."""
    view = timeline.latest
    if timeline.is_attached:
        return False  # a real cluster is no place for first experiments
    is_used = view.pending or view.answered or view.unknown or view.highest_instance
    return timeline.is_live and not is_used


class WelcomePane(DrawnLines):
    """Suggests the first keys to press."""

    _lines = tuple(
        (Part("┃ ", "primary"), Part("Press "), Part(key, "key"), Part(f" {text}"))
        for key, text in OFFERS
    )
