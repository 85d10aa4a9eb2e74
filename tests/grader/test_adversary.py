"""Each search does to the user's code all that the manual says, and `grade` runs every search.

The files here are correct, except for a line that raises when one particular thing happens.
"""

from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import Edits
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.counterexample import replay
from paxos_engine.grader.exhaustive import Bounds
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import STAGES, Stage, grade
from tests.grader.files import SHARES_NUMBERS, line_with, loaded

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
    counterexample = grade(program, stages=stages).counterexample
    if counterexample is None:
        return False
    return replay(program, counterexample).played[-1].step.error_line == line_with(
        program.path, "# here"
    )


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

ALONE = {
    "acceptor": [
        stage
        for stage in STAGES
        if isinstance(stage.bounds, NodeBounds) and stage.bounds.is_acceptor
    ],
    "proposer": [
        stage
        for stage in STAGES
        if isinstance(stage.bounds, NodeBounds)
        and not stage.bounds.is_acceptor
        and not stage.bounds.is_outbid
        and not stage.bounds.only_promises
        and not stage.is_extra
    ],
}
FIRST = STAGES[0]
WALKS = ALONE["proposer"][-1]
CLUSTER = [
    stage._replace(needs_doubt=False) for stage in STAGES[1:] if isinstance(stage.bounds, Bounds)
]
PROGRESS_RUNS = next(stage for stage in STAGES if stage.progress)


@pytest.fixture(autouse=True)
def _first_counterexample_only(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)


def _alone(event: str) -> list[Stage]:
    """Return the widest search and the walks of the node to which an event happens."""
    is_acceptor = any(word in event for word in ("acceptor", "prepare", "accept "))
    return ALONE["acceptor" if is_acceptor else "proposer"][-2:]


@pytest.mark.slow
@pytest.mark.parametrize("event", IN_EVERY_STAGE)
def test_in_every_stage(tmp_path: Path, event: str) -> None:
    # The searches of every state take the second proposer, and any acceptors for alike.
    stages = [FIRST, *CLUSTER, PROGRESS_RUNS, *_alone(event)["first" in event :]]
    if "lost" in event:  # of two acceptors, both have to promise before there is an accept
        stages.remove(CLUSTER[0])
    with loaded(tmp_path, IN_EVERY_STAGE[event]) as program:
        assert [stage for stage in stages if not _is_reached(program, stage)] == []


@pytest.mark.slow
@pytest.mark.parametrize("event", WITH_TWO_NUMBERS)
def test_with_two_numbers_and_in_random_runs(tmp_path: Path, event: str) -> None:
    stages = [*CLUSTER, PROGRESS_RUNS, *_alone(event)]
    with loaded(tmp_path, WITH_TWO_NUMBERS[event]) as program:
        assert [stage for stage in stages if not _is_reached(program, stage)] == []


@pytest.mark.slow
@pytest.mark.parametrize("event", IN_RANDOM_RUNS)
def test_in_random_runs(tmp_path: Path, event: str) -> None:
    with loaded(tmp_path, IN_RANDOM_RUNS[event]) as program:
        assert _is_reached(program, WALKS)


@pytest.mark.slow
@pytest.mark.parametrize("has_doubt", [False, True])
def test_the_large_searches_of_a_cluster_run_only_after_a_doubt(tmp_path: Path, has_doubt) -> None:
    stages = [
        stage._replace(runs=2) if stage.runs else stage._replace(budget=2_000) for stage in STAGES
    ]
    with loaded(tmp_path, SHARES_NUMBERS if has_doubt else {}) as program:
        result = grade(program, stages=stages)
    assert result.verdict == "passed"
    expected = [stage for stage in stages if has_doubt or not stage.needs_doubt]
    assert [search.stage for search in result.searched] == expected
