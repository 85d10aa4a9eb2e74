"""A course's folder and its progress survive what people do to them."""

import json
import random
from pathlib import Path

import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_tui.course.progress import CourseProgress

LESSON = """
id = "{id}"
title = "{title}"
question = "Is X chosen?"
answer = "Yes."
[start]
from = "single"
[[step]]
do = ["claim L1", "deliver prepare L1->*", "deliver promise *->L1"]
say = "L1 has proposed X."
[puzzle]
task = "Get X chosen."
goal = {{ chosen = {{ 1 = "X" }} }}
solution = ["deliver accept L1->*"]
"""


@pytest.fixture
def progress_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "state").mkdir()
    monkeypatch.setattr("paxos_tui.course.progress.user_state_path", lambda _: tmp_path / "state")
    return tmp_path / "state" / "progress.json"


def write_course(folder: Path, title: str = "Votes") -> Path:
    folder.mkdir(parents=True, exist_ok=True)
    for number, name in enumerate(("one", "two"), 1):
        (folder / f"{number}.toml").write_text(LESSON.format(id=name, title=title), "utf-8")
    return folder


def statuses(folder: Path) -> list[str]:
    course = read_course(folder)
    return [CourseProgress(course).status(lesson) for lesson in course.lessons]


def solve(folder: Path, name: str) -> CourseProgress:
    course = read_course(folder)
    progress = CourseProgress(course)
    progress.record(course.find(name), "solved")
    return progress


@pytest.mark.usefixtures("progress_file")
def test_progress_follows_a_course_and_no_other(tmp_path: Path) -> None:
    solve(write_course(tmp_path / "week"), "one")
    moved = (tmp_path / "week").rename(tmp_path / "renamed")
    assert statuses(moved) == ["solved", "new"]
    assert statuses(write_course(tmp_path / "other" / "week", "Promises")) == ["new", "new"]
    solve(moved, "two")
    assert statuses(write_course(moved, "A better title")) == ["solved", "solved"]


def test_progress_without_fingerprints_follows_a_folder_that_is_gone(
    tmp_path: Path, progress_file: Path
) -> None:
    old = write_course(tmp_path / "week 1")
    new = write_course(tmp_path / "copy")
    unrelated = {(tmp_path / "gone").as_uri(): {"two": "solved", "three": "solved"}}
    progress_file.write_text(json.dumps({old.as_uri(): {"one": "watched"}} | unrelated))
    assert statuses(new) == ["new", "new"]
    assert statuses(old.rename(tmp_path / "renamed")) == ["watched", "new"]


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    "damaged",
    [
        b'{"built-in": {"two-phases": "solved",}}',
        b'{"built-in": {"duel": 3, "majority": "done", "two-phases": "Solved"}, "other": []}',
        b'{"built-in": {"duel": {"a": 1}, "two-phases": "solved", "majority": "wat',
        b'{"caf\xe9": {}, "built-in": {"two-phases": "solved"}}',
    ],
)
def test_a_damaged_file_keeps_its_whole_entries_and_a_copy(
    damaged: bytes, progress_file: Path
) -> None:
    course = read_course()
    for copy in ("progress-damaged-1.json", "progress-damaged-2.json"):
        progress_file.write_bytes(damaged)
        progress = CourseProgress(course)
        assert "damaged" in progress.problem
        progress.record(course.find("highest"), "watched")
        assert copy in progress.problem
        assert progress_file.with_name(copy).read_bytes() == damaged
    saved = json.loads(progress_file.read_text())
    assert saved == {"built-in": {"two-phases": "solved", "highest": "watched"}}


def test_one_wrong_byte_costs_at_most_the_entries_around_it(
    tmp_path: Path, progress_file: Path
) -> None:
    course = read_course(write_course(tmp_path / "week"))
    rng = random.Random(1)
    results = {"built-in": {"a": "solved"}, course.folder.as_uri(): {"one": "solved"}}
    good = json.dumps(results, indent=2).encode()
    for _ in range(200):
        at = rng.randrange(4, good.index(b"}"))
        progress_file.write_bytes(good[:at] + bytes([rng.choice(b'"{}:,\\x\xff')]) + good[at + 1 :])
        assert CourseProgress(course).status(course.lessons[0]) == "solved"


def test_saved_branches_and_starting_points_are_no_lessons(tmp_path: Path) -> None:
    folder = write_course(tmp_path)
    read_course(folder).lessons[0].lab().save(folder / "1a.toml")
    base = LESSON.format(id="base", title="Base").partition("[puzzle]")[0]
    (folder / "0.toml").write_text(base)
    assert read_course(folder).mistakes == (f"{folder}/0.toml:1: a lesson needs a [puzzle] table",)
    (folder / "3.toml").write_text(LESSON.format(id="c", title="C").replace("single", "0.toml"))
    course = read_course(folder)
    assert course.mistakes == ()
    assert [lesson.number for lesson in course.lessons] == [1, 2, 3]
    assert [file.name for file in course.skipped] == ["0.toml", "1a.toml"]
