"""Finds how much of a lesson's solution is left after a student's moves, by playing the rest."""

from collections.abc import Iterable, Sequence

from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.moves import actions_of, parse_line
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.actions import MessageAction, NodeAction


def next_solution_move(lesson: Lesson, lab: Lab) -> int | None:
    """Return the index from which the solution's moves meet the goal in `lab`, or None.

    The answer is certain, because those moves were played on a copy. If several indexes work, it
    prefers one that neither repeats a fault or takeover of the student nor skips a move.
    """
    solution = [move for _, move in lesson.puzzle.solution]
    reached = _moves_matched(solution, lab.moves)
    candidates = [*range(reached, len(solution)), *reversed(range(reached))]
    return next((index for index in candidates if _solves(lesson, lab, solution[index:])), None)


def _moves_matched(solution: Sequence[str], made: Sequence[str]) -> int:
    """Count the solution's moves up to the last intervention that `made` has too, in order."""
    remaining = iter(_interventions(made))
    matched = 0
    for count, move in enumerate(solution, 1):
        wanted = _interventions([move])
        if not all(action in remaining for action in wanted):
            break
        if wanted:
            matched = count
    return matched


def _interventions(moves: Iterable[str]) -> list[object]:
    """Return the actions that could be repeated: all but those that use up a message.

    Only an action on nodes keeps its details, so that any submitted value will do.
    """
    found: list[object] = []
    for action in (parse_line(line) for move in moves for line in actions_of(move)):
        if isinstance(action, NodeAction):
            found.append(action)
        elif not (isinstance(action, MessageAction) and action.verb in ("deliver", "lose")):
            found.append(type(action))
    return found


def _solves(lesson: Lesson, lab: Lab, moves: Sequence[str]) -> bool:
    """Return whether `moves` meet the goal. After the first, a message may be gone already."""
    trial = lab.fork()
    for index, move in enumerate(moves):
        try:
            trial.do(move)
        except LabError:
            # The key for an impossible fault may do the opposite: p brings a failed primary back.
            if index == 0 or _interventions([move]):
                return False
            continue
        if not lesson.unmet(trial):
            return True
    return False
