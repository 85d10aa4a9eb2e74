"""A defensive acceptor hides no slip of a proposer, and fails no correct one."""

from itertools import product

import pytest

from benchmarks.grading.paxos_variants import ACCEPT_CHECK, PREPARE_CHECK
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.counterexample import Fault
from paxos_engine.grader.stages import Stage, grade
from tests.grader.files import loaded

pytestmark = pytest.mark.usefixtures("forked_children")

NUMBERS = {
    "saved": {},
    "forgotten": {"saved or 0": "0"},
    "shared": {"self.round, self.node.rank": "self.round, 0"},
    "resumed": {"self.begin(None)": "self.begin((self.round, node.rank) if saved else None)"},
}
PROMISES = {
    "promises again": {},
    "promises once": {PREPARE_CHECK: PREPARE_CHECK.replace("<", "<=")},
}
VOTES = {
    "votes once": {ACCEPT_CHECK: f"{ACCEPT_CHECK} or number == self.voted"},
    "votes again for the same value": {
        ACCEPT_CHECK: f"{ACCEPT_CHECK} or (number == self.voted and value != self.vote)"
    },
    "votes only as promised": {ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "!=")},
}

# Without this, a proposer that has restarted learns None, which is only a misuse of `node`.
LEARNS_ONLY_A_PROPOSAL = {"number == self.number:": "number == self.number and self.proposal:"}


def crossed(number, promises, votes):
    return NUMBERS[number] | PROMISES[promises] | VOTES[votes] | LEARNS_ONLY_A_PROPOSAL


def test_a_reused_number_learns_a_wrong_value_from_acceptors_that_vote_once(tmp_path):
    with loaded(tmp_path, crossed("forgotten", "promises once", "votes once")) as program:
        result = grade(program, stages=[Stage(2, NodeBounds("L2", 2, rivals=2))])
    assert result.verdict == "unsafe"
    assert result.counterexample.fault is Fault.NOT_CHOSEN


@pytest.mark.slow
@pytest.mark.parametrize(("number", "promises", "votes"), list(product(NUMBERS, PROMISES, VOTES)))
def test_a_file_passes_only_if_each_number_has_one_value(tmp_path, number, promises, votes):
    # Only one proposer gets a majority of single promises, but it can get them again after a crash.
    is_correct = number == "saved" or (number, promises) == ("shared", "promises once")
    with loaded(tmp_path, crossed(number, promises, votes)) as program:
        assert grade(program).verdict == ("passed" if is_correct else "unsafe")
