"""The hint that stands in the empty instance table until the first value is submitted."""

from __future__ import annotations

import re
from itertools import cycle
from typing import Final

from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.parts import Part

OFFERS: Final = (
    "Press {s} to submit a value, or {w} for a steady load.",
    "Press {@} to see what each node knows.",
    "Press {U} for the course: learn Paxos through puzzles.",
    "Press {O} for the lab: deliver each message yourself.",
)
"""The hints, with their keys in braces."""


def _parts(offer: str) -> tuple[Part, ...]:
    texts = re.split("[{}]", offer)
    return Part("┃ ", "primary"), *map(Part, texts, cycle(("plain", "key")))


class WelcomePane(DrawnLines):
    """Suggests the first keys to press."""

    _lines = tuple(map(_parts, OFFERS))
