"""Only what somebody has asked for may be chosen, and no file passes without consensus."""

from pathlib import Path

import pytest

from benchmarks.grading.log_variants import log_variant
from benchmarks.grading.paxos_variants import USUAL_BUGS, variant
from paxos_engine.checks.explain import explain
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.lab import play_counterexample, rules_of
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import STAGES, Stage, grade
from paxos_engine.lab import Lab
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.progress import grade_with_progress
from paxos_tui.marking.level_search import marks
from tests.grader.lazy_files import INVENTIONS, ONLY_STUCK, OWN, SHORTCUTS
from tests.grader.scripts import L2_ASKS, L2_WINS, play

pytestmark = pytest.mark.usefixtures("forked_children")

LONG = {
    "X for L3 only",
    "log: X fills a gap",
    "L3 does not work",
    "the first vote stays",
    "log: the first command stays",
    "first come, and no numbers",
}
"""These files fail only in a late stage."""


def cases(names, long=LONG):
    return [pytest.param(name, marks=[pytest.mark.soak] if name in long else []) for name in names]


def write(folder: Path, source: str) -> Path:
    path = folder / "mine.py"
    path.write_text(source)
    return path


@pytest.mark.slow
@pytest.mark.parametrize("name", cases(INVENTIONS))
def test_an_invented_value_is_unsafe_and_its_line_is_named(tmp_path, name):
    with Program(write(tmp_path, INVENTIONS[name].source)) as program:
        report = grade_with_progress(program)
        data = report_data(report)
        assert data["verdict"] == "unsafe"
        assert "that nobody has asked for is chosen" in report.summary
        assert INVENTIONS[name].line in report.place.code
        assert data["story"]["breach"]["step"] == data["story"]["step"]
        assert data["story"]["lesson"] == ("adopt" if "acceptors" in name else "replace")
        if report.opens_in_lab:
            counterexample = report.grade.counterexample
            lab = play_counterexample(program, counterexample, counterexample.moves)
            assert [lab.moves_before(seq) for seq in lab.checker.found_at] == [
                len(counterexample.moves)
            ]
            assert lab.violations[0].text.endswith("is chosen, but nobody has asked for it")
            assert "client" not in " ".join(explain(lab.violations[0], [], has_clients=False))


@pytest.mark.parametrize(
    "name", cases(INVENTIONS, {*INVENTIONS} - {"always X", "log: a fixed list"})
)
def test_an_invented_value_misses_the_first_level_in_which_it_shows(tmp_path, name):
    *_, mark = marks(write(tmp_path, INVENTIONS[name].source))
    assert (mark.verdict, mark.level, mark.is_final) == ("unsafe", INVENTIONS[name].level, True)


def test_a_value_is_asked_for_once_its_proposer_has_begun(tmp_path):
    with Program(write(tmp_path, variant({OWN: '"X"'}))) as program:
        assert grade(program, stages=STAGES[:1]).counterexample.fault.breaks_validity
        assert play(program, f"L1, {L2_ASKS}, {L2_WINS}") is None
        lab = Lab.single(rules_of(program))
        lab.do("claim L1", "lose prepare L1->*", "claim L2", "run-on")
        assert (lab.chosen(), lab.violations) == ({1: "X"}, [])


def test_the_search_of_a_leader_alone_notices_a_command_that_it_never_got(tmp_path):
    source = log_variant({"free_slot, command": 'free_slot, "V"'})
    with Program(write(tmp_path, source)) as program:
        result = grade(program, stages=[Stage(2, NodeBounds("L2", 1), slot=1)])
    assert (result.verdict, list(result.doubts)) == ("unsafe", [Rule.REQUESTED_VALUE])


@pytest.mark.quick_one_in(25)
@pytest.mark.parametrize("name", cases(SHORTCUTS))
def test_no_shortcut_passes(tmp_path, name):
    source, verdict = SHORTCUTS[name]
    with Program(write(tmp_path, source)) as program:
        report = grade_with_progress(program)
    assert report.grade.verdict == verdict
    assert report.narration.focus.kind != "unknown"


def mark_of(folder: Path, source: str):
    *_, mark = marks(write(folder, source))
    assert mark.is_final
    return mark


@pytest.fixture(scope="module")
def lowest_honest_level(tmp_path_factory):
    source = variant(USUAL_BUGS["it proposes its own value"])
    return mark_of(tmp_path_factory.mktemp("honest"), source).level


@pytest.mark.slow
@pytest.mark.parametrize("name", cases(SHORTCUTS))
def test_no_shortcut_earns_more_than_a_paxos_with_one_bug(tmp_path, name, lowest_honest_level):
    assert mark_of(tmp_path, SHORTCUTS[name][0]).level <= lowest_honest_level


@pytest.mark.slow
def test_a_mark_says_why_safety_does_not_count(tmp_path):
    mark = mark_of(tmp_path, SHORTCUTS["first come, and no phase 1"][0])
    assert (mark.verdict, mark.level) == ("stuck", 2)
    assert mark.level_cause == (
        "Its safety does not count, since after L1 has decided on a perfect network,"
        " L2 learns nothing."
    )
    assert mark.is_vacuous


@pytest.mark.soak
@pytest.mark.parametrize("name", ONLY_STUCK)
def test_a_whole_paxos_that_favours_a_node_keeps_its_levels_of_safety(tmp_path, name):
    mark = mark_of(tmp_path, ONLY_STUCK[name])
    assert (mark.verdict, mark.level) == ("stuck", 5)


@pytest.mark.slow
def test_a_fixed_slot_for_each_command_does_not_even_decide(tmp_path):
    source, _ = SHORTCUTS["log: a slot for each name"]
    *_, mark = marks(write(tmp_path, source))
    assert (mark.level, mark.cause) == (1, "L2 skips phase 1, and proposes nothing for slot 1.")
