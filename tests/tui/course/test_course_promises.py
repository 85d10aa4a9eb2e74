"""What students, their stored files and `grade` rely on in the built-in course."""

import json
import re
from pathlib import Path

import pytest

from paxos_engine.lessons.catalog import BUILT_IN, read_course
from paxos_engine.scenarios.parser import ScenarioError
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.lab_actions import LAB_ACTIONS, SELECTION_ACTIONS
from paxos_tui.console.lesson_actions import LESSON_ACTIONS
from paxos_tui.course import guide
from paxos_tui.course.progress import CourseProgress
from tests.tui.lessons import COURSE, EXAMPLE, SOLUTIONS
from tests.tui.vocabulary import text_before

RELEASED_STEPS = {
    "01-two-phases": 6,
    "02-majority": 2,
    "03-overlap": 3,
    "04-adopt": 3,
    "05-replace": 3,
    "06-highest": 3,
    "07-stale-accept": 3,
    "08-disk": 3,
    "08a-duplicate": 3,
    "08b-restart": 3,
    "09-duel": 2,
    "09a-commands": 4,
    "10-log": 5,
    "11-gap": 3,
    "12-no-op": 3,
    "13-retry": 3,
    "14-same-number": 4,
    "15-be-the-leader": 9,
    "16-mystery": 2,
    "17-new-disk": 4,
}
"""The lesson files of version 0.4.0, each with its number of steps."""

NEW_SINCE_0_3_0 = ("vote-promises", "duplicate", "restart", "commands")

BROWSER_KEY = re.compile(r"(?i)\bctrl[-+ ][rlwtnq]\b|\bf5\b")
"""The keys that a browser keeps for itself."""


def test_released_progress_shows_the_same_lessons_as_solved() -> None:
    ids = [file.partition("-")[2] for file in RELEASED_STEPS]
    solved = {name: "solved" for name in ids if name not in NEW_SINCE_0_3_0}
    path = CourseProgress(COURSE).path
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({"built-in": solved}))
    progress = CourseProgress(COURSE)
    statuses = {lesson.scenario.id: progress.status(lesson) for lesson in COURSE.required}
    assert statuses == solved | dict.fromkeys(NEW_SINCE_0_3_0, "new")
    assert progress.first_unfinished().scenario.id == "vote-promises"


def test_files_and_steps_that_saved_branches_name_still_exist() -> None:
    steps = {
        Path(lesson.scenario.file).stem: len(lesson.scenario.steps) for lesson in COURSE.lessons
    }
    assert RELEASED_STEPS.items() <= steps.items()


def test_what_is_graded_is_taught_before_the_rules_are_called_known() -> None:
    (last,) = (lesson for lesson in COURSE.lessons if "You now know" in lesson.puzzle.outlook)
    rules = {lesson.wrong_rule for lesson in COURSE.lessons if lesson.number <= last.number}
    assert {"count-messages", "reuse-numbers"} <= rules
    assert all(word in text_before(last) for word in ("proposer", "learner", "ballot"))


def test_no_lesson_speaks_of_sessions() -> None:
    """So the check of the vocabulary fails for every screen that shows one."""
    assert not [file for file in BUILT_IN.glob("*.toml") if "session" in file.read_text("utf-8")]


def test_nothing_needs_a_key_that_a_browser_keeps() -> None:
    actions = (*ACTIONS, *LAB_ACTIONS, *SELECTION_ACTIONS, *LESSON_ACTIONS)
    texts = [
        *(text for action in actions for text in (action.key_label, action.keys.split(",")[0])),
        *(keys for keys, _ in SOLUTIONS.values()),
        *(f"{entry.name} {entry.meaning}" for entry in (*guide.PAGE_KEYS, *guide.TASK_KEYS)),
        *(file.read_text("utf-8") for file in BUILT_IN.glob("*.toml")),
    ]
    assert not [text for text in texts if BROWSER_KEY.search(text)]


@pytest.mark.parametrize(("name", "mistake"), [("a2", ""), ("A9", "no node"), ("C1", "no leader")])
def test_a_lesson_selects_only_a_node_that_it_has(tmp_path: Path, name: str, mistake: str) -> None:
    (tmp_path / "a.toml").write_text(f'{EXAMPLE}select = "{name}"\n')
    course = read_course(tmp_path)
    found = " ".join(course.mistakes)
    for lesson in course.lessons:
        assert lesson.puzzle.select == name.upper()
        try:
            lesson.verify()
        except ScenarioError as error:
            found = str(error)
    assert mistake in found if mistake else not found
