"""The figures at each history size."""

from benchmarks.measuring.harness import Spread
from benchmarks.measuring.scale import LONG, QUICK, USUAL
from benchmarks.protocol.growth import (
    BY_DEFAULT,
    CASES,
    FIGURES,
    figure_key,
    grow,
    history_sizes,
    rounds_of,
    rows_by_size,
)

SIZES = (1_000, 10_000)


def run(first: float, second: float) -> dict[str, float]:
    """Return the sample of a run in which every figure is the same at a mark."""
    pairs = zip(SIZES, (first, second), strict=True)
    return {figure_key(figure, size): value for size, value in pairs for figure in FIGURES}


def test_each_mark_has_median_range_and_its_ratio_to_the_first_of_its_own_run() -> None:
    first, second = rows_by_size([run(100, 110), run(200, 240)], SIZES, "a case")
    assert [(row.case, row.name) for row in (first, second)] == [
        ("a case", "1,000"),
        ("a case", "10,000"),
    ]
    for figure in FIGURES:
        assert first.figures[figure].spread == Spread(150, 100, 200)
        assert second.figures[figure].spread == Spread(175, 110, 240)
        ratio = second.figures[figure].ratio("1,000")
        assert (round(ratio.low, 6), round(ratio.high, 6)) == (1.1, 1.2)


def test_a_range_needs_two_rounds_and_only_the_longest_history_has_one() -> None:
    assert [rounds_of(scale) for scale in (QUICK, USUAL, LONG)] == [1, 2, 1]


def test_a_compacted_history_alone_is_looked_at_up_to_a_million() -> None:
    for scale, last in ((QUICK, 1_000), (USUAL, 1_000_000), (LONG, 1_000_000)):
        assert history_sizes(BY_DEFAULT, scale)[-1] == last
        assert history_sizes(BY_DEFAULT, scale)[: len(scale.instances)] == scale.instances
        assert {history_sizes(case, scale) for case in CASES if case != BY_DEFAULT} == {
            scale.instances
        }


def test_a_run_has_every_figure_at_every_mark() -> None:
    sizes = (320, 340)
    sample = grow(sizes, {})
    assert set(sample) == {figure_key(figure, size) for size in sizes for figure in FIGURES}
    assert all(sample[figure_key("us a command", size)] > 0 for size in sizes)
