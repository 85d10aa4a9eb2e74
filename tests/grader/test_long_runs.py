"""The last search finds mistakes that show only after many attempts, in both exercises."""

import pytest

from paxos_engine.grader.counterexample import replay
from paxos_engine.grader.levels import FAULT_MODELS, Level
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import LOG_STAGES, STAGES, grade, stages_of
from paxos_tui.grade_report.progress import grade_with_progress
from tests.grader.paces import LATE_NACK, LOG_PACES, TIMEOUT, VALUE_PACES, paced

pytestmark = pytest.mark.usefixtures("forked_children")

START = "self.round = saved or 0"
SAVE = "self.node.save(self.round)"
JUMP = "self.round = max(self.round, promised[0])"
IS_LOWER = "number < self.promised"

COUNTS_RESTARTS = {
    SAVE: "pass",
    START: "self.round = 0 if saved is None else (saved + 1) * 1000; node.save(self.round // 1000)",
}
IS_PATIENT = {
    "self.reports = {}": "self.reports, self.idle = {}, 0",
    "        self.round += 1": """\
        if self.number and self.idle < 3:
            self.idle += 1
            return
        self.round += 1""",
}


def _reserves(next_limit):
    return {
        START: "self.round = self.limit = saved or 0",
        SAVE: f"if self.round > self.limit: self.limit = {next_limit}; self.node.save(self.limit)",
    }


MISTAKES = {
    "reports are compared as text": {"it[0]": "str(it[0])"},
    "reports are compared in hexadecimal": {"it[0]": "(hex(it[0][0]), it[0][1])"},
    "only the acceptor compares as text": {IS_LOWER: "str(number) < str(self.promised)"},
    "the saved round is compared as text": {
        START: "self.round = self.disk = saved or 0",
        SAVE: "self.disk = max(self.disk, self.round, key=str); self.node.save(self.disk)",
    },
    "only five bits of the round are saved": {SAVE: "self.node.save(self.round % 32)"},
    "a jump passes the count of restarts": COUNTS_RESTARTS,
    "a jump skips the start of a block": {
        SAVE: "if self.round % 10 == 1: self.node.save(self.round + 9)"
    },
    "a jump passes the next block too": _reserves("self.limit + 10"),
    "a late nack lowers the round of a patient proposer": LATE_NACK | IS_PATIENT,
}

CORRECT = {
    "reports are compared as padded text": {"it[0]": "'%09d.%d' % it[0]"},
    "a jump is saved with the restarts": COUNTS_RESTARTS
    | {"self.begin((": "self.node.save(self.round // 1000); self.begin(("},
    "a block begins where the jump ends": _reserves("self.round + 10"),
    "its numbers outgrow our limit": {"self.round += 1": "self.round = self.round * 16 + 1"},
}


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Load an edited example, without the runs that look for a shorter counterexample."""
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)

    def loaded(edits, *, is_log=False, pace="at once", **options):
        source = paced(pace, is_log=is_log)
        for key in ("report: report[0]", "vote: vote[0]"):
            source = source.replace(key, "it: it[0]")
        for old, new in edits.items():
            assert source.count(old) == (2 if old == IS_LOWER else 1), old
            source = source.replace(old, new)
        (path := tmp_path / "mine.py").write_text(source)
        return Program(path, **options)

    return loaded


def long_runs(program, **options):
    """Return the result of the last search of a program's exercise."""
    return grade(program, stages=(LOG_STAGES if program.is_log else STAGES)[-1:], **options)


@pytest.mark.parametrize("is_log", [False, True])
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_is_found_with_a_run_that_replays(load, mistake, is_log):
    with load(MISTAKES[mistake], is_log=is_log) as program:
        counterexample = long_runs(program).counterexample
    assert counterexample.fault.is_unsafe
    with load(MISTAKES[mistake], is_log=is_log) as program:
        assert replay(program, counterexample).fault is counterexample.fault


def test_stuck_code_that_is_also_unsafe_is_called_unsafe(load, monkeypatch):
    progress = next(stage for stage in STAGES if stage.progress)
    monkeypatch.setattr("paxos_engine.grader.stages.STAGES", [progress, STAGES[-1]])
    monkeypatch.setattr("paxos_engine.grader.shrinking.MAX_WORK", 0)
    with load(MISTAKES["only the acceptor compares as text"] | {JUMP: "pass"}) as program:
        assert grade(program, stages=[progress]).verdict == "stuck"
        report = grade_with_progress(program, lambda *_: None, effort=2)
    assert (report.grade.verdict, report.grade.cut) == ("unsafe", [])


def test_code_that_is_only_stuck_keeps_its_counterexample(load):
    with load({" // 2 + 1": ""}) as program:
        stuck = grade(program, stages=STAGES[:1])
        result = grade(program, stages=[*STAGES[:-1], STAGES[-1]._replace(runs=5)])
    assert (result.verdict, result.counterexample) == ("stuck", stuck.counterexample)
    assert ([search.size for search in result.searched[1:]], result.cut) == ([5], [])


@pytest.mark.parametrize("is_log", [False, True])
def test_stuck_code_keeps_its_report_if_the_long_runs_end_its_process(load, is_log):
    ends = {TIMEOUT: f"{TIMEOUT}\n        if self.round > 20: __import__('os')._exit(1)"}
    stories = []
    for stages in ((LOG_STAGES if is_log else STAGES)[:1], None):
        with load({" // 2 + 1": ""} | ends, is_log=is_log) as program:
            result = grade(program, stages=stages)
            stories.append(narrate(program, result.counterexample))
    assert (result.verdict, result.cut) == ("stuck", [STAGES[-1]._replace(grows=not is_log)])
    assert stories[0] == stories[1]


def test_the_cause_says_if_the_acceptor_has_an_order_of_its_own(load):
    with load(MISTAKES["only the acceptor compares as text"], is_log=True) as program:
        story = narrate(program, long_runs(program).counterexample)
    assert story.focus.detail.endswith("which is higher for your acceptor")


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "mistake", ["reports are compared as text", "a jump passes the next block too"]
)
@pytest.mark.parametrize(
    ("is_log", "pace"),
    [*((False, pace) for pace in VALUE_PACES), *((True, pace) for pace in LOG_PACES)],
)
def test_a_mistake_is_found_at_each_pace(load, mistake, is_log, pace):
    with load(MISTAKES[mistake], is_log=is_log, pace=pace) as program:
        assert long_runs(program).verdict == "unsafe"


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("is_log", [False, True])
@pytest.mark.parametrize("habit", CORRECT)
def test_correct_code_passes_without_a_doubt(load, habit, is_log):
    with load(CORRECT[habit], is_log=is_log) as program:
        result = long_runs(program)
    assert (result.verdict, result.doubts) == ("passed", {})


def test_a_rival_raises_the_round_of_a_proposer_that_repeats_lost_prepares(load):
    repeats = {
        TIMEOUT: f"""{TIMEOUT}
        if self.number and not self.is_outbid:
            return self.node.prepare(self.number)
        self.is_outbid = False""",
        JUMP: f"{JUMP}; self.is_outbid = True",
    }
    with load(MISTAKES["reports are compared as text"] | repeats) as program:
        assert long_runs(program, model=FAULT_MODELS[Level.LOSS]).verdict == "unsafe"


def test_a_level_without_crashes_gets_none(load):
    with load(MISTAKES["a jump passes the next block too"]) as program:
        assert long_runs(program, model=FAULT_MODELS[Level.DUPLICATES]).verdict == "passed"


@pytest.mark.parametrize("is_log", [False, True])
def test_the_end_of_the_long_runs_costs_no_other_search_its_effort(load, is_log):
    with load({}, is_log=is_log) as program:
        are_long = [stage.is_long for stage in stages_of(program, effort=3)]
    assert all(are_long[are_long.index(True) :])


@pytest.mark.slow
@pytest.mark.real_time
def test_a_long_sleep_after_many_attempts_only_ends_the_search(load):
    sleeps = {TIMEOUT: f"{TIMEOUT}\n        if self.round > 30: __import__('time').sleep(99)"}
    with load(sleeps, max_seconds=1) as program:
        result = grade(program, stages=[STAGES[-1], STAGES[-1]._replace(effort=2)])
        assert program.fatal
    assert (result.verdict, result.cut) == ("passed", [STAGES[-1]])
