"""The size of a run: quick, usual or long."""

from dataclasses import dataclass
from pathlib import Path
from typing import Final


@dataclass(frozen=True, slots=True)
class Scale:
    """The parameters that all benchmarks of a run share.

    Args:
        name: quick, usual or long.
        rounds: the number of samples for each row.
        seconds: the duration of one sample of a rate or latency, without the warm-up.
        warm_up: unmeasured seconds before each such sample.
        instances: the history sizes at which time and memory are measured.
        events: the length of the trace that is written, read and checked.
        commands: the size of a burst, or of the backlog that a node recovers.
        baseline: the directory of an earlier version to measure too, from `versions.staged`.
    """

    name: str
    rounds: int
    seconds: float
    warm_up: float
    instances: tuple[int, ...]
    events: int
    commands: int
    baseline: Path | None = None

    @property
    def is_quick(self) -> bool:
        """Whether this is only a smoke test."""
        return self.name == "quick"

    @property
    def is_long(self) -> bool:
        """Whether the sweeps are included."""
        return self.name == "long"

    def capped_rounds(self, limit: int) -> int:
        """Return the rounds of a slow measurement: at most `limit`, except in a long run."""
        return self.rounds if self.is_long else min(limit, self.rounds)


QUICK: Final = Scale("quick", 1, 0.2, 0.05, (1_000,), 20_000, 1_000)
USUAL: Final = Scale("usual", 3, 0.75, 0.2, (1_000, 10_000, 100_000), 100_000, 10_000)
LONG: Final = Scale("long", 5, 2.0, 0.5, (1_000, 10_000, 100_000, 1_000_000), 1_000_000, 100_000)
