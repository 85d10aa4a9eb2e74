"""Latency of a single command, compared with the floor, PySyncObj and etcd."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Table, interleave
from benchmarks.measuring.scale import Scale
from benchmarks.measuring.versions import BASELINE
from benchmarks.systems import compared, etcd, syncobj
from benchmarks.systems.compared import Case

FIVE_VOTERS: Final = Case(1)
THREE_VOTERS: Final = Case(1, acceptors=3)
DURABLE: Final = Case(1, acceptors=3, durable=True)
HEADLINE: Final = {
    FIVE_VOTERS: ("floor", "ours", BASELINE, compared.UNCHECKED, "ours, bare", syncobj.PLAIN),
    THREE_VOTERS: ("ours", "ours, bare", syncobj.PROCESSES),
    DURABLE: ("ours", etcd.NAME),
}
"""The rows of each case that are measured without `--long`."""

TAIL_RATIO: Final = "p99 / p50"
TAIL_NOTE: Final = (
    "p99: a command may wait while the events of earlier ones are checked."
    " `--trace counters` avoids that by checking nothing."
)


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield a table for each case."""
    if not scale.is_quick:
        scale = replace(scale, seconds=3 * scale.seconds)  # a p99 needs about a thousand replies
    for case, rows in HEADLINE.items():
        samplers = compared.samplers(case, scale, None if scale.is_long else rows)
        results = interleave(samplers, scale.capped_rounds(2 if case.durable else 3), progress)
        table = compared.table(
            case, {name: list(map(_latency_first, samples)) for name, samples in results.items()}
        )
        table.notes.append(TAIL_NOTE)
        yield table


def _latency_first(sample: Sample) -> Sample:
    figures = {name: sample[name] for name in ("p50 us", "p99 us", "commands/s")}
    return {**figures, TAIL_RATIO: sample["p99 us"] / sample["p50 us"]}
