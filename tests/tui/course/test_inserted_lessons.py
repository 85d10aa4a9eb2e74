"""A lesson that is inserted later takes no other's number, and nobody's finished course."""

import json
from pathlib import Path

from paxos_engine.lessons.catalog import Course, read_course
from paxos_tui.course.progress import CourseProgress
from tests.tui.command import call
from tests.tui.lessons import COURSE, EXAMPLE, FIRST_TWENTY, lesson

INSERTED = COURSE.find("vote-promises")


def write_course(folder: Path, *inserted: bool) -> Course:
    for position, is_inserted in enumerate(inserted):
        text = EXAMPLE.replace('"count"', f'"part-{position}"')
        (folder / f"{position}.toml").write_text(f"{text}inserted = {json.dumps(is_inserted)}\n")
    return read_course(folder)


def test_numbers_keep_their_lessons() -> None:
    ids = [COURSE.find(name).scenario.id for name in ("7", "07B", "8", "20", "24")]
    assert ids == ["stale-accept", "vote-promises", "disk", "new-disk", "flexible"]
    rows = json.loads(call("learn", "--list", "--json").stdout)
    assert [row["number"] for row in rows] == [*range(1, 8), "7b", *range(8, 25)]


def test_the_course_leads_through_it() -> None:
    assert lesson("7").session.next_lesson is INSERTED
    assert lesson("7b").session.next_lesson is COURSE.find("8")


def test_it_is_owed_until_the_rest_of_the_course_is_done() -> None:
    progress = CourseProgress(COURSE)
    *others, last = FIRST_TWENTY
    for done in others:
        progress.record(done, "solved")
    assert progress.first_unfinished() is INSERTED
    progress.record(last, "watched")
    assert progress.counted_lessons("") == FIRST_TWENTY
    assert progress.first_unfinished() is INSERTED
    assert CourseProgress(COURSE).lesson_to_resume() is INSERTED
    progress.record(INSERTED, "solved")
    assert progress.lesson_to_resume() is COURSE.find("raft")
    assert progress.counted_lessons("") == COURSE.required


def test_letters_count_up_and_a_first_lesson_has_none(tmp_path: Path) -> None:
    course = write_course(tmp_path, True, True, True, False, True)
    assert [member.label for member in course.lessons] == ["1", "1b", "1c", "2", "2b"]


def test_a_lesson_after_z_is_a_mistake(tmp_path: Path) -> None:
    (mistake,) = write_course(tmp_path, *[True] * 27).mistakes
    assert mistake.endswith("26.toml:1: inserted: there is no letter after 1z")
