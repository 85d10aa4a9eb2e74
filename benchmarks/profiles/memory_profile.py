"""Memory per uncompacted instance, by the module that allocated it."""

import gc
import tracemalloc
from collections import Counter
from collections.abc import Mapping
from typing import Final

from benchmarks.measuring.harness import Progress, Row, Table, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.profiles.parts import ELSEWHERE, module_of, part_of
from benchmarks.protocol import growth
from benchmarks.systems import ours

FRAMES: Final = 3
"""The traceback depth: enough to get from generated dataclass code to its caller."""

MIN_SHARE: Final = 0.01
"""Modules below this fraction of the total share one row."""

TOGETHER: Final = "together"
REST: Final = "other modules"
ALL: Final = "all traced"
PROCESS: Final = "process RSS"
BYTES = "bytes an instance"
SHARE = "% of traced"


def table(scale: Scale, progress: Progress) -> Table:
    """Return the allocations of a traced run, and the RSS growth of an untraced one."""
    sizes = scale.instances[:2]
    first, last = (growth.WARM_UP, *sizes)[-2:]
    progress(f"memory by module, {last:,} instances")
    allocated = run_isolated(retained_bytes, first, last)
    progress(f"memory of the process, {last:,} instances")
    process = run_isolated(growth.grow, sizes, dict(growth.NO_COMPACTION))[
        growth.figure_key(BYTES, last)
    ]
    return Table(
        f"memory by module, from instance {first:,} to {last:,}, no compaction, all checks",
        rows(allocated) + make_rows({PROCESS: [{BYTES: process}]}, case=TOGETHER),
        [
            "all seven nodes, the client and the checker together, with values of 16 B",
            "attributed to the allocating module: a value from a datagram counts for the decoder",
            "process RSS: from a separate run; includes allocator overhead",
        ],
    )


def rows(allocated: Mapping[str, float]) -> list[Row]:
    """Return rows for the large modules, the rest and the total, from bytes per instance."""
    total = sum(allocated.values())
    by_part: dict[str, dict[str, float]] = {}
    for module, size in sorted(allocated.items(), key=lambda item: -item[1]):
        if size >= MIN_SHARE * total:
            by_part.setdefault(part_of(module), {})[module] = size
    rest = total - sum(sum(named.values()) for named in by_part.values())
    ordered = sorted(by_part.items(), key=lambda item: -sum(item[1].values()))
    return [
        row
        for part, found in [*ordered, (TOGETHER, {REST: rest, ALL: total})]
        for row in make_rows(
            {name: [{BYTES: size, SHARE: 100 * size / total}] for name, size in found.items()},
            case=part,
        )
    ]


def retained_bytes(first: int, last: int) -> dict[str, float]:
    """Return each module's retained bytes per instance between instances `first` and `last`."""
    tracemalloc.start(FRAMES)
    with ours.running(ours.Setup(options=growth.NO_COMPACTION)) as cluster:
        ours.submit_all(cluster, first, growth.OUTSTANDING)
        before = snapshot()
        ours.submit_all(cluster, last - first, growth.OUTSTANDING)
        after = snapshot()
        ours.checked(cluster, {})
    held = bytes_by_module(after)
    held.subtract(bytes_by_module(before))
    return {module: size / (last - first) for module, size in held.items()}


def snapshot() -> tracemalloc.Snapshot:
    """Take a snapshot of live allocations. Analyse it later, because that allocates too."""
    gc.collect()
    return tracemalloc.take_snapshot()


def bytes_by_module(held: tracemalloc.Snapshot) -> Counter[str]:
    """Return the live bytes, attributed to our innermost module in each traceback."""
    sizes: Counter[str] = Counter()
    for statistic in held.statistics("traceback"):
        modules = (module_of(frame.filename) for frame in reversed(statistic.traceback))
        sizes[next(filter(None, modules), ELSEWHERE)] += statistic.size
    return sizes
