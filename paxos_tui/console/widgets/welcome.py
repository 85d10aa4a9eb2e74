"""The hint that stands in the empty instance table until the first value is submitted."""

from __future__ import annotations

from typing import Final

from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.parts import Part

OFFERS: Final = (
    ("s", "to submit a value, and watch the nodes agree."),
    ("U", "for the course: learn Paxos through puzzles."),
    ("O", "for the lab: deliver each message yourself."),
)


class WelcomePane(DrawnLines):
    """Suggests the first keys to press."""

    _lines = tuple(
        (Part("┃ ", "primary"), Part("Press "), Part(key, "key"), Part(f" {text}"))
        for key, text in OFFERS
    )
