"""Exports the ladder as plain text."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain, islice
from typing import Final

from paxos_engine import Entry, Header, Ladder, Recording, SafetyChecker
from paxos_engine.ladder.rows import NOW, Row
from paxos_tui.picture.ascii import to_ascii
from paxos_tui.picture.columns import Columns, active_nodes, lay_out, ordered
from paxos_tui.picture.notes import NO_NOTES, OPENING, Notes
from paxos_tui.picture.parts import ASCII, GLYPHS, Canvas, Glyphs, text_of
from paxos_tui.picture.rows import draw, draw_message
from paxos_tui.prose import wrap_prose

BUFFERED_ROWS: Final = 1_000
"""A row is considered final once this many newer rows exist."""

LOOKAHEAD_ENTRIES: Final = 20_000
"""How long after the arrival of its messages a row may still change, by a vote or a duplicate."""


def rows_of(
    entries: Iterable[Entry], checker: SafetyChecker | None = None, last: int = NOW
) -> Iterator[Row]:
    """Stream the ladder rows of a run of any length, marking the violations that `checker` finds.

    By default, the header decides which checker that is. The reading stops once the rows up to
    the event `last` are final, so later rows may be incomplete.
    """
    ladder = Ladder(2 * BUFFERED_ROWS)
    end = last + LOOKAHEAD_ENTRIES
    for entry in entries.with_skips() if isinstance(entries, Recording) else entries:
        ladder.apply(entry)
        if checker is None and type(entry.event) is Header:
            checker = SafetyChecker.of(entry.event)
        if checker is not None and (found := checker.observe(entry)) is not None:
            ladder.mark(entry, found)
        while len(ladder.rows) > BUFFERED_ROWS:
            yield ladder.rows.popleft()
        if entry.seq >= end:
            wanted = (it for row in ladder.rows if row.seq <= last for it in row.messages)
            in_flight_until = max((message.end or entry.seq for message in wanted), default=0)
            end = in_flight_until + LOOKAHEAD_ENTRIES
            if entry.seq >= end:
                break
    yield from ladder.rows


def nodes_of(header: Header, rows: Iterable[Row]) -> list[str]:
    """Return the node names in column order, including the clients that appear in `rows`."""
    return ordered(header, (message.sender for row in rows for message in row.messages))


def heading(columns: Columns) -> str:
    """Return the heading line with the node names."""
    canvas = Canvas(columns.label_x)
    for name, x in columns.positions.items():
        canvas.centre(x, name, "strong")
    folded = f"not shown: {', '.join(columns.hidden)}" if columns.hidden else ""
    return f"{text_of(canvas.parts()):{columns.label_x}}{folded}".rstrip()


def lines(
    header: Header,
    rows: Iterable[Row],
    width: int,
    glyphs: Glyphs = GLYPHS,
    expanded: Collection[int] = (),
    notes: Notes = NO_NOTES,
) -> Iterator[str]:
    """Yield a heading with the node names, then the rows as lines of text.

    The columns are chosen from the first `BUFFERED_ROWS` rows.

    Args:
        header: the run's header.
        rows: the ladder rows.
        width: the line width, in cells.
        glyphs: the glyph set to draw with.
        expanded: the `seq` of each row whose messages are listed individually.
        notes: the narration to print between the rows.
    """
    rest = iter(rows)
    first = list(islice(rest, BUFFERED_ROWS))
    nodes = nodes_of(header, first)
    columns = lay_out(nodes, width, active_nodes(first, nodes))
    convert = to_ascii if glyphs is ASCII else str
    yield from _quoted(notes.get(OPENING, ()), width)
    yield convert(heading(columns))
    for row in chain(first, rest):
        drawn = [draw(row, columns, len(header.acceptors), glyphs=glyphs)]
        if row.seq in expanded:
            drawn += [
                draw_message(row, message, columns, glyphs=glyphs) for message in row.messages
            ]
        for parts in drawn:
            yield "".join(convert(part.text) for part in parts).rstrip()
        yield from _quoted(notes.get(row.seq, ()), width)


def incident_list(sentences: Sequence[str], glyphs: Glyphs = GLYPHS) -> list[str]:
    """Return the lines that go above an export: one for each incident, never wrapped."""
    convert = to_ascii if glyphs is ASCII else str
    return ["Incidents:", *(f"  {convert(text)}" for text in sentences), ""] if sentences else []


def _quoted(notes: Iterable[str], width: int) -> Iterator[str]:
    for note in notes:
        yield from (f"> {line}" for line in wrap_prose(note, width - 2))
