"""The report of a faulty log: its guess, its first broken rule, and a short counterexample."""

from contextlib import ExitStack

import pytest

from benchmarks.grading.log_variants import UNSAFE, log_variant
from paxos_engine.grader.counterexample import Move, Run
from paxos_engine.grader.messages import CRASH, TIMEOUT, Message
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.shrinking import shortest
from paxos_engine.grader.stages import Grade
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.report import GradeReport
from tests.grader.log_claims import false_claims

pytestmark = pytest.mark.usefixtures("forked_children")


class Cluster:
    """Two leaders and three acceptors, whose messages reach only the nodes that are named."""

    def __init__(self, program):
        self.program = program
        self.run = Run(program, 3, 2)

    def give(self, leader, message, *acceptors):
        moves = [Move(leader, "", message)]
        while moves := self.run.play(moves):
            moves = [move for move in moves if move.node in (leader, *acceptors)]

    def request(self, leader, commands, *acceptors):
        for command in commands:
            self.give(leader, Message("request", value=command), *acceptors)

    def report(self, *, shortened=False):
        counterexample = (
            shortest(self.program, [self.run.counterexample()])
            if shortened
            else self.run.counterexample()
        )
        report = GradeReport(
            self.program,
            Grade(counterexample=counterexample),
            narrate(self.program, counterexample),
        )
        return report_data(report), " ".join(" ".join(report_lines(report)).split())


@pytest.fixture
def cluster_with(tmp_path):
    def cluster(edits):
        path = tmp_path / "mine.py"
        path.write_text(log_variant(edits))
        return Cluster(programs.enter_context(Program(path)))

    with ExitStack() as programs:
        yield cluster


def test_a_leader_that_has_counted_well_is_not_said_to_count_a_stale_vote(cluster_with):
    cluster = cluster_with(UNSAFE["a gap keeps the leader's own command"])
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "X")
    cluster.give("L1", TIMEOUT, "A1", "A2")
    data, text = cluster.report()
    assert data["line"] is None
    assert data["story"]["breach"]["slot"] == 1
    assert "The vote that it has just got is for the no-op" in text
    assert false_claims(data["story"]) == []
    invented = data["story"] | {"detail": "L1 counts the vote of A1 for (2, 1)"}
    assert false_claims(invented) == ["counts the vote of A1 for (2, 1)"]


def test_an_apply_without_a_known_majority_is_the_first_breach_even_if_it_was_chosen(cluster_with):
    cluster = cluster_with(
        {"len(self.voters[slot]) >= self.majority": "slot > 1 or len(self.voters[slot]) > 1"}
    )
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "XY", "A1", "A2")
    cluster.request("L1", "Z", "A1")
    data, text = cluster.report()
    assert (data["story"]["breach"]["step"], data["story"]["breach"]["slot"]) == (14, 2)
    assert "L1 applies Y, although it has heard of no majority" in text
    assert "the slot #2 lines run" in text


def test_a_breach_before_a_failure_is_named_with_its_slot_and_lines(cluster_with):
    fails = {"[acceptor] = votes": "[acceptor] = votes; assert len(votes) != 1"}
    cluster = cluster_with(UNSAFE["a promise reports only the last slot"] | fails)
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "X")
    cluster.request("L1", "YZ", "A1")
    cluster.give("L2", TIMEOUT, "A1")
    _, text = cluster.report()
    assert "Step 14 is the first to break the rule that a promise hides no vote." in text
    assert "the slot #2 lines run 10, 13, 16-18 See lesson" in text


@pytest.mark.slow
def test_whole_slots_and_takeovers_go_from_a_counterexample(cluster_with):
    cluster = cluster_with(UNSAFE["only the last command is checked for a repeat"])
    cluster.give("L2", TIMEOUT, "A2", "A3")
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.give("A3", CRASH)
    cluster.request("L1", "XYZWVU", "A1", "A2")
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "Z", "A1", "A2")
    data, _ = cluster.report(shortened=True)
    assert len(data["story"]["slots"]) == 3
    assert len(data["story"]["steps"]) <= 25 < len(cluster.run.moves) / 2


@pytest.mark.slow
def test_steps_that_repeat_are_folded_in_the_text_only(cluster_with):
    cluster = cluster_with({"apply(command)": "apply(command.replace('V', 'X'))"})
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "XYZWV", "A1", "A2")
    data, text = cluster.report()
    assert (
        "(steps 11 to 25 repeat steps 6 to 10 for #2 Y, #3 Z and #4 W) 26 L1 gets request V" in text
    )
    assert "request Y" not in text
    assert [step["step"] for step in data["story"]["steps"]] == list(range(1, 31))


@pytest.mark.slow
def test_slots_go_that_two_leaders_have_filled_with_different_commands(cluster_with):
    cluster = cluster_with(UNSAFE["a vote is not saved"])
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "XYZ")
    cluster.request("L1", "W", "A1", "A2")
    cluster.give("A2", CRASH)
    cluster.give("L2", TIMEOUT, "A2", "A3")
    cluster.request("L2", "VUT")
    cluster.request("L2", "S", "A2", "A3")
    assert cluster.run.log.chosen == {4: ["W", "S"]}
    data, _ = cluster.report(shortened=True)
    assert data["story"]["slots"] == [{"slot": 1, "chosen": ["X", "Y"]}]
    assert data["story"]["kind"] == "not saved"


@pytest.mark.slow
def test_the_report_says_when_shortening_has_run_out_of_budget(cluster_with, monkeypatch):
    cluster = cluster_with(UNSAFE["a gap keeps the leader's own command"])
    cluster.give("L1", TIMEOUT, "A1", "A2")
    cluster.request("L1", "X")
    cluster.give("L1", TIMEOUT, "A1", "A2")
    for budget, runs_out in ((1, True), (10**6, False)):
        monkeypatch.setattr("paxos_engine.grader.shrinking.MAX_WORK", budget)
        data, text = cluster.report(shortened=True)
        assert data["story"]["may_be_shorter"] == runs_out
        assert ("The budget for shortening this counterexample ran out" in text) == runs_out
