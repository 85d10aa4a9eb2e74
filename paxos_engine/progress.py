"""How long work reports its progress, and how its stages share one bar."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Final, TypeAlias, TypeVar

T = TypeVar("T")

Progress: TypeAlias = Callable[[int, int], object]
"""Called with the events done and their total (0 if unknown). It may raise to cancel."""

CHUNK: Final = 2_000
"""Entries between two reports of progress."""

MIN_TOTAL: Final = 1_000
"""A stage with fewer steps is scaled up, or rounding would move it out of its part of the bar."""


def ignore_progress(done: int, total: int) -> None:
    """Do nothing, for work that nobody watches."""


def stages(progress: Progress | None, *weights: float) -> list[Progress]:
    """Return a callback for each stage of some work, so that only the last one fills the bar.

    Args:
        progress: gets the progress of the whole work.
        weights: roughly how long each stage takes. One without a total stays at its start.
    """
    report = progress or ignore_progress

    def stage(before: float, weight: float) -> Progress:
        def report_stage(done: int, total: int) -> None:
            share = min(1, done / total) if total else 0
            total = max(total, MIN_TOTAL)
            report(round(total * (before + weight * share) / sum(weights)), total)

        return report_stage

    return [stage(sum(weights[:at]), weight) for at, weight in enumerate(weights)]


def reporting(items: Iterable[T], total: int, progress: Progress) -> Iterator[T]:
    """Yield `items`, of which there are `total`, and report after every `CHUNK` of them."""
    for done, item in enumerate(items, 1):
        yield item
        if done % CHUNK == 0:
            progress(done, total)


def unfinished_percent(done: int, total: int) -> int:
    """Return the percentage to show while work goes on, which is never 100."""
    return min(99, 100 * done // max(1, total))
