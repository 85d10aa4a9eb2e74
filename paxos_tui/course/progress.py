"""Remembers which lessons are done, in the user's state directory.

`progress.json` has the results by course folder and lesson id. `fingerprints.json` has the same
keys and says which lesson each id meant, so that a lesson is recognised in another folder.
`bookmarks.json` has the id of the lesson to continue with, by course folder.
"""

import contextlib
import errno
import json
import os
import re
import tempfile
from collections.abc import Iterable
from hashlib import sha256
from itertools import count
from pathlib import Path
from typing import Final, Literal
from urllib.parse import unquote

import msgspec
from platformdirs import user_state_path

from paxos_engine.lessons.catalog import Course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.system.file_sync import sync_if_supported
from paxos_engine.system.tomlfile import read_text_file

type Status = Literal["new", "watched", "solved"]
"""A lesson is "watched" if the program played its solution."""

type _Results = dict[str, dict[str, Status]]
type _Fingerprints = dict[str, dict[str, str]]

FILE_NAME: Final = "progress.json"
FINGERPRINTS_NAME: Final = "fingerprints.json"
BOOKMARKS_NAME: Final = "bookmarks.json"

_BUILT_IN_KEY: Final = "built-in"
_STATUSES: Final[tuple[Status, ...]] = ("new", "watched", "solved")

_STRING: Final = r'"(?:[^"\\\n]|\\.){0,4096}+"'
_ENTRY: Final = re.compile(rf"(?<!\\)({_STRING})\s*+:\s*+(\{{|{_STRING})|\}}")
"""Matches the start of a course, a lesson with its status, or the end of a course."""


class CourseProgress:
    """The status of each lesson of one course. File errors are stored, not raised.

    Attributes:
        problem: a sentence about the last failure to read or write the file, or "".
    """

    def __init__(self, course: Course) -> None:
        self.path = user_state_path("paxos-tui") / FILE_NAME
        self.problem = ""
        self.course = course
        self._lessons = course.lessons
        self._key = course_key(course)
        self._fingerprints = {
            lesson.scenario.id: lesson_fingerprint(lesson) for lesson in course.lessons
        }
        self._statuses: dict[str, Status] = {}
        self._bookmark = ""
        self._load()

    def _load(self) -> None:
        self._bookmark = self._read_bookmarks().get(self._key, "")
        try:
            results, is_damaged = _read_results(self.path)
        except OSError as error:
            self.problem = f"Your progress cannot be read ({error.strerror}): {self.path}"
            return
        if is_damaged:
            self.problem = f"Your progress file is damaged, so results may be missing: {self.path}"
        self._merge(results, self._read_fingerprints())

    def status(self, lesson: Lesson) -> Status:
        """Return how far the user got with `lesson`."""
        return self._statuses.get(lesson.scenario.id, "new")

    def _is_done(self, lesson: Lesson) -> bool:
        return self.status(lesson) != "new"

    def _counts(self, lesson: Lesson) -> bool:
        return not self.course.is_excused(lesson, self._is_done)

    def counted_lessons(self, chapter: str) -> tuple[Lesson, ...]:
        """Return the lessons with which this user finishes a chapter; for "", the course."""
        return tuple(filter(self._counts, self.course.chapter(chapter)))

    def first_unfinished(self) -> Lesson:
        """Return the first lesson that is not done; the very first one if all are done.

        A chapter that the user has begun comes before one that they have not.
        """
        begun = {lesson.chapter for lesson in self._lessons if self._is_done(lesson)}
        unfinished = [lesson for lesson in self._lessons if not self._is_done(lesson)]
        resumed = [lesson for lesson in unfinished if lesson.chapter in begun]
        return (resumed or unfinished or self._lessons)[0]

    def next_unfinished(self, last: Lesson) -> Lesson:
        """Return the first lesson that is not done, preferably from `last` on in its chapter."""
        onward = [last, *self.course.rest_of_chapter(last)]
        unfinished = (lesson for lesson in onward if not self._is_done(lesson))
        return next(unfinished, self.first_unfinished())

    def lesson_to_resume(self) -> Lesson:
        """Return the lesson that the user has left, or the next if they finished it."""
        marked = (lesson for lesson in self._lessons if lesson.scenario.id == self._bookmark)
        return next(marked, self.first_unfinished())

    def bookmark(self, lesson: Lesson) -> None:
        """Save `lesson` as the one to resume."""
        self._bookmark = lesson.scenario.id
        path = self.path.with_name(BOOKMARKS_NAME)
        try:
            _write(path, self._read_bookmarks() | {self._key: self._bookmark})
        except OSError as error:
            self.problem = self.problem or f"Your place cannot be saved ({error.strerror}): {path}"

    def count_done(self, lessons: Iterable[Lesson]) -> int:
        """Return how many of `lessons` are solved or watched."""
        return sum(map(self._is_done, lessons))

    def record(self, lesson: Lesson, status: Status) -> None:
        """Save a result. A solved lesson stays solved, and a damaged file is kept as a copy."""
        self._raise_to(lesson.scenario.id, status)
        self.problem = ""
        try:
            results, is_damaged = _read_results(self.path)  # another console may have written since
            fingerprints = self._read_fingerprints()
            self._merge(results, fingerprints)
            if is_damaged:
                self.problem = f"Your progress file was damaged. A copy is in {self._keep_copy()}"
            _write(self.path, results | {self._key: self._statuses})
            if self._key != _BUILT_IN_KEY:
                fingerprints.setdefault(self._key, {}).update(self._fingerprints)
                _write(self.path.with_name(FINGERPRINTS_NAME), fingerprints)
        except OSError as error:
            self.problem = f"Your progress cannot be saved ({error.strerror}): {self.path}"
        self.bookmark(self.next_unfinished(lesson))

    def _raise_to(self, name: str, status: Status) -> None:
        self._statuses[name] = max(status, self._statuses.get(name, "new"), key=_STATUSES.index)

    def _merge(self, results: _Results, fingerprints: _Fingerprints) -> None:
        """Add the saved results of this folder, and of the same lessons in other folders."""
        for key, statuses in results.items():
            known = fingerprints.get(key, {})
            has_moved = self._was_moved_from(key, set(statuses))
            for name, status in statuses.items():
                is_same = (
                    known[name] == self._fingerprints.get(name) if name in known else has_moved
                )
                if key == self._key or (is_same and name in self._fingerprints):
                    self._raise_to(name, status)

    def _was_moved_from(self, key: str, names: set[str]) -> bool:
        """Guess whether the course was in the folder `key`, for results without fingerprints."""
        if _BUILT_IN_KEY in (key, self._key):
            return False
        folder = unquote(key.removeprefix("file://"), errors="surrogateescape")
        has_same_name = key.rpartition("/")[2] == self._key.rpartition("/")[2]
        return (has_same_name or names <= self._fingerprints.keys()) and not os.path.exists(folder)

    def _read_fingerprints(self) -> _Fingerprints:
        with contextlib.suppress(OSError, ValueError, msgspec.DecodeError):
            text = read_text_file(self.path.with_name(FINGERPRINTS_NAME), pipes=False)
            return msgspec.json.decode(text, type=_Fingerprints)
        return {}

    def _read_bookmarks(self) -> dict[str, str]:
        with contextlib.suppress(OSError, ValueError, msgspec.DecodeError):
            text = read_text_file(self.path.with_name(BOOKMARKS_NAME), pipes=False)
            return msgspec.json.decode(text, type=dict[str, str])
        return {}

    def _keep_copy(self) -> Path:
        """Rename the damaged file, without replacing an earlier copy."""
        names = (self.path.with_name(f"progress-damaged-{number}.json") for number in count(1))
        return self.path.rename(next(name for name in names if not os.path.lexists(name)))


def course_key(course: Course) -> str:
    """Identify a course by its folder."""
    return _BUILT_IN_KEY if course.is_built_in else course.folder.resolve().as_uri()


def lesson_fingerprint(lesson: Lesson) -> str:
    """Identify a lesson by what it asks, so that its hints and pages may change."""
    texts = (lesson.scenario.title, lesson.scenario.question, lesson.puzzle.task)
    return sha256(json.dumps(texts).encode()).hexdigest()[:16]


def _read_results(path: Path) -> tuple[_Results, bool]:
    """Return the results in a file, and whether it is damaged. Raises OSError."""
    try:
        text = read_text_file(path, pipes=False)
    except FileNotFoundError, NotADirectoryError:
        return {}, False
    except OSError as error:
        if isinstance(error.__cause__, UnicodeDecodeError):
            return _salvage(error.__cause__.object.decode(errors="replace")), True
        if error.errno == errno.EFBIG:
            return {}, True
        raise
    try:
        return msgspec.json.decode(text, type=_Results), False
    except ValueError, msgspec.DecodeError:
        return _salvage(text), True


def _salvage(text: str) -> _Results:
    """Return the entries of a damaged file that are still whole."""
    results: _Results = {}
    courses: list[str] = []  # the keys of the open braces
    for entry in _ENTRY.finditer(text):
        if entry[0] == "}":
            del courses[-1:]
            continue
        with contextlib.suppress(ValueError, msgspec.DecodeError):
            name = msgspec.json.decode(entry[1], type=str)
            if entry[2] == "{":
                courses.append(name)
            elif courses:
                status = _STATUSES[_STATUSES.index(entry[2].strip('" ').lower())]
                results.setdefault(courses[-1], {})[name] = status
    return results


def _write(path: Path, content: object) -> None:
    """Replace a file in one step, so that a crash cannot leave half of it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        draft = Path(folder, path.name)
        draft.write_text(json.dumps(content, indent=2) + "\n", encoding="utf-8")
        sync_if_supported(draft)
        draft.replace(path)
