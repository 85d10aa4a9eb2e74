"""What a student is told below a task: warnings, asides, hints, and the offer to restart."""

from bisect import bisect_left
from collections.abc import Iterator
from typing import Final, NamedTuple

from paxos_engine.lab import Lab
from paxos_engine.lab.narration import describe_move
from paxos_engine.lessons.dead_ends import describe_dead_end
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.model import Aside
from paxos_tui.course.hints import Hints
from paxos_tui.course.pages import Paragraph, as_clause
from paxos_tui.course.wrong_keys import is_needless

MAX_MOVES_WITHOUT_PROGRESS: Final = 20
"""After so many moves that meet no further part of the goal, a restart is offered."""

RESTART: Final = "Home restarts the task."


class Assessment(NamedTuple):
    """How a task stands after some moves.

    Args:
        unmet: the number of parts of the goal that are not met.
        progress_at: the last move that met one of them, or 0.
        lost_at: the move since which the goal is known to be out of reach, or 0.
        loss: what that move did.
        needless_at: the first move of a kind that the solution does without, or 0.
        aside: the aside that applies.
        aside_at: the move that triggered it.
        setback_at: the move since which one setback or another has applied, or 0.
        has_choices: whether the list of moves has anything to do.
        has_violation: whether the checker has seen a rule broken.
    """

    unmet: int
    progress_at: int = 0
    lost_at: int = 0
    loss: str = ""
    needless_at: int = 0
    aside: Aside | None = None
    aside_at: int = 0
    setback_at: int = 0
    has_choices: bool = True
    has_violation: bool = False


class TaskAdvisor:
    """Assesses each position of a task once, and words the advice for any of them.

    Args:
        lesson: the lesson.
        start: its lab, before the first move.
    """

    def __init__(self, lesson: Lesson, start: Lab) -> None:
        self._lesson = lesson
        self._lab = start.fork()  # for earlier positions; a worker thread may be using the other
        self._assessments = {start.moves: Assessment(len(lesson.unmet(start)))}
        self._hints = Hints(lesson, self._lab_after)
        self._last_moves = start.moves  # where the student was last seen
        self.is_hint_new = False  # no move was made since it was asked for

    def observe(self, lab: Lab) -> None:
        """Assess the present of `lab`, and any positions that were skipped on the way there."""
        self.is_hint_new = False
        moves = lab.moves
        for count in range(len(self._last_assessed(moves)) + 1, len(moves) + 1):
            position = lab if count == len(moves) else self._lab_after(moves[:count])
            self._assessments[position.moves] = self._assess(position)
        self._follow(moves)

    def next_hint(self, moves: tuple[str, ...]) -> None:
        """Go to the next hint that applies after `moves`."""
        self._follow(moves)
        kept = self._moves_to_keep(moves)
        if self._hints.is_shown and self._aside(moves):  # the student cannot see that hint
            self._hints.go_back(kept)
        self._hints.advance(kept)
        self.is_hint_new = True

    def paragraphs(self, moves: tuple[str, ...]) -> Iterator[Paragraph]:
        """Yield the advice after `moves`: at most one remark, and then the way out, if any."""
        assessment = self._assessments[self._last_assessed(moves)]
        way_out = self._way_out(assessment, moves)
        if aside := self._aside(moves):
            yield Paragraph(aside.say)
        elif self._hints.is_shown:
            kept = self._moves_to_keep(moves)
            hint = self._hints.text(kept, _undo_keys(kept, moves), is_astray=way_out is not None)
            yield Paragraph(hint, "accepted")
        elif assessment.has_violation and way_out is None:
            yield Paragraph("The checker has noticed the wrong rule. The task needs more.")
        if way_out is not None:
            yield way_out

    def _aside(self, moves: tuple[str, ...]) -> Aside | None:
        """Return the aside that is shown after `moves`, in place of a hint."""
        assessment = self._assessments[self._last_assessed(moves)]
        aside = assessment.aside
        if aside and assessment.lost_at and not aside.setback:
            return None  # it may tell the student to go on
        return None if self.is_hint_new else aside

    def _follow(self, moves: tuple[str, ...]) -> None:
        """Take the hints back with a student who has undone a move."""
        has_gone_back = moves[: len(self._last_moves)] != self._last_moves
        self._last_moves = moves
        if has_gone_back and self._hints.are_in_use:
            self._hints.go_back(self._moves_to_keep(moves))

    def _moves_to_keep(self, moves: tuple[str, ...]) -> tuple[str, ...]:
        """Return `moves` if the hints lead on from there, or else those before the mistake."""
        if self._hints.lead_to_goal(moves):
            return moves
        assessed = self._last_assessed(moves)
        assessment = self._assessments[assessed]
        noticed_at = assessment.lost_at or assessment.setback_at or len(assessed)
        if not noticed_at:
            return ()
        return moves[: self._first_to_undo(moves[:noticed_at]) - 1]

    def _way_out(self, assessment: Assessment, moves: tuple[str, ...]) -> Paragraph | None:
        """Warn if the task is lost. If it only may be, offer to go back."""
        if lost_at := assessment.lost_at:
            first = self._first_to_undo(moves[:lost_at])
            warning = f"The goal has been out of reach since {_name_move(lost_at, moves)}"
            what = "that move" if first == lost_at else f"move {first} too"
            undo = _undo_advice(first, moves, what)
            return Paragraph(f"{warning} {assessment.loss} {undo}", "fault")
        if setback_at := assessment.setback_at:
            first = self._first_to_undo(moves[:setback_at])
            if first < setback_at:
                opening = "You left the path of the hints"
            elif first == assessment.aside_at:
                opening = "The setback came"
            else:
                opening = "The first setback came"
            undo = _undo_advice(first, moves, "that move")
            return Paragraph(f"{opening} with {_name_move(first, moves)} {undo}", "primary")
        return _offer(assessment, moves)

    def _first_to_undo(self, moves: tuple[str, ...]) -> int:
        """Return the number of a move that led the student astray, preferably the last."""
        last = len(moves)
        if last == 1 or not self._is_astray(moves[:-1]):
            return last
        # Each position costs several plays of the solution, so only a few are tried.
        return bisect_left(range(last), True, lo=1, key=lambda n: self._is_astray(moves[:n]))

    def _is_astray(self, moves: tuple[str, ...]) -> bool:
        """Return whether anything tells the student to go back after `moves`, even a hint."""
        assessment = self._assessments[moves]
        if assessment.lost_at or assessment.setback_at or _offer(assessment, moves):
            return True
        return not self._hints.lead_to_goal(moves)

    def _assess(self, lab: Lab) -> Assessment:
        """Assess a position, given the assessment of the one before it."""
        lesson = self._lesson
        move = len(lab.moves)
        before = self._assessments[lab.moves[:-1]]
        unmet = len(lesson.unmet(lab))
        loss = before.loss or describe_dead_end(lesson.puzzle.goal, lab)
        aside, aside_at = lesson.latest_aside_with_move(lab)
        is_setback = aside is not None and aside.setback
        return Assessment(
            unmet,
            progress_at=move if unmet < before.unmet else before.progress_at,
            lost_at=before.lost_at or (move if loss else 0),
            loss=loss,
            needless_at=before.needless_at or (move if is_needless(lesson, lab.moves[-1]) else 0),
            aside=aside,
            aside_at=aside_at,
            setback_at=(before.setback_at or aside_at) if is_setback else 0,
            has_choices=bool(lab.choices()),
            has_violation=bool(lab.violations),
        )

    def _last_assessed(self, moves: tuple[str, ...]) -> tuple[str, ...]:
        """Return the last position on the way to `moves` that has an assessment."""
        while moves not in self._assessments:
            moves = moves[:-1]
        return moves

    def _lab_after(self, moves: tuple[str, ...]) -> Lab:
        self._lab.go_to(moves)
        return self._lab


def _offer(assessment: Assessment, moves: tuple[str, ...]) -> Paragraph | None:
    """Offer a way back after a needless move, or if the student seems stuck."""
    if assessment.needless_at == len(moves) > 0:
        return Paragraph("The task does not need that move. Backspace takes it back.", "primary")
    is_slow = len(moves) - assessment.progress_at >= MAX_MOVES_WITHOUT_PROGRESS
    if is_slow or not assessment.has_choices:
        offers = f"H gives a hint, Backspace takes a move back, and {RESTART}"
        return Paragraph(f"If you are stuck, {offers}", "primary")
    if assessment.needless_at:
        needless = f"The task does not need move {assessment.needless_at}."
        return Paragraph(f"{needless} {RESTART}", "primary")
    return None


def _name_move(number: int, moves: tuple[str, ...]) -> str:
    return f"move {number}: {as_clause(describe_move(moves[number - 1]))}"


def _undo_advice(number: int, moves: tuple[str, ...], what: str) -> str:
    """Say how to get to the position before move `number`, which the sentence calls `what`."""
    return f"Press {_backspaces(len(moves) - number + 1)} to undo {what}. {RESTART}"


def _undo_keys(kept: tuple[str, ...], moves: tuple[str, ...]) -> str:
    """Return the keys that take back all `moves` but those to be `kept`; "" if none is needed."""
    if kept == moves:
        return ""
    presses = len(moves) - len(kept)
    return _backspaces(presses) if kept or presses == 1 else "Home"


def _backspaces(presses: int) -> str:
    return "Backspace" if presses == 1 else f"Backspace {presses} times"
