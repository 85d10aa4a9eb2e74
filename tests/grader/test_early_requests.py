"""A late search of a log sends requests to leaders that are in phase 1."""

import pytest

from benchmarks.grading.log_variants import BARRIER, STYLES, log_variant
from paxos_engine.grader.counterexample import replay
from paxos_engine.grader.levels import FAULT_MODELS, Level
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import LOG_STAGES, grade
from paxos_tui.marking.level_search import marks

pytestmark = pytest.mark.usefixtures("forked_children")

STAGES = [stage for stage in LOG_STAGES if "requests in phase 1" in stage.title]

NACK = "self.round = max(self.round, promised[0])"
REPORT = "self.reports[acceptor] = votes"
SERVES = {
    "if not self.is_leading:": "if not (self.is_leading or self.serves):",
    "self.applied = 0": "self.applied, self.serves = 0, False",
}
STEPS_DOWN = {"self.is_leading = False": "self.is_leading = self.serves = False"}

SLIPS = {
    "after a nack": SERVES
    | STEPS_DOWN
    | {
        NACK: f"""{NACK}
        if number == self.number:
            has_led = self.is_leading
            self.on_timeout()
            self.serves = has_led"""
    },
    "after a timeout": SERVES | {"self.is_leading = True": "self.is_leading = self.serves = True"},
    "between two promises": SERVES
    | STEPS_DOWN
    | {REPORT: f"{REPORT}; self.serves = self.applied > 0"},
    "after a restart": {
        "self.round = saved or 0": "self.round, free_slot = saved or (0, 0)",
        "self.free_slot = 1": "self.free_slot = free_slot",
        "self.begin(None)": "self.begin((self.round, node.rank)); self.is_leading = free_slot > 0",
        "save(self.round)": "save((self.round, self.free_slot))",
        "self.proposals[slot] = command": """self.proposals[slot] = command
        self.node.save((self.round, 0))""",
    },
}
"""When the leader proposes a request, although its number lacks the promises."""


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Write an edited log, which is graded without the search for a shorter counterexample."""
    monkeypatch.setattr("paxos_engine.grader.stages.EXTRA_RUNS", 0)
    monkeypatch.setattr("paxos_engine.grader.shrinking.MAX_WORK", 0)

    def written(edits, style=""):
        (path := tmp_path / "mine.py").write_text(log_variant(edits, style))
        return path

    return written


@pytest.mark.parametrize("slip", SLIPS)
def test_a_proposal_in_phase_one_is_found_with_a_run_that_replays(write, slip):
    path = write(BARRIER | SLIPS[slip])
    with Program(path) as program:
        result = grade(program, stages=STAGES)
    assert result.verdict == "unsafe"
    with Program(path) as program:
        assert replay(program, result.counterexample).fault is result.counterexample.fault


@pytest.mark.slow
def test_a_level_without_crashes_gets_none(write):
    with Program(write(BARRIER | SLIPS["after a restart"])) as program:
        result = grade(program, stages=STAGES, model=FAULT_MODELS[Level.DUPLICATES])
    assert result.verdict == "passed"


@pytest.mark.slow
@pytest.mark.parametrize("style", ["", *STYLES])
def test_a_correct_log_passes(write, style):
    with Program(write({}, style)) as program:
        result = grade(program, stages=STAGES)
    assert (result.verdict, result.doubts, result.cut) == ("passed", {}, [])


@pytest.mark.slow
def test_a_slip_that_the_other_searches_miss_costs_its_levels(write):
    *_, mark = marks(write(BARRIER | SLIPS["between two promises"]))
    assert (mark.verdict, mark.level) == ("unsafe", Level.DECIDES)
