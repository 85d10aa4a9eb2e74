"""The time from a key until its effect is on the terminal, for the keys that people press."""

import random
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Final, NamedTuple

from benchmarks.measuring.harness import Sample, percentile
from benchmarks.ui.screen_text import ScreenText
from benchmarks.ui.terminal import Terminal

UP: Final = "\x1b[A"
DOWN: Final = "\x1b[B"
END: Final = "\x1b[F"
ESCAPE: Final = "\x1b"

LETTERS: Final = "абвгд"
"""Cyrillic, because nothing else on the screen is."""

SEEKING: Final = "going to "
"""The status line's note during a long seek. The selection does not wait for its end."""

PAUSE: Final = (0.05, 0.15)
"""The range of the pause between keys, in seconds. It is random to avoid locking to frames."""

READING_SECONDS: Final = 2.0
READING_EVERY: Final = 5
"""Every fifth tour stays in the past for so long that a busy run leaves the caches behind."""

TOURS: Final = 25
"""A tour has 14 measured keys."""

ALL: Final = "all keys"
KEYS: Final = ("↑ from the present", "↑ again", "Enter", "End", "Tab", "1", "T", "typing")

PANES_FOLLOW: Final = "a move, until all panes follow"
"""The keys that move the selection once more, with the replay that follows."""

FOLD: Final = "≈"
MAX_STEPS_TO_FOLD: Final = 40

P95: Final = "p95 ms"
SLOWEST: Final = "slowest ms"


class Step(NamedTuple):
    """A key, and how to see its effect.

    Args:
        name: the name of its figures, or "" for a key that only leads to the next.
        keys: what the terminal sends.
        observe: returns a value that this key changes, and that the load does not.
    """

    name: str
    keys: str
    observe: Callable[[ScreenText], object]


def shows(text: str) -> Callable[[ScreenText], bool]:
    """Return a function that tells whether `text` is on the screen."""
    return lambda screen: text in screen


def selected_row(screen: ScreenText) -> tuple[int, str] | None:
    """Return the line number and the text of the message log's selected row."""
    rows = ((at, line) for at, line in enumerate(screen.lines) if line.startswith(">"))
    return next(rows, None)


def what_is_open(screen: ScreenText) -> tuple[bool, bool]:
    """Return a value that changes when Enter explains a row, or opens a fold."""
    return "why?" in screen, is_fold_selected(screen)


def tour() -> Iterator[Step]:
    """Yield keys that leave the console as they found it."""
    first_up, next_up, enter, end, tab, fail, chart, typing = KEYS
    yield Step(first_up, UP, lambda screen: selected_row(screen) is None)
    yield from [Step(next_up, UP, selected_row)] * 2
    yield Step(enter, "\r", what_is_open)
    yield Step("", ESCAPE, what_is_open)
    yield Step(end, END, lambda screen: selected_row(screen) is None)
    yield Step(tab, "\t", shows("[instance table]"))
    yield Step("", ESCAPE, shows("[instance table]"))
    yield from [Step(fail, "1", shows(" DOWN "))] * 2
    yield Step(chart, "T", shows("esc back"))
    yield Step("", ESCAPE, shows("esc back"))
    yield Step("", "s", shows("Submit a value"))
    yield from (Step(typing, letter, shows(letter)) for letter in LETTERS)
    yield Step("", ESCAPE, shows("Submit a value"))


def fold_tour(screen: ScreenText) -> Iterator[Step]:
    """Yield keys that go up to the newest fold, step over it, open it and close it.

    Raises:
        RuntimeError: the message log has no fold.
    """
    first_up, next_up, _, end, *_ = KEYS
    yield Step(first_up, UP, lambda screen: selected_row(screen) is None)
    for _ in range(MAX_STEPS_TO_FOLD):
        if is_fold_selected(screen):
            break
        yield Step(next_up, UP, selected_row)
    else:
        raise RuntimeError("the message log has no fold")
    yield Step("↑ over a fold", UP, is_fold_selected)
    yield Step("↓ to a fold", DOWN, is_fold_selected)
    yield Step("Enter on a fold", "\r", is_fold_selected)
    yield Step("Escape in a fold", ESCAPE, is_fold_selected)
    yield Step(end, END, lambda screen: selected_row(screen) is None)


def is_fold_selected(screen: ScreenText) -> bool:
    """Return whether the message log's selected line is a fold."""
    return any(line.startswith(">") and FOLD in line for line in screen.lines)


def time_keys(
    terminal: Terminal, tours: int, steps: Callable[[], Iterator[Step]] = tour
) -> dict[str, list[float]]:
    """Press the keys of so many tours; return the seconds that each took, by its name."""
    rng = random.Random(1)
    seconds: dict[str, list[float]] = defaultdict(list)
    for number in range(1, tours + 1):
        for index, step in enumerate(steps()):
            start = time.perf_counter()
            busy = SEEKING if step.keys == END else ""
            seconds[step.name].append(terminal.time_key(step.keys, step.observe, busy))
            if step.keys in (UP, DOWN) or SEEKING in terminal.text:
                end = terminal.wait_until(lambda text: SEEKING not in text, "a seek did not end")
                seconds[PANES_FOLLOW].append(end - start)
            is_reading = index == 0 and number % READING_EVERY == 0
            terminal.drain(READING_SECONDS if is_reading else rng.uniform(*PAUSE))
    return {name: times for name, times in seconds.items() if name}


def summarize(seconds: Mapping[str, Sequence[float]]) -> dict[str, Sample]:
    """Return the figures of all keys together, and of each."""
    by_key = [times for name, times in seconds.items() if name != PANES_FOLLOW]
    together = list(chain.from_iterable(by_key))
    return {
        name: {
            P95: percentile(times, 0.95) * 1e3,
            "p50 ms": percentile(times, 0.5) * 1e3,
            SLOWEST: max(times) * 1e3,
        }
        for name, times in {ALL: together, **seconds}.items()
    }
