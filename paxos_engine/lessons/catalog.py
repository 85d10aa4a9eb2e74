"""Finds and reads the lessons of a course: the built-in one, or a lecturer's folder."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.parser import ScenarioError, read_scenario

BUILT_IN: Final = Path(__file__).with_name("course")

MAX_LESSONS: Final = 500


@dataclass(frozen=True, slots=True)
class Course:
    """The lessons in a folder, and one line for each file that is no valid lesson."""

    folder: Path
    lessons: tuple[Lesson, ...]
    mistakes: tuple[str, ...]

    def find(self, name: str) -> Lesson:
        """Return the lesson with this number or id; raise ScenarioError if there is none."""
        by_name = {lesson.scenario.id.lower(): lesson for lesson in self.lessons}
        by_number = {str(lesson.number): lesson for lesson in self.lessons}
        found = by_number.get(name.lstrip("0")) or by_name.get(name.lower())
        if found is None:
            choices = f"1 to {len(self.lessons)}, or {', '.join(by_name)}"
            raise ScenarioError(f"there is no lesson {name!r}: choose from {choices}")
        return found


def read_course(path: Path = BUILT_IN) -> Course:
    """Read a folder of lessons in the order of their file names, or a single lesson.

    Raises:
        ScenarioError: the folder cannot be read, or has no lesson files or too many.
    """
    files = _lesson_files(path)
    lessons: dict[str, Lesson] = {}
    mistakes = []
    for number, file in enumerate(files, 1):
        try:
            scenario = read_scenario(file, pipes=False)
        except ScenarioError as error:
            mistakes.append(str(error))
            continue
        if scenario.puzzle is None:
            mistakes.append(f"{file}:1: a lesson needs a [puzzle] table")
        elif other := lessons.get(scenario.id.lower()):
            mistakes.append(f"{file}:1: id: {other.scenario.file} has the same id")
        else:
            lessons[scenario.id.lower()] = Lesson(number, scenario, scenario.puzzle)
    return Course(files[0].parent, tuple(lessons.values()), tuple(mistakes))


def _lesson_files(path: Path) -> list[Path]:
    try:
        if path.is_file():
            return [path]
        files = [file for file in path.iterdir() if re.fullmatch(r"(?i)[^.].*\.toml", file.name)]
    except OSError as error:
        raise ScenarioError(f"{path}: cannot be read: {error.strerror or error}") from error
    if not files:
        raise ScenarioError(f"{path}: there are no lessons: no file name ends in .toml")
    if len(files) > MAX_LESSONS:
        raise ScenarioError(f"{path}: there are {len(files):,} lessons; the limit is {MAX_LESSONS}")
    return sorted(files, key=_natural_order)


def _natural_order(file: Path) -> str:
    """Sort 2.toml before 10.toml."""
    return re.sub(r"\d+", lambda digits: digits[0].zfill(20), file.name.lower())
