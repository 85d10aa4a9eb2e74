"""Remembers which lessons are done, in the user's state directory."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from typing import Final, Literal, TypeAlias

import msgspec
from platformdirs import user_state_path

from paxos_engine.lessons.catalog import BUILT_IN, Course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.tomlfile import read_text_file

Status: TypeAlias = Literal["new", "watched", "solved"]
"""A lesson is "watched" if the program played its solution."""

_Saved: TypeAlias = dict[str, dict[str, Status]]

FILE_NAME: Final = "progress.json"


class CourseProgress:
    """The status of each lesson of one course. File errors are stored, not raised.

    Attributes:
        problem: a sentence about the last failure to read or write the file, or "".
    """

    def __init__(self, course: Course) -> None:
        self.path = user_state_path("paxos-tui") / FILE_NAME
        self.problem = ""
        self._lessons = course.lessons
        self._key = "built-in" if course.folder == BUILT_IN else course.folder.resolve().as_uri()
        self._statuses = self._read().get(self._key, {})

    def status(self, lesson: Lesson) -> Status:
        """Return how far the user got with `lesson`."""
        return self._statuses.get(lesson.scenario.id, "new")

    def first_unfinished(self) -> Lesson:
        """Return the lesson to continue with; the first one if all are done."""
        return next(
            (each for each in self._lessons if self.status(each) == "new"), self._lessons[0]
        )

    def record(self, lesson: Lesson, status: Status) -> None:
        """Save a result. A solved lesson stays solved."""
        saved = self._read()  # another console may have written since
        merged = saved.setdefault(self._key, {})
        for name, result in (*self._statuses.items(), (lesson.scenario.id, status)):
            if merged.get(name) != "solved":
                merged[name] = result
        self._statuses, self.problem = merged, ""
        try:
            self._write(saved)
        except OSError as error:
            self.problem = f"Your progress cannot be saved ({error.strerror}): {self.path}"

    def _read(self) -> _Saved:
        try:
            return msgspec.json.decode(read_text_file(self.path), type=_Saved)
        except FileNotFoundError:
            pass
        except OSError as error:
            self.problem = f"Your progress cannot be read ({error.strerror}): {self.path}"
        except (ValueError, msgspec.DecodeError):
            self.problem = f"Your progress starts over, because its file is damaged: {self.path}"
        return {}

    def _write(self, saved: _Saved) -> None:
        """Replace the file in one step, so that a crash cannot leave half of it."""
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=self.path.parent) as folder:
            draft = Path(folder, FILE_NAME)
            draft.write_text(json.dumps(saved, indent=2) + "\n", encoding="utf-8")
            draft.replace(self.path)
