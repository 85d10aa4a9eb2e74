"""Whoever does what a hint says, whenever it is shown, gets nearer to the goal."""

import contextlib
import random
import re

import pytest

from paxos_engine.lab import LabError
from paxos_engine.lessons.catalog import read_course
from tests.tui.course.student import make_random_move, press, said
from tests.tui.lessons import COURSE, EXAMPLE, PAGE, at_task
from tests.work_budget import seeds


def phase_one(leader, to="*"):
    return f"deliver prepare {leader}->{to}; deliver promise *->*"


def both_phases(leader, to="*"):
    return f"{phase_one(leader, to)}; deliver accept {leader}->{to}"


VOTES = "deliver accepted *->*"
ANSWER = f"deliver accept *->*; {VOTES}; deliver reply *->*"

READINGS = {
    "two-phases": ["", ""],
    "majority": [
        "",
        f"lose prepare L1->A1; {phase_one('L1')}; lose accept L1->A1; deliver accept L1->*",
    ],
    "overlap": [
        "",
        "deliver accept L1->A1; deliver accept L2->A3",
        "deliver accepted A1->L1; deliver accepted A3->L2",
    ],
    "adopt": ["", "deliver accept *->* value X; claim L2", both_phases("L2")],
    "replace": ["", f"lose prepare L2->A1; {both_phases('L2')}"],
    "highest": ["", "deliver promise A3->L1; deliver promise *->*; deliver accept L1->*"],
    "stale-accept": ["", f"{both_phases('L2')}; deliver accept *->* value X"],
    "vote-promises": [
        "deliver accept L2->*; deliver accept *->A3 value X",
        "claim L1",
        f"lose prepare L1->A2; {both_phases('L1')}",
    ],
    "disk": ["", "power-cut A2; r", "deliver accept L1->*; deliver accept L2->*"],
    "duplicate": ["", "deliver accept L1->A1; double accepted A1->*; deliver accepted A1->*"],
    "restart": [
        "",
        f"power-cut L2; r; claim L2; {phase_one('L2')}",
        f"deliver accept *->* value Y; {VOTES}",
    ],
    "duel": [
        "",
        f"claim L2; {phase_one('L2')}; deliver accept L1->*",
        "claim L1; deliver prepare L1->*; deliver accept L2->*",
    ],
    "commands": ["lose accept L1->*; wait", ANSWER, f"s; {ANSWER}"],
    "log": ["s", "deliver accept *->* instance 3; deliver accepted *->* instance 3"],
    "gap": ["lose accept L1->* value X", f"p; T; {both_phases('L2')}"],
    "no-op": [
        "",
        "deliver accept *->* value X; deliver accepted *->L1; lose accepted *->L2",
        f"p; T; {both_phases('L2')}; {VOTES}",
    ],
    "retry": [
        "",
        "",
        f"T; {phase_one('L2')}; deliver request *->L2; deliver accept L2->*; {VOTES}",
    ],
    "same-number": ["", "", f"claim L2; lose prepare L2->A2; {both_phases('L2')}"],
    "be-the-leader": [
        "",
        f"claim L1; lose prepare L1->A1,A4; {phase_one('L1')}",
        f"lose accept L1->*; claim L2; {both_phases('L2')}",
    ],
    "mystery": [
        "",
        "",
        f"deliver accept *->A4,A5 value X; claim L2; {both_phases('L2', 'A1,A2,A3')}",
        f"claim L1; {phase_one('L1', 'A3,A4,A5')}; deliver accept L1->*",
    ],
    "new-disk": [
        "D; wait; deliver rejoin *->*; deliver admit *->*",
        "deliver accept L1->A2",
        f"T; {phase_one('L2', 'A1,A3')}",
        "s; deliver accept L2->A1,A3",
    ],
    "raft": ["", f"T; lose prepare L2->A1; {both_phases('L2')}; {VOTES}"],
    "figure-8": ["claim L2", f"lose prepare L2->A1,A2; {phase_one('L2')}"],
    "holes": [
        "lose accept L1->* instance 2; deliver accept *->* instance 3",
        f"p; T; {both_phases('L2')}",
    ],
    "flexible": [f"T; lose prepare L2->A1,A2; {phase_one('L2')}", f"wait; {phase_one('*')}"],
}
"""What each hint tells a reader to do, going by its words. A single letter is a key."""

TITLE = re.compile(r"Hint (?P<number>\d) of \d(?:, (?P<condition>[^:]+))?:")


def obey(session, orders):
    """Carry out those of the orders that are possible."""
    lab = session.timeline.lab
    nodes = [*lab.config.leader_names, *lab.config.acceptor_names]
    for order in filter(None, orders.split("; ")):
        if session.is_solved:
            return
        down = [node for node in nodes if lab.status(node) != "up"]
        with contextlib.suppress(LabError):
            if order == "T":
                lab.take_over()
            elif order == "s":
                lab.submit("Y")
            elif order == "r":
                lab.do(*(f"recover {node}" for node in down))
            elif order == "p":
                lab.do("recover L1" if lab.status("L1") == "failed" else f"fail {lab.primary}")
            elif order == "D":
                lab.do("new-disk A1" if lab.needs_disk("A1") else "wipe A1")
            else:
                lab.do(order)
        session.timeline.sync()


def as_order(sentence):
    """Return the lab's move for a sentence such as "deliver accept #2 from L2 to A1 and A3"."""
    words = sentence.replace(" and ", ",").replace(", ", ",")
    messages = r"(\w+) (\w+)(?: #(\d))?(?: ([XY]))?(?: from (\S+))?(?: to (\S+))?"
    if found := re.fullmatch(messages, words):
        verb, kind, instance, value, senders, receivers = found.groups()
        order = f"{verb.replace('duplicate', 'double')} {kind} {senders or '*'}->{receivers or '*'}"
        return order + f" instance {instance}" * bool(instance) + f" value {value}" * bool(value)
    verbs = {"let": "claim", "make": "fail", "bring": "recover", "cut": "power-cut"}
    if (verb := words.split()[0]) in verbs:
        return f"{verbs[verb]} {re.search(r'[AL][0-9]', words)[0]}"
    return "wait" if verb == "wait" else words


def follow_hint(session):
    """Do what the hint on the screen says, including what it says has to come first."""
    text = said(session)
    if (title := TITLE.search(text)) is None:
        return
    condition = title["condition"] or ""
    if condition == "next step":
        obey(session, as_order(re.search(r"next step: (.*?)\.( |$)", text)[1]))
    elif "Home" in condition:
        session.restart()
    elif undo := re.search(r"Backspace(?: (\d+) times)?", condition):
        for _ in range(int(undo[1] or 1)):
            press(session, "backspace")
    elif not condition:
        obey(session, READINGS[session.lesson.scenario.id][int(title["number"]) - 1])


def has_solution(session):
    """Return whether some tail of the solution still meets the goal."""
    solution = [move for _, move in session.lesson.puzzle.solution]
    for first in range(len(solution)):
        lab = session.timeline.lab.fork()
        for move in solution[first:]:
            lab.replay([move])
            if not session.lesson.unmet(lab):
                return True
    return False


def wander(session, rng):
    """Make some moves of the solution, but not all, with random ones in between."""
    lab = session.timeline.lab
    solution = [move for _, move in session.lesson.puzzle.solution]
    for move in solution[: rng.randrange(len(solution))]:
        while rng.random() < 0.2:
            make_random_move(lab, rng)
        if rng.random() < 0.85:
            lab.replay([move])
    for _ in range(rng.choice([0, 0, 1, 2, 5])):
        make_random_move(lab, rng)
    session.timeline.sync()


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in READINGS if any(READINGS[name])])
@seeds(1, many=20)
def test_from_any_position_the_hints_lead_to_the_goal_and_never_into_a_dead_end(name, seeds):
    for seed in seeds:
        rng = random.Random(f"{name} {seed}")
        session = at_task(name)
        lab = session.timeline.lab
        wander(session, rng)
        start = lab.moves
        puzzle = session.lesson.puzzle
        for _ in range(rng.randint(1, len(puzzle.hints) + 1)):  # some students read ahead
            session.give_hint()
        for _ in range(2 * (len(puzzle.hints) + len(puzzle.solution))):
            if session.is_solved:
                break
            text = said(session)
            was_lost = "out of reach" in text
            moves = lab.moves
            follow_hint(session)
            assert was_lost or "out of reach" not in said(session), (seed, moves, text)
            # A hint that could be followed at once must not leave a position without a solution.
            if ", after" not in text and lab.moves != moves:
                assert session.is_solved or has_solution(session), (seed, moves, text)
            if lab.moves == moves:
                session.give_hint()
        assert session.is_solved, (seed, start, lab.moves)


@pytest.mark.quick_one_in(13)
@pytest.mark.parametrize("name", [name for name in READINGS if any(READINGS[name])])
@seeds(3, many=20)
def test_after_going_back_one_h_gives_a_hint_that_applies_at_once(name, seeds):
    for seed in seeds:
        rng = random.Random(f"{name} {seed}")
        session = at_task(name)
        puzzle = session.lesson.puzzle
        moves = [move for _, move in puzzle.solution][: rng.randrange(1, len(puzzle.solution))]
        for _ in range(len(puzzle.hints) + rng.randint(0, 1)):
            session.give_hint()
        obey(session, "; ".join(moves))
        if rng.random() < 0.5:
            session.restart()
        else:
            for _ in range(rng.randint(1, len(moves))):
                press(session, "backspace")
        assert "no more hints" not in said(session), seed
        session.give_hint()
        title = TITLE.search(said(session))
        assert title, (seed, said(session))
        assert title["condition"] in (None, "next step"), (seed, said(session))
        assert READINGS[name][int(title["number"]) - 1]


def test_a_late_slip_costs_one_backspace_and_not_the_whole_task():
    session = at_task("no-op")
    for key in ">.l.l.l":
        press(session, key)
    obey(session, f"p; T; {phase_one('L2')}")
    session.give_hint()
    session.give_hint()
    press(session, "L")
    assert len(session.timeline.lab.moves) == 12
    assert "Hint 3 of 3, after Backspace, next step: deliver accept from L2." in said(session)
    assert "Home" not in said(session)
    for _ in range(3):
        follow_hint(session)
    assert session.is_solved


def test_h_brings_back_a_hint_that_an_aside_has_covered():
    session = at_task("raft")
    session.give_hint()
    session.give_hint()
    obey(session, "T; lose prepare L2->A1; deliver prepare L2->*")
    assert "Hint" not in said(session)
    session.give_hint()
    assert "Hint 2 of 2, next step: deliver promise" in said(session)


def go_back_as_advised(session):
    """Press Backspace as often as the screen says; return whether it says so."""
    advice = re.search(r"Press Backspace (?:(\d+) times )?to undo", said(session))
    if advice is None:
        return False
    for _ in range(int(advice[1] or 1)):
        press(session, "backspace")
    return True


@pytest.mark.slow
@pytest.mark.parametrize("name", READINGS)
@seeds(3, many=20)
def test_going_back_as_advised_ends_the_warning_and_the_hints_then_solve_the_task(name, seeds):
    for seed in seeds:
        rng = random.Random(f"{name} {seed}")
        session = at_task(name)
        lab = session.timeline.lab
        wander(session, rng)
        for _ in range(rng.randint(3, 9)):
            press(session, rng.choice("...>>>>lLT"))
        play = (seed, lab.moves)
        if session.is_solved or not go_back_as_advised(session):
            continue
        assert not re.search("Backspace|Home", said(session)), play
        for _ in range(40):
            if session.is_solved:
                break
            session.give_hint()
            assert not re.search("Press Backspace|after (Home|Backspace)", said(session)), play
            follow_hint(session)
        assert session.is_solved, play


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("name", "keys", "advice"),
    [
        ("overlap", "...", "Press Backspace 3 times to undo move 1 too."),
        ("no-op", "LpT>>", "You left the path of the hints with move 1: lose accept"),
        ("commands", ">>>", "all three first. You left the path of the hints with move 1: deliver"),
        ("commands", "l>>>", "A2 was not lost. The task is to lose all three first. You left"),
        ("commands", ">>>s>>>", "no accept was lost. You left the path of the hints"),
    ],
)
def test_the_advice_names_the_first_mistake(name, keys, advice):
    session = at_task(name)
    for key in keys:
        if key in "ps":
            obey(session, key)
        else:
            press(session, key)
    assert advice in said(session)


def test_each_hint_that_gives_orders_names_its_moves():
    for lesson in COURSE.lessons:
        gives_orders = list(map(bool, READINGS[lesson.scenario.id]))
        assert list(map(bool, lesson.puzzle.hint_moves)) == gives_orders, lesson.label


@pytest.mark.slow
def test_a_hint_that_is_done_is_skipped_and_one_that_is_begun_names_the_next_move():
    session = at_task("gap")
    obey(session, f"p; T; {phase_one('L2')}")
    session.give_hint()
    assert said(session).endswith("Hint 2 of 2, next step: deliver accept from L2.")


def test_a_hint_leaves_the_screen_once_it_has_been_followed():
    session = at_task("gap")
    session.give_hint()
    assert "Hint 1 of 2: No promise may report X. Lose" in said(session)
    press(session, "L")
    assert said(session).endswith("Hint 1 of 2 is behind you. H gives the next one.")
    press(session, "backspace")
    assert "Hint 1 of 2: " in said(session)


def test_a_hint_that_is_read_ahead_says_what_comes_first():
    session = at_task("disk")
    for _ in range(3):
        session.give_hint()
    assert "Hint 3 of 3, after hint 2: " in said(session)
    obey(session, "deliver accept L2->*")
    session.give_hint()
    assert "Hint 2 of 3, after Backspace: " in said(session)


def test_the_hints_in_the_manual_fit_its_example(tmp_path):
    session = own_task(tmp_path, hints=PAGE.split("```toml\n")[2].split("```")[0])
    press(session, ".")
    session.give_hint()
    session.give_hint()
    assert "Hint 3 of 3: Duplicate" in said(session)


def test_hints_that_do_not_name_their_moves_are_for_the_start_of_the_task(tmp_path):
    session = own_task(tmp_path)
    session.give_hint()
    assert "Hint 1 of 2: " in said(session)
    press(session, ".")
    assert "Hint 1 of 2, from the start of the task: " in said(session)


def own_task(tmp_path, hints=""):
    """Return a session at the task of the manual's example, perhaps with other hints."""
    text = re.sub(r"hints = .*\n", hints, EXAMPLE) if hints else EXAMPLE
    (tmp_path / "a.toml").write_text(text)
    return at_task("count", read_course(tmp_path))


def test_going_back_keeps_a_hint_without_moves_and_h_goes_on_to_the_solution(tmp_path):
    session = own_task(tmp_path)
    for expected in ("Hint 1 of 2: ", "Hint 2 of 2: "):
        session.give_hint()
        press(session, ".")
        press(session, "backspace")
        assert expected in said(session)
    session.give_hint()
    assert "Press V to watch the solution" in said(session)


def test_a_hint_for_after_home_is_still_there_after_home(tmp_path):
    session = own_task(tmp_path)
    session.give_hint()
    obey(session, "deliver accept L1->*")
    session.give_hint()
    assert "Hint 2 of 2, after Home: " in said(session)
    session.restart()
    assert "Hint 2 of 2: " in said(session)


def test_a_hint_without_moves_stays_while_an_earlier_one_with_moves_comes_back(tmp_path):
    session = own_task(tmp_path, 'hints = ["Deliver.", "Think."]\nhint_moves = ["1", "none"]\n')
    press(session, ".")
    session.give_hint()
    press(session, "backspace")
    assert "Hint 2 of 2: Think." in said(session)
    session.give_hint()
    assert "Hint 1 of 2: Deliver." in said(session)


def test_the_asides_of_the_first_lesson_do_not_hold_its_hints_back():
    session = at_task("two-phases")
    for expected in ("Hint 1 of 2", "Hint 2 of 2", "no more hints"):
        session.give_hint()
        assert expected in said(session)
        press(session, ".")
