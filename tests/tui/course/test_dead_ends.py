"""No student is left without a way on, and no warning appears while the task can be won."""

import random
import re

import pytest

from paxos_engine.lab import Lab
from paxos_engine.lab.narration import describe_move
from paxos_engine.lessons.dead_ends import describe_dead_end
from paxos_engine.lessons.possible_outcomes import MODELLED_RULES, PossibleOutcomes, Undecided
from paxos_engine.roles import events as ev
from paxos_tui.course.advice import MAX_MOVES_WITHOUT_PROGRESS, RESTART
from tests.tui.course.student import make_random_move, press, said
from tests.tui.lessons import COURSE, at_task, attempt
from tests.work_budget import seeds

WARNING = "out of reach"
NAMED_MOVE = re.compile(
    r"move (?P<number>\d+): .* Press Backspace (?:(?P<presses>\d+) times )?"
    r"to undo (?:that move|move (?P<first>\d+) too)"
)
NAMES = [lesson.scenario.id for lesson in COURSE.lessons]
RANDOM_KEYS = [*"....>>>>lLT*", "down", "down", "right", "backspace"]


def is_out_of_reach(lesson, lab):
    return bool(describe_dead_end(lesson.puzzle.goal, lab))


@pytest.mark.slow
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
    if is_lost:
        presses = int(NAMED_MOVE.search(said(session))["presses"] or 1)
        keys_back = "Backspace" if presses == 1 else f"Backspace {presses} times"
        is_whole_task = 1 < presses == len(session.timeline.lab.moves)
        assert re.search(f"after {'Home' if is_whole_task else keys_back}[:,]", said(session))
    assert (WARNING in said(session)) == is_lost
    session.restart()
    assert RESTART not in said(session)


@pytest.mark.slow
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
        assert f"{WARNING} since move {lost_at}: " in said(session)
        press(session, "backspace")
    assert WARNING not in said(session)


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("name", "keys", "move", "harm"),
    [
        ("majority", ".", "prepare 1.L1 from L1 to A1", "A1 promises 1.L1, which the task forbids"),
        ("duel", ">", "to A1, A2 and A3", "X is chosen, which the task forbids"),
        ("replace", "> > >", "to A1, A2 and A3", "X is chosen, but the task needs Y"),
        ("gap", ". .", "from L1 to A2", "X is chosen in #2, but the task needs no-op"),
        ("stale-accept", "down >", "to A1, A2 and A3", "X is chosen. Now only X can be chosen"),
        ("duplicate", "l", "from L1 to A1", "Now L1 cannot learn X"),
        ("figure-8", "T > .", "to L2", "L2 delivered promise from A1, which the task forbids"),
    ],
)
def test_the_warning_says_what_the_move_did(name, keys, move, harm):
    session = at_task(name)
    for key in keys.split():
        press(session, key)
    undo = {
        "replace": "3 times to undo move 1 too",
        "gap": "2 times to undo move 1 too",
        "figure-8": "2 times to undo move 2 too",
    }.get(name, "to undo that move")
    assert f"{move}. {harm}. Press Backspace {undo}." in said(session)


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
@seeds(1, many=12)
def test_backspace_as_often_as_advised_undoes_the_move_that_is_named(name, seeds):
    for seed in seeds:
        rng = random.Random(f"{name} {seed}")
        session = at_task(name)
        lab = session.timeline.lab
        for _ in range(6):
            for _ in range(rng.randint(1, 4)):  # a replay may make several moves at once
                make_random_move(lab, rng)
            session.timeline.sync()
        if session.is_solved:
            continue
        text = said(session)
        assert (WARNING in text) >= is_out_of_reach(session.lesson, lab), seed
        if found := NAMED_MOVE.search(text):
            *before, named = lab.moves[: int(found["number"])]
            assert describe_move(named).lower() in text.lower(), seed
            for _ in range(int(found["presses"] or 1)):
                press(session, "backspace")
            assert len(lab.moves) == int(found["first"] or found["number"]) - 1, seed
            assert WARNING not in said(session), seed
            assert "setback" not in said(session), seed
            lab.go_to(before)
            assert not is_out_of_reach(session.lesson, lab), seed
            lab.do(named)
            assert is_out_of_reach(session.lesson, lab) == (WARNING in text), seed
        else:
            assert WARNING not in text, seed


def test_a_setback_names_its_move_too():
    session = at_task("overlap")
    for key in "..":
        press(session, key)
    assert "The setback came with move 1: deliver accept" in said(session)
    assert "Press Backspace 2 times" in said(session)


def test_setbacks_in_a_row_are_undone_together():
    session = at_task("highest")
    for key in "..":
        press(session, key)
    assert "The first setback came with move 1: deliver promise" in said(session)
    assert "Press Backspace 2 times" in said(session)


def test_a_failed_attempt_is_no_dead_end_while_another_can_succeed():
    lesson = COURSE.find("highest")
    lab = attempt("highest", "deliver promise *->L1; deliver accept L1->A1,A2")
    assert not is_out_of_reach(lesson, lab)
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
            was_lost = was_lost or is_out_of_reach(lesson, lab)
