"""The result for one student's file."""

from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from paxos_engine.grader.levels import Level


def as_sentence(text: str) -> str:
    """Return a cause with a full stop, and with a capital unless it begins with a name in code."""
    first_word, _, _ = text.partition(" ")
    if first_word.isalpha():
        text = text[0].upper() + text[1:]
    return text if text.endswith((".", "?", "!")) else f"{text}."


class Skipped(NamedTuple):
    """A statement of a notebook that was left out, by its line, and how it had failed."""

    line: int
    error: str


class Mark(msgspec.Struct, frozen=True):
    """What is known about a file so far.

    Args:
        verdict: as in `grade --json`, or "error" if the grader has failed; empty while it searches.
        cause: the reason for the verdict, in one sentence.
        line: the line to look at.
        line_file: the file of that line, relative to the graded one, if that is another file.
        level: the highest level that it is known to reach, or 0.
        missed: the lowest level that it is known to miss.
        level_cause: why it is not known to get further, unless `cause` is the reason.
        cut: the titles of the searches that were cut short or left out.
        doubts: each rule that it breaks in the search that gave it its level, with the steps.
        is_vacuous: whether it stays below the levels of safety because it does too little.
        exercise: "value" or "log"; empty for a skeleton, and where that is not known.
        skeleton_of: the exercise, if the file is only its skeleton.
        skipped: the statements of a notebook that were left out.
        is_done: whether nothing more will be found out.
    """

    verdict: str = ""
    cause: str = ""
    line: int | None = None
    line_file: str = ""
    level: int = 0
    missed: int | None = None
    level_cause: str = ""
    cut: tuple[str, ...] = ()
    doubts: tuple[str, ...] = ()
    is_vacuous: bool = False
    exercise: str = ""
    skeleton_of: str = ""
    skipped: tuple[Skipped, ...] = ()
    is_done: bool = False

    @property
    def written_for(self) -> str:
        """The exercise of a solution or a skeleton, if it is known."""
        return self.exercise or self.skeleton_of

    @property
    def is_final(self) -> bool:
        """Whether both the verdict and the level are established."""
        if self.level == Level.PROGRESS:
            return True
        misses_next_level = self.missed == self.level + 1
        return bool(self.verdict) and misses_next_level

    @property
    def ceiling(self) -> int:
        """The highest level that the file may still reach."""
        return Level.PROGRESS if self.missed is None else self.missed - 1

    def reaches(self, level: Level) -> bool | None:
        """Return whether the file reaches a level, or None if that was not found out."""
        if level <= self.level:
            return True
        return False if level == self.missed else None

    def unfinished(self, verdict: str, reason: str) -> Mark:
        """Return the mark of a file whose grading has ended here, with what is known of it."""
        mark = replace(self, is_done=True)
        if self.is_final or self.is_done:
            return mark
        if self.verdict:
            return replace(mark, level_cause=f"It may reach a higher level, but {reason}.")
        return replace(mark, verdict=verdict, cause=f"There is no verdict, since {reason}.")
