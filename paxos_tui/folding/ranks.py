"""Ranks the rows of a section that belong to no typed command."""

from enum import IntEnum
from typing import Final

from paxos_tui.folding.importance import (
    PRE_VOTES,
    Importance,
    is_catch_up,
    is_chatter,
    is_pre_vote,
)
from paxos_tui.folding.lines import Line
from paxos_tui.folding.outline import Outline

EXCERPT_LINES: Final = 30
"""The lines that are ranked at each end of a section. This bounds the cost of a long incident."""


class Rank(IntEnum):
    """The order in which rows get a line."""

    FAULT = 0
    EVENT = 1  # also a new primary, and the end of a silence
    STEP = 2  # the messages of an election
    EXTRA = 3  # a catch-up, and the pre-vote before an election
    REPEAT = 4


def rank_rows(outline: Outline, section: range, max_each: int) -> dict[Rank, list[int]]:
    """Return the positions of the rows that may be drawn, by rank, each list in order.

    Only `max_each` lines from each end of the section are read, and as many faults and takeovers.
    A kind of row that has occurred since the last fault or command counts as a repeat. So the gaps
    of a hostile network are folded before the steps of a takeover are.
    """
    excerpt = {*section[:max_each], *section[-max_each:]}
    for importance in (Importance.OUTCOME, Importance.FAULT):
        excerpt.update(outline.positions(importance, section)[-max_each:])
    ranks: dict[int, Rank] = {}
    pre_votes: dict[str, int] = {}  # the latest question and answer
    seen: set[tuple[str, Importance]] = set()
    for at in sorted(excerpt):
        line = outline.lines[at]
        if line.importance >= Importance.COMMAND:
            seen.clear()
        if line.is_folded:
            if at > section.start and line.ends_silence and not is_pre_vote(line.row):
                ranks[at] = Rank.EVENT
            continue
        if line.row.what in PRE_VOTES:
            pre_votes[line.row.what] = at
        if line.commands or is_chatter(line.row):
            continue
        if line.importance is Importance.OUTCOME:
            ranks |= dict.fromkeys(pre_votes.values(), Rank.EXTRA)
        kind = (line.row.what, line.importance)
        ranks[at] = _rank(line, is_repeat=kind in seen)
        seen.add(kind)
    by_rank: dict[Rank, list[int]] = {rank: [] for rank in Rank}
    for at in sorted(ranks):
        by_rank[ranks[at]].append(at)
    return by_rank


def _rank(line: Line, *, is_repeat: bool) -> Rank:
    if line.importance >= Importance.FAULT:
        return Rank.FAULT
    if line.importance is Importance.OUTCOME:
        return Rank.EVENT
    if is_repeat or line.importance is Importance.REPEAT:
        return Rank.REPEAT
    if is_catch_up(line.row):
        return Rank.EXTRA if line.importance is Importance.EVENT else Rank.REPEAT
    return Rank.EVENT if line.importance is Importance.EVENT else Rank.STEP
