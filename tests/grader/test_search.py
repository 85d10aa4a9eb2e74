"""The size of the search, which shows a step that is left out or that cannot happen."""

from __future__ import annotations

import math
from pathlib import Path

import pytest

from benchmarks.paxos_variants import Edits
from paxos_engine.grader.exhaustive import Bounds
from paxos_engine.grader.stages import STAGES, STALE_ANSWERS, Stage, grade
from tests.grader.files import line_with, loaded

pytestmark = pytest.mark.usefixtures("forked_children")

NEEDS_A3 = {"len(self.reports) >= self.majority": 'len(self.reports) > 1 and "A3" in self.reports'}
READS_NACKS = {"def on_accepted": "def on_nack(self, *_): self.round = 5\n\n    def on_accepted"}


@pytest.mark.parametrize(
    ("edits", "sizes"),
    [
        pytest.param(
            {},
            {Bounds(3, 1): 65, Bounds(2, 2): 210, Bounds(2, 2, drops_stale=True): 176},
            id="the example",
        ),
        pytest.param(NEEDS_A3, {Bounds(3, 1): 79}, id="without symmetry"),
        pytest.param(
            READS_NACKS, {Bounds(2, 2): 317, Bounds(2, 2, drops_stale=True): 257}, id="with nacks"
        ),
    ],
)
def test_the_search_visits_as_many_states_as_before(
    tmp_path: Path, edits: Edits, sizes: dict[Bounds, int]
) -> None:
    """The numbers are measured. Change them only with a reduction that is meant to change them."""
    with loaded(tmp_path, edits) as program:
        result = grade(program, stages=[Stage(2, bounds) for bounds in sizes])
    assert {each.stage.bounds: each.size for each in result.searched} == sizes


def test_a_budget_cuts_a_search_and_larger_ones_are_left_out(tmp_path: Path) -> None:
    budgets = [math.inf, 20_000, math.inf, *[1] * 3]
    searches = [stage for stage in STAGES if stage.bounds]
    stages = [stage._replace(budget=b) for stage, b in zip(searches, budgets, strict=True)]
    with loaded(tmp_path, {}) as program:
        result = grade(program, stages=[*stages, STAGES[-1]._replace(runs=3)])
    assert (result.verdict, result.growing, result.dropped) == ("passed", "", [])
    assert [each.is_complete for each in result.searched] == [1, 0, 1, 0, 0, 0, 1]
    assert 0 < result.searched[1].size < 1_000
    assert [each.size for each in result.searched[2:]] == [210, 0, 0, 0, 3]


def test_after_a_large_first_search_no_work_goes_into_one_with_two_numbers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.LARGE_FIRST_SEARCH", 1_000)
    with loaded(tmp_path, {}) as program:
        result = grade(program, stages=STAGES[:2])
    assert result.searched == [(STAGES[0], 65, True), (STAGES[1], 0, False)]


def test_too_few_random_runs_are_no_pass(tmp_path: Path) -> None:
    with loaded(tmp_path, {}) as program:
        result = grade(program, stages=[Stage(3, runs=1_000, budget=10_000)])
    assert result.verdict == "incomplete"
    assert 0 < result.searched[0].size < 10


def test_a_pass_names_every_kind_of_answer_that_was_left_out(tmp_path: Path) -> None:
    with loaded(tmp_path, READS_NACKS) as program:
        result = grade(program, stages=[Stage(4, Bounds(2, 1, drops_stale=True))])
    named = [kind.partition(",")[0] for kind in result.dropped]
    assert named == [*STALE_ANSWERS.values(), "nacks that an acceptor would no longer send"]


def test_a_proposer_that_learns_when_it_first_starts_is_broken_at_that_line(tmp_path: Path) -> None:
    edits = {"self.begin(None)": "self.begin(None)\n        node.learn(node.value)"}
    with loaded(tmp_path, edits) as program:
        result = grade(program)
        assert result.verdict == "broken"
        assert result.error.error_line == line_with(program.path, "node.learn(node.value)")
