"""Start-up time, CPU use and key latency of the console in a pty."""

import re
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.scale import Scale
from benchmarks.ui import bare_app, frames, jumps, keys, sizes, terminal
from benchmarks.ui.command_counter import CommandCounter, newest_command
from paxos_tui.console.handlers.submit import DEFAULT_RATE, MAX_RATE, RATE_PROMPT

CONSOLE: Final = (sys.executable, "-m", "paxos_tui")
BARE: Final = (sys.executable, "-m", "benchmarks.ui.bare_app")

LOAD: Final = 10_000
LONG_LOADS: Final = (1_000, LOAD)
"""Target loads in events per second. A slower cluster runs at its maximum."""

EVENTS: Final = re.compile(r"invariants over ([\d,]+) events")
"""Matches the event count in the dialog of the key `i`."""

EVENTS_PER_COMMAND: Final = 13
"""An initial estimate; the real number depends on how many commands share a message."""

TRIES: Final = 5
TOLERANCE: Final = 0.1
"""The allowed relative error of the event rate."""

SATURATION: Final = 0.95
"""The cluster is saturated if a lower command rate gave this fraction of the event rate."""

SETTLE: Final = 3.0
COUNT_SECONDS: Final = 2.0
"""Seconds to wait after changing the workload, and then to count events."""

LEFT_ALONE_SECONDS: Final = 5.0
"""Seconds for which commands are counted before the first key."""

FIRST: Final = "paxos-tui"
"""Text that identifies the first frame: the title."""

READY: Final = "A1"
"""Text that identifies the first frame with the cluster: a node's name."""

CLEAR: Final = "\x05\x15"
"""Ctrl+E and Ctrl+U, which clear the prompt's default value."""

STARTS: Final = 5
"""Start-ups per round. They are quick and noisy, so they get more samples."""

RUN_SECONDS: Final = 60.0
"""The length of a run before a far jump. Its start has left the caches by then."""

FOLDED_SECONDS: Final = 30.0
"""The length of the run with a failover, on whose folds keys and the wheel are measured."""

MIB: Final = 2**20

IDLE: Final = "console, idle"
WORKLOAD: Final = "console, 20 commands/s"
HIGHEST_LOAD: Final = f"console, W {MAX_RATE}"
FOLDED: Final = "console, folded log"
REACHED: Final = "commands/s reached"
LEFT_ALONE: Final = "commands/s left alone"
JUMP_TITLE: Final = "a far jump"
SWIPE_TITLE: Final = f"the next key after {jumps.WHEEL_STEPS} steps of the wheel"
CPU_TITLE: Final = "CPU use of a console that is left alone"
PERCENT: Final = "% of a core"
KEYS_TITLE: Final = "key to paint"
PROCESS: Final = "the process"
"""Stands beside the keys' names for the figures of the console while they are pressed."""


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
    yield _cpu_table(scale, seconds, progress)
    yield from sizes.measure(scale, progress)
    yield from _key_tables(scale, progress)
    yield _swipe_table(scale, progress)
    yield _jump_table(scale, progress)
    if scale.is_long:
        yield frames.frames(scale, progress)
        yield frames.pages(scale, progress)


def measure_jumps(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield only the table of far jumps, which also has the CPU use and memory before them."""
    versions.precompile(versions.ROOT)
    yield _jump_table(scale, progress)


def loaded(load: int) -> str:
    """Return the name of the row for a load in events per second."""
    return f"console, up to {load:,} events/s" if load else IDLE


def _cpu_table(scale: Scale, seconds: float, progress: Progress) -> Table:
    table = Table(CPU_TITLE)
    for case, pressed in ((IDLE, ""), (WORKLOAD, "w")):
        uses = {"ours": partial(cpu_use, seconds, pressed)}
        if scale.baseline:
            uses[versions.BASELINE] = partial(cpu_use, seconds, pressed, scale.baseline)
        results = interleave(uses, scale.capped_rounds(3 if scale.baseline else 1), progress)
        table.rows += make_rows(results, [versions.BASELINE], case)
    return table


def _jump_table(scale: Scale, progress: Progress) -> Table:
    seconds = _shortened(RUN_SECONDS, scale)
    table = Table(JUMP_TITLE, notes=[f"CPU and memory: left alone for {seconds:g} s before"])
    for case, rate in ((WORKLOAD, round(DEFAULT_RATE)), (HIGHEST_LOAD, MAX_RATE)):
        samplers = {"ours": partial(far_jump, seconds, rate)}
        if scale.baseline:
            samplers[versions.BASELINE] = partial(far_jump, seconds, rate, scale.baseline)
        results = interleave(samplers, scale.capped_rounds(1), progress)
        table.rows += make_rows(results, [versions.BASELINE], case)
    return table


def _swipe_table(scale: Scale, progress: Progress) -> Table:
    samplers = {FOLDED: partial(key_after_swipe, _shortened(FOLDED_SECONDS, scale))}
    return Table(SWIPE_TITLE, make_rows(interleave(samplers, scale.capped_rounds(1), progress)))


def _shortened(seconds: float, scale: Scale) -> float:
    return seconds / 5 if scale.is_quick else seconds


def _key_tables(scale: Scale, progress: Progress) -> Iterator[Table]:
    tours = 1 if scale.is_quick else keys.TOURS
    results: dict[str, dict[str, list[Sample]]] = {}  # by key, and then by load
    loads = (0, *(LONG_LOADS if scale.is_long else (LOAD,)))
    consoles: dict[str, Callable[[int], dict[str, Sample]]] = {
        **{loaded(load): partial(key_to_paint, load=load) for load in loads},
        HIGHEST_LOAD: key_to_paint_at_highest_load,
        FOLDED: partial(key_to_paint_on_folds, seconds=_shortened(FOLDED_SECONDS, scale)),
    }
    for _ in range(scale.capped_rounds(1)):
        for row, measure_keys in consoles.items():
            progress(f"keys, {row}")
            for name, sample in measure_keys(tours).items():
                results.setdefault(name, {}).setdefault(row, []).append(sample)
    process = results.pop(PROCESS)
    rows = [row for name, samples in results.items() for row in make_rows(samples, [IDLE], name)]
    count = tours * sum(bool(step.name) for step in keys.tour())
    yield Table(KEYS_TITLE, rows, [f"{count} keys in each console; the folded log has its own"])
    yield Table("the console while those keys are pressed", make_rows(process))


def first_paint(command: Sequence[str], ready: str, checkout: Path | None = None) -> Sample:
    """Return the time until `command` paints the text `ready`, and its memory use."""
    with terminal.started(command, checkout) as screen:
        seconds = screen.wait_for(ready)
        cpu_ms = screen.cpu_seconds() * 1e3
        return {"ms": seconds * 1e3, "CPU ms": cpu_ms, "MiB": screen.memory() / MIB}


def cpu_use(seconds: float, pressed: str, checkout: Path | None = None) -> Sample:
    """Press a key, let the console settle for `seconds`, and measure it for as long again."""
    with terminal.started(CONSOLE, checkout) as screen:
        screen.wait_for(READY)
        screen.press(pressed)
        screen.drain(seconds)
        if pressed:
            screen.wait_until(newest_command, "the load does not run")
        share = screen.cpu_share(seconds)
        return {PERCENT: 100 * share, "MiB": screen.memory() / MIB}


def far_jump(seconds: float, rate: int, checkout: Path | None = None) -> Sample:
    """Leave a console alone under a load for `seconds`, and then jump to the early part of that."""
    with terminal.started(CONSOLE, checkout) as screen:
        screen.wait_for(READY)
        set_workload(screen, rate)
        counter = CommandCounter(screen)
        cpu = screen.cpu_seconds()
        screen.drain(seconds)
        left_alone = {
            PERCENT: 100 * (screen.cpu_seconds() - cpu) / seconds,
            "MiB": screen.memory() / MIB,
            LEFT_ALONE: counter.rate(),
        }
        counter = CommandCounter(screen)
        times = jumps.time_far_jumps(screen, seconds)
        return {**times, REACHED: counter.rate(), **left_alone}


def key_after_swipe(seconds: float) -> Sample:
    """Return the latency of the key that follows a swipe over a run of `seconds`."""
    with _folded_log(seconds) as screen:
        counter = CommandCounter(screen)
        latency = jumps.time_key_after_swipe(screen)
        return {"ms": latency * 1e3, REACHED: counter.rate()}


@contextmanager
def _folded_log(seconds: float) -> Iterator[terminal.Terminal]:
    """Yield a console under the usual load, whose primary has failed and come back."""
    with terminal.started(CONSOLE) as screen:
        screen.wait_for("is primary")
        for key in "wpr":
            screen.press(key)
            screen.drain(seconds / 3)
        yield screen


def key_to_paint(tours: int, load: int) -> dict[str, Sample]:
    """Return the latency of each key, and under `PROCESS` what the console used meanwhile.

    Args:
        tours: how often to press the keys of `keys.tour`.
        load: the target for the console's workload, in events per second.
    """
    with terminal.started(CONSOLE) as screen:
        screen.wait_for(READY)
        if load:
            calibrate_load(partial(set_workload, screen), load)
        else:  # it needs some rows to go back to
            screen.press("w")
            screen.drain(2.0)
            screen.press("w")
            screen.drain(1.0)
        return _measure_keys(screen, tours, is_loaded=bool(load))


def key_to_paint_at_highest_load(tours: int) -> dict[str, Sample]:
    """Like `key_to_paint`, at the highest rate that the console accepts."""
    with terminal.started(CONSOLE) as screen:
        screen.wait_for(READY)
        set_workload(screen, MAX_RATE)
        return _measure_keys(screen, tours, is_loaded=True)


def key_to_paint_on_folds(tours: int, seconds: float) -> dict[str, Sample]:
    """Like `key_to_paint`, for the keys of `keys.fold_tour` on a run of `seconds`."""
    with _folded_log(seconds) as screen:
        return _measure_keys(screen, tours, partial(keys.fold_tour, screen.text), is_loaded=True)


def _rate_left_alone(screen: terminal.Terminal) -> float:
    counter = CommandCounter(screen)
    screen.drain(LEFT_ALONE_SECONDS)
    return counter.rate()


def _measure_keys(
    screen: terminal.Terminal,
    tours: int,
    steps: Callable[[], Iterator[keys.Step]] = keys.tour,
    *,
    is_loaded: bool,
) -> dict[str, Sample]:
    left_alone = _rate_left_alone(screen) if is_loaded else 0.0
    events_before = count_events(screen) if is_loaded else None
    counter = CommandCounter(screen) if is_loaded else None
    start = time.perf_counter()
    cpu = screen.cpu_seconds()
    latencies = keys.summarize(keys.time_keys(screen, tours, steps))
    rates = {REACHED: counter.rate() if counter else 0.0, LEFT_ALONE: left_alone}
    seconds = time.perf_counter() - start
    figures: dict[str, Sample] = {key: {**sample, **rates} for key, sample in latencies.items()}
    figures[PROCESS] = {
        PERCENT: 100 * (screen.cpu_seconds() - cpu) / seconds,
        "MiB": screen.memory() / MIB,
        "events/s": _event_rate(screen, events_before) if events_before else 0.0,
    }
    return figures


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
    screen.press(f"{commands}\r")
    screen.wait_for(f"load {commands}/s")
    screen.drain(SETTLE)
    before = count_events(screen)
    screen.drain(COUNT_SECONDS)
    return _event_rate(screen, before)


def count_events(screen: terminal.Terminal) -> tuple[float, int]:
    """Return the time, and the number of events by then."""
    screen.press("i")
    events = screen.read_number(EVENTS)
    now = time.perf_counter()
    screen.time_key("i", keys.shows("invariants over"))
    return now, events


def _event_rate(screen: terminal.Terminal, before: tuple[float, int]) -> float:
    return terminal.rate_of_change([before, count_events(screen)])
