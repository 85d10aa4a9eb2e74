"""The second exercise: the verdicts, counterexamples and levels of a log."""

import json
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
from rich.cells import cell_len

from benchmarks.grading.log_variants import (
    BARRIER,
    NEEDS_TEN_SLOTS,
    STUCK,
    STYLES,
    UNSAFE,
    log_variant,
)
from benchmarks.grading.paxos_variants import variant
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.counterexample import Counterexample, Move, Run, confirm
from paxos_engine.grader.levels import Level, grade_level
from paxos_engine.grader.log.runs import LogBounds
from paxos_engine.grader.messages import CRASH, NO_OP, TIMEOUT, Message
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.outcomes import ChosenLog, Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.source import skeleton
from paxos_engine.grader.stages import LOG_STAGES, Stage, grade
from paxos_engine.grader.steps import CodeError
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.report import GradeReport
from paxos_tui.marking.level_search import marks
from paxos_tui.marking.mark import Mark
from tests.grader.log_bugs import BUGS_IN_STYLES
from tests.grader.log_claims import false_claims
from tests.marking.downloads import report_of
from tests.tui.command import call
from tests.work_budget import one_in

pytestmark = pytest.mark.usefixtures("forked_children")

ALONE = LOG_STAGES[0]._replace(runs=1)
ACCEPTOR = Stage(2, NodeBounds("A1", 2), slot=1)
LEADER = Stage(2, NodeBounds("L2", 1, rivals=1), slot=1)
TAKEOVERS = Stage(4, LogBounds(3, 3), runs=200, progress=True)
QUICK = (ALONE, ACCEPTOR, LEADER, TAKEOVERS)


@pytest.fixture
def report_on(tmp_path, monkeypatch):
    """Grade a source; in some `stages`, without the runs that look for a shorter counterexample."""
    programs = []
    monkeypatch.chdir(tmp_path)

    def report(source, stages=None):
        if stages:
            monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
        (path := Path("mine.py")).write_text(source)
        programs.append(program := Program(path))
        result = grade(program, stages=stages)
        return GradeReport(
            program, result, result.counterexample and narrate(program, result.counterexample)
        )

    yield report
    for program in programs:
        program.close()


def text_of(report):
    lines = list(report_lines(report))
    assert max(map(cell_len, lines)) <= 80
    return " ".join(" ".join(lines).split())


@pytest.mark.parametrize(
    ("applied", "fault"),
    [
        ("XY", None),
        ("Y", Fault.APPLIED_EARLY),
        ("XYX", Fault.APPLIED_TWICE),
        ("XYZ", Fault.APPLIED_EARLY),
        ("XW", Fault.APPLIED_UNCHOSEN),
        (["X", NO_OP], Fault.APPLIED_NO_OP),
    ],
)
def test_what_is_applied_is_a_prefix_without_no_ops_and_repeats(applied, fault):
    log = ChosenLog()
    log.chosen = {1: ["X"], 2: [NO_OP], 3: ["X"], 4: ["Y"], 6: ["Z"]}
    *right, last = [log.apply("L1", command) for command in applied]
    assert (any(right), last) == (False, fault)


@pytest.mark.slow
def test_a_round_that_jumps_after_a_nack_has_to_be_saved(report_on):
    stages = [stage for stage in LOG_STAGES if "after a nack" in stage.title]
    report = report_on(log_variant(UNSAFE["the jump after a nack is not saved"]), stages)
    assert report.grade.verdict == "unsafe"
    assert {"nack", "crash"} <= {move.message.kind for move in report.grade.counterexample.moves}
    assert false_claims(report_data(report)["story"]) == []
    assert report_on(log_variant({}), stages).grade.verdict == "passed"


def test_a_pass_says_what_was_searched(report_on):
    report = report_on(log_variant({}), [*QUICK[:3], TAKEOVERS._replace(runs=5)])
    text = text_of(report)
    assert text.startswith("verdict PASSED: no fault was found kept in slot 1:")
    assert "the log: 3 commands, 3 takeovers, 2 to 5 acceptors 5 random runs" in text
    assert "proposer" not in text
    assert report_data(report)["exercise"] == "log"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "stage", "method", "code"),
    [
        ("a promise is not saved", ACCEPTOR, "on_prepare", "node.promise("),
        ("a repeated vote counts twice", LEADER, "on_accepted", ".add(len("),
        ("half is a quorum", LEADER, "on_request", "// 2"),
        ("it waits for all", ALONE, "on_promise", "self.majority ="),
    ],
)
def test_a_fault_in_one_slot_gets_its_line(report_on, bug, stage, method, code):
    report = report_on(log_variant((UNSAFE | STUCK)[bug]), [stage])
    assert code in report.place.code
    assert report.narration.focus.method == method
    assert "learn" not in text_of(report).replace("paxos-tui learn ", "")
    assert false_claims(report_data(report)["story"]) == []
    assert report.narration.counterexample == confirm(
        report.program, report.narration.counterexample
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "method", "words"),
    [
        ("a slot is used again", "on_request", "a new command gets a slot that no promise"),
        ("one tally for all slots", "on_accepted", "no majority has voted for it in one slot"),
        ("it applies out of order", "on_accepted", "nothing is chosen in slot 1 yet"),
        ("the no-op is applied", "on_accepted", "passes None to node.apply"),
        ("a promise reports only the last slot", "on_prepare", "its highest vote in slot 1"),
        ("only the latest vote is saved", "on_prepare", "does not report its highest vote"),
        ("a gap gets no no-op", "on_promise", "so the log has a gap"),
    ],
)
def test_a_fault_between_slots_gets_its_step_and_rule_but_no_line(report_on, bug, method, words):
    report = report_on(log_variant((UNSAFE | STUCK)[bug]), [TAKEOVERS])
    text = text_of(report)
    counterexample = report_data(report)["story"]
    assert report.grade.verdict == ("unsafe" if bug in UNSAFE else "stuck")
    assert f"Step {counterexample['step']} is the cause, in {method}." in text
    assert (words in text, "the rule" in text, "lines run" in text) == (True, True, True)
    assert (report.place, "mine.py" in text, "--lab" in text) == (None, False, False)
    assert len(report.narration.counterexample.moves) <= 20
    assert false_claims(counterexample) == []
    for slot in counterexample["slots"]:
        assert f"#{slot['slot']} {' and '.join(slot['chosen']) or 'nothing'}" in text
    for leader, commands in counterexample["applied"].items():
        assert f"{leader}: {', '.join(commands) or 'nothing'}" in text


def test_a_doubt_shows_the_calls_of_the_log_and_outlasts_its_stage(report_on):
    report = report_on(log_variant(BARRIER | UNSAFE["a promise is not saved"]), [ACCEPTOR, ALONE])
    text = text_of(report)
    assert "These steps break the rule that an acceptor casts no new vote below a promise" in text
    assert "accepted (1, 1) #1" in text


WAITS = {"not self.is_leading:": "not self.is_leading or self.applied + 1 < self.free_slot:"}


@pytest.mark.slow
@pytest.mark.parametrize("style", [BARRIER, BARRIER | WAITS], ids=["at once", "it waits"])
def test_a_broken_rule_is_staged_in_every_slot_if_the_first_is_always_a_no_op(report_on, style):
    source = log_variant(style | UNSAFE["a promise is not saved"])
    report = report_on(source, [ACCEPTOR, Stage(3, runs=100, needs_doubt=True, slot=1)])
    assert len(report.narration.slots[2]) == 2


@pytest.mark.slow
def test_a_leader_that_begins_with_a_no_op_is_checked_in_slot_2(report_on):
    stage = next(stage for stage in LOG_STAGES if stage.slot == 2)
    report = report_on(log_variant(BARRIER | UNSAFE["a nack lowers the round"]), [stage])
    assert len(report.narration.slots[2]) == 2
    assert "it has proposed another command there under that number" in text_of(report)
    assert report_on(log_variant({}), [stage]).grade.searched == []


def test_a_failure_after_a_number_was_used_again_names_the_missing_save(report_on):
    source = log_variant(UNSAFE["the round is not saved"] | {" or slot not in self.voters": ""})
    program = report_on(source, [ACCEPTOR._replace(budget=0)]).program
    run = Run(program, 2, 2)
    timeout = Move("L1", "", TIMEOUT)
    run.play(run.play(run.play([timeout])))
    accepts = run.play([Move("L1", "", Message("request", value="X"))])
    run.play([Move("L1", "", CRASH), timeout])
    run.play(run.play(accepts))
    assert narrate(program, run.counterexample()).focus.kind == "not saved"


def test_a_leader_that_needs_a_timeout_for_each_command_is_not_stuck(report_on):
    slow = {
        "self.free_slot += 1": "self.free_slot += 1\n            self.is_leading = None",
        "or self.is_leading:": "or self.is_leading is not False:",
    }
    program = report_on(log_variant(slow), [ACCEPTOR._replace(budget=0)]).program
    asked = [Move("L2", "", Message("request", value="N"))]  # the last of 13 commands
    assert confirm(program, Counterexample(Fault.STUCK, 3, 2, asked, ("L1", "A1", "A2"))) is None


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("self.free_slot, command", "0, command", "0 is not a slot: they count from 1"),
        ("self.free_slot, command", "1, 'noop'", "'noop' is not a command: use one that"),
        ("number, self.votes)", "number, [])", "[] does not have the form {slot: (number, c"),
        ("accepted(number, slot)", "accepted(number, slot + 1)", "with a vote for slot 2"),
        ("accepted(number, slot)", "accepted(number)", "The call is node.accepted(number, slot)"),
        ("node.apply(", "node.learn(", "the node of a leader has no 'learn', only accept,"),
        ("self.begin(None)", "self.begin(None); node.apply('X')", "__init__ calls node.apply"),
    ],
)
def test_a_misuse_of_node_is_explained_at_its_line(report_on, old, new, words):
    report = report_on(log_variant({old: new}), [ALONE])
    assert (report.grade.verdict, words in report.summary) == ("broken", True)
    assert "node." in report.place.code


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("source", "outcome"),
    [
        (log_variant({}) + "class Proposer: pass", True),
        (variant({}) + "class Leader:\n    def on_request(self): pass", False),
        (variant({"class Proposer": "class Leader"}), "for one value, call it Proposer"),
        (log_variant({"number, votes):": "number):"}), "on_promise(self, acceptor, number, votes)"),
    ],
    ids=["a helper Proposer", "a helper Leader", "a proposer called Leader", "a wrong method"],
)
def test_the_class_leader_tells_the_exercise(tmp_path, source, outcome):
    (path := tmp_path / "mine.py").write_text(source)
    if isinstance(outcome, str):
        with pytest.raises(CodeError) as raised:
            Program(path)
        assert str(raised.value).endswith(outcome)
        return
    with Program(path) as program:
        assert program.is_log is outcome


@pytest.mark.slow
def test_the_command_writes_the_skeleton_and_keeps_it_out_of_the_lab(tmp_path, monkeypatch):
    path = str(tmp_path / "mine.py")
    assert call("grade", "--new", "--log", path).returncode == 0
    done = call("grade", "--json", path)
    assert (done.returncode, json.loads(done.stdout)["story"]["kind"]) == (1, "silent")
    (tmp_path / "value.py").write_text(skeleton())
    assert "--log asks for a log" in call("grade", "--log", str(tmp_path / "value.py")).stderr
    for command in ("grade", "lab"):
        monkeypatch.setattr(f"paxos_tui.commands.{command}.require_terminal", lambda instead: None)
    for arguments in (("grade", path, "--lab"), ("lab", "--single", "--code", path)):
        refused = call(*arguments)
        assert (refused.returncode, "for the first exercise only" in refused.stderr) == (2, True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "verdict", "level"),
    one_in(
        2,
        [
            (log_variant(UNSAFE["a repeated vote counts twice"]), "unsafe", Level.LOSS),
            (log_variant(UNSAFE["a promise is not saved"]), "unsafe", Level.DUPLICATES),
            (skeleton(is_log=True), "stuck", Level.LOADS),
            (log_variant(STUCK["it waits for all"]), "stuck", Level.CRASHES),
        ],
    ),
    ids=lambda value: getattr(value, "name", ""),
)
def test_a_log_gets_the_same_levels(tmp_path, monkeypatch, source, verdict, level):
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
    stages = [*QUICK[:3], TAKEOVERS._replace(runs=3)]
    for search in (grade, grade_level):
        target = f"paxos_tui.marking.level_search.{search.__name__}"
        monkeypatch.setattr(target, partial(search, stages=stages))
    (path := tmp_path / "mine.py").write_text(source)
    *_, mark = marks(path)
    assert (mark.verdict, mark.level, mark.is_final) == (verdict, level, True)
    assert mark.exercise == ("" if level is Level.LOADS else "log")


@pytest.mark.slow
def test_a_log_that_does_not_load_is_still_a_log(tmp_path):
    (path := tmp_path / "mine.py").write_text(log_variant({"(self):": "(self)"}))
    assert [(mark.verdict, mark.exercise) for mark in marks(path)] == [("invalid", "log")]


@pytest.mark.slow
def test_only_logs_earn_marks_if_the_class_is_marked_for_them(monkeypatch):
    found = [Mark("passed", level=6, exercise=exercise) for exercise in ("value", "log")]
    report = replace(report_of(*found), requested_exercise="log")
    graded = (entry for entry in enumerate(found))
    monkeypatch.setattr("paxos_tui.commands.reports.grade_class.mark_all", lambda *_: graded)
    report.grade(1, 1)
    assert [(row.mark.level, row.mark.is_final) for row in report.rows] == [(0, True), (6, True)]


@pytest.mark.slow
def test_a_search_for_safety_spends_little_on_a_log_that_is_stuck(report_on):
    stage = TAKEOVERS._replace(runs=150, budget=300_000, progress=False)
    stuck = report_on(log_variant({"self.node.apply(command)": "pass"}), [stage])
    assert stuck.grade.verdict == "passed"
    assert stuck.grade.searched == report_on(log_variant({}), [stage]).grade.searched


@pytest.mark.soak
def test_a_log_without_no_ops_gets_its_final_level(tmp_path):
    (path := tmp_path / "mine.py").write_text(log_variant(STUCK["a gap gets no no-op"]))
    *_, mark = marks(path)
    assert (mark.verdict, mark.level, mark.is_final) == ("stuck", Level.CRASHES, True)


@pytest.mark.soak
@pytest.mark.parametrize(
    ("edits", "style"), [(BARRIER, ""), *(({}, style) for style in ("", *STYLES))]
)
def test_a_correct_log_passes_without_a_doubt(report_on, edits, style):
    report = report_on(log_variant(edits, style))
    assert (report.grade.verdict, report.doubts) == ("passed", {})


IN_ONE_SLOT = (
    "a promise is not saved",
    "a vote is not saved",
    "the round is not saved",
    "a nack lowers the round",
    "the jump after a nack is not saved",
    "half is a quorum",
    "a repeated vote counts twice",
    "an old vote counts",
    "it takes the lowest report",
    "a vote is no promise",
)

FAULTY = {
    **{name: ("", "unsafe", edits) for name, edits in UNSAFE.items()},
    **{name: ("", "stuck", edits) for name, edits in STUCK.items()},
    "slots are compared as text": ("", "unsafe", NEEDS_TEN_SLOTS),
    **{f"{name}, behind a no-op": ("", "unsafe", BARRIER | UNSAFE[name]) for name in IN_ONE_SLOT},
    **BUGS_IN_STYLES,
}


@pytest.mark.soak
@pytest.mark.parametrize("bug", FAULTY)
def test_a_bug_gets_its_verdict(report_on, bug):
    style, verdict, edits = FAULTY[bug]
    report = report_on(log_variant(edits, style))
    assert report.grade.verdict == verdict
    assert report.narration.focus.detail in text_of(report)
    assert false_claims(report_data(report)["story"]) == []
