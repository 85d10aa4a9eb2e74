"""Commands per second with many outstanding, compared with PySyncObj.

A long run sweeps every combination of the parameters, and adds the floor and etcd.
"""

import itertools
from collections.abc import Iterator
from functools import partial
from typing import Final

from benchmarks.measuring.harness import Progress, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.measuring.versions import BASELINE
from benchmarks.systems import compared, ours, syncobj
from benchmarks.systems.compared import Case
from paxos_engine import TraceLevel

OUTSTANDING: Final = (64, 256, 1_024, 4_096)
SIZES: Final = (16, 1_024, 16_384)
ACCEPTORS: Final = (3, 5, 7)

SMALL: Final = Case(256)
LARGE: Final = Case(256, size=16_384)
IN_PROCESS: Final = ("ours", "ours, bare", "ours, batching, bare", *syncobj.SETTINGS)
HEADLINE: Final = {
    SMALL: (*IN_PROCESS, compared.CHECKED_BATCHING, BASELINE, syncobj.BATCHING_PROCESSES),
    LARGE: IN_PROCESS,
}
"""The cases and rows that are measured without `--long`."""


def cases(scale: Scale) -> list[Case]:
    """Return the cases to measure at this scale."""
    if not scale.is_long:
        return list(HEADLINE)
    return [
        Case(*settings)
        for settings in itertools.product(OUTSTANDING, SIZES, ACCEPTORS, (False, True))
    ]


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield a table for each case; a long run also compares the trace levels."""
    for case in cases(scale):
        samplers = compared.samplers(case, scale, None if scale.is_long else HEADLINE[case])
        yield compared.table(case, interleave(samplers, scale.capped_rounds(2), progress))
    if scale.is_long:
        yield _trace_levels(scale, progress)


def _trace_levels(scale: Scale, progress: Progress) -> Table:
    load = partial(run_isolated, ours.load, 64, scale.seconds, scale.warm_up)
    samplers = {
        level.value: partial(load, ours.Setup(options={"trace_level": level}))
        for level in TraceLevel
    }
    rows = make_rows(interleave(samplers, scale.rounds, progress), [TraceLevel.COUNTERS.value])
    note = "all safety checks run at level everything, and most of them at level protocol"
    return Table("64 outstanding, by trace level", rows, [note])
