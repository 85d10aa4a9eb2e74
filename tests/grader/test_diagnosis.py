"""What a story says is missing, or lies behind a broken rule."""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.paxos_variants import ACCEPT_CHECK, RARE_BUGS, USUAL_BUGS, Edits
from paxos_engine.grader.narration import Focus, narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import TIMEOUT
from paxos_engine.grader.story import Fault, Move, Run, Story
from paxos_engine.trace.violation_text import SENTENCES
from tests.grader.files import loaded


def _moves(program: Program, script: str) -> list[Move]:
    """Play "L1" as a timeout, and "accept L1 A1" as the latest such message from L1 to A1."""
    run = Run(program, 3, 2)
    for words in map(str.split, script.split(",")):
        sent = [m for m in run.network if [m.message[0], m.sender, m.node] == words]
        run.play([sent[-1] if words[1:] else Move(words[0], "", TIMEOUT)])
    return run.moves


def _phase_one(leader: str, *acceptors: str) -> str:
    rounds = (f"prepare {leader} {name}, promise {name} {leader}" for name in acceptors)
    return ", ".join((leader, *rounds))


def _focus(folder: Path, edits: Edits, script: str) -> Focus:
    with loaded(folder, edits) as program:
        return narrate(program, Story(Fault.NOT_CHOSEN, 3, 2, _moves(program, script))).focus


def test_a_vote_is_not_called_a_promise(tmp_path: Path) -> None:
    script = f"{_phase_one('L1', 'A1', 'A2')}, {_phase_one('L2', 'A2', 'A3')}"
    edits = RARE_BUGS["a vote does not raise the promise"]
    assert _focus(tmp_path, edits, f"{script}, accept L2 A1, accept L1 A1").detail == (
        "A1 accepted 1.L1, although it had accepted 1.L2. Accepting a number also promises it"
    )
    edits = USUAL_BUGS["it accepts below its promise"]
    assert _focus(tmp_path, edits, f"{script}, accept L1 A2").detail == (
        "A2 accepted 1.L1, although it had promised 1.L2"
    )


def test_the_diagnosis_does_not_depend_on_the_checkers_words(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setitem(SENTENCES, "accepted lower", "reworded")
    monkeypatch.setitem(SENTENCES, "accepted lower than a vote", "below the vote {highest}")
    script = f"{_phase_one('L1', 'A1', 'A2')}, {_phase_one('L2', 'A2', 'A3')}"
    edits = RARE_BUGS["a vote does not raise the promise"]
    focus = _focus(tmp_path, edits, f"{script}, accept L2 A1, accept L1 A1")
    assert focus.detail.startswith("below the vote 1.L2. ")


def test_a_learner_is_told_which_answer_was_for_another_number(tmp_path: Path) -> None:
    attempt = _phase_one("L1", "A1", "A2")
    script = f"{attempt}, accept L1 A1, {attempt}, accepted A1 L1, accept L1 A2, accepted A2 L1"
    assert _focus(tmp_path, USUAL_BUGS["stale votes count"], script).detail == (
        "L1 learns with answers for 2.L1 from only A2; it needs 2."
        " The answer of A1 in step 12 was for 1.L1"
    )


@pytest.mark.parametrize(
    ("edits", "step", "detail"),
    [
        ({"self.node.accepted(number)": "pass"}, 6, "A1 does not answer accept 1.L1"),
        ({ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "<=")}, 6, "A1 refuses accept 1.L1"),
        (
            {"saved or (NOTHING,": "saved or ((2, 0),", "self.node.learn(self.proposal)": "pass"},
            14,
            "L1 has got accepted 2.L1 from A1 and A2, a majority, but does not call node.learn",
        ),
        (
            {">= self.majority": "> self.majority"},
            5,
            "L1 has got promise 1.L1 from A1 and A2, a majority, but sends no accept",
        ),
    ],
)
def test_a_stuck_story_marks_the_first_lasting_stall(
    tmp_path: Path, edits: Edits, step: int, detail: str
) -> None:
    with loaded(tmp_path, edits) as program:
        focus = narrate(program, Story(Fault.STUCK, 3, 2, (), ("L1", "A1", "A2"))).focus
    assert (focus.step, focus.detail) == (step, detail)
