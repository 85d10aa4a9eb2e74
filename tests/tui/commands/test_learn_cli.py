"""`paxos-tui learn` without a screen: listing, checking, and the progress file."""

import json
import random
from pathlib import Path

import pytest

from paxos_engine.lessons.catalog import BUILT_IN, read_course
from paxos_engine.scenarios import ScenarioError
from paxos_tui.course.progress import CourseProgress
from tests.tui.command import call
from tests.tui.lessons import COURSE, EXAMPLE


@pytest.mark.slow
def test_the_built_in_course_passes_its_check() -> None:
    code, output, _ = call("learn", "--check")
    assert (code, output.splitlines()[-1]) == (0, "25 of 25 lessons passed")


@pytest.mark.slow
def test_no_built_in_lesson_is_solved_by_letting_it_run() -> None:
    for lesson in COURSE.lessons:
        lab = lesson.lab()
        lab.do("run-on")
        assert lesson.unmet(lab), lesson.scenario.id


def test_a_folder_is_read_in_natural_order_however_its_files_were_saved(tmp_path: Path) -> None:
    (tmp_path / "10.TOML").write_text(EXAMPLE, encoding="utf-8-sig", newline="\r\n")
    (tmp_path / "2.toml").write_text(EXAMPLE.replace('"count"', '"first"'))
    (tmp_path / "._2.toml").write_bytes(b"\0\xff")
    rows = json.loads(call("learn", str(tmp_path), "--list", "--json").stdout)
    assert [(row["number"], row["id"]) for row in rows] == [(1, "first"), (2, "count")]
    assert call("learn", str(tmp_path), "--check")[0] == 0
    (tmp_path / "3.toml").write_text(EXAMPLE)
    assert "has the same id" in call("learn", str(tmp_path), "--check").stdout


def test_a_puzzle_can_be_added_to_an_ordinary_scenario(tmp_path: Path) -> None:
    scenario = (BUILT_IN.parents[1] / "scenarios" / "canon" / "S04.toml").read_text()
    puzzle = 'after = 1\ntask = "Go."\ngoal = { answered = ["X"] }\nsolution = "run-on"'
    (tmp_path / "a.toml").write_text(f"{scenario}\n[puzzle]\n{puzzle}")
    assert call("learn", str(tmp_path / "a.toml"), "--check")[0] == 0


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("old", "new", "code", "complaint"),
    [
        ('see = ["L1 learned value X"], ', "", 1, "met before the first move"),
        ("learned value X", "learned value Y", 1, "the solution does not meet it"),
        ("deliver accepted A1->L1", "deliver accept L1->A1", 1, "is impossible"),
        ("double accepted A1", "double accepted A7", 2, "there is no node 'A7'"),
        ('["No", "Yes"]', '["No"]', 2, "2 to 9 different answers"),
        ("hints =", "hint =", 2, "no such key"),
        ("goal = {", 'goal = "X wins" # {', 2, "write a table [puzzle.goal]"),
        ("claim L1", "propose L1", 2, "write claim L1"),
        ("[[step]]\nask", "[step]\nask", 2, "begin every step with [[step]]"),
        ("hints = ", "hints =\u00a0", 2, "no-break space"),
        ('"count"', "\u201ccount\u201d", 2, "curly quotes"),
        ("id =", "```toml\nid =", 2, "Markdown fence"),
    ],
)
def test_a_mistake_names_file_and_line(
    tmp_path: Path, old: str, new: str, code: int, complaint: str
) -> None:
    file = tmp_path / "a.toml"
    line = EXAMPLE.partition(old)[0].count("\n") + 1
    file.write_text(EXAMPLE.replace(old, new))
    checked = call("learn", str(tmp_path), "--check")
    opened = call("learn", str(tmp_path))
    assert (checked[0], opened[0]) == (code, 2)
    for text in (checked.stdout, opened.stderr):
        assert f"{file}:{line}: " in text
        assert complaint in text


def test_a_lesson_whose_start_is_missing_names_its_file_once(tmp_path: Path) -> None:
    file = tmp_path / "a.toml"
    file.write_text(EXAMPLE.replace('from = "single"', 'from = "gone.jsonl"'))
    with pytest.raises(ScenarioError, match=r"a\.toml:\d+: cannot start from 'gone\.jsonl': "):
        read_course(file).lessons[0].verify()


@pytest.mark.slow
def test_a_mangled_lesson_is_valid_or_names_its_file(tmp_path: Path) -> None:
    rng = random.Random(1)
    file = tmp_path / "a.toml"
    for _ in range(40):
        lines = EXAMPLE.splitlines()
        at = rng.randrange(len(lines))
        value = rng.choice(["1", "[]", "{}", '"x"', "[[1]]", "true"])
        lines[at] = rng.choice(["", f"{lines[at].partition('=')[0]}= {value}"])
        file.write_text("\n".join(lines))
        course = read_course(file)
        mistakes = [*course.mistakes]
        try:
            for lesson in course.lessons:
                lesson.verify()
        except ScenarioError as error:
            mistakes.append(str(error))
        assert all(mistake.startswith(f"{file}:") for mistake in mistakes)


@pytest.mark.parametrize(
    ("arguments", "complaint"),
    [
        (("99",), "there is no lesson '99'"),
        (("/nowhere/at/all",), "cannot be read"),
        (("--json",), "--json needs --list"),
        (("HIGHEST",), "needs a terminal"),
    ],
)
def test_a_bad_command_gets_one_line(arguments: tuple[str, ...], complaint: str) -> None:
    code, _, errors = call("learn", *arguments)
    assert (code, errors.count("\n")) == (2, 1)
    assert complaint in errors


def test_two_consoles_add_up_their_progress() -> None:
    one = CourseProgress(COURSE)
    other = CourseProgress(COURSE)
    first, second, third = COURSE.lessons[:3]
    one.record(first, "solved")
    other.record(first, "watched")
    other.record(second, "watched")
    rows = call("learn", "--list").stdout.splitlines()
    assert [row.split()[2] for row in rows[:3]] == ["solved", "watched", "new"]
    assert CourseProgress(COURSE).first_unfinished() is third


@pytest.mark.parametrize("damage", [b"", b"\xff\xfe{", b"[1]", b'{"built-in": {"duel": 3}}'])
def test_damaged_progress_is_reported_and_replaced(damage: bytes) -> None:
    path = CourseProgress(COURSE).path
    path.parent.mkdir(parents=True)
    path.write_bytes(damage)
    progress = CourseProgress(COURSE)
    assert "damaged" in progress.problem
    progress.record(COURSE.lessons[0], "solved")
    assert CourseProgress(COURSE).status(COURSE.lessons[0]) == "solved"
