"""A line of a node's pane, and what it is about."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.view.holdings import Run
from paxos_tui.picture.parts import Part, clipped, width_of

LEADER_PAINTS: Final = ("other-primary", "this-primary", "chosen", "plain")
"""The colours that the chart has for the leaders, in turn."""


class PaneLine(NamedTuple):
    """The text of a line, and what `Enter` explains. Without any of that, it is the node.

    Args:
        parts: the text.
        run: the instances that it shows.
        gap: the first instance of the gap that it shows.
        sent_seq: the entry by which its message was sent.
    """

    parts: Sequence[Part] = ()
    run: Run | None = None
    gap: int = 0
    sent_seq: int = 0


def number_part(number: ProposalNumber) -> Part:
    """Return a proposal number in the colour of its leader."""
    return Part(str(number), leader_paint(number.rank))


def leader_paint(rank: int) -> str:
    """Return the colour of a leader's numbers and heartbeats."""
    return LEADER_PAINTS[(rank - 1) % len(LEADER_PAINTS)]


def padded(lines: Sequence[PaneLine], height: int) -> list[PaneLine]:
    """Return the first `height` lines, with empty ones where there are too few."""
    return [*lines[:height], *[PaneLine()] * (height - len(lines))]


def first_fitting(ways: Sequence[Sequence[Part]], width: int) -> list[Part]:
    """Return the first way to say something that fits, or else the last one cut short."""
    for way in ways:
        if width_of(list(way)) <= width:
            return list(way)
    return clipped(ways[-1], width)
