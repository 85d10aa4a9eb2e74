"""One student's result: the best of their solutions."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from msgspec.structs import replace

from paxos_tui.marking.mark import Mark
from paxos_tui.marking.solutions import Solution
from paxos_tui.marking.submissions import Submission


class Result(NamedTuple):
    """A submission, the solution that counts with its mark, and the others with theirs."""

    submission: Submission
    solution: Solution
    mark: Mark
    others: list[tuple[Solution, Mark]]


def best_result(submission: Submission, marks: Mapping[Solution, Mark]) -> Result:
    """Return the result with the highest level. It is final only if no other can overtake it.

    A log comes before a solution for one value, which is mostly left from the first exercise.
    """
    (solution, mark), *others = sorted(
        ((each, marks[each]) for each in submission.solutions),
        key=lambda each: (each[1].exercise != "log", -each[1].level),
    )
    rivals = (other for _, other in others if mark.exercise != "log" or other.exercise != "value")
    if mark.is_final and any(other.ceiling > mark.level for other in rivals):
        cause = "Another solution may reach a higher level, but its grading did not finish."
        mark = replace(mark, missed=None, level_cause=cause)
    return Result(submission, solution, mark, others)
