"""A fold: the line that stands for several rows, and what happened during them."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple, TypeAlias

from paxos_engine.ladder.rows import Row


class Summary(NamedTuple):
    """The figures of a fold.

    Args:
        seconds: the time from its first row to its last.
        rows: the number of rows.
        chosen: the number of instances that were chosen.
        chosen_up_to: the last of them if they are known to form a range, else 0.
        lost: the messages that the network lost. Those to a node that is down do not count.
        retries: how often a client sent a command again.
        longest_wait: the seconds that the slowest answer took, if it was slow.
        waiting_seconds: how long the oldest unanswered command had waited at the end.
        elections: how often a leader tried to lead.
        gaps: how often a leader noticed missing instances.
        failures: how often a node went down. Only an outline that is full folds such rows.
    """

    seconds: float
    rows: int
    chosen: int = 0
    chosen_up_to: int = 0
    lost: int = 0
    retries: int = 0
    longest_wait: float = 0.0
    waiting_seconds: float = 0.0
    elections: int = 0
    gaps: int = 0
    failures: int = 0


@dataclass(slots=True)
class Fold:
    """The rows from `first` up to, but not including, `following`.

    Its figures begin at `counted_from`, because the rows of a typed command just above it leave
    out their share of the load.
    """

    first: Row
    following: Row
    counted_from: Row

    @property
    def seq(self) -> int:
        """Its first entry."""
        return self.first.seq

    @property
    def t(self) -> float:
        """When it begins, in seconds."""
        return self.first.t

    def covers(self, seq: int) -> bool:
        """Return whether a row that begins with entry `seq` belongs to the fold."""
        return self.first.seq <= seq < self.following.seq

    def summary(self) -> Summary | None:
        """Return its figures, or None if events are missing."""
        before = self.counted_from.totals
        after = self.following.totals
        if before.skips != after.skips:
            return None
        chosen = after.chosen - before.chosen
        highest = after.highest_chosen
        sum_of_range = chosen * (2 * highest - chosen + 1) // 2  # any other instances sum to less
        is_range = chosen > 0 and after.chosen_sum - before.chosen_sum == sum_of_range
        since = after.waiting_since
        return Summary(
            seconds=after.last_row_at - self.first.t,
            rows=after.rows - self.first.totals.rows,
            chosen=chosen,
            chosen_up_to=highest if is_range else 0,
            lost=after.lost - before.lost,
            retries=after.retries - before.retries,
            longest_wait=after.longest_wait_since(before),
            waiting_seconds=0.0 if since is None else self.following.t - since,
            elections=after.elections - before.elections,
            gaps=after.gaps - before.gaps,
            failures=after.failures - before.failures,
        )


RowOrFold: TypeAlias = Row | Fold
