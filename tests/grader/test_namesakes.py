"""Of two objects of one class, neither hides the fields of the other."""

import pytest

from paxos_engine.grader.narration import narrate
from tests.grader.files import FIRST_LINE, line_with, loaded
from tests.grader.scripts import ALONE, play

pytestmark = pytest.mark.usefixtures("forked_children")

TALLY = """
class Tally:
    def __init__(self, quorum):
        self.quorum, self.answers, self.is_full = quorum, set(), False

    def add(self, who):
        self.answers.add(who)
        if len(self.answers) >= self.quorum:
            self.is_full = True
"""

TWO_TALLIES = {
    FIRST_LINE: FIRST_LINE + TALLY,
    "self.voters = set()": "self.voters, self.refusals = Tally(self.majority), Tally(1)",
    "len(self.voters) >= self.majority": "self.voters.is_full",
}


@pytest.mark.parametrize(
    ("right", "wrong", "detail"),
    [
        (">= self.quorum", "> self.quorum", "until it hears from A3 too"),
        ("self.voters.add(acceptor)", "self.voters.add(number)", "A2 adds nothing to its count"),
    ],
)
def test_the_tally_that_counts_is_blamed(tmp_path, right, wrong, detail):
    with loaded(tmp_path, TWO_TALLIES | {right: wrong}) as program:
        focus = narrate(program, play(program, ALONE)).focus
    assert focus.detail.endswith(detail)
    assert focus.line == line_with(program.path, wrong)
