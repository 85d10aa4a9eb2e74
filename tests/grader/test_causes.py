"""The marked step and line are those of the bug, in any style."""

import re
from pathlib import Path
from unittest.mock import Mock

import pytest

from paxos_engine.grader import blame
from paxos_engine.grader.counterexample import Counterexample, confirm, replay
from paxos_engine.grader.narration import Focus, narrate
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.shrinking import shorten
from paxos_engine.grader.stages import STAGES, grade
from paxos_tui.console.viewer import Viewer
from paxos_tui.timeline.graded import counterexample_timeline
from tests.grader.bugs import BUGS, style
from tests.grader.files import SHARES_NUMBERS, SKIPS_PHASE_ONE, line_with, loaded
from tests.grader.scripts import L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, asks, play, votes

pytestmark = pytest.mark.usefixtures("forked_children")


X_CHOSEN = f"{L1_ASKS}, {L1_WINS}"
Y_ABOVE_X = f"{L1_ASKS}, accept L1 A1, {L2_ASKS}, {L2_WINS}"

SCRIPTS = [
    f"{L1_ASKS}, accept L1 A1, accepted A1 L1, accepted A1 L1",
    f"{X_CHOSEN}, {L2_ASKS}, {L2_WINS}, accepted A2 L2, accepted A3 L2",
    f"{X_CHOSEN}, {asks('L2', 'A3')}, promise A3 L2, {L2_WINS}",
    f"{L1_ASKS}, accept L1 A2, accepted A2 L1",
    f"{L1_ASKS}, {L2_ASKS}, {L2_WINS}, L1, {L1_WINS}",
    f"{X_CHOSEN}, crash A2, {L2_ASKS}, {L2_WINS}",
    f"{X_CHOSEN}, L1, prepare L1 A2, crash A2, L2, {L2_ASKS}, {L2_WINS}",
    f"{L1_ASKS}, {L2_ASKS}, {L1_WINS}, {L2_WINS}",
    f"{L1_ASKS}, {L2_ASKS}, crash A2, {L1_WINS}, {L2_WINS}",
    f"{L1_ASKS}, {L2_ASKS}, prepare L1 A2, {L1_WINS}, {L2_WINS}",
    f"{L1_ASKS}, {L2_ASKS}, accept L2 A1, accept L2 A3, accept L1 A1, {asks('L1', 'A1')},"
    f" prepare L1 A2, promise A2 L1, {L1_WINS}",
    f"{asks('L1', 'A1', 'A3')}, {L2_ASKS}, {votes('L2', 'A1', 'A3')}, {L1_WINS}",
    f"{L1_ASKS}, accept L1 A1, accepted A1 L1, {L1_ASKS}, accepted A1 L1, accept L1 A2,"
    " accepted A2 L1",
    f"{asks('L1', 'A2')}, {L2_ASKS}, {L2_WINS}, {asks('L1', 'A1')}, promise A2 L1, {L1_WINS}",
    *(f"{Y_ABOVE_X}, {asks('L1', *order)}, {L1_WINS}" for order in (("A1", "A2"), ("A2", "A1"))),
    *(
        f"{L1_ASKS}, accept L1 A1, {asks('L2', 'A2', 'A3')}, accept L2 A2, {again}"
        " prepare L2 A1, promise A1 L2, promise A3 L2, accept L2 A3, accepted A2 L2, accepted A3 L2"
        for again in ("", "L2,", "crash L2, L2,")
    ),
]
"""Runs that show the usual bugs in any style, in far less time than a search."""


def _focus(program: Program) -> Focus:
    """Return the focus of the first script that shows a fault, or else of the search's result."""
    stuck = Counterexample(Fault.STUCK, 3, 2, (), ("L1", "A1", "A2"))
    counterexample = confirm(program, stuck) or next(
        filter(None, (play(program, script) for script in SCRIPTS)), None
    )
    counterexample = (
        shorten(program, counterexample) if counterexample else grade(program).counterexample
    )
    assert counterexample is not None
    return narrate(program, counterexample).focus


def _one_of_each_kind() -> list[object]:
    quick = {bug.kind: name for name, bug in reversed(BUGS.items())}.values()
    return [name if name in quick else pytest.param(name, marks=pytest.mark.soak) for name in BUGS]


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("name", _one_of_each_kind())
def test_the_line_is_that_of_the_bug(tmp_path: Path, name: str) -> None:
    path, line = BUGS[name].write(tmp_path)
    with Program(path) as program:
        focus = _focus(program)
    assert (focus.kind, focus.line) == (BUGS[name].kind, line), focus.detail


@pytest.mark.parametrize("name", ["counters", "typed"])
def test_the_styles_themselves_pass(tmp_path: Path, name: str) -> None:
    (path := tmp_path / "mine.py").write_text(style(name))
    with Program(path) as program:
        assert not any(play(program, script) for script in SCRIPTS)
        assert grade(program, stages=STAGES[:1]).verdict == "passed"


@pytest.mark.parametrize(
    "edits",
    [
        SKIPS_PHASE_ONE,
        SHARES_NUMBERS,
        {"self.round, self.node.rank": "self.round + self.node.rank, 0"},
    ],
    ids=["skips phase 1", "shares numbers", "numbers without an owner"],
)
def test_a_harmless_departure_from_our_rules_is_not_marked(tmp_path: Path, edits) -> None:
    with loaded(
        tmp_path, {**edits, "value or self.node.value": "self.node.value  # here"}
    ) as program:
        counterexample = play(program, f"{X_CHOSEN}, L2, {L2_ASKS}, {L2_WINS}")
        assert counterexample is not None
        focus = narrate(program, counterexample).focus
    assert (focus.kind, focus.line) == ("report ignored", line_with(program.path, "# here"))


def test_a_failure_that_a_reused_number_brings_about_names_the_missing_save(tmp_path: Path) -> None:
    with loaded(tmp_path, {"self.node.save(self.round)": "pass"}) as program:
        counterexample = play(program, f"{X_CHOSEN}, crash L1, L1, accepted A1 L1, accepted A2 L1")
        assert counterexample is not None
        focus = narrate(program, counterexample).focus
        error = replay(program, counterexample).played[-1].step.error
        timeline = counterexample_timeline(program, narrate(program, counterexample), "")
    assert timeline.remark.startswith("Step 1 of 11 is the cause")
    viewer = Viewer(timeline, Mock(), Mock(), Mock())
    assert not viewer.loss_warning(), "the user has made none of these moves"
    assert error.startswith("None is not a value")
    assert (focus.step, focus.line) == (1, line_with(program.path, "node.prepare"))
    assert focus.detail == (
        "L1 does not save its number (1, 1), so after its crash in step 8 it uses (1, 1) again,"
        f" and gets an old answer. Step 11 then fails: {error}"
    )


@pytest.mark.slow
def test_a_bug_in_finding_the_cause_warns_and_keeps_the_verdict(tmp_path: Path, monkeypatch):
    monkeypatch.setattr("paxos_engine.grader.blame.cause.unsafe_cause", lambda *_: 1 + "")
    with loaded(tmp_path, {"value or self.node.value": "self.node.value"}) as program:
        counterexample = play(program, f"{X_CHOSEN}, {L2_ASKS}, {L2_WINS}")
        with pytest.raises(RuntimeWarning, match="TypeError"):  # as in every test
            narrate(program, counterexample)
        with pytest.warns(RuntimeWarning):
            focus = narrate(program, counterexample).focus
    assert (focus.kind, focus.step) == ("unknown", len(counterexample.moves))
    assert focus.detail.startswith("A bug in the grader (TypeError")


@pytest.mark.slow
def test_the_guesses_at_a_line_do_not_grow() -> None:
    """They are good enough. A new special case has to replace an old one."""
    files = Path(blame.__file__).parent.glob("*.py")
    causes = sum(len(re.findall(r"\b[Cc]ause\(", file.read_text())) for file in files)
    assert causes <= 52


@pytest.mark.slow
def test_a_promise_that_came_on_time_is_not_marked(tmp_path: Path) -> None:
    edits = {
        "number != self.number or": "not self.number or",
        "self.reports = {}": "self.reports = getattr(self, 'reports', {})",
    }
    script = f"{asks('L1', 'A2')}, {L2_ASKS}, {L2_WINS}, {asks('L1', 'A1')}, {L1_WINS}"
    with loaded(tmp_path, edits) as program:
        narration = narrate(program, play(program, script))
    assert (narration.focus.kind, narration.focus.method) == ("kept promise", "on_timeout")


@pytest.mark.slow
def test_a_right_test_is_not_blamed_for_learning_another_value(tmp_path: Path) -> None:
    edits = {
        "self.begin(None)": "self.begin(None); self.mine = node.value",
        "learn(self.proposal)": "learn(self.mine)",
    }
    script = f"{L1_ASKS}, {L1_WINS}, {L2_ASKS}, {L2_WINS}, accepted A2 L2, accepted A3 L2"
    with loaded(tmp_path, edits) as program:
        assert narrate(program, play(program, script)).focus.line == line_with(
            program.path, "learn("
        )


@pytest.mark.parametrize(
    ("test", "restored", "is_stale"),
    [
        ("True", "None", True),
        ("True", "(self.round, node.rank)", False),
        ("number == self.number", "(self.round, node.rank)", False),
        ("number >= self.number", "(self.round, node.rank)", False),
        ("number[0] == self.round", "None", False),
        ("number == self.number", "(self.round or 1, node.rank)", False),
    ],
)
def test_old_votes_are_stale_unless_a_restart_keeps_the_number(tmp_path, test, restored, is_stale):
    edits = {
        "self.begin(None)": f"self.begin({restored}); self.proposal = node.value",
        "if number == self.number:": f"if {test}:",
    }
    script = f"{X_CHOSEN}, {L2_ASKS}, {L2_WINS}, crash L2, accepted A2 L2, accepted A3 L2"
    with loaded(tmp_path, edits) as program:
        focus = narrate(program, play(program, script)).focus
    assert focus.kind == ("stale vote" if is_stale else "wrong value learned")
    assert (focus.method == "on_accepted") == is_stale


HELPERS = """
import logging

def show(text, number):
    print(text, number)

def count(proposer, acceptor, round):
    if round >= 0:
        proposer.voted = acceptor

class Proposer"""


@pytest.mark.parametrize(
    ("line", "is_output"),
    [
        ("print(f'vote of {acceptor} for {number}')", True),
        ("logging.debug('vote for %s', number)", True),
        ("print(number == self.number)", True),
        ("if __debug__: print(number)", True),
        ("text = f'vote for {number}'; print(text)", True),
        ("show('vote', number)", True),
        ("text = 'vote for ' + str(number); print(text)", True),
        ("__debug__ and print(number)", True),
        ("text = f'{number}'\n        if text < '(0': return", False),
        ("if number < (0, 0): print(number); return", False),
        ("count(self, acceptor, number[0])", False),
    ],
)
def test_a_print_is_no_use_of_a_votes_number(tmp_path, line, is_output):
    edits = {
        "class Proposer": HELPERS,
        "self.begin(None)": "self.begin(None); self.proposal = node.value",
        "if number == self.number:": f"{line}\n        if True:",
    }
    script = f"{X_CHOSEN}, {L2_ASKS}, {L2_WINS}, crash L2, accepted A2 L2, accepted A3 L2"
    with loaded(tmp_path, edits) as program:
        focus = narrate(program, play(program, script)).focus
    assert focus.method == ("on_accepted" if is_output else "__init__")
    assert "print" not in (tmp_path / "mine.py").read_text().splitlines()[focus.line - 1]
