"""CPU time to open, index, seek and step back in a recording.

The recording is opened as `paxos-tui replay` does, but without a screen. The reference parses the
same lines with the json module. The "read" row shows how much of indexing is decoding.
"""

import random
import statistics
import tempfile
import time
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.machine import peak_rss
from benchmarks.measuring.scale import Scale
from benchmarks.traces.trace import MIB, PARSE, parse, read, record, time_reader
from paxos_engine import TraceFile, relax_collector
from paxos_tui.timeline.cursor import Cursor
from paxos_tui.timeline.index import RecordedIndex

SEEKS: Final = 8
STEPS_BACK: Final = 20
"""Steps back after each seek."""

INDEX_BATCH: Final = 2_000
"""Entries indexed per call; the console handles keys between such calls."""

EVENT: Final = "CPU us an event"
MEMORY: Final = "MiB"
WAIT: Final = "CPU ms"

INDEX: Final = "index: read, apply and check"
OPERATIONS: Final = (
    "until the first event can be shown",
    "until the number of events is known",
    "random seek, median",
    "random seek, longest",
    "one step back, median",
    "one step back, longest",
)


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the tables of a full pass and of interactive operations."""
    with tempfile.TemporaryDirectory(dir=Path.cwd()) as name:
        path = Path(name) / "trace.jsonl"
        progress(f"recording {scale.events:,} events")
        run_isolated(record, path, scale.events)
        size = path.stat().st_size
        samplers: dict[str, Sampler] = {
            PARSE: partial(run_isolated, time_reader, parse, path),
            "read": partial(run_isolated, time_reader, read, path),
            INDEX: partial(run_isolated, replay, path),
        }
        results = interleave(samplers, scale.rounds, progress)
    total = {name: _only(samples, (EVENT, MEMORY)) for name, samples in results.items()}
    waits: dict[str, list[Sample]] = {
        PARSE: [{WAIT: sample[EVENT] * scale.events / 1e3} for sample in results[PARSE]]
    }
    waits |= {name: [{WAIT: s[name]} for s in results[INDEX]] for name in OPERATIONS}
    return [
        Table(
            f"a pass over {scale.events:,} events, {size / 1e6:,.0f} MB",
            make_rows(total, [PARSE]),
            ["MiB: growth of the peak RSS"],
        ),
        Table(
            f"response times with {scale.events:,} events",
            make_rows(waits, [PARSE]),
            [f"{SEEKS} random seeks, and {STEPS_BACK} steps back after each"],
        ),
    ]


def _only(samples: Sequence[Sample], figures: Sequence[str]) -> list[Sample]:
    return [{figure: sample[figure] for figure in figures} for sample in samples]


def replay(path: Path) -> Sample:
    """Time opening, indexing and seeking in a recording.

    Raises:
        RuntimeError: the recording is damaged or violates an invariant.
    """
    relax_collector()
    before = peak_rss()
    now = time.process_time
    start = time.process_time()
    trace = TraceFile(path)
    playback = Cursor(trace, RecordedIndex(trace))
    playback.step()
    first = now() - start
    start = now()
    while playback.source.look():
        pass
    count = now() - start
    start = now()
    while playback.work(INDEX_BATCH):
        pass
    index_seconds = now() - start
    if playback.damage or playback.index.violation is not None:
        raise RuntimeError(
            f"cannot replay the trace: {playback.damage or 'an invariant was violated'}"
        )
    memory = peak_rss() - before
    seeks, steps = _time_seeks(playback)
    waits = (first, count, *_median_and_max(seeks), *_median_and_max(steps))
    return {
        EVENT: index_seconds / playback.source.lines * 1e6,
        MEMORY: memory / MIB,
        **{name: seconds * 1e3 for name, seconds in zip(OPERATIONS, waits, strict=True)},
    }


def _time_seeks(playback: Cursor) -> tuple[list[float], list[float]]:
    """Return the CPU seconds of each seek, and of each step back."""
    rng = random.Random(1)
    now = time.process_time
    seeks: list[float] = []
    steps: list[float] = []
    while len(seeks) < SEEKS:
        playback.go_to_event(rng.randrange(playback.count))
        start = now()
        playback.finish_seek()
        seeks.append(now() - start)
        for _ in range(STEPS_BACK):
            start = now()
            playback.back()
            steps.append(now() - start)
    return seeks, steps


def _median_and_max(seconds: Sequence[float]) -> tuple[float, float]:
    return statistics.median(seconds), max(seconds)
