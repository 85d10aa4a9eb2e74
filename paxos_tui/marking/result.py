"""One student's result: the best of their solutions."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from paxos_engine.trace.wording import counted
from paxos_tui.marking.exercise import Exercise
from paxos_tui.marking.mark import Mark, as_sentence
from paxos_tui.marking.solutions import Solution
from paxos_tui.marking.submissions import Submission


class Result(NamedTuple):
    """A submission, the solution that counts with its mark, and the others with theirs."""

    submission: Submission
    solution: Solution
    mark: Mark
    others: list[tuple[Solution, Mark]]
    exercise: Exercise

    def skipped_notes(self) -> Iterator[str]:
        """Yield a sentence for each cell of a notebook that was left out, wholly or in part."""
        script = self.solution.main.script
        if script is None:
            return
        by_cell: dict[int, list[tuple[int, str]]] = defaultdict(list)
        for line, error in self.mark.skipped:
            if line <= len(script.places):  # later lines are ours
                cell, number = script.places[line - 1]
                by_cell[cell].append((number, error))
        for cell in sorted([*by_cell, *script.skipped_cells]):
            if cell in script.skipped_cells:
                yield f"Skipped cell {cell}, which is not valid Python."
                continue
            (number, error), *others = by_cell[cell]
            count = counted(1 + len(others), "failing statement")
            yield as_sentence(f"Skipped {count} in cell {cell}. Line {number}: {error}")


def best_result(
    submission: Submission, marks: Mapping[Solution, Mark], exercise: Exercise
) -> Result:
    """Return a student's highest level in an exercise. It is final unless another may be higher."""

    def rank(solution: Solution) -> tuple[bool, int, bool]:
        mark = marks[solution]
        return exercise.excludes(mark), -mark.level, bool(mark.skeleton_of)

    best, *rest = sorted(submission.solutions, key=rank)
    mark = exercise.counted(marks[best])
    others = [(solution, marks[solution]) for solution in rest]
    may_be_better = [other for other in rest if exercise.counted(marks[other]).ceiling > mark.level]
    if mark.is_final and may_be_better:
        cause = "Another solution may reach a higher level, but its grading did not finish."
        if all(other.problem for other in may_be_better):
            cause = "A file that could not be read may reach a higher level."
        mark = replace(mark, missed=None, level_cause=cause)
    return Result(submission, best, mark, others, exercise)
