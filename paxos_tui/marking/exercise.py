"""Which of the two exercises a class is marked for."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Final

from paxos_engine.grader.levels import Level
from paxos_tui.marking.mark import Mark

DESCRIPTIONS: Final = {"value": "for one value", "log": "for a log"}
"""The exercises, as they follow "This is"."""


@dataclass(frozen=True, slots=True)
class Exercise:
    """The exercise that is marked.

    Args:
        name: "value" or "log"; empty if no file tells, and then every solution counts.
        is_requested: whether an option has named it.
        students: how many students have handed in each exercise.
    """

    name: str = ""
    is_requested: bool = False
    students: Counter[str] = field(default_factory=Counter)

    @property
    def is_mixed(self) -> bool:
        """Whether the class has handed in both exercises, and no option chooses."""
        return len(self.students) > 1 and not self.is_requested

    @property
    def is_tied(self) -> bool:
        """Whether it is unknown which exercise is meant, since neither has more students."""
        return self.is_mixed and self.students["value"] == self.students["log"]

    def excludes(self, mark: Mark) -> bool:
        """Return whether a mark is for the other exercise, or for its skeleton."""
        return bool(self.name and mark.written_for) and mark.written_for != self.name

    def counted(self, mark: Mark) -> Mark:
        """Return a mark as it counts in this exercise: work for the other one gets level 0."""
        if not self.excludes(mark):
            return mark
        written_for = DESCRIPTIONS[mark.written_for]
        if mark.skeleton_of:
            written_for = f"the untouched skeleton {written_for}"
        cause = f"This is {written_for}, but the class is marked {DESCRIPTIONS[self.name]}."
        return Mark(
            "invalid",
            cause,
            missed=Level.LOADS,
            exercise=mark.exercise,
            skeleton_of=mark.skeleton_of,
            skipped=mark.skipped,
        )


def choose_exercise(marks_by_student: Iterable[Iterable[Mark]], requested: str = "") -> Exercise:
    """Return the requested exercise, or else the one that most students have handed in."""
    students: Counter[str] = Counter()
    for marks in marks_by_student:
        students.update({mark.exercise for mark in marks if mark.exercise})
    if requested or not students:
        return Exercise(requested, bool(requested), students)
    # In a tie, the solutions for one value are probably left from the first exercise.
    name = "value" if students["value"] > students["log"] else "log"
    return Exercise(name, students=students)
