"""The time of long moves through a run: a jump far back, and a swipe on a touchpad."""

import statistics
from typing import Final

from benchmarks.measuring.harness import Sample
from benchmarks.ui import keys
from benchmarks.ui.terminal import Terminal

MEAN: Final = "mean ms"

TARGETS: Final = (0.53, 0.11, 0.41, 0.23, 0.47, 0.17, 0.35, 0.29)
"""Shares of the run. A jump's time depends on the nearest checkpoint, so there are several."""

REST_SECONDS: Final = 2.0
"""The time in the present between two jumps, in which the load picks up again."""

WHEEL_UP: Final = "\x1b[<64;50;30M"
"""One step of the wheel, over the message log."""

WHEEL_STEPS: Final = 300
STEPS_AT_ONCE: Final = 10
WHEEL_PAUSE: Final = 0.03
"""A swipe sends its steps in groups, for about a second."""


def time_far_jumps(terminal: Terminal, run_seconds: float) -> Sample:
    """Jump from the present to early times, and measure until all panes show them."""
    seconds = []
    for share in TARGETS:
        seconds.append(time_jump(terminal, share * run_seconds))
        return_to_present(terminal)
    return {MEAN: statistics.fmean(seconds) * 1e3, keys.SLOWEST: max(seconds) * 1e3}


def time_jump(terminal: Terminal, moment: float) -> float:
    """Jump from the present to a time in seconds, and return how many seconds that takes."""
    terminal.time_key("#", keys.shows("Go to an instance"))
    target = f"{moment:.2f}s"
    terminal.time_key(target, keys.shows(target))
    return terminal.time_key("\r", keys.selected_row, keys.SEEKING)


def time_key_after_swipe(terminal: Terminal) -> float:
    """Scroll the message log back, and return the seconds that the next key takes."""
    for _ in range(WHEEL_STEPS // STEPS_AT_ONCE):
        terminal.drain(WHEEL_PAUSE)
        terminal.press(WHEEL_UP * STEPS_AT_ONCE)
    seconds = terminal.time_key("?", keys.shows("all keys"))
    terminal.press(keys.ESCAPE)
    terminal.wait_until(keys.selected_row, "the wheel had no effect")
    return_to_present(terminal)
    return seconds


def return_to_present(terminal: Terminal) -> None:
    """Press End, and let the load pick up again."""
    terminal.time_key(keys.END, lambda text: keys.selected_row(text) is None, keys.SEEKING)
    terminal.drain(REST_SECONDS)
