"""Live runs of a log: what they find, that only a replay counts, and that the limits hold."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks.grading.log_variants import UNSAFE, log_variant
from benchmarks.grading.paxos_variants import USUAL_BUGS, variant
from paxos_engine.grader import shrinking
from paxos_engine.grader.budget import CALL_COST, Budget
from paxos_engine.grader.counterexample import ALL_FAULTS, FaultModel, confirm, replay
from paxos_engine.grader.log.live_runs import live_run
from paxos_engine.grader.log.runs import LogBounds
from paxos_engine.grader.messages import CRASH
from paxos_engine.grader.program import Program
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.progress import grade_with_progress
from tests.grader.log_bugs import BUGS_IN_STYLES

pytestmark = pytest.mark.usefixtures("forked_children")

BOUNDS = LogBounds(12, 4)
PROPOSE = "self.proposals[slot] = command"


@pytest.fixture
def load(tmp_path):
    programs = []

    def program_with(edits, **options):
        path = tmp_path / "mine.py"
        path.write_text(log_variant(edits))
        programs.append(Program(path, **options))
        return programs[-1]

    yield program_with
    for program in programs:
        program.close()


def first_counterexample(program, runs=100, model=ALL_FAULTS, budget=None):
    budget = budget or Budget(program, float("inf"))
    for seed in range(runs):
        if counterexample := live_run(program, BOUNDS, model, seed, budget, progress=True):
            return counterexample
    return None


def in_slot_8(statement):
    return {PROPOSE: f"{PROPOSE}\n        if slot == 8:\n            {statement}"}


@pytest.mark.slow
def test_the_runs_of_a_correct_log_are_not_replayed_once_its_lines_are_known(load):
    program = load({})
    assert first_counterexample(program, runs=10) is None
    replayed = program.step_count
    assert first_counterexample(program, runs=15) is None
    assert program.step_count == replayed


@pytest.mark.slow
def test_a_fault_in_a_late_slot_is_a_counterexample_that_the_program_confirms(load):
    program = load({"command = self.log[self.applied]": "command = self.log[min(self.applied, 7)]"})
    counterexample = first_counterexample(program)
    assert 8 in replay(program, counterexample).slots
    assert confirm(program, counterexample) == counterexample


@pytest.mark.slow
def test_shortening_ends_with_its_budget_and_leaves_a_true_counterexample(load, monkeypatch):
    program = load(in_slot_8("raise KeyError"))
    counterexample = first_counterexample(program)
    calls_before = program.step_count
    monkeypatch.setattr(shrinking, "MAX_WORK", 20 * CALL_COST)
    shortened = shrinking.shortest(program, [counterexample])
    assert program.step_count - calls_before < 2 * len(counterexample.moves)
    assert len(shortened.moves) < len(counterexample.moves)
    assert confirm(program, shortened).fault is counterexample.fault


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "words"),
    [
        ("while slot: slot += 1", "still running after 10,000 lines"),
        ("self.node.accept(self.number, 0, command)", "0 is not a slot"),
        ("self.luck = __import__('random').random()", "uses random numbers"),
        ("[self.node.prepare(self.number) for _ in range(101)]", "more than 100 messages"),
        ("Leader.seen = True", "changed Leader.seen, which all nodes share"),
        ("raise SystemExit", "the code calls sys.exit"),
    ],
)
def test_the_limits_and_checks_of_a_call_hold_in_a_late_slot(load, statement, words):
    program = load(in_slot_8(statement))
    step = replay(program, first_counterexample(program)).played[-1].step
    assert words in step.error
    assert statement in program.sources.place(step.error_line).code


HISTORY = "list(range(1_000, 2_000))"  # 3 kB
RESCAN = "for _ in self.history * 12: pass"
RESCANNING = {
    "in memory": {
        "def on_timeout(self):": f"""history = []

    def on_timeout(self):
        {RESCAN}
        self.history = {HISTORY}""",
    },
    "on disk": {
        "saved or ((0, 0), {})": f"""saved[:2] if saved else ((0, 0), {{}})
        self.history = saved[2] if saved else []
        {RESCAN}
        del self.history""",
        "save((self.promised, self.votes))": f"save((self.promised, self.votes, {HISTORY}))",
    },
}


@pytest.mark.slow
@pytest.mark.parametrize("place", RESCANNING)
def test_a_large_state_allows_more_lines_both_live_and_in_a_replay(load, place):
    spent = []
    for program in (load(RESCANNING[place]), load({})):
        budget = Budget(program, float("inf"))
        assert first_counterexample(program, runs=3, budget=budget) is None
        spent.append(budget.spent)
    rescanning, plain = spent
    assert rescanning == plain, "no live run may end early"


@pytest.mark.slow
def test_an_endless_loop_cannot_raise_its_own_limit_for_ever(load):
    program = load(in_slot_8("while slot: self.log[len(self.log) + 99] = 0"))
    step = replay(program, first_counterexample(program)).played[-1].step
    assert step.error == "still running after 10,000 lines"


@pytest.mark.slow
def test_shared_state_is_watched_on_lines_that_have_been_checked(load):
    edits = {
        "class Leader:": "class Leader:\n    late = False\n",
        PROPOSE: f"{PROPOSE}; Leader.late |= slot > 13",
    }
    program = load(edits)
    counterexample = first_counterexample(program, runs=1_000)
    assert "changed Leader.late" in replay(program, counterexample).played[-1].step.error


@pytest.mark.slow
def test_the_watchdog_ends_a_call_that_hangs_in_a_live_run(load):
    program = load(in_slot_8("__import__('time').sleep(60)"), max_seconds=0.3)
    assert first_counterexample(program) is None
    assert program.fatal.error == "no return after 0.3 seconds"
    assert "sleep" in program.sources.place(program.fatal.error_line).code


@pytest.mark.slow
def test_a_fault_that_only_the_live_run_has_fails_no_file_and_is_charged(load):
    program = load({PROPOSE: f"{PROPOSE}; assert repr(self.node) == 'node'"})
    budget = Budget(program, float("inf"))
    assert first_counterexample(program, runs=5, budget=budget) is None
    assert budget.spent > 5 * 6 * CALL_COST


@pytest.mark.slow
def test_a_leader_that_skips_phase_1_is_not_timed_out_of_its_first_term(tmp_path):
    style, _, edits = BUGS_IN_STYLES["it skips phase 1 again after a crash"]
    path = tmp_path / "mine.py"
    path.write_text(log_variant(edits, style))
    with Program(path) as program:
        assert first_counterexample(program, runs=300).fault.is_unsafe


@pytest.mark.slow
def test_the_runs_use_only_the_faults_of_their_model(load):
    program = load(UNSAFE["a vote is not saved"])
    assert CRASH in [move.message for move in first_counterexample(program).moves]
    assert first_counterexample(program, runs=30, model=FaultModel(crashes=False)) is None


WORK = """
import sys
from pathlib import Path
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import grade

with Program(Path(sys.argv[1])) as program:
    print(grade(program).counterexample, program.step_count)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    "source",
    [log_variant(UNSAFE["a reported no-op is ignored"]), variant(USUAL_BUGS["stale votes count"])],
    ids=["a log", "one value"],
)
def test_the_counterexample_and_the_work_do_not_depend_on_the_hash_seed(tmp_path, source):
    path = tmp_path / "mine.py"
    path.write_text(source)
    command = [sys.executable, "-c", WORK, path]
    outputs = {
        subprocess.check_output(command, env=os.environ | {"PYTHONHASHSEED": seed}) for seed in "12"
    }
    assert len(outputs) == 1


IN_ONE_PROCESS = """
import json, sys
from paxos_tui.site.grading import grade

output = sys.stdout
messages = {}
grade(open(sys.argv[1]).read(), messages.__setitem__)
print(json.dumps(messages["verdict"]["text"]), file=output, flush=True)
"""


@pytest.mark.slow
def test_the_site_tells_the_same_counterexample_without_a_child(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    path = Path("mine.py")
    path.write_text(log_variant(UNSAFE["a reported no-op is ignored"]))
    with Program(path) as program:
        expected = "\n".join(report_lines(grade_with_progress(program)))
    command = [sys.executable, "-c", IN_ONE_PROCESS, path]
    output = subprocess.check_output(command, env=os.environ | {"PYTHONHASHSEED": "0"})
    assert json.loads(output) == expected.replace(": paxos-tui learn no-op", "."), "it has no shell"


@pytest.mark.slow
def test_ordinary_python_needs_no_replays_and_its_slower_saves_are_charged(load):
    edits = {
        "class Acceptor:": "import copy, functools\nUNSET = object()\nclass Acceptor:",
        "saved or ((0, 0), {})": "saved[1] if saved and saved[0] is UNSET else ((0, 0), {})",
        "save((self.promised, self.votes))": "save((UNSET, (self.promised, self.votes), self))",
        "promise(number, self.votes)": "promise(votes=copy.deepcopy(self).votes, number=number)",
        "    def take_over": """    @functools.cache
    def quorum(self):
        print("counting")
        return self.majority

    def take_over""",
        ">= self.majority": ">= self.quorum()",
    }
    spent = []
    for program in (load(edits), load({})):
        assert first_counterexample(program, runs=15) is None
        replayed = program.step_count
        budget = Budget(program, float("inf"))
        assert first_counterexample(program, runs=20, budget=budget) is None
        assert program.step_count == replayed
        spent.append(budget.spent)
    with_objects, plain = spent
    assert plain < with_objects < 3 * plain
