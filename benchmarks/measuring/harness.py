"""Interleaved sampling, and tables of medians, ranges and ratios.

Absolute figures vary with the machine and its load. Ratios are therefore computed within each
round, from samples taken close together, and their median is reported.
"""

import statistics
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

type Sample = Mapping[str, float]
"""One measurement: the values by figure name, which includes the unit."""

type Sampler = Callable[[], Sample]
"""Takes one sample."""

type Samples = Mapping[str, Sequence[Sample]]
"""The samples of each row, one per round."""

type Progress = Callable[[str], None]
"""Called with a description of the next step."""


@dataclass(frozen=True, slots=True)
class Spread:
    """The median and range of some values."""

    median: float
    low: float
    high: float

    @classmethod
    def of(cls, values: Sequence[float]) -> Spread:
        """Return the spread of at least one value."""
        return cls(statistics.median(values), min(values), max(values))


@dataclass(frozen=True, slots=True)
class Figure:
    """The measurements of one quantity.

    Args:
        values: one per round.
        ratios: for each reference, the value divided by the reference's value in each round.
    """

    values: tuple[float, ...]
    ratios: Mapping[str, tuple[float, ...]] = field(default_factory=dict)

    @property
    def spread(self) -> Spread:
        """Median and range of the values."""
        return Spread.of(self.values)

    def ratio(self, reference: str) -> Spread:
        """Return median and range of the ratios to a reference; KeyError if there are none."""
        return Spread.of(self.ratios[reference])


@dataclass(frozen=True, slots=True)
class Row:
    """The figures of one system or configuration.

    Args:
        name: the system or configuration.
        figures: the figures by name; the main figure comes first.
        case: the workload, if the table has several.
    """

    name: str
    figures: Mapping[str, Figure]
    case: str = ""


@dataclass(slots=True)
class Table:
    """Comparable rows, with a title and footnotes."""

    title: str
    rows: list[Row] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    def find(self, name: str, case: str = "") -> Row | None:
        """Return the row of that name in that case."""
        return next((r for r in self.rows if (r.name, r.case) == (name, case)), None)


def interleave(
    samplers: Mapping[str, Sampler], rounds: int, progress: Progress = lambda step: None
) -> dict[str, list[Sample]]:
    """Call each sampler once per round, so that changes in machine load affect all alike."""
    results: dict[str, list[Sample]] = {name: [] for name in samplers}
    for round_number in range(1, rounds + 1):
        for name, sampler in samplers.items():
            progress(f"{name}, {round_number} of {rounds}")
            results[name].append(sampler())
    return results


def make_rows(results: Samples, references: Iterable[str] = (), case: str = "") -> list[Row]:
    """Return a row for each sampler, with ratios to the references.

    A ratio is omitted if the reference's figure is missing or zero.
    """
    present = [name for name in references if name in results]
    return [
        Row(name, {figure: _figure(results, name, figure, present) for figure in samples[0]}, case)
        for name, samples in results.items()
    ]


def _figure(results: Samples, name: str, figure: str, references: Sequence[str]) -> Figure:
    values = tuple(sample[figure] for sample in results[name])
    ratios = {}
    for reference in references:
        divisors = [sample.get(figure, 0.0) for sample in results[reference]]
        if reference != name and all(divisors):
            ratios[reference] = tuple(a / b for a, b in zip(values, divisors, strict=True))
    return Figure(values, ratios)


def percentile(values: Sequence[float], fraction: float) -> float:
    """Return the value below which `fraction` (0 to 1) of the values lie; nearest rank."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(fraction * len(ordered)))]
