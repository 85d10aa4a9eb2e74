"""The hints of a task, each with the condition under which it helps in the present position."""

from collections.abc import Callable
from functools import cache

from paxos_engine.lab import Lab
from paxos_engine.lab.narration import describe_move
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.lessons.solution_progress import next_solution_move
from paxos_tui.course.pages import as_clause


class Hints:
    """Steps through the hints of a lesson.

    A hint that describes moves is right only at one point of the solution. Before that point it
    says what has to come first, in its middle only the next move is shown, and later it is skipped.

    Args:
        lesson: the lesson.
        lab_after: returns the lab after some moves.
    """

    def __init__(self, lesson: Lesson, lab_after: Callable[[tuple[str, ...]], Lab]) -> None:
        self._puzzle = lesson.puzzle
        self._next_move = cache(lambda moves: next_solution_move(lesson, lab_after(moves)))
        self._index: int | None = None  # of the hint on show; one beyond the last offers V
        self._resume_at: int | None = None  # the next hint, if the student has gone back

    @property
    def is_shown(self) -> bool:
        """Whether a hint is on show."""
        return self._index is not None

    @property
    def are_in_use(self) -> bool:
        """Whether the student has asked for a hint."""
        return self.is_shown or self._resume_at is not None

    def lead_to_goal(self, moves: tuple[str, ...]) -> bool:
        """Return whether some rest of the solution meets the goal after `moves`."""
        return self._next_move(moves) is not None

    def go_back(self, moves: tuple[str, ...]) -> None:
        """Let the next hint be the one for `moves`, if the student has read that far.

        A hint without moves belongs to no position, so it stays on show.
        """
        due = self._describing(self._next_move(moves) or 0)
        index = self._index
        stays = index is not None and index < len(self._puzzle.hints) and not self._described(index)
        if stays and not self._described(due):
            return
        if index is None or index >= due:
            self._resume_at = due
            if index != due and not stays:  # it does not apply here
                self._index = None

    def advance(self, moves: tuple[str, ...]) -> None:
        """Go to the next hint that `moves` leave open; after the last, offer the solution."""
        count = len(self._puzzle.hints)
        first = 0 if self._index is None or self._index == count else self._index + 1
        if self._resume_at is not None:
            first = self._resume_at
            self._resume_at = None
        still_open = (index for index in range(first, count) if not self._is_done(index, moves))
        self._index = next(still_open, count)

    def text(self, moves: tuple[str, ...], undo: str, *, is_astray: bool) -> str:
        """Return the present hint as it applies after `moves`.

        Args:
            moves: the student's moves, as far as they lead to the goal.
            undo: the keys that take the other moves back, such as "Home"; "" if there are none.
            is_astray: whether the student is being told to go back.
        """
        hints = self._puzzle.hints
        index = self._index or 0
        if index == len(hints):
            return "There are no more hints. Press V to watch the solution."
        title = f"Hint {index + 1} of {len(hints)}"
        if self._is_done(index, moves):
            return f"{title} is behind you. H gives the next one."
        if condition := self._condition(index, moves, undo, is_astray=is_astray):
            title += f", {condition}"
        if (move := self._move_within(index, moves)) is not None:
            _, line = self._puzzle.solution[move]
            return f"{title}, next step: {as_clause(describe_move(line))}"
        return f"{title}: {hints[index]}"

    def _described(self, index: int) -> range:
        """Return the indexes of the solution's moves that a hint is known to describe."""
        return self._puzzle.hint_moves[index] if self._puzzle.hint_moves else range(0)

    def _is_done(self, index: int, moves: tuple[str, ...]) -> bool:
        described = self._described(index)
        return bool(described) and (self._next_move(moves) or 0) >= described.stop

    def _move_within(self, index: int, moves: tuple[str, ...]) -> int | None:
        """Return the solution's next move, if the student is in the middle of a hint."""
        later = self._described(index)[1:]
        return self._next_move(moves) if later and self._next_move(moves) in later else None

    def _condition(self, index: int, moves: tuple[str, ...], undo: str, *, is_astray: bool) -> str:
        """Return what has to come before a hint, such as "after Home", or nothing."""
        if not self._puzzle.hint_moves:  # then any hint may give orders
            if is_astray:
                return "after Home"
            return "from the start of the task" if moves or undo else ""
        described = self._described(index)
        first = [undo] if undo and (described or is_astray) else []
        if described.start > (self._next_move(moves) or 0):
            first.append(f"hint {self._describing(described.start - 1) + 1}")
        return f"after {' and '.join(first)}" if first else ""

    def _describing(self, move: int) -> int:
        """Return the index of the first hint that describes a move of the solution, or else 0."""
        hint_moves = self._puzzle.hint_moves
        return next((index for index, described in enumerate(hint_moves) if move in described), 0)
