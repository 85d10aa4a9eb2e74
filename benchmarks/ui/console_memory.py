"""Memory, CPU use and the longest pause of a real console that is left running in a pty."""

import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import cycle
from pathlib import Path
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sample, Table, make_rows
from benchmarks.measuring.scale import Scale
from benchmarks.systems import processes
from benchmarks.ui import console, old_moments, pauses, terminal
from paxos_engine.distributed.spec import Options

TITLE: Final = "a console that is left running"
HEAVY_TITLE: Final = "a console under heavier use"

RATE: Final = 20
"""The commands a second that the key `w` submits."""

WORKLOAD: Final = f"{RATE} commands/s"
WITH_FAULTS: Final = f"{WORKLOAD}, with faults"
IDLE: Final = "idle"

PEAK: Final = "peak MB"
GROWTH: Final = "MB grown in 2nd half"
CPU: Final = "% of a core"
PAUSE: Final = "pause, CPU ms"

SECONDS: Final = {"quick": 2.0, "usual": 1_800.0, "long": 7_200.0}
FAULTS: Final = {"quick": 2, "usual": 30, "long": 120}
JUMPS_PER_PERIOD: Final = {"quick": 1, "usual": 12, "long": 24}
HEAVY_SECONDS: Final = {"quick": 2.0, "usual": 180.0, "long": 1_800.0}
RECORDED_COMMANDS: Final = {"quick": 200, "usual": 20_000, "long": 200_000}

READINGS: Final = 360
"""How often the memory is read during a run."""

HOME: Final = "\x1b[H"
END: Final = "\x1b[F"
PAGE_UP: Final = "\x1b[5~"

NOTES: Final = (
    "grown: the median of the last twentieth of the run, minus that of the twentieth before half",
    "pause: the longest garbage collection or callback of the event loop, after the start",
)


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the table of consoles that run side by side, and that of looking back in one."""
    seconds = SECONDS[scale.name]
    faults = FAULTS[scale.name]
    progress(f"consoles for {seconds:,.0f} s")
    with _watched(()) as (screen, log), ThreadPoolExecutor() as pool:
        runs = {WORKLOAD: pool.submit(live, seconds, RATE), IDLE: pool.submit(live, seconds, 0)}
        if scale.baseline:
            runs[versions.BASELINE] = pool.submit(live, seconds, RATE, root=scale.baseline)
        console.set_workload(screen, RATE)
        faulty = _sample(screen, log, seconds, [old_moments.FAULT_KEY], seconds / faults)
        while not all(run.done() for run in runs.values()):
            screen.drain(0.1)
        samples = {name: [run.result()] for name, run in runs.items()} | {WITH_FAULTS: [faulty]}
        rows = make_rows(samples, [versions.BASELINE])
        yield Table(f"{TITLE} for {seconds:,.0f} s", rows, list(NOTES))
        progress(old_moments.TITLE)
        times = old_moments.measure(screen, seconds, faults, JUMPS_PER_PERIOD[scale.name])
    yield Table(old_moments.TITLE, make_rows({name: [sample] for name, sample in times.items()}))


def measure_heavy(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the table of ten times the workload, `attach`, a long recording and a long lab."""
    seconds = HEAVY_SECONDS[scale.name]
    commands = RECORDED_COMMANDS[scale.name]
    cases: dict[str, Callable[[], Sample]] = {
        f"{10 * RATE} commands/s": lambda: live(seconds, 10 * RATE),
        f"attach, {WORKLOAD}": lambda: attached(seconds),
        f"replay of {commands:,} commands": lambda: replayed(seconds, commands),
        "lab, 2 commands/s": lambda: lab(seconds),
    }
    table = Table(f"{HEAVY_TITLE} for {seconds:,.0f} s", notes=list(NOTES))
    for name, case in cases.items():
        progress(name)
        table.rows += make_rows({name: [case()]})
    yield table


def live(
    seconds: float, rate: int, arguments: Sequence[str] = (), root: Path | None = None
) -> Sample:
    """Watch a console that submits `rate` commands a second; `root` has another version."""
    with _watched(arguments, root) as (screen, log):
        if rate:
            console.set_workload(screen, rate)
        return _sample(screen, log, seconds)


def attached(seconds: float) -> Sample:
    """Watch a console that is attached to a cluster of processes, and submits the workload."""
    with processes.running(Options()) as (spec, _, _):
        return live(seconds, RATE, ("attach", str(spec.directory)))


def replayed(seconds: float, commands: int) -> Sample:
    """Watch a console that reads a recording, and jumps about in it."""
    with tempfile.TemporaryDirectory() as directory:
        path = str(Path(directory) / "run.jsonl")
        versions.time_command(versions.ROOT, "run", "--commands", str(commands), "--record", path)
        with _watched(("replay", path)) as (screen, log):
            return _sample(screen, log, seconds, [END, *[PAGE_UP] * 20, HOME, *[""] * 4])


def lab(seconds: float) -> Sample:
    """Watch a lab in which a command is submitted and delivered twice a second."""
    with _watched(("lab",)) as (screen, log):
        return _sample(screen, log, seconds, ["sx\r "])


@contextmanager
def _watched(
    arguments: Sequence[str], root: Path | None = None
) -> Iterator[tuple[terminal.Terminal, Path]]:
    """Yield a console that has started, and the log of its pauses."""
    with tempfile.TemporaryDirectory() as directory:
        log = Path(directory) / "pauses.log"
        command = (sys.executable, "-m", "benchmarks.ui.pauses", str(log), *arguments)
        with terminal.started(command, root) as screen:
            screen.wait_for(console.READY)
            screen.drain(1.0)
            yield screen, log


def _sample(
    screen: terminal.Terminal,
    log: Path,
    seconds: float,
    keys: Sequence[str] = ("",),
    interval: float = 0.5,
) -> Sample:
    """Read the memory at intervals, and press the next of `keys` every `interval` seconds."""
    cpu_before = screen.cpu_seconds()
    began = time.monotonic()
    presses = cycle(keys)
    readings: list[float] = []
    pressed = 0
    for reading in range(1, READINGS + 1):
        while (elapsed := time.monotonic() - began) < seconds * reading / READINGS:
            if pressed * interval <= elapsed:
                screen.press(next(presses))
                pressed += 1
            screen.drain(min(0.1, seconds / READINGS))
        readings.append(screen.memory() / 1e6)
    found = [pause for pause in pauses.read_log(log) if pause.began >= began]
    peak = screen.peak_memory()  # without it, the largest reading is the peak
    cpu = 100 * (screen.cpu_seconds() - cpu_before) / (time.monotonic() - began)
    return summarize(readings, found) | {CPU: cpu} | ({PEAK: peak / 1e6} if peak else {})


def summarize(readings: Sequence[float], found: Sequence[pauses.Pause]) -> dict[str, float]:
    """Return the figures of a run, from evenly spaced readings in MB and its pauses."""
    half = len(readings) // 2
    window = max(1, len(readings) // 20)
    last = statistics.median(readings[-window:])
    collections = [pause.cpu_seconds for pause in found if pause.kind == pauses.COLLECTION]
    return {
        PEAK: max(readings),
        GROWTH: last - statistics.median(readings[half - window : half]),
        PAUSE: max((pause.cpu_seconds for pause in found), default=0) * 1e3,
        "collection, CPU ms": max(collections, default=0) * 1e3,
        "pause, wall ms": max((pause.seconds for pause in found), default=0) * 1e3,
    }
