"""Chooses the rows that tell a part of the run in a given number of lines, and folds the rest."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import replace
from enum import IntEnum
from itertools import pairwise
from typing import Final

from paxos_engine.ladder.rows import Row
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.folding.importance import PRE_VOTES, Importance, is_catch_up
from paxos_tui.folding.lines import SEQ, Line

RESERVED_FOLDS: Final = 2
"""Essential rows leave this many lines: for a wait, and for the time since."""


class Rank(IntEnum):
    """The order in which rows get a line."""

    VIOLATION = 0  # even if there is no room
    HEADLINE = 1  # the first fault, the newest primary, and the newest typed command with its reply
    FAULT = 2  # these too may take the lines of folds
    NEWEST_COMMAND = 3
    EVENT = 4  # also an earlier typed command, and the end of a silence
    STEP = 5  # the messages of an election
    EXTRA = 6  # a catch-up, the question before an election, and the messages of earlier commands
    REPEAT = 7  # only right below another row, where it parts no fold


class Detail:
    """A part of the run, told row by row.

    Args:
        lines: its lines in the outline.
        following: the row after them.
    """

    def __init__(self, lines: Sequence[Line], following: Row) -> None:
        self._lines = lines
        self._following = following
        self._ranks = _ranks(lines)
        self._folds: dict[tuple[int, int], Fold | None] = {}

    def height(self, max_rank: Rank) -> int:
        """Return how many lines it takes to show all rows up to a rank."""
        return self._height(self._up_to(max_rank))

    def min_height(self) -> int:
        """Return the fewest lines that have room for every fault."""
        rows = sum(rank <= Rank.FAULT for rank in self._ranks.values())
        return min(rows + RESERVED_FOLDS, self.height(Rank.FAULT))

    def fit(self, room: int) -> list[RowOrFold]:
        """Return rows and folds for `room` lines. Only violations can make them more."""
        kept = self._choose(room)
        lines = [self._lines[at] for at in kept[1:-1]]
        rows = [line.shown_row for line in lines if not line.is_folded]
        folds = [fold for pair in pairwise(kept) if (fold := self._fold_between(*pair))]
        shown: list[RowOrFold] = [*rows, *_fit_folds(folds, room - len(rows))]
        return sorted(shown, key=SEQ)

    def _up_to(self, max_rank: Rank) -> list[int]:
        """Return the positions of the rows up to a rank, between one for each end."""
        positions = sorted(at for at, rank in self._ranks.items() if rank <= max_rank)
        return [-1, *positions, len(self._lines)]

    def _choose(self, room: int) -> list[int]:
        kept = self._up_to(Rank.VIOLATION)
        rows = len(kept) - 2
        folds = self._count_folds(kept)
        for at in sorted(self._ranks.keys() - kept, key=self._priority):
            rank = self._ranks[at]
            index = bisect_left(kept, at)
            above, below = kept[index - 1 : index + 1]
            more_rows = int(not self._lines[at].is_folded)
            more_folds = self._count_folds([above, at, below]) - self._count_folds([above, below])
            if rank is Rank.REPEAT and (more_folds > 0 or at != above + 1):
                continue
            fold_lines = max(1, folds + more_folds)
            if rank <= Rank.FAULT:
                fold_lines = min(fold_lines, RESERVED_FOLDS)
            if rows + more_rows + fold_lines > room:
                break
            kept.insert(index, at)
            rows += more_rows
            folds += more_folds
        return kept

    def _priority(self, at: int) -> tuple[Rank, int]:
        rank = self._ranks[at]
        return rank, at if rank in (Rank.HEADLINE, Rank.REPEAT) else -at

    def _height(self, kept: Sequence[int]) -> int:
        rows = sum(not self._lines[at].is_folded for at in kept[1:-1])
        return rows + max(1, self._count_folds(kept))

    def _count_folds(self, kept: Sequence[int]) -> int:
        folds = (self._fold_between(*pair) for pair in pairwise(kept))
        return sum(fold is not None and fold.is_worth_a_line for fold in folds)

    def _fold_between(self, above: int, below: int) -> Fold | None:
        if (above, below) not in self._folds:
            self._folds[above, below] = self._make_fold(above, below)
        return self._folds[above, below]

    def _make_fold(self, above: int, below: int) -> Fold | None:
        lines = self._lines
        start = above if above >= 0 and lines[above].is_folded else above + 1
        if start >= below:
            return None
        first = lines[start].row
        following = lines[below].row if below < len(lines) else self._following
        if following.totals.rows <= first.totals.rows or following.seq <= first.seq:
            return None
        while start > 0 and lines[start - 1].narrowed:
            start -= 1
        return Fold(first, following, counted_from=lines[start].row)


def _fit_folds(folds: Sequence[Fold], room: int) -> list[Fold]:
    """Return the folds that get a line. Each of the others appears when its neighbour is opened."""
    worthy = [fold for fold in folds if fold.is_worth_a_line] or folds[-1:]
    by_weight = sorted(worthy, key=lambda it: (it is worthy[-1], it.stalled_seconds, it.chosen))
    shown = sorted(by_weight[-max(1, room) :], key=SEQ)
    omitted: dict[int, list[Fold]] = {fold.seq: [] for fold in shown}
    owner = shown[0].seq if shown else 0
    for fold in folds:
        if fold.seq in omitted:
            owner = fold.seq
        else:
            omitted[owner].append(fold)
    return [replace(fold, omitted=omitted[fold.seq]) for fold in shown]


def _ranks(lines: Sequence[Line]) -> dict[int, Rank]:
    """Return the rank of each line that may be shown, by position.

    A kind of row that has occurred since the last fault or command counts as a repeat. So the gaps
    of a hostile network give way before the steps of a takeover do.
    """
    commands = [at for at, line in enumerate(lines) if line.importance is Importance.COMMAND]
    newest_command = max(commands, default=0)
    ranks: dict[int, Rank] = {}
    newest_outcomes: dict[str, int] = {}
    pre_votes: dict[str, int] = {}  # the latest question and answer
    seen: set[tuple[str, Importance]] = set()
    for at, line in enumerate(lines):
        if line.is_folded:
            if at and line.ends_silence:
                ranks[at] = Rank.EVENT
            continue
        if line.importance >= Importance.COMMAND:
            seen.clear()
        kind = (line.row.what, line.importance)
        if line.importance is Importance.VIOLATION:
            ranks[at] = Rank.VIOLATION
        elif line.importance is Importance.FAULT:
            ranks[at] = Rank.FAULT if at else Rank.HEADLINE
        elif line.importance is Importance.REPEAT:
            ranks[at] = Rank.REPEAT
            if line.row.what in PRE_VOTES:
                pre_votes[line.row.what] = at
        elif line.is_typed:
            ranks[at] = _rank_of_typed(line, is_newest=at >= newest_command, is_repeat=kind in seen)
        elif line.importance is Importance.OUTCOME:
            ranks[at] = Rank.EVENT
            newest_outcomes[line.row.what] = at
            ranks |= dict.fromkeys(pre_votes.values(), Rank.EXTRA)
        else:
            ranks[at] = Rank.REPEAT if kind in seen else _rank_of_step(line)
        seen.add(kind)
    return ranks | dict.fromkeys(newest_outcomes.values(), Rank.HEADLINE)


def _rank_of_typed(line: Line, *, is_newest: bool, is_repeat: bool) -> Rank:
    if is_repeat:
        return Rank.EXTRA
    if is_newest:
        return Rank.HEADLINE if line.importance >= Importance.OUTCOME else Rank.NEWEST_COMMAND
    return Rank.EVENT if line.importance is Importance.COMMAND else Rank.EXTRA


def _rank_of_step(line: Line) -> Rank:
    if is_catch_up(line.row):
        return Rank.EXTRA if line.importance is Importance.EVENT else Rank.REPEAT
    return Rank.EVENT if line.importance is Importance.EVENT else Rank.STEP
