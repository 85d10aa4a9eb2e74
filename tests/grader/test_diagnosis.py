"""What a stuck counterexample says is missing."""

from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import ACCEPT_CHECK, Edits
from paxos_engine.grader.counterexample import Counterexample
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.outcomes import Fault
from tests.grader.files import loaded

pytestmark = pytest.mark.usefixtures("forked_children")


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("edits", "step", "detail"),
    [
        ({"self.node.accepted(number)": "pass"}, 6, "A1 does not answer accept (1, 1)"),
        (
            {ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "<=")},
            6,
            "A1 refuses accept (1, 1), although it has promised exactly (1, 1)",
        ),
        (
            {"saved or (NOTHING,": "saved or ((2, 0),", "self.node.learn(self.proposal)": "pass"},
            14,
            "L1 has got accepted (2, 1) from A1 and A2, a majority, but does not call node.learn",
        ),
        (
            {">= self.majority": "> self.majority"},
            5,
            "L1 has got promise (1, 1) from A1 and A2, a majority, but sends no accept"
            " until it hears from A3 too",
        ),
    ],
)
def test_a_stuck_counterexample_marks_the_first_lasting_stall(
    tmp_path: Path, edits: Edits, step: int, detail: str
) -> None:
    with loaded(tmp_path, edits) as program:
        focus = narrate(program, Counterexample(Fault.STUCK, 3, 2, (), ("L1", "A1", "A2"))).focus
    assert (focus.step, focus.detail) == (step, detail)
