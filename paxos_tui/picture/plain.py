"""Exports the ladder as plain text."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from itertools import chain, islice
from typing import Final

from paxos_engine import Entry, Header, Ladder, Recording, Rung, SafetyChecker
from paxos_tui.picture.ascii import in_ascii
from paxos_tui.picture.columns import Columns, busy_in, lay_out, ordered
from paxos_tui.picture.parts import ASCII, SIGNS, Canvas, Signs, text_of
from paxos_tui.picture.rows import draw, draw_letter

SETTLED: Final = 1_000
"""A row is considered final once this many newer rows exist."""


def rows_of(entries: Iterable[Entry]) -> Iterator[Rung]:
    """Stream the ladder rows of a run of any length, marking invariant violations."""
    ladder = Ladder(2 * SETTLED)
    checker: SafetyChecker | None = None
    for entry in entries.with_skips() if isinstance(entries, Recording) else entries:
        ladder.apply(entry)
        if isinstance(entry.event, Header):
            checker = SafetyChecker.of(entry.event)
        if checker is not None and (found := checker.observe(entry)) is not None:
            ladder.mark(entry, found)
        while len(ladder.rungs) > SETTLED:
            yield ladder.rungs.popleft()
    yield from ladder.rungs


def nodes_of(header: Header, rungs: Iterable[Rung]) -> list[str]:
    """Return the node names in column order, including the clients that appear in `rows`."""
    return ordered(header, (letter.sender for rung in rungs for letter in rung.letters))


def heading(columns: Columns) -> str:
    """Return the heading line with the node names."""
    canvas = Canvas(columns.words)
    for name, x in columns.places.items():
        canvas.centre(x, name, "strong")
    folded = f"not shown: {', '.join(columns.folded)}" if columns.folded else ""
    return f"{text_of(canvas.parts()):{columns.words}}{folded}".rstrip()


def lines(
    header: Header,
    rungs: Iterable[Rung],
    width: int,
    signs: Signs = SIGNS,
    opened: Collection[int] = (),
) -> Iterator[str]:
    """Yield a heading with the node names, then the rows as lines of text.

    The columns are chosen from the first `BUFFERED_ROWS` rows.

    Args:
        header: the run's header.
        rows: the ladder rows.
        width: the line width, in cells.
        glyphs: the glyph set to draw with.
        expanded: the `seq` of each row whose messages are listed individually.
    """
    rest = iter(rungs)
    first = [*islice(rest, SETTLED)]
    nodes = nodes_of(header, first)
    columns = lay_out(nodes, width, busy_in(first, nodes))
    told = in_ascii if signs is ASCII else str
    yield told(heading(columns))
    for rung in chain(first, rest):
        drawn = [draw(rung, columns, len(header.acceptors), signs=signs)]
        if rung.seq in opened:
            drawn += [draw_letter(rung, letter, columns, signs=signs) for letter in rung.letters]
        for parts in drawn:
            yield "".join(told(part.text) for part in parts).rstrip()
