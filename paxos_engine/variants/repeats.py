"""Folds the steps of a counterexample that repeat."""

from collections.abc import Sequence
from typing import Final

MAX_PERIOD: Final = 12
"""The longest sequence of steps that is folded."""


def fold_repeats(steps: Sequence[str], separator: str) -> list[str]:
    """Replace each repeating step, or sequence of steps, with one text that says how often.

    `separator` joins the steps of a sequence.
    """
    folded = []
    position = 0
    while position < len(steps):
        period, count = _longest_repeat(steps, position)
        text = separator.join(steps[position : position + period])
        if period > 1:
            text = f"[{text}]"
        folded.append(f"{text} ({count:,} times)" if count > 1 else text)
        position += period * count
    return folded


def _longest_repeat(steps: Sequence[str], first: int) -> tuple[int, int]:
    """Return the period and the count of the repetition from `first` that covers most steps."""
    best_period = 1
    best_count = 1
    for period in range(1, MAX_PERIOD + 1):
        end = first + period
        while end < len(steps) and steps[end] == steps[end - period]:
            end += 1
        count = (end - first) // period
        if count > 1 and period * count > best_period * best_count:
            best_period = period
            best_count = count
    return best_period, best_count
