"""The verdicts of the search, and its stories."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.paxos_variants import ACCEPT_CHECK, RARE_BUGS, USUAL_BUGS, Edits
from paxos_engine.grader.exhaustive import Bounds, ExhaustiveSearch
from paxos_engine.grader.lab import play_story
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.random_runs import random_run
from paxos_engine.grader.stages import STAGES, Grade, Stage, grade
from paxos_engine.grader.story import Story, confirm, shorten
from tests.grader.files import OTHER_STYLES, TIMEOUT_BODY, line_with, loaded

QUICK_STAGES = (STAGES[0], Stage(3, runs=5))

BUGS = USUAL_BUGS | RARE_BUGS

FOUND_BY: dict[str, Stage | int] = {
    "a repeated promise counts twice": STAGES[1],
    "a repeated vote counts twice": STAGES[0],
    "half is a quorum": STAGES[0],
    "it proposes its own value": STAGES[2],
    "it takes the last report": 19,
    "a promise is not saved": STAGES[2],
    "a vote is not saved": STAGES[2],
    "it accepts below its promise": STAGES[2],
    "proposers share numbers": STAGES[2],
    "stale votes count": STAGES[2],
    "a vote does not raise the promise": 5885,
    "it takes the first report": 201,
    "it takes the greatest value": 8624,
    "it proposes again": 86,
    "stale promises count": 473,
    "it saves after it promises": STAGES[2],
    "the quorum is always two": 24,
    "half of an even number is a quorum": STAGES[2],
}
"""A cheap way to each bug: one stage, or the first seed whose random run shows it.

The whole search takes up to 15 seconds for a bug, so `make soak` runs that.
"""


def _find(program: Program, bug: str) -> Story | None:
    way = FOUND_BY[bug]
    if isinstance(way, Stage):
        return grade(program, stages=[way]).story
    story = random_run(program, way)
    return story and shorten(program, story)


def _check_story(program: Program, story: Story | None) -> None:
    """Assert that a story is unsafe and minimal, and that the lab and the narration agree."""
    assert story is not None
    assert Grade(story=story).verdict == "unsafe"
    for index in range(len(story.moves)):
        moves = [*story.moves[:index], *story.moves[index + 1 :]]
        shorter = confirm(program, replace(story, moves=moves))
        assert shorter is None or shorter.fault != story.fault
    lab = play_story(program, story, story.moves)
    assert [lab.moves_before(seq) for seq in lab.checker.found_at] == [len(story.moves)]
    focus = narrate(program, story).focus
    assert focus.rule
    assert "self.node." in program.source[focus.line - 1]
    assert not any(word in focus.detail for word in ("C1", "#", "instance", "complete"))


@pytest.mark.parametrize("name", BUGS)
def test_a_bug_gets_a_minimal_story_that_fails_in_the_lab_too(tmp_path: Path, name: str) -> None:
    assert name in FOUND_BY, "add the stage or the seed that finds this bug to FOUND_BY"
    with loaded(tmp_path, BUGS[name]) as program:
        _check_story(program, _find(program, name))


@pytest.mark.soak
@pytest.mark.parametrize("name", BUGS)
def test_the_whole_search_finds_a_bug(tmp_path: Path, name: str) -> None:
    with loaded(tmp_path, BUGS[name]) as program:
        _check_story(program, grade(program).story)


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
    assert [each.stage for each in result.searched if each.is_complete] == [*STAGES]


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
    assert result.story is not None
    assert result.verdict == ("stuck" if acceptors else "broken")
    if acceptors:
        assert (result.story.acceptors, len(result.story.moves)) == (acceptors, steps_before)


def test_an_exception_on_the_perfect_network_is_not_called_stuck(tmp_path: Path) -> None:
    edits = {
        ">= self.majority": "> self.majority",
        TIMEOUT_BODY: "self.round += 1 // (self.round < 7)",
    }
    with loaded(tmp_path, edits) as program:
        result = grade(program)
        assert result.story is not None
        assert result.verdict == "broken"
        assert narrate(program, result.story).focus.line == line_with(program.path, "< 7")


def test_a_late_save_is_lost_and_the_story_shows_the_crash(tmp_path: Path) -> None:
    with loaded(tmp_path, RARE_BUGS["it saves after it promises"]) as program:
        story = _find(program, "it saves after it promises")
        assert story is not None
        (_, node), *_ = narrate(program, story).focus.crashes
    assert node is not None
    assert node.disk != node.durable


def test_symmetry_does_not_depend_on_how_acceptors_are_remembered(tmp_path: Path) -> None:
    counts = []
    for name in ("the example", "keeps voters in a bit mask"):
        with loaded(tmp_path, OTHER_STYLES[name]) as program:
            search = ExhaustiveSearch(program, Bounds(3, 1), set())
            search.run(lambda *_: None)
            counts.append(search.states)
    assert counts[0] == counts[1]


def test_a_bug_that_needs_one_particular_acceptor_is_found(tmp_path: Path) -> None:
    edits = {"len(self.voters) >= self.majority": 'len(self.voters) > 1 or acceptor == "A3"'}
    with loaded(tmp_path, edits) as program:
        assert grade(program, stages=STAGES[:1]).verdict == "unsafe"


def test_a_growing_counter_is_named_and_the_random_runs_still_happen(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_engine.grader.exhaustive.MAX_STEPS_WHEN_GROWING", 500)
    edits = {
        "self.begin(None)": "self.begin(None)\n        self.seen = 0",
        "if number != self.number": "self.seen += 1\n        if number != self.number",
    }
    with loaded(tmp_path, edits) as program:
        result = grade(program, stages=(*STAGES[:2], Stage(3, runs=5)))
    assert result.verdict == "incomplete"
    assert result.limit == "self.seen of the proposer keeps taking new values"
    assert [(s.stage.number, s.is_complete) for s in result.searched] == [(1, False), (3, True)]
