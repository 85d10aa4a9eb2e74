"""Column layout: the position of each node's column, and the width left for labels."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from paxos_engine import Header, Rung

NARROWEST, NARROW, WIDEST = 4, 5, 8
"""Column spacings, in cells. The narrowest is used only to avoid hiding nodes."""

WORDS: Final = 0.4
"""The fraction of the width given to labels, if the columns leave enough."""

LEAST_WORDS, USUAL_WORDS, MOST_WORDS = 30, 38, 72

GAP: Final = 5
"""Cells between the last column and the labels."""

ROOMY: Final = 100
"""Minimum width for showing times with three decimals."""


@dataclass(frozen=True, slots=True)
class Columns:
    """The column layout for one terminal width.

    Args:
        positions: node -> the x position of its column, from left to right.
        step: cells from one column to the next.
        label_x: the x position at which labels start.
        width: the total width, in cells.
        hidden: the nodes that do not fit.
    """

    places: dict[str, int]
    step: int
    words: int
    width: int
    folded: tuple[str, ...] = ()

    @property
    def ends(self) -> tuple[int, int]:
        """The x positions of the first and the last column."""
        places = [*self.places.values()]
        return places[0], places[-1]


def ordered(header: Header, senders: Iterable[str]) -> list[str]:
    """Return the node names in column order: clients, leaders, acceptors."""
    known = [*header.leaders, *header.acceptors]
    clients = {*senders, *(header.ports or {})} - {*known}
    return [*sorted(clients, key=lambda name: (len(name), name)), *known]


def busy_in(rungs: Iterable[Rung], nodes: Sequence[str]) -> list[str]:
    """Return the nodes that appear in `rows`: senders first, then those that only receive."""
    speak: set[str] = set()
    hear: set[str] = set()
    for rung in rungs:
        speak |= {rung.node, *(letter.sender for letter in rung.letters)}
        hear |= {letter.to for letter in rung.letters}
    return [name for those in (speak, hear - speak) for name in nodes if name in those]


def lay_out(nodes: Sequence[str], width: int, busy: Iterable[str] = ()) -> Columns:
    """Return a layout with as many node columns as fit.

    Args:
        nodes: all nodes, from left to right.
        width: the total width, in cells.
        busy: the nodes to keep if some must be hidden, most important first.
    """
    first = 11 if width >= ROOMY else 8
    words = min(MOST_WORDS, max(USUAL_WORDS, int(width * WORDS)))
    narrowest = max(NARROWEST, 1 + max(map(len, nodes), default=0))  # names do not run together
    most = 1 + max(narrowest, width - first - GAP - LEAST_WORDS) // narrowest
    shown = [*nodes]
    if len(shown) > most:
        kept = {*[*dict.fromkeys([*busy, *nodes])][:most]}
        shown = [name for name in nodes if name in kept]
    others = max(1, len(shown) - 1)
    least = NARROW if others * NARROW <= width - first - GAP - LEAST_WORDS else NARROWEST
    step = max(least, narrowest, min(WIDEST, (width - first - GAP - words) // others))
    places = {name: first + at * step for at, name in enumerate(shown)}
    folded = tuple(name for name in nodes if name not in places)
    return Columns(places, step, [*places.values()][-1] + GAP, width, folded)
