"""Each search does to the user's code all that the manual says, and `grade` runs every search.

The files here are correct, except for a line that raises when one particular thing happens.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.paxos_variants import Edits
from paxos_engine.grader.exhaustive import Bounds, ExhaustiveSearch
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import STAGES, Stage, grade
from paxos_engine.grader.story import replay
from tests.grader.files import line_with, loaded

pytestmark = pytest.mark.usefixtures("forked_children")

ACCEPTOR_STARTS = "self.promised, self.voted, self.vote = saved"
PROPOSER_STARTS = "self.round = saved or 0"
ON_PREPARE = "if number < self.promised"
ON_ACCEPT = "self.promised = self.voted = number"
ON_TIMEOUT = "self.node.save(self.round)"
ON_PROMISE = "if number != self.number or self.proposal"
PROMISE_COUNTS = "self.reports[acceptor] ="
PROPOSES = "self.node.accept(number"
ON_VOTE = "if number == self.number:"


def _raising(line: str, condition: str, indent: int = 8) -> Edits:
    """Return the edit that raises before `line` if `condition` holds."""
    return {line: f"assert not ({condition})  # here\n{' ' * indent}{line}"}


def _is_reached(program: Program, *stages: Stage) -> bool:
    """Return whether these stages find the line that raises."""
    story = grade(program, stages=stages).story
    if story is None:
        return False
    return replay(program, story).played[-1].step.error_line == line_with(program.path, "# here")


IN_EVERY_STAGE = {
    "an acceptor crashes": _raising(ACCEPTOR_STARTS, "saved"),
    "the first proposer crashes": _raising(PROPOSER_STARTS, "saved and node.rank == 1"),
    "the second proposer crashes": _raising(PROPOSER_STARTS, "saved and node.rank == 2"),
    "a prepare arrives twice": _raising(ON_PREPARE, "number == self.promised != self.voted"),
    "a promise arrives twice": _raising(PROMISE_COUNTS, "acceptor in self.reports"),
    "an accept arrives twice": _raising(ON_ACCEPT, "number == self.voted"),
    "a vote arrives twice": _raising(ON_VOTE, "acceptor in self.voters"),
    "a prepare is lost": _raising(ON_ACCEPT, "number > self.promised"),
    "the first promise is lost": _raising(PROPOSES, "'A1' not in self.reports", indent=12),
}

WITH_TWO_NUMBERS = {
    "a proposer tries again": _raising(ON_TIMEOUT, "self.round == 2"),
    "a prepare is overtaken": _raising(ON_PREPARE, "number < self.promised"),
    "an accept is overtaken": {
        "value):\n        if": "value):\n        assert number >= self.promised  # here\n        if"
    },
    "a promise is stale": _raising(ON_PROMISE, "self.number and number < self.number"),
    "a vote is stale": _raising(ON_VOTE, "self.number and number < self.number"),
    "a nack arrives": {
        "def on_accepted": "def on_nack(self, *_): raise ValueError  # here\n\n    def on_accepted"
    },
}

IN_RANDOM_RUNS = {
    "four acceptors": _raising(PROPOSER_STARTS, "saved and len(node.acceptors) == 4"),
    "five acceptors": _raising(PROPOSER_STARTS, "saved and len(node.acceptors) == 5"),
    "a third proposer": _raising(ON_TIMEOUT, "self.node.rank == 3"),
}

TWO_ACCEPTORS, RANDOM_STAGE = STAGES[2], STAGES[4]


@pytest.fixture(autouse=True)
def _first_story_only(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)


@pytest.mark.parametrize("event", IN_EVERY_STAGE)
def test_in_every_stage(tmp_path: Path, event: str) -> None:
    # Of two acceptors, both have to promise before there is an accept.
    stages = [stage for stage in STAGES[:-1] if stage != TWO_ACCEPTORS or "lost" not in event]
    with loaded(tmp_path, IN_EVERY_STAGE[event]) as program:
        assert [stage for stage in stages if not _is_reached(program, stage)] == []


@pytest.mark.parametrize("event", WITH_TWO_NUMBERS)
def test_with_two_numbers_and_in_random_runs(tmp_path: Path, event: str) -> None:
    with loaded(tmp_path, WITH_TWO_NUMBERS[event]) as program:
        assert [stage for stage in STAGES[1:6] if not _is_reached(program, stage)] == []


@pytest.mark.parametrize("event", IN_RANDOM_RUNS)
def test_in_random_runs(tmp_path: Path, event: str) -> None:
    with loaded(tmp_path, IN_RANDOM_RUNS[event]) as program:
        assert _is_reached(program, RANDOM_STAGE)


@pytest.mark.parametrize(("stage", "rounds"), [(STAGES[6], 3), (STAGES[7], 4)])
def test_the_last_stages_use_three_numbers_and_then_a_lost_attempt_too(
    tmp_path: Path, stage: Stage, rounds: int
) -> None:
    with loaded(tmp_path, _raising(ON_PREPARE, f"number[0] == {rounds}")) as program:
        assert _is_reached(program, stage)


@pytest.mark.parametrize("heeds", [True, False])
def test_stale_promises_are_dropped_only_if_they_have_had_no_effect(
    tmp_path: Path, heeds: bool
) -> None:
    is_stale = "self.number and number < self.number"
    effect = f"if {is_stale}: self.was_late = True\n        " * heeds
    edits = {
        ON_PROMISE: f"assert not ({is_stale} and self.round == 3 and number[0] == 2)  # here\n"
        f"        {effect}{ON_PROMISE}"
    }
    stages = (TWO_ACCEPTORS, Stage(4, Bounds(2, 3, drops_stale=True)))
    with loaded(tmp_path, edits) as program:
        result = grade(program, stages=stages)
    assert any("earlier number" in kind for kind in result.dropped) != heeds
    assert result.verdict == ("broken" if heeds else "passed")


def test_grade_runs_the_stages_of_the_manual_in_order(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ran: list[Bounds | tuple[str, int]] = []
    monkeypatch.setattr(ExhaustiveSearch, "run", lambda search, _: ran.append(search._bounds))
    for kind in ("safety", "progress"):
        monkeypatch.setattr(
            f"paxos_engine.grader.stages.{kind}_run",
            lambda _, seed, *rest, kind=kind: ran.append((kind, seed)),
        )
    with loaded(tmp_path, {}) as program:
        result = grade(program)
    assert ran == [
        Bounds(3, 1, progress=True),
        Bounds(3, 2),
        Bounds(2, 2),
        Bounds(3, 2, progress=True),
        *(("safety", seed) for seed in range(1_000)),
        *(("progress", seed) for seed in range(1_000, 1_500)),
        Bounds(3, 3, drops_stale=True),
        Bounds(3, 3, drops_stale=True, lost_attempt=True),
    ]
    assert result.verdict == "passed"
    assert [each.stage for each in result.searched if each.is_complete] == [*STAGES[:-1]]
