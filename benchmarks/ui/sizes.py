"""What the size of the terminal does to the waits of commands, and to the console's CPU use."""

import random
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows, percentile
from benchmarks.measuring.scale import Scale
from benchmarks.ui import terminal
from benchmarks.ui.screen_text import ScreenText
from paxos_engine import read_trace, words
from paxos_engine.roles.events import Answered, Submitted
from paxos_tui.folding.notable_commands import BURST_PREFIX, LOAD_PREFIX

CONSOLE: Final = (sys.executable, "-m", "paxos_tui")

SMALL: Final = "80x24"
LARGE: Final = "200x50"
SIZES: Final = (SMALL, "120x40", LARGE, "300x80")

LOAD: Final = "under w"
TYPED: Final = "typed"
BURST: Final = "bursts of 100"

WAITS_TITLE: Final = "the wait of a command, by the size of the terminal"
CPU_TITLE: Final = "CPU use, by the size of the terminal"
SPREAD: Final = "p90 / p50"
P90: Final = "p90 ms"
PERCENT: Final = "% of a core"

CPU_CASES: Final = {
    f"{SMALL}, idle": (SMALL, ""),
    f"{SMALL}, under w": (SMALL, "w"),
    f"{LARGE}, idle": (LARGE, ""),
    f"{LARGE}, under w": (LARGE, "w"),
    f"{LARGE}, under w, after @": (LARGE, "w@"),
}
"""The size and the keys of each case. A version without the nodes' panes ignores `@`."""


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables of waits and of CPU use."""
    versions.precompile(versions.ROOT)
    yield _waits_table(scale, progress)
    yield _cpu_table(scale, progress)


def _waits_table(scale: Scale, progress: Progress) -> Table:
    seconds = 2.0 if scale.is_quick else 12.0
    results: dict[str, dict[str, list[Sample]]] = {case: {} for case in (LOAD, TYPED, BURST)}
    for _ in range(scale.capped_rounds(1)):
        for size in (SMALL, LARGE) if scale.is_quick else SIZES:
            progress(f"waits at {size}")
            for case, sample in waits(size, seconds).items():
                results[case].setdefault(size, []).append(sample)
    rows = [row for case, samples in results.items() for row in make_rows(samples, [SMALL], case)]
    return Table(WAITS_TITLE, rows)


def _cpu_table(scale: Scale, progress: Progress) -> Table:
    table = Table(CPU_TITLE)
    for case, (size, keys) in CPU_CASES.items():
        if scale.is_quick and keys != "w@":
            continue
        use = partial(cpu_use, size, keys, 1.0 if scale.is_quick else 10.0)
        uses = {"ours": use}
        if scale.baseline:
            uses[versions.BASELINE] = partial(use, scale.baseline)
        results = interleave(uses, scale.capped_rounds(1), progress)
        table.rows += make_rows(results, [versions.BASELINE], case)
    return table


def cpu_use(size: str, keys: str, seconds: float, checkout: Path | None = None) -> Sample:
    """Press `keys`, let the console settle for `seconds`, and measure it for twice as long."""
    with terminal.started(CONSOLE, checkout, _rows_and_columns(size)) as screen:
        screen.wait_for("is primary")
        screen.press(keys)
        screen.drain(seconds)
        return {PERCENT: 100 * screen.cpu_share(2 * seconds)}


def waits(size: str, seconds: float) -> dict[str, Sample]:
    """Run the load for `seconds`, type values and bursts, and read the waits from a recording."""
    rng = random.Random(1)  # so that the keys do not lock to the frames
    with tempfile.TemporaryDirectory() as folder:
        recording = Path(folder) / "run.jsonl"
        command = (*CONSOLE, "--record", str(recording))
        with terminal.started(command, size=_rows_and_columns(size)) as screen:
            screen.wait_for("is primary")
            screen.drain(1.0)  # for the rest of the start
            screen.press("w")
            screen.drain(seconds)
            screen.press("w")
            for keys in ["sget x"] * round(2 * seconds) + ["b"] * round(seconds / 2):
                screen.time_key(keys, _has_prompt)
                screen.drain(rng.uniform(0.1, 0.2))
                screen.time_key("\r", _has_prompt)
                screen.drain(0.5)  # the next key would pause the nodes
            screen.press("q")
            screen.wait_for_exit()
        return {case: _summarize(times) for case, times in _read_waits(recording).items()}


def _has_prompt(screen: ScreenText) -> bool:
    return "Submit a value" in screen or "How many values?" in screen


def _read_waits(recording: Path) -> dict[str, list[float]]:
    cases = {}
    seconds = defaultdict(list)
    for entry in read_trace(recording):
        match entry.event:
            case Submitted(client, sequence, command):
                cases[client, sequence] = _case_of(str(words(command)))
            case Answered(client=client, sequence=sequence, seconds=waited):
                seconds[cases[client, sequence]].append(waited)
    return seconds


def _case_of(value: str) -> str:
    if value.startswith(LOAD_PREFIX):
        return LOAD
    return BURST if value.startswith(BURST_PREFIX) else TYPED


def _summarize(seconds: list[float]) -> Sample:
    median = percentile(seconds, 0.5)
    p90 = percentile(seconds, 0.9)
    return {P90: p90 * 1e3, "p50 ms": median * 1e3, SPREAD: p90 / median}


def _rows_and_columns(size: str) -> tuple[int, int]:
    columns, rows = map(int, size.split("x"))
    return rows, columns
