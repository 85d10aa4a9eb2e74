"""Renders the rows and folds of the ladder pane as screen lines."""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW
from paxos_engine.ladder.rows import NOW, Row
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.folds import draw_fold
from paxos_tui.picture.parts import CHANGED, Glyphs, Part
from paxos_tui.picture.rows import Flights, draw, draw_message, quieter
from paxos_tui.picture.trouble import NO_TROUBLE
from paxos_tui.text import counted


class LadderLine(NamedTuple):
    """A screen line, and the `seq` of its ladder row (0 for a heading)."""

    row: int
    parts: tuple[Part, ...]
    under_cursor: bool = False


class RowRenderer:
    """Renders ladder rows as screen lines."""

    changed_after = NOW  # rows that have changed after this `seq` are marked
    revealed_seq = NOW  # later rows are drawn as of this `seq`
    opened: Sequence[Fold] = ()  # their rows get a bar in the margin
    trouble = NO_TROUBLE  # at the cursor
    flights: Flights | None = None  # in slow motion

    def __init__(
        self,
        columns: Columns,
        acceptors: int,
        seq: int,
        glyphs: Glyphs,
        expanded: set[int],
        max_messages: int,
    ) -> None:
        self.columns = columns
        self._acceptors = acceptors
        self.seq = seq
        self._glyphs = glyphs
        self._expanded = expanded
        self._max_messages = max_messages
        self.is_quiet: Callable[[Row], bool] = lambda row: False

    def row(self, row: RowOrFold, *, under_cursor: bool = False) -> Iterator[LadderLine]:
        """Yield the line of a row that has begun, and its messages if it is expanded."""
        first, *parts = self._draw(row, self.seq)
        if isinstance(row, Row) and not under_cursor and self.is_quiet(row):
            parts = quieter(parts)
        if under_cursor or self._is_new(row):
            parts = [Part(first.text[1:], first.paint), *parts]
            first = Part(">" if under_cursor else CHANGED, "primary")
        yield LadderLine(row.seq, (first, *parts), under_cursor)
        if isinstance(row, Row) and row.seq in self._expanded:
            messages = list(row.until(self.seq))
            for message in messages[: self._max_messages]:
                message_parts = draw_message(
                    row, message, self.columns, self.seq, self._glyphs, self.flights
                )
                yield LadderLine(row.seq, tuple(message_parts))
            if len(messages) > self._max_messages:
                more = counted(len(messages) - self._max_messages, "further message")
                if len(messages) >= MAX_MESSAGES_PER_ROW:  # the row has not kept the rest
                    more = f"at least {more}"
                yield LadderLine(row.seq, (Part(" " * self.columns.label_x), Part(more, "dim")))

    def _draw(self, row: RowOrFold, at: int) -> list[Part]:
        columns = self.columns
        if isinstance(row, Fold):
            first, *parts = draw_fold(row, columns, self._glyphs, self.trouble)
        else:
            first, *parts = draw(
                row, columns, self._acceptors, at, self._glyphs, self.trouble, self.flights
            )
        if any(fold.covers(row.seq) for fold in self.opened):
            first = Part(self._glyphs.alive + first.text[1:], first.paint)
        return [first, *parts]

    def progress_of(self, row: RowOrFold) -> tuple[float, ...]:
        """Return how far those of a row's messages have come that are seen to travel."""
        if not self.flights or isinstance(row, Fold):
            return ()
        return tuple(self.flights[it.ident] for it in row.messages if it.ident in self.flights)

    def _is_new(self, row: RowOrFold) -> bool:
        if isinstance(row, Fold) or self.changed_after >= self.seq:
            return False
        return row.changes_between(self.changed_after, self.seq)

    def later(self, row: RowOrFold) -> Iterator[LadderLine]:
        """Yield the dimmed line of a row after the cursor."""
        parts = self._draw(row, self.revealed_seq)
        yield LadderLine(row.seq, tuple(Part(part.text, "dim") for part in parts))
