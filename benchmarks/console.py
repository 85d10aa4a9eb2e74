"""Start-up time and key latency of the console in a pty, compared with a bare Textual app.

Key latency is the time from typing a letter into an input until the terminal receives it. The
letters are Cyrillic, because nothing else on the screen is.
"""

from __future__ import annotations

import random
import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks import bare_app, frames, terminal, versions
from benchmarks.harness import Progress, Sample, Sampler, Table, interleave, make_rows, percentile
from benchmarks.scale import Scale
from paxos_tui.console.handlers.submit import RATE_PROMPT

CONSOLE: Final = (sys.executable, "-m", "paxos_tui")
BARE: Final = (sys.executable, "-m", "benchmarks.bare_app")

LETTERS: Final = "абвгдежзийклмнопрстуфхцчшщъыьэюяАБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯ"

PAUSE: Final = (0.05, 0.15)
"""The range of the pause between keys, in seconds. It is random to avoid locking to frames."""

LOADS: Final = (1_000, 10_000, 50_000)
"""Target loads in events per second. A slower cluster runs at its maximum."""

EVENTS: Final = re.compile(r"([\d,]+) events so far")
"""Matches the event count that the console shows while its workload runs."""

EVENTS_PER_COMMAND: Final = 13
"""An initial estimate; the real number depends on how many commands share a message."""

TRIES: Final = 5
TOLERANCE: Final = 0.1
"""The allowed relative error of the event rate."""

SATURATION: Final = 0.95
"""The cluster is saturated if a lower command rate gave this fraction of the event rate."""

MAX_RATE: Final = 5_000
"""The highest workload that the console accepts, in commands per second."""

SETTLE: Final = 1.5
COUNT_SECONDS: Final = 2.0
"""Seconds to wait after changing the workload, and then to count events."""

FIRST: Final = "paxos-tui"
"""Text that identifies the first frame: the title."""

READY: Final = "A1"
"""Text that identifies the first frame with the cluster: a node's name."""

CLEAR: Final = "\x05\x15"
"""Ctrl+E and Ctrl+U, which clear the prompt's default value."""

STARTS: Final = 5
"""Start-ups per round. They are quick and noisy, so they get more samples."""

MIB: Final = 2**20

IDLE: Final = "console, idle"
WORKLOAD: Final = "console, 20 commands/s"
CPU_TITLE: Final = "CPU use of a console that is left alone"
PERCENT: Final = "% of a core"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield tables of start-up time, CPU use and key latency; a long run adds frames and paging."""
    versions.precompile(versions.ROOT)
    starts = {
        "bare app": partial(first_paint, BARE, bare_app.READY),
        "console": partial(first_paint, CONSOLE, FIRST),
    }
    if scale.baseline:
        starts[versions.BASELINE] = partial(first_paint, CONSOLE, FIRST, scale.baseline)
    if scale.is_long:
        starts["console, nodes shown"] = partial(first_paint, CONSOLE, READY)
    rounds = scale.capped_rounds(1)
    results = interleave(starts, 1 if scale.is_quick else STARTS * rounds, progress)
    yield Table("start to first paint", make_rows(results, ["bare app", versions.BASELINE]))
    seconds = 2.0 if scale.is_quick else 10.0
    uses = {IDLE: partial(cpu_use, seconds, ""), WORKLOAD: partial(cpu_use, seconds, "w")}
    yield Table(CPU_TITLE, make_rows(interleave(uses, rounds, progress)))
    results = interleave(_key_samplers(scale), rounds, progress)
    yield Table("key to paint, and CPU share", make_rows(results, [IDLE, "bare app, idle"]))
    if scale.is_long:
        yield frames.frames(scale, progress)
        yield frames.pages(scale, progress)


def _key_samplers(scale: Scale) -> dict[str, Sampler]:
    keys = 15 if scale.is_quick else len(LETTERS)
    seconds = 5.0 if scale.is_long else 1.0
    idle = partial(key_to_paint, CONSOLE, READY, keys, seconds, open_with="s")
    samplers: dict[str, Sampler] = {IDLE: idle}
    for load in LOADS if scale.is_long else (10_000,):
        samplers[f"console, {load:,} events/s"] = partial(idle, load=load)
    if scale.is_long:
        samplers["bare app, idle"] = partial(key_to_paint, BARE, bare_app.READY, keys, seconds)
    return samplers


def first_paint(command: Sequence[str], ready: str, checkout: Path | None = None) -> Sample:
    """Return the time until `command` paints the text `ready`, and its memory use."""
    with terminal.started(command, checkout) as screen:
        seconds = screen.wait_for(ready)
        cpu_ms = screen.cpu_seconds() * 1e3
        return {"ms": seconds * 1e3, "CPU ms": cpu_ms, "MiB": screen.memory() / MIB}


def cpu_use(seconds: float, keys: str) -> Sample:
    """Press `keys`, let the console settle for `seconds`, and measure it for as long again."""
    with terminal.started(CONSOLE) as screen:
        screen.wait_for(READY)
        screen.press(keys)
        screen.drain(seconds)
        return {PERCENT: 100 * screen.watch(seconds, EVENTS if keys else None).share}


def key_to_paint(
    command: Sequence[str],
    ready: str,
    keys: int,
    seconds: float,
    open_with: str = "",
    load: int = 0,
) -> Sample:
    """Return a program's key latency, CPU share and memory use.

    Args:
        command: the program to run.
        ready: text that shows that the program has started.
        keys: the number of letters to type.
        seconds: how long to measure the CPU share and the event rate.
        open_with: the key that opens the input.
        load: the target for the console's workload, in events per second.
    """
    with terminal.started(command) as screen:
        screen.wait_for(ready)
        screen.drain(2.0)
        if load:
            calibrate_load(partial(set_workload, screen), load)
        activity = screen.watch(seconds, EVENTS if load else None)
        screen.press(open_with)
        screen.drain(1.0)
        durations = list(_key_latencies(screen, keys))
        return {
            "p50 ms": percentile(durations, 0.5) * 1e3,
            "p95 ms": percentile(durations, 0.95) * 1e3,
            "CPU share": activity.share,
            "MiB": screen.memory() / MIB,
            **({"events/s": activity.rate} if load else {}),
        }


def _key_latencies(screen: terminal.Terminal, keys: int) -> Iterator[float]:
    """Type `keys` letters, and yield the seconds until each is painted."""
    rng = random.Random(1)
    for letter in LETTERS[:keys]:
        screen.press(letter)
        yield screen.wait_for(letter)
        screen.drain(rng.uniform(*PAUSE))


def calibrate_load(set_rate: Callable[[int], float], target: int) -> int:
    """Adjust the workload until it gives `target` events per second, or the cluster saturates.

    `set_rate` takes commands per second and returns the resulting events per second. The closest
    command rate stays in effect and is returned.
    """
    tried: dict[int, float] = {}
    load = min(MAX_RATE, max(1, target // EVENTS_PER_COMMAND))
    while load not in tried and len(tried) < TRIES:
        tried[load] = set_rate(load)
        if abs(tried[load] - target) <= TOLERANCE * target or _is_saturated(tried, load, target):
            break
        load = min(MAX_RATE, max(1, round(load * target / max(1.0, tried[load]))))
    nearest = min(tried, key=lambda load: abs(tried[load] - target))
    if nearest != next(reversed(tried)):
        set_rate(nearest)
    return nearest


def _is_saturated(tried: Mapping[int, float], load: int, target: int) -> bool:
    """Return whether the event rate is below `target` and no longer rises with the load."""
    events = tried[load]
    return events < target and any(
        tried[less] > SATURATION * events for less in tried if less < load
    )


def set_workload(screen: terminal.Terminal, commands: int) -> float:
    """Set the workload to `commands` per second, and return the events per second."""
    screen.press("W")
    screen.wait_for(RATE_PROMPT)
    screen.press(CLEAR)
    screen.drain(1.0)  # bindings are handled later than letters, which could overtake them
    screen.press(f"{commands}\r")
    screen.wait_for(f"load {commands}/s")
    screen.drain(SETTLE)
    return screen.watch(COUNT_SECONDS, EVENTS).rate
