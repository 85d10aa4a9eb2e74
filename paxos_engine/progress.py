"""How long work reports its progress, and how its stages share one bar."""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

type Progress = Callable[[int, int], object]
"""Called with the events done and their total (0 if unknown). It may raise to cancel."""

CHUNK: Final = 2_000
"""Entries between two reports of progress."""


def ignore_progress(done: int, total: int) -> None:
    """Do nothing, for work that nobody watches."""


def stages(progress: Progress | None, *weights: int) -> list[Progress]:
    """Return a callback for each stage of some work, so that only the last one fills the bar.

    Args:
        progress: gets the progress of the whole work.
        weights: roughly how long each stage takes. One without a total stays at its start.
    """
    report = progress or ignore_progress
    scale = 0  # the largest total so far, because a stage of few steps would round too coarsely

    def stage(before: int, weight: int) -> Progress:
        def report_stage(done: int, total: int) -> None:
            nonlocal scale
            scale = max(scale, total)
            share = min(1, done / total) if total else 0
            report(int(scale * (before + weight * share) / sum(weights)), scale)

        return report_stage

    return [stage(sum(weights[:at]), weight) for at, weight in enumerate(weights)]


def reporting[T](items: Iterable[T], total: int, progress: Progress) -> Iterator[T]:
    """Yield `items`, of which there are `total`, and report after every `CHUNK` of them."""
    for done, item in enumerate(items, 1):
        yield item
        if done % CHUNK == 0:
            progress(done, total)


def unfinished_percent(done: float, total: int = 1) -> int:
    """Return the percentage to show while work goes on, which is never 100."""
    return min(99, int(100 * done / max(1, total)))
