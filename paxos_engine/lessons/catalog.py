"""Finds and reads the lessons of a course: the built-in one, or a lecturer's folder."""

import os
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from paxos_engine.lab.save import is_saved_branch
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.model import Feature, Scenario
from paxos_engine.scenarios.parser import ScenarioError, read_scenario

BUILT_IN: Final = Path(__file__).with_name("course")

MAX_LESSONS: Final = 500


@dataclass(frozen=True, slots=True)
class Course:
    """The lessons in a folder, and one line for each file that is no valid lesson.

    `skipped` has the scenarios that are not meant as lessons, each with the reason.
    """

    folder: Path
    lessons: tuple[Lesson, ...]
    mistakes: tuple[str, ...]
    skipped: Mapping[Path, str] = field(default_factory=dict, compare=False)

    @property
    def is_built_in(self) -> bool:
        """Whether this is the course that comes with the program."""
        return self.folder == BUILT_IN

    @property
    def required(self) -> tuple[Lesson, ...]:
        """The lessons that finish the course. They come before all optional chapters."""
        return self.chapter("")

    def chapter(self, title: str) -> tuple[Lesson, ...]:
        """Return the lessons of the optional chapter with this title; for "", the required ones."""
        return tuple(lesson for lesson in self.lessons if lesson.chapter == title)

    def is_excused(self, lesson: Lesson, is_done: Callable[[Lesson], bool]) -> bool:
        """Return whether a student has finished a chapter without this inserted lesson."""
        if not lesson.letter or is_done(lesson):
            return False
        originals = [other for other in self.chapter(lesson.chapter) if not other.letter]
        return bool(originals) and all(map(is_done, originals))

    def rest_of_chapter(self, lesson: Lesson) -> list[Lesson]:
        """Return the lessons that follow `lesson`, up to the end of its chapter."""
        return [other for other in self.chapter(lesson.chapter) if other.position > lesson.position]

    def find(self, name: str) -> Lesson:
        """Return the lesson with this number or id; raise ScenarioError if there is none."""
        by_name = {lesson.scenario.id.lower(): lesson for lesson in self.lessons}
        by_number = {lesson.label: lesson for lesson in self.lessons}
        found = by_number.get(name.lstrip("0").lower()) or by_name.get(name.lower())
        if found is None:
            last = self.lessons[-1].label if self.lessons else 0
            choices = f"1 to {last}, or {', '.join(by_name)}"
            raise ScenarioError(f"there is no lesson {name!r}: choose from {choices}")
        return found

    def hidden_at(self, lesson: Lesson, step: int) -> frozenset[Feature]:
        """Return what the course introduces, but not up to this step of `lesson`.

        A student may begin with an optional chapter, so only its own steps count there.
        """
        known: set[Feature] = set()
        taught: set[Feature] = set()
        for member in (*self.required, *self.chapter(lesson.chapter)):
            for number, other in enumerate(member.scenario.steps, 1):
                taught.update(other.introduces)
                is_past = (member.position, number) <= (lesson.position, step)
                if is_past and member.chapter == lesson.chapter:
                    known.update(other.introduces)
        return frozenset(taught - known)


def read_course(path: Path = BUILT_IN) -> Course:
    """Read a folder of lessons in the order of their file names, or a single lesson.

    Raises:
        ScenarioError: the folder cannot be read, or has no lesson files or too many.
    """
    files = _lesson_files(path)
    scenarios: dict[Path, Scenario] = {}
    mistakes: dict[Path, str] = {}
    for file in files:
        try:
            scenarios[file] = read_scenario(file, pipes=False)
        except ScenarioError as error:
            mistakes[file] = str(error)
    skipped = (
        _companions(scenarios) if any(scenario.puzzle for scenario in scenarios.values()) else {}
    )
    lessons: dict[str, Lesson] = {}
    chapter = ""
    number = 0
    letter = ""
    for file, scenario in scenarios.items():
        if file in skipped:
            continue
        if scenario.puzzle is None:
            mistakes[file] = f"{file}:1: a lesson needs a [puzzle] table"
        elif other := lessons.get(scenario.id.lower()):
            mistakes[file] = f"{file}:1: id: {other.scenario.file} has the same id"
        elif scenario.puzzle.inserted and letter == "z":
            mistakes[file] = f"{file}:1: inserted: there is no letter after {number}z"
        else:
            if lessons and scenario.puzzle.inserted:
                letter = chr(ord(letter or "a") + 1)
            else:
                number += 1
                letter = ""
            if lessons:  # a chapter with nothing before it is the course itself
                chapter = scenario.puzzle.optional_chapter or chapter
            lessons[scenario.id.lower()] = Lesson(
                number, scenario, scenario.puzzle, chapter, letter
            )
    in_order = tuple(mistakes[file] for file in files if file in mistakes)
    return Course(files[0].parent, tuple(lessons.values()), in_order, skipped)


def _companions(scenarios: Mapping[Path, Scenario]) -> dict[Path, str]:
    """Return the files that lack a puzzle on purpose, each with the reason."""
    sources = {
        os.path.realpath(file.parent / scenario.start.source)
        for file, scenario in scenarios.items()
    }
    found = {}
    for file, scenario in scenarios.items():
        if scenario.puzzle is None and is_saved_branch(scenario):
            found[file] = "it is a saved branch"
        elif scenario.puzzle is None and os.path.realpath(file) in sources:
            found[file] = "another file starts from it"
    return found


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
