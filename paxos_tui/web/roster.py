"""The folder of a class: the secret of its link, and a file for each visitor."""

import fcntl
import os
import re
import secrets
import unicodedata
from collections.abc import Container, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import msgspec

from paxos_engine.lessons.catalog import Course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.system.private_files import FOLDER_MODE, open_private
from paxos_engine.system.tomlfile import read_text_file
from paxos_tui.course.progress import Status, course_key, lesson_fingerprint
from paxos_tui.prose import readable
from paxos_tui.web.limits import MAX_NAME_LENGTH, MAX_NAMES

CODE_LETTERS: Final = "abcdefghjkmnpqrstuvwxyz23456789"
"""The letters of a return code, without those that look alike."""


class RosterError(Exception):
    """A refusal, in one line for the user."""


class Answer(msgspec.Struct):
    """A visitor's first answer to a question."""

    choice: str
    is_right: bool
    at: datetime


class Result(msgspec.Struct):
    """What a visitor has done in one lesson. `answers` is keyed by the question's text."""

    course: str
    lesson: str
    fingerprint: str
    opened_at: datetime
    watched_at: datetime | None = None
    solved_at: datetime | None = None
    answers: dict[str, Answer] = {}

    @property
    def status(self) -> Status:
        """How far the visitor got."""
        return "solved" if self.solved_at else "watched" if self.watched_at else "new"


class Visitor(msgspec.Struct):
    """A member of the class. The code identifies them, in the cookie and on another device."""

    number: int
    name: str
    code: str
    results: list[Result] = []

    def results_in(self, course: Course) -> dict[str, Result]:
        """Return the results by lesson id, also if a lesson was edited or its folder was moved."""
        key = course_key(course)
        lessons = {lesson.scenario.id: lesson for lesson in course.lessons}
        known = [result for result in self.results if result.lesson in lessons]
        moved = [record for record in known if record.course != key]
        same = [r for r in moved if r.fingerprint == lesson_fingerprint(lessons[r.lesson])]
        return {record.lesson: record for record in (*same, *(r for r in known if r.course == key))}

    def result_for(self, course: Course, lesson: Lesson) -> Result:
        """Return the result of `lesson`, which is added if there is none."""
        key = course_key(course)
        fingerprint = lesson_fingerprint(lesson)
        if (result := self.results_in(course).get(lesson.scenario.id)) is None:
            result = Result(key, lesson.scenario.id, fingerprint, datetime.now(UTC))
            self.results.append(result)
        result.course = key
        result.fingerprint = fingerprint
        return result


class Roster:
    """The visitors in a class's folder. Methods raise OSError if it cannot be read or written.

    Attributes:
        problems: one line for each visitor's file that cannot be read. It is left as it is.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.visitors: list[Visitor] = []
        self.problems: list[str] = []
        self._last_number = 0

    def load(self) -> None:
        """Read the visitors."""
        names = os.listdir(self.folder)
        found = (re.fullmatch(r"visitor-([1-9][0-9]{0,8})\.json", name) for name in names)
        for number in sorted(int(match[1]) for match in found if match):
            path = self._path(number)
            self._last_number = number
            try:
                visitor = msgspec.json.decode(read_text_file(path, pipes=False), type=Visitor)
            except (OSError, ValueError, msgspec.DecodeError) as error:
                reason = getattr(error, "strerror", None) or error
                self.problems.append(f"{path} is left out, because it cannot be read: {reason}")
            else:
                visitor.number = number
                self.visitors.append(visitor)

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Create the folder, and keep other servers out of it."""
        self.folder.mkdir(mode=FOLDER_MODE, parents=True, exist_ok=True)
        with (self.folder / "lock").open("a") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise RosterError(
                    f"another server uses {self.folder}: stop it, or give --data-dir"
                ) from None
            yield

    def secret(self, *, renew: bool = False) -> str:
        """Return the secret of the link. It stays the same until it is renewed."""
        path = self.folder / "secret"
        if renew or not path.exists():
            _write(path, f"{secrets.token_hex(12)}\n".encode())
        secret = read_text_file(path, pipes=False).strip()
        if not re.fullmatch(r"[\w-]{16,200}", secret, re.ASCII):
            raise RosterError(f"{path} is damaged: make a new link with --new-link")
        return secret

    def find(self, code: str) -> Visitor | None:
        """Return the visitor with this return code, however it was typed."""
        typed = _bare(code)
        same = (
            visitor
            for visitor in self.visitors
            if secrets.compare_digest(_bare(visitor.code), typed)
        )
        return next(same, None) if typed else None

    def has_name(self, name: str) -> bool:
        """Return whether a visitor has this name, in any letter case."""
        wanted = _tidy(name).casefold()
        return any(visitor.name.casefold() == wanted for visitor in self.visitors)

    def add(self, name: str, present: Container[int] = ()) -> Visitor:
        """Enrol a new visitor, also if another has the same name.

        In a full roster, they replace the oldest name that has opened no lesson, unless its number
        is in `present`.
        """
        name = _tidy(name)
        if len(name) > MAX_NAME_LENGTH:
            raise RosterError(f"A name can have at most {MAX_NAME_LENGTH} characters.")
        if readable(name) != name:
            raise RosterError("A name cannot have control characters.")
        if not any(letter.isalnum() for letter in name):
            raise RosterError("Type a name with at least one letter or digit.")
        if len(self.visitors) >= MAX_NAMES:
            self._remove_unused(present)
        groups = ("".join(secrets.choice(CODE_LETTERS) for _ in range(4)) for _ in range(3))
        visitor = Visitor(self._last_number + 1, name, "-".join(groups))
        self.save(visitor)
        self._last_number = visitor.number
        self.visitors.append(visitor)
        return visitor

    def _remove_unused(self, present: Container[int]) -> None:
        unused = (
            visitor
            for visitor in self.visitors
            if not visitor.results and visitor.number not in present
        )
        if (oldest := next(unused, None)) is None:
            raise RosterError(f"This class has reached {MAX_NAMES:,} names. Tell your lecturer.")
        self._path(oldest.number).unlink(missing_ok=True)
        self.visitors.remove(oldest)

    def save(self, visitor: Visitor) -> None:
        """Write a visitor's file."""
        _write(self._path(visitor.number), msgspec.json.format(msgspec.json.encode(visitor)))

    def _path(self, number: int) -> Path:
        return self.folder / f"visitor-{number}.json"


def _tidy(name: str) -> str:
    return unicodedata.normalize("NFC", " ".join(name.split()))


def _bare(code: str) -> str:
    return re.sub("[^a-z0-9]", "", code.lower())


def _write(path: Path, content: bytes) -> None:
    """Replace a file in one step. Only its owner may read it."""
    draft = path.with_name(f".{path.name}.new")
    with open(draft, "wb", opener=open_private) as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(path)
