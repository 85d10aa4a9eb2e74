"""Running totals of a run. Each row has those at its start, so two rows sum up all between them."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from msgspec import Struct

SILENCE_SECONDS: Final = 3.0
"""So long without a new row is a silence."""

PAUSE_SECONDS: Final = 0.5
"""So long without an unanswered command is a pause."""


class SlowAnswer(NamedTuple):
    """How long an answered command had waited, and how many rows there were by then."""

    rows: int
    seconds: float


class Totals(Struct, gc=False):
    """What has happened from the start of a run up to some event.

    Args:
        rows: the rows that have begun.
        last_row_at: when the last of them began, in seconds.
        busy_since: when the first row after the last silence began.
        chosen: the instances that were chosen.
        chosen_sum: the sum of their numbers, which tells whether the latest ones form a range.
        highest_chosen: the highest of them.
        lost: the messages that the network lost, except those to a node that was down.
        retries: how often a client sent a command again.
        failures: how often a node went down.
        skips: how often events were missing.
        waiting_since: when the oldest unanswered command was submitted.
        slow_answers: those that were slower than all later ones, oldest first.
        last_waiting_at: when the last row began during which a command was unanswered.
        resumed_at: when the first command after the last pause was submitted.
        chosen_before_pause: the instances that were chosen by then.
        late: the delayed messages that were overtaken, and so arrived in a row of their own.
        duplicated: the messages that arrived a second time.
        absent_voters: the acceptors whose earlier vote has helped to choose a value while too few
            were up for a quorum, each with `chosen` as of the last time.
    """

    rows: int = 0
    last_row_at: float = 0.0
    chosen: int = 0
    chosen_sum: int = 0
    highest_chosen: int = 0
    lost: int = 0
    retries: int = 0
    failures: int = 0
    skips: int = 0
    waiting_since: float | None = None
    slow_answers: tuple[SlowAnswer, ...] = ()
    busy_since: float = 0.0
    last_waiting_at: float = 0.0
    resumed_at: float = 0.0
    chosen_before_pause: int = 0
    late: int = 0
    duplicated: int = 0
    absent_voters: tuple[tuple[str, int], ...] = ()

    def add_row(self, t: float) -> None:
        """Count a row that begins at time `t`."""
        if t - self.last_row_at >= SILENCE_SECONDS:
            self.busy_since = t
        if self.waiting_since is not None:
            if self.waiting_since - self.last_waiting_at >= PAUSE_SECONDS:
                self.resumed_at = self.waiting_since
                self.chosen_before_pause = self.chosen
            self.last_waiting_at = t
        self.rows += 1
        self.last_row_at = t

    def add_chosen(self, instance: int) -> None:
        """Count an instance that is chosen for the first time."""
        self.chosen += 1
        self.chosen_sum += instance
        self.highest_chosen = max(self.highest_chosen, instance)

    def add_absent_voters(self, acceptors: Iterable[str]) -> None:
        """Record that the instance counted last needed the votes of acceptors that are down."""
        latest = dict(self.absent_voters) | dict.fromkeys(acceptors, self.chosen)
        self.absent_voters = tuple(sorted(latest.items()))

    def absent_voters_since(self, earlier: Totals) -> tuple[str, ...]:
        """Return the acceptors whose votes were needed while they were down, since a row began."""
        return tuple(name for name, chosen in self.absent_voters if chosen > earlier.chosen)

    def add_slow_answer(self, seconds: float) -> None:
        """Record a wait. It is rounded as the screen shows it, which keeps the list short."""
        answer = SlowAnswer(self.rows, round(seconds, 1))
        slower = [earlier for earlier in self.slow_answers if earlier.seconds > answer.seconds]
        if not slower or slower[-1].rows < answer.rows:
            self.slow_answers = (*slower, answer)

    def longest_wait_since(self, earlier: Totals) -> float:
        """Return the wait of the slowest answer since a row began; 0 if none was slow."""
        waits = (answer.seconds for answer in self.slow_answers if answer.rows > earlier.rows)
        return next(waits, 0.0)
