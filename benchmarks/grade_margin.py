"""How often the grader's random runs show bugs that they were not tuned for.

Run it as `python -m benchmarks.grade_margin`. It counts runs and work, so any machine gets the same
figures. A bug that is expected to show n times within the budget slips through once in e^n files.
"""

from __future__ import annotations

import math
import statistics
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Final

from benchmarks.paxos_style_bugs import STUCK, UNSAFE
from benchmarks.paxos_variants import variant
from paxos_engine.grader.budget import Budget
from paxos_engine.grader.program import Program
from paxos_engine.grader.random_runs import progress_run, safety_run
from paxos_engine.grader.stages import STAGES

HITS: Final = 12
MAX_RUNS: Final = 1_000
"""A bug is measured until it has shown `HITS` times, or for so many runs."""

SUMMARIES: Final[dict[str, Callable[[list[float]], float]]] = {
    "lowest": min,
    "median": statistics.median,
}


def measure(source: str, run: Callable[[Program, int, Budget], object]) -> tuple[float, float]:
    """Return the share of runs that show a fault, and the work of one run."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "mine.py")
        path.write_text(source, encoding="utf-8")
        with Program(path) as program:
            budget, hits, runs = Budget(program, math.inf), 0, 0
            while hits < HITS and runs < MAX_RUNS:
                hits, runs = hits + bool(run(program, runs, budget)), runs + 1
            return hits / runs, budget.spent / runs


def main() -> None:
    """Print each bug's share of runs, and how often it would show if every search were cut."""
    for bugs, run in ((UNSAFE, safety_run), (STUCK, progress_run)):
        budget = sum(s.budget for s in STAGES if not s.bounds and s.progress == (bugs is STUCK))
        figures = []
        for (style, name), edits in bugs.items():
            share, work = measure(variant(edits, style), run)
            figures.append((share, share * budget / work))
            print(f"{share:6.1%} {figures[-1][1]:6.0f} times  {style}: {name}", flush=True)
        for label, summary in SUMMARIES.items():
            share, times = (summary([each[n] for each in figures]) for n in (0, 1))
            print(f"{share:6.1%} {times:6.0f} times  {label} of {len(bugs)} bugs")


if __name__ == "__main__":
    main()
