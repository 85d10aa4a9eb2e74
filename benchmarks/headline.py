"""The headline table: figure, reference, ratio and command, as Markdown."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from benchmarks.measuring.harness import Figure, Spread
from benchmarks.measuring.scale import Scale
from benchmarks.protocol import latency, simulator, throughput
from benchmarks.report import Results, format_spread, markdown, number
from benchmarks.systems import compared, etcd, syncobj
from benchmarks.systems.compared import Case
from benchmarks.traces import recordings
from benchmarks.ui import console, keys

BENCHMARKS: Final = ("latency", "throughput", "simulator", "recordings", "preview", "console")
"""The benchmarks that run by default."""


@dataclass(frozen=True, slots=True)
class Metric:
    """A label for one figure, and where to find that figure in the results.

    Args:
        label: the text to print.
        benchmark: a name that `--only` accepts.
        title: a part of the table's title.
        row: the name of the row.
        unit: the name of the figure in that row.
        case: the row's case, if the table has several.
    """

    label: str
    benchmark: str
    title: str
    row: str
    unit: str
    case: str = ""

    def find(self, results: Results, row: str = "") -> Figure | None:
        """Return the figure, or the same figure of another `row`; None if it was not measured."""
        for table in results.get(self.benchmark, ()):
            if self.title in table.title and (found := table.find(row or self.row, self.case)):
                return found.figures.get(self.unit)
        return None

    def load_note(self, results: Results) -> str:
        """Return " at 120 commands/s" for a figure of keys, as counted meanwhile; else ""."""
        rate = replace(self, unit=console.REACHED).find(results)
        return f" at {number(rate.spread.median)} commands/s" if rate else ""

    def ratio(self, results: Results, reference: str) -> Spread | None:
        """Return the ratio to the row `reference`, or None if either was not measured."""
        figure = self.find(results)
        return figure.ratio(reference) if figure and reference in figure.ratios else None


def cluster_metric(case: Case, row: str = "ours") -> Metric:
    """Return the median latency of a single command, or the throughput of several."""
    benchmark, unit = (
        ("latency", "p50 us") if case.outstanding == 1 else ("throughput", "commands/s")
    )
    settings = row.partition(", ")[2] or "default"
    return Metric(f"{case} ({settings})", benchmark, str(case), row, unit)


def latency_metrics(case: Case, row: str = "ours") -> list[Metric]:
    """Return the median and the p99 of a single command, which tell different stories."""
    median = cluster_metric(case, row)
    return [median, replace(median, unit="p99 us")]


def key_metric(key: str, unit: str) -> Metric:
    """Return a figure of one of the measured keys, or of all, under load."""
    label = f"key to paint at up to {console.LOAD:,} events/s, {key}"
    return Metric(label, "console", console.KEYS_TITLE, console.loaded(console.LOAD), unit, key)


KEY_TO_PAINT: Final = key_metric(keys.ALL, keys.P95)
FIRST_PAINT: Final = Metric("start to first paint", "console", "first paint", "console", "ms")
SIMULATOR: Final = Metric(
    "simulator, checks on", "simulator", "one core", "checks on", "deliveries and timers/s"
)
RECORDINGS: Final = [
    Metric(f"`{command}` on a recording", "recordings", "", "ours", "s", command)
    for command in ("check", "explain", "replay --ladder")
]
IN_PROCESS: Final = [
    (cluster_metric(case, row), reference)
    for case in throughput.HEADLINE
    for row, reference in (
        ("ours", syncobj.PLAIN),
        ("ours, bare", syncobj.PLAIN),
        ("ours, batching, bare", syncobj.BATCHING),
    )
]
"""Throughput against PySyncObj in one process, with batching off or on for both."""

COMPARISONS: Final = [
    *(
        (metric, reference)
        for case, reference in (
            (latency.FIVE_VOTERS, syncobj.PLAIN),
            (latency.THREE_VOTERS, syncobj.PROCESSES),
        )
        for row in ("ours", "ours, bare")
        for metric in latency_metrics(case, row)
    ),
    *((it, syncobj.PLAIN) for it in latency_metrics(latency.FIVE_VOTERS, compared.UNCHECKED)),
    *((metric, etcd.NAME) for metric in latency_metrics(latency.DURABLE)),
    *IN_PROCESS,
    *(
        (cluster_metric(throughput.SMALL, compared.CHECKED_BATCHING), reference)
        for reference in (syncobj.BATCHING, syncobj.BATCHING_PROCESSES)
    ),
    (cluster_metric(throughput.SMALL), syncobj.BATCHING_PROCESSES),
    (cluster_metric(throughput.SMALL, "ours, batching, bare"), syncobj.BATCHING_PROCESSES),
    (SIMULATOR, simulator.HEAP),
    *((metric, recordings.JSON) for metric in RECORDINGS),
    (FIRST_PAINT, "bare app"),
    (KEY_TO_PAINT, console.IDLE),
]


def as_markdown(results: Results, scale: Scale) -> str:
    """Return the table, or an empty string if no headline figure was measured."""
    rows = list(_rows(results, "" if scale.name == "usual" else f" --{scale.name}"))
    if not rows:
        return ""
    table = markdown(("measurement", "figure", "reference", "ratio", "command"), rows)
    return f"{table}\n{latency.TAIL_NOTE}\n" if "latency" in results else table


def _rows(results: Results, flag: str) -> Iterator[tuple[str, ...]]:
    for metric, reference in COMPARISONS:
        if figure := metric.find(results):
            ratio = metric.ratio(results, reference)
            yield (
                metric.label,
                _with_unit(figure, metric.unit) + metric.load_note(results),
                f"{reference}: {_with_unit(metric.find(results, reference), metric.unit)}",
                format_spread(ratio) if ratio else "",
                f"`paxos-tui bench --only {metric.benchmark}{flag}`",
            )


def _with_unit(figure: Figure | None, unit: str) -> str:
    if figure is None:
        return "not measured"
    unit = re.sub(r"^(p\d+) (.*)", r"\2 (\1)", unit)  # "p50 us" becomes "us (p50)"
    return f"{number(figure.spread.median)} {unit}"
