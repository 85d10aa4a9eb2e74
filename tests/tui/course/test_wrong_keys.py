"""No key spoils a task without a word, and no prompt suggests a move that may lose it."""

import re
import string
from pathlib import Path

import pytest

from paxos_engine.lab import LabError
from paxos_engine.lessons.catalog import read_course
from paxos_tui.console.settings import Settings
from paxos_tui.course.wrong_keys import is_needless
from tests.tui.driving import painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import COURSE, EXAMPLE, SOLUTIONS, at_task

WAY_OUT = re.compile(r"Backspace takes it back|Home restarts the task")


def words(console) -> str:
    return " ".join(painted(console).replace("┃", " ").split())


async def test_a_letter_without_its_shift_does_nothing_and_says_so(tmp_path: Path) -> None:
    settings = Settings(tmp_path / "settings.toml")
    async with open_lab(at_task("disk").timeline, settings=settings) as console:
        await console.keys("down")
        before = (console.app.theme, console.choices())
        for key in "thvkd":
            await console.keys(key)
            assert f"for {key.upper()}, hold Shift" in console.status()
            assert (console.lab.moves, console.app.theme, console.choices()) == ((), *before)
    assert not settings.path.exists()


async def test_during_a_split_h_is_offered_and_heals() -> None:
    async with open_lab(at_task("disk").timeline) as console:
        await console.keys("x")
        assert "h heal" in painted(console).splitlines()[-1]
        await console.keys("h")
        assert console.lab.moves[-1] == "heal"
        assert "h heal" not in painted(console).splitlines()[-1]


@pytest.mark.slow
async def test_these_letters_are_text_in_a_prompt_and_keys_in_the_lab() -> None:
    async with open_lab(at_task("log").timeline) as console:
        await console.keys("s")
        await console.type("thvkd")
        assert "thvkd" in console.lab.moves[-1]
    async with open_lab() as console:
        await console.keys("v")
        assert console.lab.moves == ("pause L1",)


def own_lesson(folder: Path, old: str, new: str):
    assert old in EXAMPLE
    (folder / "a.toml").write_text(EXAMPLE.replace(old, new))
    return at_task("count", read_course(folder))


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("old", "new", "needed"),
    [
        ("solution = [", 'solution = ["pause A3", ', "v"),
        ("solution = [", 'solution = ["slow-disks 0.5 s", ', "d"),
        ("solution = [", 'solution = ["partition L2 | L1,A1,A2,A3", "heal", ', "h"),
        ("One vote is enough.", "Press t for a light theme.", "t"),
        ("One vote is enough.", "As in part (d), press the * key.", ""),
    ],
)
def test_a_lecturers_lesson_keeps_the_letters_that_it_needs(tmp_path, old, new, needed) -> None:
    assert own_lesson(tmp_path, old, new).ignored_keys == set("thvkd") - {needed}


@pytest.mark.slow
async def test_a_lecturers_lesson_is_solved_with_a_pause(tmp_path: Path) -> None:
    session = own_lesson(tmp_path, "solution = [", 'solution = ["pause L2", ')
    async with open_lab(session.timeline) as console:
        await console.keys("n v")
        assert (console.lab.moves, WAY_OUT.search(words(console))) == (("pause L2",), None)
        await console.keys(". L * >")
        assert session.is_solved


@pytest.mark.slow
async def test_a_needless_move_is_named_until_it_is_taken_back() -> None:
    async with open_lab(at_task("majority").timeline) as console:
        await console.keys("2")
        assert "The task does not need that move. Backspace takes it back." in words(console)
        await console.keys("l")
        assert "The task does not need move 1. Home restarts the task." in words(console)
        await console.keys("backspace backspace")
        assert not WAY_OUT.search(words(console))


@pytest.mark.parametrize(
    ("name", "move", "expected"),
    [
        ("disk", "power-cut A3", False),
        ("disk", "power-cut L1", True),
        ("disk", "restart A2", False),
        ("flexible", "recover L1", True),
        ("gap", "fail L2", True),
        ("gap", "wait", False),
        ("gap", "run-on", True),
        ("same-number", "claim L1", False),
        ("commands", "claim L2", True),
    ],
)
def test_another_good_solution_is_not_called_needless(name: str, move: str, expected: bool) -> None:
    assert is_needless(COURSE.find(name), move) == expected


@pytest.mark.slow
async def test_no_prompt_suggests_a_takeover_that_the_task_forbids() -> None:
    async with open_lab(at_task("commands").timeline) as console:
        await console.keys("L")
        assert console.choices()[-1] == "No message is in flight."
        await console.keys("K p")
        assert console.status().strip() == "There is no primary."
    async with open_lab(at_task("overlap").timeline) as console:
        await console.keys("s")
        assert console.status().strip() == "Here each leader has its own value."


OTHER_KEYS = [
    *(key for key in string.ascii_letters + string.digits + string.punctuation if key not in "qJV"),
    *("space", "enter", "tab", "backspace", "home", "end", "pageup", "pagedown", "delete"),
]
"""All keys but those that say on the whole screen what they do: quit, skip and solve."""

PLAYS_THE_NETWORK = ".>lL*"


def is_still_solved_by_its_solution(session) -> bool:
    lab = session.timeline.lab.fork()
    try:
        for _, move in session.lesson.puzzle.solution:
            lab.do(move)
    except LabError:
        return False
    return not session.lesson.unmet(lab)


@pytest.mark.soak
@pytest.mark.timeout(900)
@pytest.mark.parametrize("name", SOLUTIONS)
async def test_no_key_spoils_a_task_without_a_word(name: str) -> None:
    session = at_task(name)
    own_keys = {*PLAYS_THE_NETWORK, *SOLUTIONS[name][0].split()}
    own_moves = {move for _, move in session.lesson.puzzle.solution}
    async with open_lab(session.timeline) as console:
        main = console.app.main
        for key in OTHER_KEYS:
            await console.keys(key)
            assert not re.search(r"(?i)(press|or) [Tsbg] ", console.status()), key
            if console.app.screen is not main or console.app.timeline is not session.timeline:
                if not session.can_move:  # back to the introduction
                    await console.keys("enter")
                else:
                    await console.keys("escape")
            assert console.app.timeline is session.timeline, key
            is_stray = key not in own_keys and not own_moves.issuperset(session.timeline.moves)
            if is_stray and not session.is_solved:
                is_told = WAY_OUT.search(words(console))
                assert is_told or is_still_solved_by_its_solution(session), (key, painted(console))
            if key in "/cz":  # they filter, clear or enlarge the log
                await console.keys("escape")
            while main.is_explaining or not main.is_ladder_active:
                await console.keys("escape")
            await console.keys("end " + "backspace " * len(session.timeline.moves))
            main.select_node(session.lesson.puzzle.select or "L1")
