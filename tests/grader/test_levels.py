"""The levels for partial credit."""

from functools import partial
from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import RARE_BUGS, USUAL_BUGS, Edits
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.levels import Level, grade_level
from paxos_engine.grader.stages import STAGES, Stage, grade
from paxos_tui.commands.reports.grade_class import ClassReport
from paxos_tui.marking.level_search import marks
from paxos_tui.marking.submissions import find_submissions
from tests.grader.files import (
    REPEATED_PROMISE,
    SHARES_NUMBERS,
    TIMEOUT_BODY,
    TRIES_ONCE,
    loaded,
    write,
)

pytestmark = pytest.mark.usefixtures("forked_children")

QUICK_STAGES = (STAGES[0], Stage(2, NodeBounds("L2", 1, rivals=1)))

REPEATED_VOTE = {"self.voters.add(": "assert acceptor not in self.voters; self.voters.add("}
FAILS_AT_RESTART = {"saved or 0": "saved and 1 // 0 or 0"}
NEEDS_A3 = {
    "len(self.voters) >= self.majority": 'len(self.voters) >= self.majority and "A3" in self.voters'
}

LEVELS = {
    "does not load": ({"class Proposer": "class Leader"}, "invalid", 0, False),
    "a repeated vote hides a worse bug": (
        REPEATED_VOTE | USUAL_BUGS["it proposes its own value"],
        "broken",
        2,
        True,
    ),
    "a repeated promise": (REPEATED_PROMISE, "unsafe", 3, False),
    "being stuck hides a failure after a crash": (NEEDS_A3 | FAILS_AT_RESTART, "stuck", 4, True),
    "ends its process after a crash": (
        {"saved or 0": "saved and os._exit(1) or 0", "NOTHING = ": "import os\nNOTHING = "},
        "broken",
        4,
        False,
    ),
    "is only stuck": (TRIES_ONCE, "stuck", 5, False),
    "is correct": ({}, "passed", 6, False),
}
"""Edits with the verdict, the level, and whether the level has a cause of its own."""


@pytest.mark.slow
def test_forking_and_closing_descriptors_are_no_failure_of_the_grader(tmp_path: Path) -> None:
    edits = {
        "NOTHING = ": "import os\nos.fork()\nos.closerange(0, 999)\nNOTHING = ",
        TIMEOUT_BODY: "os.fork()",
    }
    *_, mark = marks(write(tmp_path, edits))
    assert (mark.verdict, mark.level, "may not fork" in mark.cause) == ("broken", 1, True)


@pytest.mark.slow
@pytest.mark.parametrize("name", LEVELS)
@pytest.mark.parametrize(
    "stages", [pytest.param(QUICK_STAGES, id="quick"), pytest.param(STAGES, marks=pytest.mark.soak)]
)
def test_each_level_is_searched_and_not_guessed_from_the_first_fault(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, stages: tuple[Stage, ...]
) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
    for search in (grade, grade_level):
        target = f"paxos_tui.marking.level_search.{search.__name__}"
        monkeypatch.setattr(target, partial(search, stages=stages))
    edits, verdict, level, has_own_cause = LEVELS[name]
    *earlier, mark = marks(write(tmp_path, edits))
    assert (mark.verdict, mark.level, mark.is_final) == (verdict, level, True)
    assert bool(mark.level_cause) == has_own_cause
    assert list(map(mark.reaches, Level)) == ([True] * level + [False] + [None] * 5)[:6]
    assert all(lower.level <= level for lower in earlier)


@pytest.mark.slow
@pytest.mark.parametrize(
    "edits",
    [USUAL_BUGS["stale votes count"], RARE_BUGS["stale promises count"]],
    ids=["votes", "promises"],
)
def test_stale_answers_arrive_without_any_duplicate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, edits: Edits
) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
    with loaded(tmp_path, edits) as program:
        moves = [
            move for move in grade_level(program, Level.LOSS).counterexample.moves if move.sender
        ]
    assert len(moves) == len(set(moves))


@pytest.mark.slow
def test_a_mark_has_the_steps_of_a_doubt(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("paxos_tui.marking.level_search.grade", partial(grade, stages=QUICK_STAGES))
    *_, mark = marks(write(tmp_path, SHARES_NUMBERS))
    doubt = (
        "It breaks the rule that proposers share no number: L1 times out and sends prepare (1, 0);"
        " L2 times out and sends prepare (1, 0)."
    )
    assert (mark.verdict, mark.level, mark.doubts) == ("passed", 6, (doubt,))
    found = find_submissions([tmp_path])
    report = ClassReport(found, {found.graded[0].solutions[0]: mark})
    assert doubt in " ".join(" ".join(report.lines()).split())
    assert doubt in report.as_csv().decode()
    assert report.as_data()["files"][0]["doubt"] == doubt


@pytest.mark.slow
def test_a_file_that_does_not_pass_keeps_the_doubts_from_the_search_for_its_level(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
    for search in (grade, grade_level):
        target = f"paxos_tui.marking.level_search.{search.__name__}"
        monkeypatch.setattr(target, partial(search, stages=QUICK_STAGES))
    *_, mark = marks(write(tmp_path, SHARES_NUMBERS | NEEDS_A3))
    assert (mark.verdict, mark.level) == ("stuck", 5)
    assert ["proposers share no number" in doubt for doubt in mark.doubts] == [True]
