"""What a lesson says: replies, pseudocode, harm, asides and goals, without a screen."""

from dataclasses import replace
from pathlib import Path

import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_engine.scenarios import WRONG_RULES
from paxos_engine.scenarios.model import Feature
from paxos_engine.scenarios.wrong_rules.pseudocode import PSEUDOCODE
from paxos_tui.course.pages import feedback, pseudocode
from paxos_tui.course.session import LessonSession, Stage
from tests.layers import ROOT
from tests.tui.command import call
from tests.tui.lessons import COURSE, EXAMPLE, at_task, attempt, latest_aside


def play(session: LessonSession, *moves: str) -> None:
    """Make the moves; by default those of the solution."""
    for move in moves or [move for _, move in session.lesson.puzzle.solution]:
        session.timeline.lab.do(move)
    session.timeline.sync()


def said(session: LessonSession) -> str:
    return " ".join(" ".join(paragraph.text for paragraph in session.paragraphs()).split())


def test_every_choice_of_the_course_has_its_own_reply() -> None:
    steps = [step for lesson in COURSE.lessons for step in lesson.scenario.steps]
    for prediction in (step.prediction for step in steps if step.prediction):
        assert len(set(prediction.replies)) == len(prediction.choices)
        for choice, reply in zip(prediction.choices, prediction.replies, strict=True):
            shown = {paragraph.text for paragraph in feedback(prediction, choice)}
            assert shown & set(prediction.replies) == {reply, prediction.replies[0]}


def test_every_wrong_rule_has_pseudocode_that_fits_80_columns() -> None:
    assert PSEUDOCODE.keys() == WRONG_RULES.keys()
    lesson = COURSE.find("adopt")
    for name in WRONG_RULES:
        other = replace(lesson, scenario=replace(lesson.scenario, wrong_rule=name))
        assert max(len(line.text) for line in pseudocode(other, "wrong", "right")) <= 74, name


def test_a_lecturers_lesson_without_the_optional_keys_shows_rule_and_harm() -> None:
    course = read_course(ROOT / "tests/released/0.2.0/lessons")
    session = at_task("adopt", course)
    code = PSEUDOCODE["own-value"]
    assert not session.hidden
    assert f"WRONG {code.wrong}" in said(session)
    assert code.right not in said(session)
    play(session)
    assert "The harm: " in said(session)
    session.proceed()
    session.proceed()
    assert "stops you at move 4 of 5" in said(session)
    assert f"RIGHT {code.right}" in said(session)


@pytest.mark.slow
def test_moves_after_the_goal_keep_the_success_and_are_not_replayed() -> None:
    session = at_task("adopt")
    play(session)
    assert "sold twice" in said(session)
    play(session, "deliver accepted *->*")
    assert (session.stage, session.can_move) == (Stage.SOLVED, True)
    assert "At move 5: The last seat is sold twice" in said(session)
    session.proceed()
    session.proceed()
    assert "move 4 of 5" in said(session)
    session.go_back()
    assert len(session.timeline.moves) == 6
    session.timeline.lab.rewind(4)
    session.timeline.sync()
    assert not session.is_solved


@pytest.mark.parametrize(
    ("name", "moves"),
    [
        ("overlap", ["deliver accept L2->*", "deliver accepted *->L2"]),
        ("stale-accept", ["deliver accept L1->*"]),
    ],
)
def test_a_dead_end_sends_the_student_back(name: str, moves: list[str]) -> None:
    session = at_task(name)
    play(session, *moves)
    assert "out of reach" in said(session)


@pytest.mark.slow
def test_the_replay_names_the_move_and_keeps_the_answer_of_a_later_lesson() -> None:
    session = at_task("adopt")
    play(session)
    session.proceed()
    session.proceed()
    assert "That move was: deliver promise" in said(session)
    assert "highest" not in said(session)
    session.proceed()
    assert "do no harm. X is chosen." in said(session)


def test_a_forbidden_event_after_the_goal_keeps_the_success() -> None:
    session = at_task("log")
    play(session)
    play(session, "run-on")
    assert session.is_solved


@pytest.mark.slow
def test_a_hidden_rule_is_named_only_after_the_solution() -> None:
    session = at_task("mystery")

    def names_it() -> list[bool]:
        exported = " ".join(text for _, text in session.timeline.transcript)
        listed = call("learn", "--list", "--json").stdout
        return ["most often" in said(session), "most-common" in exported, "most-common" in listed]

    assert not any(names_it())
    play(session)
    assert all(names_it())


@pytest.mark.slow
def test_the_course_ends_by_offering_the_grader() -> None:
    assert "harder puzzles" in COURSE.find("retry").puzzle.outlook
    session = at_task(COURSE.required[-1].scenario.id)
    play(session)
    while not session.is_finished:
        session.proceed()
    assert "paxos-tui grade --new mine.py" in said(session)
    assert "paxos-tui grade --new --log" in said(session)


def test_the_grader_is_first_offered_when_the_lessons_about_one_value_end() -> None:
    offer = next(it for it in COURSE.lessons if "paxos-tui grade --new" in it.puzzle.outlook)
    first_log = next(it for it in COURSE.lessons if not it.lab().is_single)
    assert COURSE.rest_of_chapter(offer)[0] is first_log


def test_a_feature_is_hidden_until_its_step() -> None:
    first = COURSE.find("1")
    fifth = COURSE.find("5")
    assert COURSE.hidden_at(first, 1) == set(Feature)
    assert COURSE.hidden_at(fifth, 2) - COURSE.hidden_at(fifth, 3) == {Feature.BRANCHES}
    last = COURSE.required[-1]
    assert COURSE.hidden_at(last, 0) == {Feature.NEW_DISKS}
    assert not COURSE.hidden_at(last, last.puzzle.after)


def test_a_violation_in_another_instance_does_not_meet_the_goal() -> None:
    lab = attempt(
        "no-op",
        "deliver accept L1->*; deliver accepted *->*; submit Z at L1; deliver accept L1->*; "
        "lose accepted *->*; submit W at L1; deliver accept L1->*; deliver accepted *->*; "
        "fail L1; claim L2; deliver prepare L2->*; deliver promise *->L2; deliver accept L2->*",
    )
    assert [*lab.checker.agreement.disputed] == [4]
    assert [check.text for check in COURSE.find("no-op").unmet(lab)] == [
        "the violation is in instance 2",
        "seen: L2 learned instance 2 value no-op",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "dead_end", "way_out"),
    [
        (
            "replace",
            "deliver prepare L2->*; deliver promise *->L2",
            "claim L2; deliver prepare L2->A2,A3; deliver promise *->L2",
        ),
        (
            "highest",
            "deliver promise *->L1",
            "claim L1; deliver prepare L1->*; deliver promise A3->L1; deliver promise *->L1",
        ),
    ],
)
def test_an_aside_is_withdrawn_once_it_is_untrue(name: str, dead_end: str, way_out: str) -> None:
    assert latest_aside(COURSE.find(name), attempt(name, dead_end)).setback
    assert not latest_aside(COURSE.find(name), attempt(name, f"{dead_end}; {way_out}"))


ADMITTED = "new-disk A1; wait; deliver rejoin A1->L1; deliver admit L1->A1"
TAKEOVER = "claim L2; deliver prepare L2->*; deliver promise *->L2"


@pytest.mark.parametrize(
    ("moves", "reason"),
    [
        ("wipe L1", "wiped another node"),
        ("new-disk A1; wipe A1", "wiped A1 again"),
        ("new-disk A1; wait; deliver accept L1->*; deliver accepted *->*", "will skip it"),
        (f"{ADMITTED}; deliver accept L1->*; {TAKEOVER}", "L2 has heard of X"),
        (f"{ADMITTED}; {TAKEOVER}; deliver accept L1->*", "get X chosen first"),
        (f"{ADMITTED}; {TAKEOVER}; submit Y at L2; deliver accept L2->*", "needs a second vote"),
    ],
)
def test_a_wrong_attempt_with_the_new_disk_gets_its_reason(moves: str, reason: str) -> None:
    assert reason in latest_aside(COURSE.find("new-disk"), attempt("new-disk", moves)).say


def test_the_node_state_follows_both_instances_of_a_task() -> None:
    session = at_task("retry")
    assert session.timeline.shown_instance == 2
    play(session, "claim L2", "deliver prepare L2->*", "deliver promise *->L2")
    play(session, "deliver request C1->L2", "deliver accept L2->* instance 3")
    assert session.timeline.shown_instance == 3


@pytest.mark.slow
def test_applying_before_the_repeated_request_arrives_is_only_a_setback() -> None:
    session = at_task("retry")
    play(session, "claim L2", "deliver prepare L2->*", "deliver promise *->L2")
    play(session, "deliver accept L2->*")
    assert "request must reach it before the votes" in said(session)
    assert "Home" not in said(session)
    play(session, "deliver accepted *->L2")
    assert "Home restarts" in said(session)
    play(session, "deliver request C1->L2", "deliver reply *->*")
    assert "Home restarts" in said(session)
    assert "out of reach" not in said(session)
    # An older copy of the request still waits for L1.
    play(session, "fail L2", "recover L1", "claim L1", "deliver prepare L1->*")
    play(session, "deliver promise *->*")
    play(session, "deliver request C1->L1", "deliver accept L1->*", "deliver accepted *->L1")
    assert session.is_solved


@pytest.mark.parametrize(
    ("old", "new", "complaint"),
    [
        ("replies = [", 'replies = ["One more.", ', "one for each of the 2 choices"),
        ("ask = ", 'introduces = ["mesage log"]\nask = ', "message log"),
        ("hints = ", 'rule = ["a"]\nhints = ', "brings its own pseudocode"),
        ("hints = ", 'rule = ["a", "b", "c", "d"]\nunder = "right"\nhints = ', "at most 3 lines"),
        ("hints = ", 'hide_rule = true\nunder = "right"\nhints = ', "under a wrong rule"),
        ("hints = ", 'hint_moves = ["1-3"]\nhints = ', "each of the 2 hints"),
        ("hints = ", 'hint_moves = ["1", "2-4"]\nhints = ', "from 1 to 3"),
        ("hints = ", 'hint_moves = ["1", "two"]\nhints = ', "not 'two'"),
        ("hints = ", 'hint_moves = ["1", "3"]\nhints = ', "has move 2"),
        ("goal = {", "goal = { in_instance = 1,", "needs violates"),
    ],
)
def test_a_mistake_in_an_optional_key_names_its_line(
    tmp_path: Path, old: str, new: str, complaint: str
) -> None:
    file = tmp_path / "a.toml"
    line = EXAMPLE.partition(old)[0].count("\n") + 1
    file.write_text(EXAMPLE.replace(old, new))
    code, output, _ = call("learn", str(file), "--check")
    assert code == 2
    assert f"{file}:{line}: " in output
    assert complaint in output
