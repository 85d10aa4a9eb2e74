"""The verdicts of the search, and its counterexamples."""

import math
from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.grading.paxos_style_bugs import STUCK, UNSAFE
from benchmarks.grading.paxos_variants import (
    ACCEPT_CHECK,
    RARE_BUGS,
    STYLES,
    USUAL_BUGS,
    Edits,
    variant,
)
from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.budget import Budget
from paxos_engine.grader.counterexample import Counterexample, Move, Run, confirm
from paxos_engine.grader.exhaustive import Bounds, ExhaustiveSearch
from paxos_engine.grader.lab import play_counterexample
from paxos_engine.grader.messages import TIMEOUT
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import STAGES, Grade, Stage, grade
from tests.grader.files import OTHER_STYLES, TIMEOUT_BODY, line_with, loaded

pytestmark = pytest.mark.usefixtures("forked_children")

QUICK_STAGES = (STAGES[0], Stage(3, runs=2, progress=True))

BUGS = USUAL_BUGS | RARE_BUGS


def _find(program: Program) -> Counterexample | None:
    """Run the searches of every state of a node, which are quicker than its walks."""
    return grade(
        program, stages=[stage for stage in STAGES if stage.number == 2 and not stage.runs]
    ).counterexample


def _check_counterexample(program: Program, counterexample: Counterexample | None) -> None:
    """Assert that a counterexample is unsafe and minimal, and that lab and narration agree."""
    assert counterexample is not None
    assert Grade(counterexample=counterexample).verdict == "unsafe"
    for index in range(len(counterexample.moves)):
        moves = [*counterexample.moves[:index], *counterexample.moves[index + 1 :]]
        shorter = confirm(program, replace(counterexample, moves=moves))
        assert shorter is None or shorter.fault != counterexample.fault
    lab = play_counterexample(program, counterexample, counterexample.moves)
    assert [lab.moves_before(seq) for seq in lab.checker.found_at] == [len(counterexample.moves)]
    focus = narrate(program, counterexample).focus
    assert focus.rule
    assert focus.line
    assert not any(word in focus.detail for word in ("C1", "#", "instance", "complete"))


@pytest.mark.quick_one_in(10)
@pytest.mark.parametrize("name", BUGS)
def test_a_bug_gets_a_minimal_counterexample_that_fails_in_the_lab_too(
    tmp_path: Path, name: str
) -> None:
    with loaded(tmp_path, BUGS[name]) as program:
        _check_counterexample(program, _find(program))


@pytest.mark.soak
@pytest.mark.parametrize("name", BUGS)
def test_the_whole_search_finds_a_bug(tmp_path: Path, name: str) -> None:
    with loaded(tmp_path, BUGS[name]) as program:
        _check_counterexample(program, grade(program).counterexample)


@pytest.mark.quick_one_in(10)
@pytest.mark.parametrize("name", OTHER_STYLES)
def test_a_correct_style_passes_the_first_stage(tmp_path: Path, name: str) -> None:
    with loaded(tmp_path, OTHER_STYLES[name]) as program:
        assert grade(program, stages=QUICK_STAGES).verdict == "passed"


@pytest.mark.soak
@pytest.mark.parametrize("name", OTHER_STYLES)
def test_a_correct_style_passes_every_stage(tmp_path: Path, name: str) -> None:
    with loaded(tmp_path, OTHER_STYLES[name]) as program:
        result = grade(program)
    assert result.verdict == "passed"
    assert all(
        search.is_complete
        for search in result.searched
        if search.stage.number == 1 or search.stage.runs
    )
    assert list(result.doubts) == [Rule.OWN_NUMBERS] * name.startswith("shares numbers")


STYLE_VERDICTS = {
    **{f"{style}: correct": (variant({}, style), "passed") for style in STYLES},
    **{": ".join(key): (variant(edits, key[0]), "unsafe") for key, edits in UNSAFE.items()},
    **{": ".join(key): (variant(edits, key[0]), "stuck") for key, edits in STUCK.items()},
}


@pytest.mark.soak
@pytest.mark.parametrize("name", STYLE_VERDICTS)
def test_a_file_with_many_states_gets_its_verdict(tmp_path: Path, name: str) -> None:
    source, verdict = STYLE_VERDICTS[name]
    (tmp_path / "mine.py").write_text(source)
    with Program(tmp_path / "mine.py") as program:
        result = grade(program)
    # Some of these bugs also make the code raise.
    assert result.verdict == verdict or (verdict, result.verdict) == ("unsafe", "broken")


@pytest.mark.parametrize(
    ("edits", "acceptors", "steps_before"),
    [
        ({ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "<=")}, 3, 0),
        ({"len(node.acceptors) // 2 + 1": "len(node.acceptors) - 1"}, 5, 0),
        ({"self.round = saved or 0": "self.round = -100 if saved else 0"}, 0, 0),
        ({TIMEOUT_BODY: f"if self.number:\n            return\n        {TIMEOUT_BODY}"}, 3, 1),
    ],
    ids=["refuses every accept", "too large a quorum of five", "fails after a crash", "tries once"],
)
def test_progress_is_tested(
    tmp_path: Path, edits: Edits, acceptors: int, steps_before: int
) -> None:
    with loaded(tmp_path, edits) as program:
        result = grade(program, stages=QUICK_STAGES)
    assert result.counterexample is not None
    assert result.verdict == ("stuck" if acceptors else "broken")
    if acceptors:
        assert (result.counterexample.acceptors, len(result.counterexample.moves)) == (
            acceptors,
            steps_before,
        )


def test_an_exception_on_the_perfect_network_is_not_called_stuck(tmp_path: Path) -> None:
    edits = {
        ">= self.majority": "> self.majority",
        TIMEOUT_BODY: "self.round += 1 // (self.round < 7)",
    }
    with loaded(tmp_path, edits) as program:
        result = grade(program)
        assert result.counterexample is not None
        assert result.verdict == "broken"
        assert narrate(program, result.counterexample).focus.line == line_with(program.path, "< 7")


def test_a_late_save_is_lost_and_the_counterexample_shows_the_crash(tmp_path: Path) -> None:
    with loaded(tmp_path, RARE_BUGS["it saves after it promises"]) as program:
        counterexample = _find(program)
        assert counterexample is not None
        (_, node), *_ = narrate(program, counterexample).focus.crashes
    assert node is not None
    assert node.disk != node.durable


@pytest.mark.slow
def test_symmetry_does_not_depend_on_how_acceptors_are_remembered(tmp_path: Path) -> None:
    counts = []
    for name in ("the example", "keeps voters in a bit mask"):
        with loaded(tmp_path, OTHER_STYLES[name]) as program:
            search = ExhaustiveSearch(program, Bounds(3, 1), Budget(program, math.inf))
            search.run(lambda *_: None)
            counts.append(search.states)
    assert counts[0] == counts[1]


@pytest.mark.slow
def test_a_bug_that_needs_one_particular_acceptor_is_found(tmp_path: Path) -> None:
    edits = {"len(self.voters) >= self.majority": 'len(self.voters) > 1 or acceptor == "A3"'}
    with loaded(tmp_path, edits) as program:
        assert grade(program, stages=STAGES[:1]).verdict == "unsafe"


COUNTS_MESSAGES = {
    "self.begin(None)": "self.begin(None)\n        self.seen = 0",
    "if number != self.number": "self.seen += 1\n        if number != self.number",
}


@pytest.mark.slow
def test_a_growing_counter_is_named_and_random_runs_take_the_place_of_the_searches(
    tmp_path: Path,
) -> None:
    stages = [
        stage._replace(runs=min(stage.runs, 2), budget=min(stage.budget, 60_000))
        for stage in STAGES
    ]
    with loaded(tmp_path, COUNTS_MESSAGES) as program:
        result = grade(program, stages=stages)
    assert (result.verdict, result.growing) == ("passed", "self.seen of the proposer")
    assert [search.stage for search in result.searched if search.is_complete] == [
        stage
        for stage in stages
        if (stage.runs and not stage.needs_doubt) or "3 reports" in stage.title  # which is small
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    "edits",
    [
        {TIMEOUT_BODY: f"if self.proposal:\n            return\n        {TIMEOUT_BODY}"},
        {"self.round, self.node.rank": "self.node.rank, self.round"},
        {"saved or 0": "saved or 0; self.majority += bool(saved)"},
        {"def on_accepted": "def on_nack(self, *_): self.majority = 9\n\n    def on_accepted"},
    ],
    ids=["waits for votes for ever", "can never outbid", "after a crash", "gives up at a nack"],
)
def test_a_stuck_file_fails_although_every_search_of_states_is_cut(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, edits: Edits
) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
    stages = [
        stage if stage.runs else stage._replace(budget=1)
        for stage in STAGES
        if stage.number in (1, 3)
    ]
    with loaded(tmp_path, edits) as program:
        result = grade(program, stages=stages)
    assert (result.verdict, len(result.cut)) == ("stuck", 2)


@pytest.mark.slow
@pytest.mark.parametrize(("order", "is_stuck"), [("round, self.node.rank", 0), ("node.rank, 1", 1)])
def test_a_proposer_that_is_still_outbidding_many_numbers_is_not_stuck(
    tmp_path: Path, order: str, is_stuck: bool
) -> None:
    with loaded(tmp_path, {"round, self.node.rank": order}) as program:
        run = Run(program, 3, 2)
        run.play(run.play([Move("L2", "", TIMEOUT)] * 12))
        counterexample = confirm(
            program, Counterexample(Fault.STUCK, 3, 2, run.moves, ("L1", "A1", "A2"))
        )
    assert (counterexample is not None) == is_stuck
