"""The size of the search, which shows a step that is left out or that cannot happen."""

from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import Edits
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.exhaustive import Bounds
from paxos_engine.grader.stages import STAGES, Stage, grade
from tests.grader.files import line_with, loaded

pytestmark = pytest.mark.usefixtures("forked_children")

NEEDS_A3 = {"len(self.reports) >= self.majority": 'len(self.reports) > 1 and "A3" in self.reports'}
READS_NACKS = {"def on_accepted": "def on_nack(self, *_): self.round = 5\n\n    def on_accepted"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edits", "sizes"),
    [
        pytest.param(
            {},
            {
                Bounds(3, 1): 65,
                Bounds(2, 2): 210,
                NodeBounds("A1", 3): 216,
                NodeBounds("L2", 1, rivals=1): 41,
            },
            id="the example",
        ),
        pytest.param(NEEDS_A3, {Bounds(3, 1): 79}, id="without symmetry"),
        pytest.param(
            READS_NACKS, {Bounds(2, 2): 317, NodeBounds("L2", 1, rivals=1): 163}, id="with nacks"
        ),
    ],
)
def test_the_search_visits_as_many_states_as_before(
    tmp_path: Path, edits: Edits, sizes: dict[Bounds, int]
) -> None:
    """The numbers are measured. Change them only with a reduction that is meant to change them."""
    with loaded(tmp_path, edits) as program:
        result = grade(program, stages=[Stage(2, bounds) for bounds in sizes])
    assert {search.stage.bounds: search.size for search in result.searched} == sizes


@pytest.mark.slow
def test_a_budget_cuts_a_search_and_the_next_one_still_runs(tmp_path: Path) -> None:
    bounds = (Bounds(3, 2), NodeBounds("L2", 2, rivals=2))
    stages = [*(Stage(2, bound, budget=20_000) for bound in bounds), Stage(2, Bounds(2, 2))]
    with loaded(tmp_path, {}) as program:
        result = grade(program, stages=stages)
    assert (result.verdict, result.growing, result.cut) == ("passed", "", stages[:2])
    assert all(0 < search.size < 1_000 for search in result.searched)


@pytest.mark.slow
def test_after_a_large_first_search_no_work_goes_into_one_with_two_numbers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.LARGE_FIRST_SEARCH", 1_000)
    with loaded(tmp_path, {}) as program:
        result = grade(program, stages=[STAGES[0], larger := Stage(3, Bounds(3, 2))])
    assert result.searched == [(STAGES[0], 65, True), (larger, 0, False)]


@pytest.mark.slow
def test_too_few_random_runs_are_no_pass(tmp_path: Path) -> None:
    with loaded(tmp_path, {}) as program:
        result = grade(program, stages=[Stage(2, NodeBounds("L2", 4), runs=1_000, budget=10_000)])
    assert result.verdict == "incomplete"
    assert 0 < result.searched[0].size < 20


@pytest.mark.slow
def test_a_proposer_that_learns_when_it_first_starts_is_broken_at_that_line(tmp_path: Path) -> None:
    edits = {"self.begin(None)": "self.begin(None)\n        node.learn(node.value)"}
    with loaded(tmp_path, edits) as program:
        result = grade(program)
        assert result.verdict == "broken"
        assert result.error.error_line == line_with(program.path, "node.learn(node.value)")
