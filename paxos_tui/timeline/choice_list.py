"""The list of the lab's possible next moves, and the selection in it."""

from collections.abc import Hashable, Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from paxos_engine.lab import Choice, Pending


class ChoiceList:
    """Choices, with one selected row and one selected message in that row."""

    def __init__(self) -> None:
        self.rows: Sequence[Choice] = ()
        self.row = 0
        self.column = 0
        self.is_browsing = False  # whether the user has moved the selection since the last move
        self.expanded: set[Hashable] = set()  # the keys of rows that list their messages

    @property
    def choice(self) -> Choice | None:
        """The selected choice; None if no move is possible."""
        return self.rows[self.row] if self.rows else None

    @property
    def message(self) -> Pending | None:
        """The selected message; None if the row has no messages."""
        choice = self.choice
        return choice.messages[self.column] if choice and choice.messages else None

    def update(self, rows: Sequence[Choice]) -> None:
        """Replace the rows. The selection stays on a round until that round is empty."""
        if rows is self.rows:
            return
        before = self.choice
        keys = [row.key for row in rows]
        self.rows = rows
        self.is_browsing = False
        self.expanded.intersection_update(keys)
        if before is not None and before.messages and before.key in keys:
            self.select(keys.index(before.key), self.column)
        else:
            self.select(0)

    def select(self, row: int, column: int = 0) -> None:
        """Select a message, or the nearest that exists."""
        self.row = max(0, min(row, len(self.rows) - 1))
        count = len(self.choice.messages) if self.choice else 0
        self.column = max(0, min(column, count - 1))

    def select_move(self, move: str) -> None:
        """Select the first message that `move` acts on, or else the first row."""
        words = move.replace(",", " ").split()
        for row, choice in enumerate(self.rows):
            named = [
                at for at, message in enumerate(choice.messages) if message.envelope.id in words
            ]
            if named or choice.move() == move:
                self.select(row, named[0] if named else 0)
                return
        self.select(0)

    def move_line(self, step: int) -> bool:
        """Select the next or previous line; return whether there was one."""
        choice = self.choice
        if (
            choice
            and choice.key in self.expanded
            and 0 <= self.column + step < len(choice.messages)
        ):
            self.column += step
        elif 0 <= self.row + step < len(self.rows):
            choice = self.rows[self.row + step]
            from_below = step < 0 and choice.key in self.expanded
            self.select(self.row + step, len(choice.messages) if from_below else 0)
        else:
            return False
        return True

    def move_message(self, step: int) -> None:
        """Select the next or previous message, continuing in the neighbouring row."""
        cells = [
            (row, column)
            for row, choice in enumerate(self.rows)
            for column in range(len(choice.messages) or 1)
        ]
        if cells:
            self.select(*cells[(cells.index((self.row, self.column)) + step) % len(cells)])
