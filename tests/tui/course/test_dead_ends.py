"""No student is left without a way on, and no warning appears while the task can be won."""

from __future__ import annotations

import contextlib
import random

import pytest

from paxos_engine.lab import Lab, LabError
from paxos_engine.lessons.possible_outcomes import MODELLED_RULES, PossibleOutcomes, Undecided
from paxos_engine.roles import events as ev
from paxos_tui.course.advice import MAX_MOVES_WITHOUT_PROGRESS, RESTART
from tests.tui.lessons import COURSE, at_task, attempt
from tests.work_budget import seeds

WARNING = "out of reach"
NAMES = [lesson.scenario.id for lesson in COURSE.lessons]
RANDOM_KEYS = [*"....>>>>lLT*", "down", "down", "right", "backspace"]


def said(session):
    return " ".join(paragraph.text for paragraph in session.paragraphs())


def press(session, key):
    """Do what a key does in a task, without a screen."""
    timeline = session.timeline
    choices = timeline.choices
    if key in ("down", "right"):
        (choices.move_line if key == "down" else choices.move_message)(1)
        return
    with contextlib.suppress(LabError):
        make_move(timeline.lab, key, choices.choice, choices.message)
    timeline.sync()


def make_move(lab, key, row, message):
    verb = {"l": "lose", "L": "lose", "*": "double"}.get(key, "deliver")
    if key == "T":
        lab.take_over()
    elif key == "backspace":
        lab.undo()
    elif message and key in ".l*":
        lab.do(message.move(verb))
    elif row and (message or verb == "deliver"):
        lab.do(row.move(verb))


def make_random_move(lab, rng):
    """Make any move, also with keys that the lesson has not taught."""
    key = rng.choice("......>>>>>>lLTT*KK")
    rows = lab.choices()
    row = rng.choice(rows[: rng.choice([1, 3, 20])]) if rows else None
    message = rng.choice(row.messages) if row and row.messages else None
    nodes = [*lab.config.leader_names, *lab.config.acceptor_names]
    down = [node for node in nodes if lab.status(node) != "up"]
    with contextlib.suppress(LabError):
        if down and rng.random() < 0.5:
            lab.do(f"recover {rng.choice(down)}")
        elif key == "K":
            lab.do(f"{rng.choice(['power-cut', 'power-cut', 'fail'])} {rng.choice(nodes)}")
        else:
            make_move(lab, key, row, message)


@pytest.mark.quick_one_in(39)
@pytest.mark.parametrize("keys", [["."], [">"], RANDOM_KEYS], ids=["dot", "row", "random"])
@pytest.mark.parametrize("name", NAMES)
def test_a_student_who_does_not_think_ends_solved_or_is_told_how_to_go_on(name, keys):
    session = at_task(name)
    rng = random.Random(name)
    for _ in range(6 * MAX_MOVES_WITHOUT_PROGRESS):
        press(session, rng.choice(keys))
        if session.is_solved or RESTART in said(session):
            break
    if session.is_solved:
        conclusion = f"{session.lesson.puzzle.success} {session.lesson.scenario.answer}"
        assert name == "two-phases" or "you" not in conclusion.lower(), "it credits the student"
        return
    is_lost = WARNING in said(session)
    session.give_hint()
    assert RESTART in said(session)
    assert "after Home" in said(session)
    assert (WARNING in said(session)) == is_lost
    session.restart()
    assert RESTART not in said(session)


@pytest.mark.quick_one_in(13)
@pytest.mark.parametrize("name", NAMES)
def test_the_solution_meets_no_warning_and_no_offer(name):
    session = at_task(name)
    for _, move in session.lesson.puzzle.solution:
        assert RESTART not in said(session)
        session.timeline.lab.do(move)
        session.timeline.sync()
    assert session.is_solved


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("name", "keys"),
    [
        ("majority", "."),
        ("highest", "> >"),
        ("vote-promises", "down . > >"),
        ("duplicate", ". ."),
        ("mystery", ". . ."),
    ],
)
def test_the_warning_comes_with_the_losing_move_and_lasts_until_that_is_undone(name, keys):
    session = at_task(name)
    for key in keys.split():
        assert WARNING not in said(session)
        press(session, key)
    lost_at = len(session.timeline.moves)
    for key in "T>>":
        press(session, key)
    while len(session.timeline.moves) >= lost_at:
        assert f"{WARNING} since move {lost_at}." in said(session)
        press(session, "backspace")
    assert WARNING not in said(session)


def test_a_failed_attempt_is_no_dead_end_while_another_can_succeed():
    lesson = COURSE.find("highest")
    lab = attempt("highest", "deliver promise *->L1; deliver accept L1->A1,A2")
    assert not lesson.is_out_of_reach(lab)
    lab.do("claim L2", "deliver prepare L2->*", "deliver promise A3->L2", "deliver promise *->L2")
    lab.do("deliver accept L2->*")
    assert not lesson.unmet(lab)


def test_a_restart_is_offered_after_many_moves_without_progress():
    session = at_task("replace")
    for _ in range(MAX_MOVES_WITHOUT_PROGRESS):
        assert RESTART not in said(session)
        press(session, "*")
    assert RESTART in said(session)
    assert WARNING not in said(session)


@pytest.mark.parametrize(
    "moves", ["wipe A1", "rules forget-votes", "slow-disks 1 s; deliver prepare *->*"]
)
def test_nothing_is_claimed_where_votes_or_promises_may_vanish(moves):
    with pytest.raises(Undecided):
        PossibleOutcomes(attempt("replace", moves))


@pytest.mark.slow
@seeds(1, many=20)
def test_nothing_happens_that_was_ruled_out(seeds):
    for seed in seeds:
        for rule in sorted(MODELLED_RULES):
            rng = random.Random(f"{rule} {seed}")
            lab = Lab.single(rule, acceptors=rng.choice([3, 3, 5]))
            bounds = []
            for _ in range(8):
                bounds.append((len(lab.entries), PossibleOutcomes(lab)))
                for _ in range(5):
                    make_random_move(lab, rng)
            for start, future in bounds:
                assert_within(future, lab.entries[start:], (rule, seed, start))
                assert bounds[-1][1].choosable <= future.choosable, (rule, seed, start)


def assert_within(future, entries, context):
    possible = {ev.Proposed: future.proposable, ev.Learned: future.learnable}
    for entry in entries:
        if type(entry.event) in possible:
            allowed = {(number.leader, value) for number, value in possible[type(entry.event)]}
            assert (entry.node, entry.event.value) in allowed, context


@pytest.mark.soak
@pytest.mark.parametrize("name", NAMES)
def test_no_random_moves_win_a_task_that_was_called_lost(name):
    lesson = COURSE.find(name)
    solution = [move for _, move in lesson.puzzle.solution]
    for seed in range(6):
        rng = random.Random(seed)
        lab = lesson.lab()
        lab.replay(solution[: rng.randrange(len(solution))])
        was_lost = False
        for _ in range(40):
            make_random_move(lab, rng)
            if not lesson.unmet(lab):
                assert not was_lost, lab.moves
                break
            was_lost = was_lost or lesson.is_out_of_reach(lab)
