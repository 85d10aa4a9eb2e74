"""The hint that stands in the empty instance table until the first value is submitted."""

import re
from itertools import cycle
from typing import Final

from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.parts import Part

OFFERS: Final = (
    "C is a client, L a leader that proposes, and A an acceptor that votes.",
    "Press {s} to submit a value, {1} to fail A1, and {a} for a hostile network.",
    "Press {-} for slow motion, {U} for the course: learn Paxos through puzzles.",
    "Press {w} for a steady load, {@} for what each node knows, {O} for the lab.",
)
"""The hints, with their keys in braces."""


def _parts(offer: str) -> tuple[Part, ...]:
    texts = re.split("[{}]", offer)
    return Part("┃ ", "primary"), *map(Part, texts, cycle(("plain", "key")))


class WelcomePane(DrawnLines):
    """Says what the columns are, and suggests the first keys to press."""

    _lines = tuple(map(_parts, OFFERS))
