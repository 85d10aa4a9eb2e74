"""CPU time of jumps into a long recording that has just been opened, without a screen.

Each jump opens the file anew, so it gains nothing from an earlier one.
"""

import math
import random
import statistics
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from paxos_engine import TraceFile, relax_collector
from paxos_engine.trace.recording.excerpt import by_seq
from paxos_tui.timeline.previewing import PreviewingTimeline
from paxos_tui.timeline.timeline import RecordedTimeline, Timeline

JUMPS: Final = 20
COMMANDS: Final = {"quick": (1_500,), "usual": (30_000,), "long": (30_000, 300_000)}
SUFFIXES: Final = (".jsonl", ".jsonl.gz")

SLOWEST: Final = "slowest CPU s"
WITHOUT: Final = "without a preview"


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the tables of the jumps, and of reading the shortest recording to its end."""
    count = 2 if scale.is_quick else JUMPS
    jumps = Table(f"{count} random jumps: to the end, an instance, an event or a time")
    whole = Table("End, until all is read and checked")
    for commands in COMMANDS[scale.name]:
        with tempfile.TemporaryDirectory(dir=Path.cwd()) as directory:
            samplers: dict[str, Sampler] = {}
            for suffix in SUFFIXES:
                path = Path(directory) / f"run{suffix}"
                progress(f"recording {commands:,} commands")
                arguments = ("run", "--commands", str(commands), "--record", str(path))
                versions.time_command(versions.ROOT, *arguments)
                samplers[suffix] = partial(run_isolated, time_jumps, path, commands, count)
            case = f"{commands:,} commands"
            results = interleave(samplers, scale.capped_rounds(1), progress)
            jumps.rows += make_rows(results, SUFFIXES[:1], case)
            if not whole.rows:
                samplers = {
                    name: partial(run_isolated, time_whole_reading, kind, path)
                    for name, kind in ((WITHOUT, RecordedTimeline), ("ours", PreviewingTimeline))
                }
                results = interleave(samplers, scale.capped_rounds(1), progress)
                whole.rows += make_rows(results, [WITHOUT], case)
    return [jumps, whole]


def time_jumps(path: Path, commands: int, count: int) -> Sample:
    """Return the slowest and the median of `count` jumps.

    Raises:
        RuntimeError: a jump has not arrived.
    """
    relax_collector()
    rng = random.Random(1)
    last = by_seq(TraceFile(path)).find(math.inf)
    assert last is not None, "the recording can be entered in the middle"
    seconds = []
    for number in range(count):
        timeline = PreviewingTimeline(TraceFile(path), "")
        moves = (
            timeline.go_to_now,
            partial(timeline.go_to_instance, rng.randint(1, commands)),
            partial(timeline.go_to_event, rng.randint(1, last.seq)),
            partial(timeline.go_to_time, rng.uniform(0, last.t)),
        )
        start = time.process_time()
        timeline.halt()
        moves[number % len(moves)]()
        timeline.finish_seek()
        seconds.append(time.process_time() - start)
        if missed := timeline.pop_missed_target():
            raise RuntimeError(f"there is no {missed}")
    return {SLOWEST: max(seconds), "median CPU s": statistics.median(seconds)}


def time_whole_reading(kind: type[RecordedTimeline], path: Path) -> Sample:
    """Return the time from End until a timeline of this kind has no work left."""
    relax_collector()
    timeline: Timeline = kind(TraceFile(path), "")
    start = time.process_time()
    timeline.halt()
    timeline.go_to_now()
    while timeline.work_once():
        pass
    return {"CPU s": time.process_time() - start}
