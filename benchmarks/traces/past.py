"""The CPU overhead of recording a cluster's past, and the time to seek back in it."""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Table, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from benchmarks.traces.trace import EventLimit
from paxos_engine import relax_collector

OUTSTANDING: Final = (1, 64)
SERIAL_DIVISOR: Final = 4
"""The command count is divided by this when only one command is outstanding."""

SLICES: Final = 20
"""Slices per round. Short slices cancel machine noise, which is larger than the overhead."""

WITHOUT: Final = "without a past"
BYTES: Final = 256 << 20
LONG_RUN: Final = 1_000_000
"""Enough events to reveal a seek time that grows with the length of the run."""

DISTANCES: Final = (1_000, 10_000, 100_000)
"""Seek distances, in events before the newest."""

BATCH: Final = 500
"""Commands submitted at a time."""


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables of overhead and of seek times."""
    yield _cost(scale, progress)
    yield _seek_times(scale, progress)


def _cost(scale: Scale, progress: Progress) -> Table:
    table = Table("CPU of a command with and without a past, full trace and all checks")
    for outstanding in OUTSTANDING:
        progress(f"{outstanding} outstanding")
        commands = scale.commands // SLICES // (SERIAL_DIVISOR if outstanding == 1 else 1)
        results = run_isolated(cpu_per_command, commands, outstanding, scale.rounds * SLICES)
        table.rows += make_rows(results, [WITHOUT], f"{outstanding:,} out")
    return table


def cpu_per_command(commands: int, outstanding: int, slices: int) -> dict[str, list[Sample]]:
    """Return the CPU time per command of two alternating clusters, with and without a past."""
    relax_collector()
    limits = {WITHOUT: 0, "with a past": BYTES}
    results: dict[str, list[Sample]] = {name: [] for name in limits}
    with ExitStack() as stack:
        clusters = {
            name: stack.enter_context(ours.running(ours.Setup(options={"past_bytes": past_bytes})))
            for name, past_bytes in limits.items()
        }
        for index in range(slices + 1):
            for name, cluster in clusters.items():
                start = time.process_time()
                ours.submit_all(cluster, commands, outstanding)
                seconds = time.process_time() - start
                if index:  # the first is to warm up
                    results[name].append({"CPU us": seconds / commands * 1e6})
        for cluster in clusters.values():
            ours.checked(cluster, {})
    return results


def _seek_times(scale: Scale, progress: Progress) -> Table:
    events = scale.events if scale.is_quick else LONG_RUN
    progress(f"going back in {events:,} events")
    found = run_isolated(seek_back, events)
    table = Table(f"going back in a run of {events:,} events")
    for case in found:
        table.rows += make_rows({case: [{"ms": found[case]}]})
    table.notes.append("nodes: the state of every role")
    return table


def seek_back(events: int) -> dict[str, float]:
    """Return the milliseconds to restore the nodes at each seek distance."""
    relax_collector()
    with ours.running(ours.Setup(options={"past_bytes": BYTES})) as cluster:
        past = cluster.past
        assert past is not None
        limit = EventLimit(cluster, events)
        while limit.wants_more():
            ours.submit_all(cluster, BATCH, 64)
        time.sleep(0.5)  # until the last turns are in the journal
        last = past.newest
        found = {}
        for back in DISTANCES:
            if back < last:
                found[f"nodes, {back:,} events back"] = _timed(partial(past.roles, last - back))
        return found


def _timed(operation: Callable[[], object]) -> float:
    start = time.perf_counter()
    operation()
    return (time.perf_counter() - start) * 1e3
