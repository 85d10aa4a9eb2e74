"""Chooses which rows of a section fit in a given number of lines, and folds the rest."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import replace
from enum import IntEnum
from itertools import pairwise, takewhile
from typing import Final

from paxos_engine.ladder.rows import Row
from paxos_tui.folding.command_rows import PHASE_ONE, find_command_rows
from paxos_tui.folding.fold import Fold, NetworkFold, RowOrFold
from paxos_tui.folding.importance import PRE_VOTES, Importance, is_catch_up, is_pre_vote
from paxos_tui.folding.lines import SEQ, Line
from paxos_tui.folding.outline import Outline

RESERVED_FOLDS: Final = 2
"""Lines that even the best-ranked rows leave to folds: one for a wait, one for the time after."""


class Rank(IntEnum):
    """The order in which rows get a line."""

    VIOLATION = 0  # even if there is no room
    HEADLINE = 1  # the first fault, the newest primary, and the newest typed command with its reply
    CONSENSUS = 2  # that command's accept and deciding votes, until the next fault
    FAULT = 3  # the last rank that may take the lines of folds
    NEWEST_COMMAND = 4  # under an adversary, also a retransmission and a late arrival of it
    UNDER_WAY = 5  # under an adversary, the other rows before its reply
    EVENT = 6  # also an earlier typed command, and the end of a silence
    STEP = 7  # the messages of an election
    EXTRA = 8  # a catch-up, the pre-vote before an election, and the messages of earlier commands
    AFTERMATH = 9  # under an adversary, the late messages after the newest reply
    REPEAT = 10  # only right below another row, where it splits no fold


_OLDEST_FIRST: Final = (Rank.HEADLINE, Rank.UNDER_WAY, Rank.AFTERMATH, Rank.REPEAT)
"""Within any other rank, the newest row gets a line first."""


class Detail:
    """A section of the run that is shown as rows and folds, instead of as one sentence.

    Args:
        lines: its lines in the outline.
        following: the row after them.
        outline: the whole outline.
    """

    def __init__(self, lines: Sequence[Line], following: Row, outline: Outline) -> None:
        self._lines = lines
        self._following = following
        self._outline = outline
        self._ranks = _with_newest_command(_ranks(lines), lines, outline.shows_network)
        self._folds: dict[tuple[int, int], Fold | None] = {}

    def height(self, max_rank: Rank) -> int:
        """Return how many lines it takes to show all rows up to a rank."""
        return self._height(self._up_to(max_rank))

    def min_height(self) -> int:
        """Return the fewest lines that have room for every fault."""
        rows = sum(rank <= Rank.FAULT for rank in self._ranks.values())
        folds = self._reserved_folds(self._up_to(Rank.FAULT))
        return min(rows + folds, self.height(Rank.FAULT))

    def command_height(self) -> int:
        """Return the lines that the newest typed command needs; 0 if a fault has followed it."""
        consensus = [at for at, rank in self._ranks.items() if rank is Rank.CONSENSUS]
        if not consensus:
            return 0
        if self._outline.shows_network(self._lines[consensus[0]].row):
            return self.height(Rank.UNDER_WAY)
        return self.min_height()

    def fit(self, room: int) -> list[RowOrFold]:
        """Return at most `room` rows and folds. Violations are included even beyond that."""
        kept = self._choose(room)
        lines = [self._lines[at] for at in kept[1:-1]]
        rows = [line.shown_row for line in lines if not line.is_folded]
        folds = [fold for pair in pairwise(kept) if (fold := self._fold_between(*pair))]
        outside = [*rows, self._following]
        fitted = [_as_shown(fold, outside) for fold in _fit_folds(folds, room - len(rows))]
        shown: list[RowOrFold] = [*rows, *fitted]
        return sorted(shown, key=SEQ)

    def _up_to(self, max_rank: Rank) -> list[int]:
        """Return the sorted positions of the rows up to a rank, with a sentinel at each end."""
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
                fold_lines = min(fold_lines, self._reserved_folds(sorted([*kept, at])))
            if rows + more_rows + fold_lines > room:
                if rank in (Rank.NEWEST_COMMAND, Rank.UNDER_WAY):
                    continue  # another may fit, if it splits no fold
                break
            kept.insert(index, at)
            rows += more_rows
            folds += more_folds
        return kept

    def _priority(self, at: int) -> tuple[Rank, int]:
        rank = self._ranks[at]
        return rank, at if rank in _OLDEST_FIRST else -at

    def _height(self, kept: Sequence[int]) -> int:
        rows = sum(not self._lines[at].is_folded for at in kept[1:-1])
        return rows + max(1, self._count_folds(kept))

    def _count_folds(self, kept: Sequence[int]) -> int:
        folds = (self._fold_between(*pair) for pair in pairwise(kept))
        return sum(fold is not None and fold.is_worth_a_line for fold in folds)

    def _reserved_folds(self, kept: Sequence[int]) -> int:
        """Return the lines that no row may take: also one for each fold with a typed command."""
        folds = (self._fold_between(*pair) for pair in pairwise(kept))
        with_command = sum(fold is not None and fold.hides_command for fold in folds)
        return max(RESERVED_FOLDS, with_command + 1)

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
        fold: Fold
        if self._outline.shows_network(first):
            fold = NetworkFold(first, following, counted_from=first)
        else:
            fold = Fold(first, following, counted_from=self._first_counted_row(start))
        if following.seq > self._outline.unloaded_from:
            hidden = lines[start:below]
            fold.hides_command = any(line.importance is Importance.COMMAND for line in hidden)
            fold.hides_election = any(line.row.kind in PHASE_ONE for line in hidden)
        return fold

    def _first_counted_row(self, start: int) -> Row:
        """Return the `counted_from` of a fold that begins at position `start`."""
        while start > 0 and self._lines[start - 1].narrowed:
            start -= 1
        return self._lines[start].row


def _as_shown(fold: Fold, rows: Sequence[Row]) -> RowOrFold:
    """Return the line to show for a fold. Only a `NetworkFold` changes.

    One that hides a single row becomes that row. Any other stops counting the instances that
    `rows`, which lie outside it, already mark as chosen.
    """
    if not isinstance(fold, NetworkFold):
        return fold
    has_one_row = fold.following.totals.rows == fold.first.totals.rows + 1
    if has_one_row and fold.first.what and not fold.omitted:
        return fold.first
    # A vote counts once it is on disk, which is before its row begins.
    votes = [vote for row in rows if not row.second for vote, _ in row.choices]
    return replace(fold, shown_choices=sum(map(fold.covers, votes)))


def _fit_folds(folds: Sequence[Fold], room: int) -> list[Fold]:
    """Return up to `room` folds: the last one, and those with the highest `_weight`.

    Each other fold goes into `omitted` of a returned one, and appears when that is opened.
    """
    worthy = [fold for fold in folds if fold.is_worth_a_line] or folds[-1:]
    by_weight = sorted(worthy, key=lambda it: (it is worthy[-1], _weight(it)))
    shown = sorted(by_weight[-max(1, room) :], key=SEQ)
    omitted: dict[int, list[Fold]] = {fold.seq: [] for fold in shown}
    owner = shown[0].seq if shown else 0
    for fold in folds:
        if fold.seq in omitted:
            owner = fold.seq
        else:
            omitted[owner].append(fold)
    return [replace(fold, omitted=omitted[fold.seq]) for fold in shown]


def _weight(fold: Fold) -> tuple[bool, bool, float, int]:
    """Return a sort key that is higher for a fold that a reader would miss more."""
    return fold.hides_command, fold.hides_election, fold.stalled_seconds, fold.chosen


def _ranks(lines: Sequence[Line]) -> dict[int, Rank]:
    """Return the rank of each line that may be shown, by position.

    A kind of row that has occurred since the last fault or command counts as a repeat. So the gaps
    of a hostile network are folded before the steps of a takeover are.
    """
    # Without a request, the rows of a typed command continue one from before the incident.
    has_request = any(line.importance is Importance.COMMAND for line in lines)
    ranks: dict[int, Rank] = {}
    newest_outcomes: dict[str, int] = {}
    pre_votes: dict[str, int] = {}  # the latest question and answer
    seen: set[tuple[str, Importance]] = set()
    for at, line in enumerate(lines):
        if line.is_folded:
            if at and line.ends_silence and not is_pre_vote(line.row):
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
        elif line.commands:
            ranks[at] = _rank_of_typed(line, is_newest=not has_request, is_repeat=kind in seen)
        elif line.importance is Importance.OUTCOME:
            ranks[at] = Rank.EVENT
            newest_outcomes[line.row.what] = at
            ranks |= dict.fromkeys(pre_votes.values(), Rank.EXTRA)
        else:
            ranks[at] = Rank.REPEAT if kind in seen else _rank_of_step(line)
        seen.add(kind)
    return ranks | dict.fromkeys(newest_outcomes.values(), Rank.HEADLINE)


def _with_newest_command(
    ranks: dict[int, Rank], lines: Sequence[Line], shows_network: Callable[[Row], bool]
) -> dict[int, Rank]:
    """Return `ranks` with better ones for the rows of the newest typed command."""
    requests = [at for at, line in enumerate(lines) if line.importance is Importance.COMMAND]
    if not requests:
        return ranks
    request = requests[-1]
    rows = find_command_rows(lines, request)
    has_fault = any(line.importance is Importance.FAULT for line in lines[request:])
    groups = {Rank.HEADLINE: rows.ends}
    groups[Rank.NEWEST_COMMAND if has_fault else Rank.CONSENSUS] = rows.consensus
    if shows_network(lines[request].row) and not has_fault:
        groups[Rank.NEWEST_COMMAND] = rows.examples
        groups[Rank.UNDER_WAY] = rows.others
        later = (at for at in ranks if at > rows.ends[-1])
        groups[Rank.AFTERMATH] = list(takewhile(lambda at: not is_pre_vote(lines[at].row), later))
    better = dict(ranks)
    for rank, positions in groups.items():
        better.update({at: min(better[at], rank) for at in positions})
    return better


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
