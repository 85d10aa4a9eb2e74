"""The rules for each node miss no unsafe file that the searches of a whole cluster find."""

import math
import random
from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import STYLES, USUAL_BUGS, variant
from paxos_engine.grader.budget import Budget
from paxos_engine.grader.counterexample import Counterexample, Found
from paxos_engine.grader.exhaustive import Bounds
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import STAGES, Stage, grade
from tests.grader.bugs import style
from tests.grader.files import SHARES_NUMBERS, loaded
from tests.grader.one_line_changes import changes
from tests.grader.plots import safety_run

pytestmark = pytest.mark.usefixtures("forked_children")

CORRECT = {
    "example": variant({}),
    "shared numbers": variant(SHARES_NUMBERS),
    **{name: variant({}, name) for name in STYLES},
    **{name: style(name) for name in ("counters", "missing", "typed")},
}
CHANGES_PER_STYLE = 24

SAFETY_STAGES = [stage for stage in STAGES if stage.number != 3]


def cluster_fault(program: Program) -> Counterexample | None:
    """Search whole clusters, without any use of the rules."""
    try:
        for seed in range(300):
            safety_run(program, seed, Budget(program, math.inf))
    except Found as found:
        return found.counterexamples[0]
    return grade(program, stages=[Stage(4, Bounds(3, 2), budget=1_500_000)]).counterexample


def test_the_second_opinion_finds_a_bug(tmp_path: Path) -> None:
    with loaded(tmp_path, USUAL_BUGS["a vote is not saved"]) as program:
        assert cluster_fault(program).fault == "two values are chosen"


@pytest.mark.slow
def test_a_change_is_one_line() -> None:
    source = "if a > b:\n    self.x = max(a)"
    assert [(line, " ".join(text.split())) for line, text in changes(source)] == [
        (1, "if True: self.x = max(a)"),
        (1, "if a >= b: self.x = max(a)"),
        (1, "if a != b: self.x = max(a)"),
        (2, "if a > b: pass"),
        (2, "if a > b: self.x = min(a)"),
    ]


@pytest.mark.soak
@pytest.mark.parametrize("name", CORRECT)
@pytest.mark.parametrize("index", range(CHANGES_PER_STYLE))
def test_no_changed_file_passes_and_is_unsafe(tmp_path: Path, name: str, index: int) -> None:
    line, source = random.Random(0).sample(list(changes(CORRECT[name])), CHANGES_PER_STYLE)[index]
    (path := tmp_path / "mine.py").write_text(source)
    with Program(path) as program:
        result = grade(program, stages=SAFETY_STAGES)
        print(name, line, result.verdict, [rule.name for rule in result.doubts])
        if result.counterexample:
            assert narrate(program, result.counterexample).focus.line
        elif result.verdict == "passed":
            assert cluster_fault(program) is None
