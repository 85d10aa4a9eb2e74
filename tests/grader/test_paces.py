"""A classic mistake is found and explained, whenever a proposer chooses to act."""

import math
import os
import subprocess
import sys
from itertools import product
from random import Random

import pytest

from benchmarks.grading.log_variants import BARRIER, log_variant
from benchmarks.grading.paxos_variants import ACCEPT_CHECK, variant
from paxos_engine.grader.alone.peers import NodeBounds, Peers
from paxos_engine.grader.alone.rules import Rule, RuleChecker
from paxos_engine.grader.alone.search import NodeSearch
from paxos_engine.grader.alone.staging import Staging
from paxos_engine.grader.budget import Budget
from paxos_engine.grader.counterexample import ALL_FAULTS, Move, play_alone
from paxos_engine.grader.levels import FAULT_MODELS, Level
from paxos_engine.grader.log.first_slot import FirstSlot, first_command_slot
from paxos_engine.grader.log.network import MAX_REQUESTS
from paxos_engine.grader.messages import Message, Number
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.serial_runs import SerialRun
from paxos_engine.grader.stages import LOG_STAGES, STAGES, Stage, grade
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.report import GradeReport
from tests.grader.paces import (
    LOG_MISTAKES,
    LOG_PACES,
    PREPARES_FOR_EACH_COMMAND,
    TIMEOUT,
    VALUE_MISTAKES,
    VALUE_PACES,
    paced,
)
from tests.grader.scripts import L1_ASKS, L2_ASKS, L2_WINS, asks, play, votes

pytestmark = pytest.mark.usefixtures("forked_children")

PACES = [*product([False], VALUE_PACES), *product([True], LOG_PACES)]
FOR_A_REQUEST = [pace for pace in LOG_PACES if "request" in pace]
WAITING = [(is_log, pace) for is_log, pace in PACES if "waits" in pace]

KINDS = {
    "a table by value": {"wrong report"},
    "it compares with the previous report": {"wrong report", "report ignored"},
    "it compares with the first report": {"wrong report", "report ignored"},
    "the lowest report": {"wrong report"},
    "a late nack lowers the round": {"number repeated"},
    "a raised promise is not saved": {"forgotten"},
    "a vote is no promise": {"vote is no promise"},
    "a promise reports its own number": {"false report"},
    "a vote for the same value keeps its number": {"vote not noted"},
    "the round is not saved": {"not saved", "number repeated"},
    "an old promise counts": {"stale promise", "no quorum"},
    "old promises are kept": {"kept promise", "no quorum"},
}
"""The true explanations of each mistake. In a log, the broken rule may stand alone."""


def stages_with(words, *, is_log=False):
    """Return the stages of an exercise whose titles have these words."""
    return [stage for stage in (LOG_STAGES if is_log else STAGES) if words in stage.title]


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Load a source, without the runs that look for a shorter counterexample."""
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)

    def loaded(source):
        (path := tmp_path / "mine.py").write_text(source)
        return Program(path)

    return loaded


@pytest.mark.slow
@pytest.mark.parametrize(
    ("is_log", "pace", "mistake"),
    [
        (is_log, pace, mistake)
        for is_log, pace in PACES
        for mistake in (LOG_MISTAKES if is_log else VALUE_MISTAKES)
    ],
)
def test_each_mistake_is_found_at_each_pace(load, is_log, pace, mistake):
    with load(paced(pace, mistake, is_log=is_log)) as program:
        result = grade(program)
        assert result.verdict == "unsafe"
        focus = narrate(program, result.counterexample).focus
    assert focus.kind in KINDS[mistake] or (is_log and not focus.line)


@pytest.mark.quick_one_in(6)
@pytest.mark.parametrize(("is_log", "pace"), PACES)
def test_a_correct_file_keeps_every_rule_at_each_pace(load, is_log, pace):
    stages = [
        stage._replace(runs=min(stage.runs, 20), budget=60_000)
        for stage in (LOG_STAGES if is_log else STAGES)
        if isinstance(stage.bounds, NodeBounds)
    ]
    with load(paced(pace, is_log=is_log)) as program:
        result = grade(program, stages=stages)
        faults = {SerialRun(program, ALL_FAULTS, Random(seed)).play(5).fault for seed in range(30)}
    assert (result.doubts, result.without_numbers, result.counterexample) == ({}, set(), None)
    assert faults == {None}


# --- a leader that prepares only for a request -------------------------------------------


@pytest.mark.parametrize("pace", FOR_A_REQUEST)
def test_the_acceptor_gets_the_numbers_of_a_leader_that_needs_a_request(load, pace):
    with load(paced(pace, "a raised promise is not saved", is_log=True)) as program:
        result = grade(program, stages=stages_with("an acceptor: 4", is_log=True))
    assert result.verdict == "unsafe"


def test_a_rival_gets_to_its_number_although_its_last_attempt_is_over(load):
    source = paced("at once", "a raised promise is not saved", is_log=True)
    with load(source.partition("class Leader")[0] + PREPARES_FOR_EACH_COMMAND) as program:
        result = grade(program, stages=stages_with("an acceptor: 4", is_log=True))
    assert result.verdict == "unsafe"


def test_a_command_from_before_a_search_gives_no_false_doubt(load):
    with load(paced("prepares at the timeout after a request", is_log=True)) as program:
        assert grade(program, stages=stages_with("3 reports", is_log=True)).doubts == {}


def test_such_a_command_counts_as_requested_when_a_breach_is_replayed(load):
    (stage,) = stages_with("3 reports", is_log=True)
    with load(paced("prepares at the timeout after a request", is_log=True)) as program:
        nodes = NodeSearch(view := FirstSlot(program), ALL_FAULTS)
        peers = Peers(view, RuleChecker(view, 5), stage.bounds, ALL_FAULTS)
        promise = Message("promise", Number(2, 2))
        moves = [Move("L2", "", Message("timeout"))]
        moves += [Move("L2", acceptor, promise) for acceptor in ("A1", "A2", "A3")]
        last = play_alone(view, 5, [*peers.prefix, *moves])[-1]
        assert last.step.messages == [Message("accept", Number(2, 2), value="Y")]
        nodes.doubts.add_breach(peers, moves, Rule.REQUESTED_VALUE, Budget(program, math.inf))
    assert nodes.doubts.shortest == {}


@pytest.mark.parametrize("pace", FOR_A_REQUEST)
def test_a_lost_accept_for_its_waiting_command_does_not_hide_the_cause(load, pace):
    with load(log_variant(LOG_PACES[pace] | {"self.node.save(self.round)": "pass"})) as program:
        result = grade(program, stages=stages_with("a leader: 1 number", is_log=True))
        narration = narrate(program, result.counterexample)
    assert list(narration.slots) == [1, 2]
    assert narration.focus.kind == "not saved"


@pytest.mark.parametrize("pace", FOR_A_REQUEST)
def test_such_a_leader_is_searched_in_slot_2_if_it_begins_with_a_no_op(load, pace):
    source = log_variant(LOG_PACES[pace])
    for old, new in BARRIER.items():
        source = source.replace(old, new)
    with load(source) as program:
        assert first_command_slot(program) == 2


@pytest.mark.parametrize(
    ("pace", "requests"),
    [
        ("at once", 0),
        ("resends twice", 0),
        ("prepares at the timeout after a request", 1),
        ("prepares for a request", MAX_REQUESTS),
    ],
)
def test_a_leader_gets_only_the_requests_that_it_needs_up_to_the_limit(load, pace, requests):
    with load(paced(pace, is_log=True)) as program:
        prompts = RuleChecker(FirstSlot(program), 3).prompts(1, 100)
    assert sum(move.message.kind == "request" for move in prompts) == requests


STARTS_LATE = {
    "saved or 0": "saved or 0\n        self.idle = 0",
    TIMEOUT: f"""{TIMEOUT}
        if self.idle < 7:
            self.idle += 1
            return""",
}


@pytest.mark.parametrize("is_log", [False, True])
def test_a_search_without_a_number_is_left_out_and_its_rules_are_not_kept(load, is_log):
    stages = [
        Stage(2, NodeBounds("A1", 4), slot=int(is_log)),
        Stage(2, NodeBounds("L2", 1), slot=int(is_log)),
    ]
    with load((log_variant if is_log else variant)(STARTS_LATE)) as program:
        report = GradeReport(program, result := grade(program, stages=stages), None)
        text = " ".join(" ".join(report_lines(report)).split())
        data = report_data(report)
    assert (result.verdict, result.cut) == ("passed", stages[:1])
    assert result.rules_kept == list(Rule)[list(Rule).index(Rule.ONE_VALUE) :]
    assert "an acceptor: 4 numbers left out" in text
    assert "since it had no proposal number" in data["left_out"]
    assert data["left_out"] in text
    assert "more states than the budget" not in text


def test_random_runs_without_a_number_leave_a_pass(load):
    walks = Stage(2, NodeBounds("A1", 10), runs=3)
    with load(variant({TIMEOUT: f"{TIMEOUT}\n        return"})) as program:
        result = grade(program, stages=[walks])
    assert (result.verdict, result.searched) == ("passed", [(walks, 0, False)])


# --- a proposer that waits ---------------------------------------------------------------


@pytest.mark.parametrize(("is_log", "pace"), WAITING)
def test_the_staging_gets_a_waiting_proposer_to_propose(load, is_log, pace):
    with load(paced(pace, "a raised promise is not saved", is_log=is_log)) as program:
        result = grade(program, stages=stages_with("an acceptor: 4", is_log=is_log))
    assert result.verdict == "unsafe"


NEVER_PROMISED = {
    "self.node.promise(number, self.voted, self.vote)": "pass",
    "saved or 0": "saved or 0; self.rests = True",
    TIMEOUT: f"""{TIMEOUT}
        self.rests = not self.rests
        if self.rests:
            return""",
}


@pytest.mark.parametrize("edits", [{}, NEVER_PROMISED], ids=["it does not wait", "no majority"])
def test_other_proposers_get_no_more_timeouts(load, monkeypatch, edits):
    def staged(seed):
        rng = Random(seed)
        peers, moves = nodes.walk(NodeBounds("L2", 4, rivals=4), rng, Budget(program, math.inf))
        return Staging(peers, moves, rng).play().moves

    with load(variant(edits)) as program:
        nodes = NodeSearch(program, ALL_FAULTS)
        runs = [staged(seed) for seed in range(20)]
        monkeypatch.setattr("paxos_engine.grader.alone.staging.MAX_WAITS", 0)
        assert [staged(seed) for seed in range(20)] == runs


def test_a_waiting_proposer_that_keeps_old_reports_is_told_so(load):
    edits = {
        "self.reports[acceptor] =": "self.reports[acceptor] = self.seen[number] =",
        "saved or 0": "saved or 0; self.seen = {}",
        "max(self.reports.values(),": "max([*self.seen.values()][:1],",
    }
    source = paced("waits for a timeout")
    for old, new in edits.items():
        source = source.replace(old, new)
    earlier = f"{asks('L2', 'A1', 'A2')}, L2, L1, L1, {asks('L1', 'A1', 'A2')}, L1"
    last = f"L2, {asks('L2', 'A1', 'A2')}, L2, {votes('L2', 'A1', 'A2')}"
    with load(source) as program:
        counterexample = play(program, f"{earlier}, {votes('L1', 'A1', 'A2')}, {last}")
        assert narrate(program, counterexample).focus.kind == "kept promise"


def test_promises_that_only_kept_a_proposer_waiting_are_not_blamed(load):
    earlier = f"{L1_ASKS}, L1, {votes('L1', 'A1')}, {L2_ASKS}, L2, {L2_WINS}"
    last = f"{asks('L2', 'A1', 'A2')}, L2, {votes('L2', 'A1', 'A2')}"
    with load(paced("waits for a timeout", "the lowest report")) as program:
        counterexample = play(program, f"{earlier}, {last}")
        assert narrate(program, counterexample).focus.kind == "wrong report"


# --- three reports -----------------------------------------------------------------------


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(("is_log", "pace"), PACES)
def test_a_table_by_value_is_found_among_three_reports(load, is_log, pace):
    with load(paced(pace, "a table by value", is_log=is_log)) as program:
        result = grade(program, stages=stages_with("3 reports", is_log=is_log))
    assert list(result.doubts) == [Rule.ALLOWED_VALUE]


def test_that_search_has_every_order_of_three_reports_and_little_else(load):
    notes_order = {
        "if len(self.reports)": "self.order = [*self.reports]\n        if len(self.reports)"
    }
    with load(variant(notes_order)) as program:
        ((_, states, is_complete),) = grade(program, stages=stages_with("3 reports")).searched
    # Each promise reports one of three proposals, or none.
    assert (states, is_complete) == (2 + 4 + 4**2 + 4**3, True)


def test_it_ends_with_a_majority_even_if_the_proposer_waits_for_all(load):
    with load(paced("waits for all")) as program:
        ((_, states, _),) = grade(program, stages=stages_with("3 reports")).searched
    assert states < 200


# --- whole attempts in a cluster ---------------------------------------------------------


def test_they_show_the_harm_that_the_steps_of_a_doubt_rule_out(load):
    edits = VALUE_MISTAKES["a promise reports its own number"] | {
        ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "!="),
        "report: report[0]": "report: (bool(report[1]), report[0])",
    }
    (again,) = stages_with("the broken rules")
    staged = [*stages_with("an acceptor: 4"), again._replace(runs=100)]
    with load(variant(edits)) as program:
        before = grade(program, stages=staged)
        after = grade(program, stages=[*staged, *stages_with("safety: 5 attempts")])
    assert (before.verdict, bool(before.doubts), after.verdict) == ("passed", True, "unsafe")


def test_whole_attempts_in_a_cluster_get_late_nacks(load):
    source = paced("at once").replace("self.round = max(", "assert number >= self.number; max(")
    with load(source) as program:
        model = FAULT_MODELS[Level.LOSS]
        assert any(SerialRun(program, model, Random(seed)).play(5).fault for seed in range(50))


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(("is_log", "pace"), PACES)
def test_whole_attempts_in_a_cluster_show_harm_at_each_pace(load, is_log, pace):
    (stage,) = stages_with("safety: 5 attempts", is_log=is_log)
    with load(paced(pace, "a promise reports its own number", is_log=is_log)) as program:
        assert grade(program, stages=[stage._replace(needs_doubt=False)]).verdict == "unsafe"


@pytest.mark.parametrize("has_doubt", [False, True])
@pytest.mark.parametrize("is_log", [False, True])
def test_they_follow_any_doubt_and_a_pass_needs_no_minimum_of_them(load, is_log, has_doubt):
    edits = {"self.round, self.node.rank": "self.round, 0", "number < self": "number <= self"}
    (stage,) = stages_with("safety: 5 attempts", is_log=is_log)
    stages = [Stage(2, NodeBounds("A1", 1), slot=int(is_log)), stage._replace(budget=1)]
    with load((log_variant if is_log else variant)(edits if has_doubt else {})) as program:
        result = grade(program, stages=stages)
    assert (result.verdict, len(result.searched)) == ("passed", 1 + has_doubt)


@pytest.mark.parametrize(
    ("level", "edits"),
    [
        (Level.DUPLICATES, {"saved or 0": "saved or 0; assert not saved"}),
        (Level.LOSS, {"self.voters.add(": "assert acceptor not in self.voters; self.voters.add("}),
    ],
    ids=["crashes", "duplicates"],
)
def test_a_lower_level_gets_no_fault_that_it_excludes(load, level, edits):
    (stage,) = stages_with("safety: 5 attempts")
    stages = [stage._replace(needs_doubt=False, runs=60)]
    with load(variant(edits)) as program:
        assert grade(program, stages=stages, model=FAULT_MODELS[level]).verdict == "passed"
        assert grade(program, stages=stages).verdict == "broken"


GRADES = """
import pathlib, sys
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import LOG_STAGES, grade
with Program(pathlib.Path(sys.argv[1])) as program:
    for stage in LOG_STAGES:
        if stage.attempts or "3 reports" in stage.title:
            result = grade(program, stages=[stage._replace(needs_doubt=False)])
            print(result.verdict, result.searched, result.counterexample)
"""


@pytest.mark.slow
@pytest.mark.real_time
def test_the_result_does_not_depend_on_the_hash_seed(tmp_path):
    source = paced("prepares for a request", "the lowest report", is_log=True)
    (path := tmp_path / "mine.py").write_text(source)
    command = [sys.executable, "-c", GRADES, str(path)]
    first, second = (
        subprocess.check_output(command, env=os.environ | {"PYTHONHASHSEED": seed}) for seed in "12"
    )
    assert first == second
    assert [line.split()[0] for line in first.splitlines()] == [b"unsafe", b"unsafe"]
