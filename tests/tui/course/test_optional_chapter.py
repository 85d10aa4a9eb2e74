"""An optional chapter is a second way into the course, and nobody has to finish it."""

import json
from pathlib import Path

import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_engine.scenarios.model import Feature
from paxos_tui.course.progress import CourseProgress
from tests.tui.command import call
from tests.tui.driving import painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import COURSE, EXAMPLE, FIRST_TWENTY, attempt, latest_aside, lesson


def save_as_solved(names) -> CourseProgress:
    """Write a progress file as released versions do, and read it."""
    path = CourseProgress(COURSE).path
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({"built-in": dict.fromkeys(names, "solved")}))
    return CourseProgress(COURSE)


def write_course(folder: Path, *chapters: str):
    for number, chapter in enumerate(chapters, 1):
        text = EXAMPLE.replace('"count"', f'"part-{number}"')
        if chapter:
            text += f'optional_chapter = "{chapter}"\n'
        (folder / f"{number}.toml").write_text(text)
    return read_course(folder)


@pytest.mark.slow
async def test_the_first_twenty_lessons_finish_the_course() -> None:
    save_as_solved(done.scenario.id for done in FIRST_TWENTY)
    async with open_lab(lesson("20")) as console:
        assert "lesson 20 " in console.top()
        await console.keys("J")
        await console.until(lambda: "You have finished the course" in painted(console))
        assert "the course: 20 of 20 done" in painted(console)
        assert "If you know Raft (optional): 0 of 4 done" in painted(console)
        await console.keys("down enter")
        await console.wait_for_text("for people who know Raft")
        assert "lesson 21 (optional)" in console.top()


def test_the_list_marks_the_lessons_on_raft_as_optional() -> None:
    rows = json.loads(call("learn", "--list", "--json").stdout)
    optional = [row["id"] for row in rows if row["optional"]]
    assert optional == ["raft", "figure-8", "holes", "flexible"]
    lines = call("learn", "--list").stdout.splitlines()
    assert [line.split()[1] for line in lines if line.endswith("(optional)")] == optional


@pytest.mark.parametrize(
    ("solved", "expected"),
    [
        ("", "two-phases"),
        ("raft", "figure-8"),
        ("raft two-phases", "majority"),
        ("raft figure-8 holes flexible", "two-phases"),
    ],
)
def test_the_course_continues_in_a_chapter_that_was_begun(solved: str, expected: str) -> None:
    assert save_as_solved(solved.split()).first_unfinished().scenario.id == expected


def test_the_chapter_introduces_the_screen_anew() -> None:
    first = COURSE.find("raft")
    assert COURSE.hidden_at(first, 1) == set(Feature)
    assert {Feature.TAKEOVER, Feature.LOSING}.isdisjoint(COURSE.hidden_at(first, 6))
    assert Feature.NEW_DISKS in COURSE.hidden_at(COURSE.lessons[-1], 9)


def test_a_chapter_lasts_until_the_next_one(tmp_path: Path) -> None:
    course = write_course(tmp_path, "", "Extras", "", "More")
    assert [member.chapter for member in course.lessons] == ["", "Extras", "Extras", "More"]
    following = [len(course.rest_of_chapter(member)) for member in course.lessons]
    assert following == [0, 1, 0, 0]


def test_a_chapter_that_is_copied_out_is_a_course_of_its_own(tmp_path: Path) -> None:
    course = write_course(tmp_path, "Extras", "")
    assert course.required == course.lessons


@pytest.mark.slow
async def test_a_lecturers_title_for_a_chapter_stays_text(tmp_path: Path) -> None:
    course = write_course(tmp_path, "", "[/bold] \\u001b[2J")
    async with open_lab(lesson("1", course)) as console:
        await console.keys("U")
        await console.until(lambda: painted(console).count("[/bold] ␛[2J") == 2)


TAKEOVER = "claim L2; deliver prepare L2->*; deliver promise *->L2"


@pytest.mark.parametrize(
    ("name", "moves", "reason"),
    [
        ("figure-8", "claim L2; deliver prepare L2->*", "must not hear A1 or A2"),
        ("holes", f"deliver accept L1->A1; fail L1; {TAKEOVER}", "reported X in #2"),
        ("holes", f"lose accept L1->*; fail L1; {TAKEOVER}", "sees no hole"),
        ("flexible", TAKEOVER, "first lose its prepares"),
        ("flexible", TAKEOVER.replace("L2->*", "L2->A3,A4,A5"), "L2 needs four"),
    ],
)
def test_an_attempt_that_falls_short_gets_its_reason(name: str, moves: str, reason: str) -> None:
    lab = attempt(name, moves)
    assert COURSE.find(name).unmet(lab)
    assert reason in latest_aside(COURSE.find(name), lab).say
