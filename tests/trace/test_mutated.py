"""Both checkers agree on traces with one event removed, duplicated or altered.

They report the same violation at the same line, or none: not every mutation breaks a rule.
"""

from collections import Counter
from itertools import islice
from pathlib import Path

import pytest

from tests.trace.mutate import mutated
from tests.trace.staged import TracedStage, run_randomly
from tests.trace.verdicts import agreed_verdict, simulated

RECORDED = Path(__file__).parents[1] / "tui" / "traces"
FEW = (300, 20)
"""Lines used of each trace, and the number of mutations; `MANY` is for the soak run."""

MANY = (None, 60)

SOURCES = {
    "runtime": ("fresh", "gap", "two_primaries", "adversarial"),
    "simulator": (2, 3, 7, 9),
    "stage": (1, 2),
}


def trace(source: str, which: str | int) -> list[bytes]:
    """Return the lines of a trace: a recorded, a simulated or a staged one."""
    match source, which:
        case "runtime", str():
            return (RECORDED / f"{which}.jsonl").read_bytes().splitlines(keepends=True)
        case "simulator", int():
            return simulated(which)[:1_000]
    assert isinstance(which, int)
    return run_randomly(TracedStage(), which, 300)


CASES = [(source, which) for source, many in SOURCES.items() for which in many]


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("source", "which", "length", "count"),
    [
        *((*case, *FEW) for case in CASES[1::4]),
        *(pytest.param(*case, *MANY, marks=pytest.mark.soak) for case in CASES),
    ],
)
def test_both_checkers_agree_on_a_mutated_trace(
    source: str, which: str | int, length: int | None, count: int
) -> None:
    lines = trace(source, which)[:length]
    assert agreed_verdict(lines)[0] == "safe"
    wounds = islice(mutated(lines, seed=5), count)
    verdicts = Counter(agreed_verdict(wound.lines, wound.what)[0] for wound in wounds)
    assert set(verdicts) == {"safe", "violated"}
    assert verdicts["violated"] > count // 10
