"""Time and memory per command as the history grows. Both should stay flat.

One process holds all nodes, the checker and the workload. It is measured at several history sizes,
and each is compared with the first. The cases without compaction show the memory per instance.

`python -m benchmarks.protocol.growth N` measures the default settings up to N instances.
"""

import gc
import itertools
import sys
import time
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Final

from benchmarks import report
from benchmarks.measuring import machine
from benchmarks.measuring.harness import (
    Progress,
    Row,
    Sample,
    Sampler,
    Table,
    interleave,
    make_rows,
)
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.machine import current_rss
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from paxos_engine import TraceLevel

OUTSTANDING: Final = 64
WARM_UP: Final = 300
"""Commands that run first, so that one-time initialisation is not measured."""

NO_COMPACTION: Final = {"snapshot_every": 1_000_000, "retain": 2_000_000}

BY_DEFAULT: Final = "default compaction"

CASES: Final[Mapping[str, Mapping[str, Any]]] = {
    BY_DEFAULT: {},
    "no compaction": NO_COMPACTION,
    "no compaction, no checks": {**NO_COMPACTION, "trace_level": TraceLevel.COUNTERS},
}


ROUNDS: Final = 2
"""The maximum number of rounds; each takes several minutes."""

MAX_UNCOMPACTED: Final = 100_000
"""Above this many uncompacted instances there is only one round, of about 15 minutes."""

MILLION: Final = 1_000_000
"""The final size of the compacted history when the others stop at `MAX_UNCOMPACTED`."""

FIGURES: Final = ("CPU us a command", "us a command", "bytes an instance")


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return a table with a row for each case and history size."""
    samplers: dict[str, Sampler] = {
        case: partial(run_isolated, grow, history_sizes(case, scale), dict(options))
        for case, options in CASES.items()
    }
    results = interleave(samplers, rounds_of(scale), progress)
    rows = [
        row
        for case, samples in results.items()
        for row in rows_by_size(samples, history_sizes(case, scale), case)
    ]
    return [table_of(rows)]


def history_sizes(case: str, scale: Scale) -> tuple[int, ...]:
    """Return the history sizes at which to measure.

    A compacted history runs ten times further, because its memory levels off only when all bounded
    buffers are full. The others would not fit in memory at that size.
    """
    if case == BY_DEFAULT and scale.instances[-1] == MAX_UNCOMPACTED:
        return (*scale.instances, MILLION)
    return scale.instances


def rounds_of(scale: Scale) -> int:
    """Return the number of rounds for this scale."""
    return min(scale.rounds, ROUNDS) if scale.instances[-1] <= MAX_UNCOMPACTED else 1


def table_of(rows: list[Row]) -> Table:
    """Return the table of these rows."""
    return Table(
        f"growth with {OUTSTANDING} outstanding, against the first thousand",
        rows,
        ["bytes an instance: of the whole process, all nodes and the checker together"],
    )


def rows_by_size(samples: Sequence[Sample], sizes: Sequence[int], case: str = "") -> list[Row]:
    """Return a row for each history size, with ratios to the first."""
    figures: dict[str, list[Sample]] = {
        f"{size:,}": [
            {name: sample[figure_key(name, size)] for name in FIGURES} for sample in samples
        ]
        for size in sizes
    }
    return make_rows(figures, list(figures)[:1], case)


def figure_key(figure: str, size: int) -> str:
    """Return the key of `figure` at history size `size` in a sample."""
    return f"{figure} up to {size:,}"


def grow(sizes: Sequence[int], options: dict[str, Any]) -> Sample:
    """Return the cost per command between consecutive history sizes, for each of `FIGURES`."""
    with ours.running(ours.Setup(options=options)) as cluster:
        ours.submit_all(cluster, WARM_UP, OUTSTANDING)
        figures: dict[str, float] = {}
        for before, size in itertools.pairwise((WARM_UP, *sizes)):
            commands = size - before
            gc.collect()
            memory = current_rss()
            cpu = time.process_time()
            seconds = ours.submit_all(cluster, commands, OUTSTANDING)
            cpu = time.process_time() - cpu
            gc.collect()
            costs = (cpu * 1e6, seconds * 1e6, current_rss() - memory)
            for figure, value in zip(FIGURES, costs, strict=True):
                figures[figure_key(figure, size)] = value / commands
        return ours.checked(cluster, figures)


def main() -> None:
    """Print the figures at each power of ten."""
    last = int(sys.argv[1]) if len(sys.argv) > 1 else 1_000_000
    sizes = tuple(10**power for power in range(3, len(str(last))) if 10**power <= last)
    table = table_of(rows_by_size([grow(sizes, {})], sizes))
    report.show(machine.describe(), {"growth": [table]}, report.console_for(sys.stdout))


if __name__ == "__main__":
    main()
