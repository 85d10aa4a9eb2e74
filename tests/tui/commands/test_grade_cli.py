"""The `grade` command, `--code`, and the user's code on the screen."""

import json
import re
from functools import partial
from pathlib import Path

import pytest
from rich.cells import cell_len

from benchmarks.grading.paxos_variants import USUAL_BUGS, Edits
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.lab import rules_of
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.stages import STAGES, Grade, Searched, Stage, grade
from paxos_engine.lab import Lab
from paxos_tui.console.app import PaxosApp
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.report import GradeReport
from paxos_tui.timeline.graded import counterexample_timeline
from paxos_tui.timeline.lab import LabTimeline
from tests.grader.files import (
    SHARES_NUMBERS,
    SKIPS_PHASE_ONE,
    TIMEOUT_BODY,
    line_with,
    loaded,
    write,
)
from tests.grader.scripts import L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, play
from tests.tui.command import call
from tests.tui.driving import lines_of, new_console
from tests.tui.lab_driving import open_lab
from tests.tui.random_consoles import use_at_random
from tests.work_budget import one_in

HALF = USUAL_BUGS["half is a quorum"]


@pytest.fixture
def opened(monkeypatch: pytest.MonkeyPatch) -> list[LabTimeline]:
    """Collect the timelines that a command would show on a terminal."""
    shown: list[LabTimeline] = []
    for command in ("grade", "lab"):
        monkeypatch.setattr(f"paxos_tui.commands.{command}.require_terminal", lambda instead: None)
    monkeypatch.setattr(
        PaxosApp, "run_on_terminal", lambda app, mouse: shown.append(app.timeline) or 0
    )
    return shown


def test_the_skeleton_loads_and_is_stuck_and_replaces_no_file(tmp_path: Path) -> None:
    path = str(tmp_path / "mine.py")
    assert call("grade", "--new", path).returncode == 0
    again = call("grade", "--new", path)
    assert (again.returncode, "already exists" in again.stderr) == (2, True)
    done = call("grade", path)
    assert done.returncode == 1
    assert done.stdout.startswith("verdict  STUCK: L1 learns nothing in 10 timeouts")
    assert "is the cause, in on_timeout.\n  L1 sends nothing when it times out." in done.stdout
    assert "\n  L1 has no state before this step.\n" in done.stdout


def test_a_counterexample_begins_with_what_the_first_init_prints(tmp_path):
    edits = {
        "self.node = node": "self.node = node; print('disk:', saved)",
        "self.begin(None)": "self.begin(None); print('second' if node.rank == 2 else '')",
        "self.node.prepare(self.number)": "1 / 0",  # so no acceptor has a step
    }
    report = call("grade", str(write(tmp_path, edits))).stdout
    assert report.partition(" acceptors\n")[2].splitlines()[:4] == [
        "     The first __init__ of L2 prints:",
        "        | second",
        "     The first __init__ of A1, A2 and A3 prints:",
        "        | disk: None",
    ]


def test_a_counterexample_names_the_line_and_the_attributes_and_escapes_prints(
    tmp_path: Path,
) -> None:
    path = write(
        tmp_path, {**HALF, TIMEOUT_BODY: f"print('\\x1b[2J[b]hi')\n        {TIMEOUT_BODY}"}
    )
    done = call("grade", str(path))
    line = line_with(path, "node.accept(")
    assert (done.returncode, done.stderr) == (1, "")
    assert [" ".join(line.split()) for line in done.stdout.splitlines()[2:6]] == [
        f"1 L1 times out sends prepare (1, 1) line {line_with(path, 'node.prepare')}",
        "| ␛[2J[b]hi",
        f"2 A1 gets prepare (1, 1) sends promise (1, 1) line {line_with(path, 'node.promise')}",
        f"> 3 L1 gets promise (1, 1) from A1 sends accept (1, 1) X line {line}",
    ]
    assert "only 1 promise for (1, 1), but a majority of 3 acceptors is 2." in " ".join(
        done.stdout.split()
    )
    assert f"{path}:{line} self.node.accept(number, self.proposal)" in " ".join(done.stdout.split())
    assert "L1 before   majority=1, round=1, number=(1, 1), proposal=None" in done.stdout


def test_a_report_with_long_texts_fits_80_columns(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    edits = {
        "saved or 0": "saved or 10**9; self.notes = ['漢字' * 50, *range(40)]; print('word ' * 40)",
        TIMEOUT_BODY: f"print('word ' * 40)\n        {TIMEOUT_BODY}",
        "learn(self.proposal)": f"learn(None)  # {'long ' * 20}",
    }
    write(tmp_path, edits)
    lines = call("grade", "mine.py").stdout.splitlines()
    assert max(map(cell_len, lines)) <= 80
    assert "".join(lines).count("漢") == 50
    assert "sends accepted (1000000001, 1)" in "".join(lines)


@pytest.mark.slow
def test_a_pass_lists_the_rules_with_their_bounds_and_shows_a_doubt(tmp_path: Path) -> None:
    with loaded(tmp_path, SHARES_NUMBERS) as program:
        result = grade(program, stages=[Stage(2, NodeBounds("A1", 2))])
        result.searched += [Searched(stage, 123_456, False) for stage in STAGES]
        report = GradeReport(program, result, None)
        lines = list(report_lines(report))
        data = json.loads(json.dumps(report_data(report)))
    sends = f"times out  sends prepare (1, 0)  line {line_with(program.path, 'node.prepare')}"
    assert lines[:4] == [
        "verdict  PASSED: no fault was found, but the code breaks 1 rule",
        "doubt    These steps break the rule that proposers share no number:",
        f"  1  L1 {sends}",
        f"  2  L2 {sends}",
    ]
    assert "kept     an acceptor casts no new vote below a promise" in lines
    assert any(line.startswith("searched an acceptor: 2 numbers") for line in lines)
    assert max(map(len, lines)) <= 80
    (doubt,) = data["doubts"]
    assert (doubt["rule"], [step["node"] for step in doubt["steps"]]) == (
        Rule.OWN_NUMBERS,
        ["L1", "L2"],
    )
    assert data["rules_kept"] == [rule for rule in Rule if rule is not Rule.OWN_NUMBERS]


def test_a_counterexample_marks_the_breach_beside_its_cause(tmp_path: Path) -> None:
    with loaded(tmp_path, USUAL_BUGS["a vote is not saved"]) as program:
        counterexample = play(program, f"{L1_ASKS}, {L1_WINS}, crash A2, {L2_ASKS}, {L2_WINS}")
        report = GradeReport(
            program, Grade(counterexample=counterexample), narrate(program, counterexample)
        )
        lines = list(report_lines(report))
        data = report_data(report)
    assert [line[:3] for line in lines if line[0] in ">!"] == ["> 7", "!10"]
    assert "Step 10 is the first to break the rule that a promise hides no vote." in lines
    assert data["story"]["breach"] == {"step": 10, "rule": "a promise hides no vote"}


def test_the_headline_has_the_line_that_raises_and_not_that_of_the_cause(tmp_path: Path) -> None:
    with loaded(tmp_path, {"self.node.save(self.round)": "pass"}) as program:
        counterexample = play(
            program, f"{L1_ASKS}, {L1_WINS}, crash L1, L1, accepted A1 L1, accepted A2 L1"
        )
        data = report_data(
            GradeReport(
                program, Grade(counterexample=counterexample), narrate(program, counterexample)
            )
        )
    assert data["summary"].startswith(f"line {line_with(program.path, 'learn(')}: None is not")
    assert data["line"] == line_with(program.path, "node.prepare")


def test_a_long_row_of_timeouts_is_folded(tmp_path: Path) -> None:
    with loaded(tmp_path, {TIMEOUT_BODY: "self.round += 1 // (self.round < 9)"}) as program:
        counterexample = play(program, ",".join(["L1"] * 10))
        lines = list(
            report_lines(
                GradeReport(
                    program, Grade(counterexample=counterexample), narrate(program, counterexample)
                )
            )
        )
    assert lines[lines.index("     (steps 2 to 9 are timeouts too)") + 1].startswith(">10  L1")


def test_json_has_the_verdict_and_the_counterexample(tmp_path: Path) -> None:
    path = write(tmp_path, HALF)
    done = call("grade", str(path), "--json")
    data = json.loads(done.stdout)
    assert (done.returncode, data["verdict"]) == (1, "unsafe")
    assert data["line"] == line_with(path, "self.majority =")
    assert (data["story"]["step"], data["story"]["after"]["proposal"]) == (3, "'X'")
    missing = call("grade", str(tmp_path / "none.py"), "--json")
    assert (missing.returncode, json.loads(missing.stdout)["verdict"]) == (2, "invalid")


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("budgets", "code", "words"),
    [
        ((1e9, 1e9), 0, "PASSED: no fault was found kept"),
        ((5e3, 1e9), 0, "PASSED: no fault was found kept"),
        ((1e9, 1), 3, "INCOMPLETE: no fault was found, but the budget lasted for only 0 random"),
    ],
)
def test_without_a_fault_it_says_what_was_searched(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, budgets: tuple, code: int, words: str
) -> None:
    stages = (
        STAGES[0]._replace(budget=budgets[0]),
        Stage(3, runs=2, budget=budgets[1], progress=True),
    )
    monkeypatch.setattr("paxos_tui.grade_report.progress.grade", partial(grade, stages=stages))
    done = call("grade", str(write(tmp_path, {})))
    text = " ".join(done.stdout.split())
    assert done.returncode == code
    assert text.startswith(f"verdict {words}")
    assert ("3 acceptors, 1 number first" in text) == (budgets[0] < 1e9)
    assert ("2 random runs" in text) == (code == 0)
    assert "counter" not in text
    assert max(map(len, done.stdout.splitlines())) <= 80


@pytest.mark.slow
def test_lab_opens_at_the_marked_step_or_at_the_start(
    tmp_path: Path, opened: list[LabTimeline]
) -> None:
    path = str(write(tmp_path, HALF))
    assert call("grade", path, "--lab").returncode == 1
    assert call("lab", "--single", "--code", path).returncode == 0
    assert [(lab.rules.is_user_code, len(lab.moves)) for lab in opened] == [(True, 3), (True, 0)]
    assert "add --single" in call("lab", "--code", path).stderr


@pytest.mark.slow
def test_a_saved_branch_plays_only_with_code(tmp_path: Path) -> None:
    with loaded(tmp_path, HALF) as program:
        lab = Lab.single(rules_of(program))
        lab.do("claim L1", "deliver prepare L1->A1", "deliver promise A1->L1")
        lab.do("deliver accept L1->A1", "deliver accepted A1->L1")
        (saved,) = lab.save(tmp_path / "branch.toml")
    assert "mine.py" not in saved.read_text()
    assert "Switch to your code" in saved.read_text()
    refused = call("play", str(saved), "--headless")
    assert (refused.returncode, "--code FILE" in refused.stderr) == (2, True)
    done = call("play", str(saved), "--headless", "--code", str(program.path))
    assert (done.returncode, "your code in mine.py" in done.stdout) == (0, True)
    assert "C1#" not in done.stdout
    assert "L1 learned X, which is not chosen" in " ".join(done.stdout.split())


@pytest.mark.slow
async def test_the_screen_shows_the_lines_and_attributes_of_each_step(tmp_path: Path) -> None:
    with loaded(tmp_path, HALF) as program:
        counterexample = grade(program, stages=STAGES[:1]).counterexample
        assert counterexample is not None
        narration = narrate(program, counterexample)
        async with open_lab(counterexample_timeline(program, narration, "")) as console:
            main = console.app.main
            heading, blamed, *rest = lines_of(main.lab.code_summary)
            assert "L1 ran on_promise" in heading
            assert f"look at line {narration.focus.line}" in heading
            assert re.search(r"tab: \d+ more lines", heading)
            assert blamed.split()[0] == f"{narration.focus.line}>"
            assert "proposal='X'" in " ".join(rest)
            assert "YOUR CODE" in main._top.text
            assert main._top.text.endswith(" SAFE ")
            assert lines_of(main.picture.heads)[1].split()[:2] == ["up", "up"]
            assert " ".join(lines_of(main.lab.acceptors)[0].split()) == (
                "promised (1,1) - - what the acceptors have sent"
            )
            await console.keys("ctrl+r tab")
            listed = "\n".join(lines_of(main.side.code))
            assert "A1 ran on_accept" in listed
            assert "look at" not in listed
            assert "vote='X'" in listed


@pytest.mark.slow
async def test_enter_does_not_call_another_style_wrong(tmp_path: Path) -> None:
    with loaded(tmp_path, SKIPS_PHASE_ONE) as program:
        lab = Lab.single(rules_of(program))
        lab.do("claim L1", "run-on")
        async with open_lab(LabTimeline(lab)) as console:
            await console.keys("up")
            text = " ".join((await console.why("enter")).split())
    assert "is chosen. In a correct Paxos that is final." in text
    assert "Unlike in the built-in Paxos, L1 proposed" in text
    assert not any(words in text for words in ("WRONG", "right rules"))


@pytest.mark.slow
async def test_enter_does_not_call_an_invented_value_the_proposers_own(tmp_path: Path) -> None:
    with loaded(tmp_path, {"self.node.value": '"X"'}) as program:
        lab = Lab.single(rules_of(program))
        lab.do("claim L2", "deliver prepare L2->*", "deliver promise *->L2")
        async with open_lab(LabTimeline(lab)) as console:
            text = " ".join((await console.why("enter")).split())
    assert "They reported no vote, and L2 proposed 'X'." in text


@pytest.mark.slow
@pytest.mark.usefixtures("make_app")  # it ignores quitting, and keeps saved files in `tmp_path`
@pytest.mark.parametrize(
    "edits",
    [
        HALF,
        {"self.round, self.node.rank": "self.round - 1, 0"},
        {"value or self": "value[0] or self"},
    ],
    ids=["unsafe", "numbers without an owner", "raises"],
)
@pytest.mark.parametrize("bursts", one_in(2, [4, 30]))
async def test_the_console_survives_random_input(tmp_path: Path, edits: Edits, bursts: int) -> None:
    with loaded(tmp_path, edits) as program:
        lab = Lab.single(rules_of(program))
        lab.do("claim L1", "run-on")
        lab.do("claim L2")
        await use_at_random(new_console(timeline=LabTimeline(lab)), "code", bursts)
