"""The time that a long-running console takes to show, explain and enter moments of any age."""

import random
import statistics
from collections.abc import Sequence
from typing import Final

from benchmarks.measuring.harness import Sample
from benchmarks.ui import jumps, keys
from benchmarks.ui.screen_text import ScreenText
from benchmarks.ui.terminal import Terminal

TITLE: Final = "looking back over that time"

FAULT: Final = "to a fault's line"
ENTER: Final = "Enter there"
MOMENT: Final = "to any moment"
LAB: Final = "into the lab"

AGE_RATIO: Final = "oldest half / newest fifth"

FAULT_KEY: Final = "1"
FAULT_LINES: Final = ("A1 fails", "A1 is back")
FAULT_SENTENCE: Final = "A1 was down"

PERIODS: Final = ((0.0, 0.5), (0.5, 0.8), (0.8, 1.0))
"""The oldest half, the middle and the newest fifth, as shares of the run."""

LOAD_BEGINS: Final = 2.0
"""Seconds of the run that come before the load."""

JUMPS_PER_LAB: Final = 4


def measure(terminal: Terminal, seconds: float, faults: int, count: int) -> dict[str, Sample]:
    """Visit all `faults` of a run that has lasted for `seconds`, and `count` moments per period."""
    steps, explanations = _visit_faults(terminal, faults)
    rng = random.Random(1)
    moments: list[list[float]] = []
    labs: list[float] = []
    for first, last in PERIODS:
        moments.append([])
        for number in range(count):
            share = first + (last - first) * (number + rng.random()) / count
            moments[-1].append(jumps.time_jump(terminal, LOAD_BEGINS + share * seconds))
            if number % JUMPS_PER_LAB == 0:
                labs.append(_time_lab(terminal))
            jumps.return_to_present(terminal)
    oldest, middle, newest = moments
    return {
        FAULT: summarize(steps) | by_age(steps),
        ENTER: summarize(explanations) | by_age(explanations),
        MOMENT: summarize(oldest + middle + newest) | _age_ratio(oldest, newest),
        LAB: summarize(labs),
    }


def summarize(seconds: Sequence[float]) -> dict[str, float]:
    """Return the mean and the slowest of some times."""
    return {jumps.MEAN: statistics.fmean(seconds) * 1e3, keys.SLOWEST: max(seconds) * 1e3}


def by_age(seconds: Sequence[float]) -> dict[str, float]:
    """Compare the times at evenly spaced moments, of which the newest comes first."""
    return _age_ratio(seconds[len(seconds) // 2 :], seconds[: max(1, len(seconds) // 5)])


def _age_ratio(oldest: Sequence[float], newest: Sequence[float]) -> dict[str, float]:
    return {AGE_RATIO: statistics.fmean(oldest) / statistics.fmean(newest)}


def _visit_faults(terminal: Terminal, faults: int) -> tuple[list[float], list[float]]:
    """Go back with `<`; return the seconds of each step to a fault, and of Enter there."""
    steps: list[float] = []
    explanations: list[float] = []
    while len(steps) < faults:
        seconds = terminal.time_key("<", _selected_text, keys.SEEKING)
        if FAULT_SENTENCE in _selected_text(terminal.text):
            terminal.time_key("\r", _selected_text, keys.SEEKING)  # it opens into its rows
        if any(line in _selected_text(terminal.text) for line in FAULT_LINES):
            steps.append(seconds)
            explanations.append(terminal.time_key("\r", keys.shows("why?")))
            terminal.time_key(keys.ESCAPE, keys.shows("why?"))
        terminal.drain(max(keys.PAUSE))
    jumps.return_to_present(terminal)
    return steps, explanations


def _selected_text(screen: ScreenText) -> str:
    return next((line for line in screen.lines if line.startswith(">")), "")


def _time_lab(terminal: Terminal) -> float:
    is_in_lab = keys.shows("deliver")
    seconds = terminal.time_key("O", is_in_lab)
    terminal.time_key(keys.ESCAPE, is_in_lab)
    return seconds
