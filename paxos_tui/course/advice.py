"""What a student is told below a task: warnings, asides, hints, and the offer to restart."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from paxos_engine.lab import Lab
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.model import Aside
from paxos_tui.course.pages import Paragraph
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
        needless_at: the first move of a kind that the solution does without, or 0.
        aside: the aside that applies.
        has_choices: whether the list of moves has anything to do.
        has_violation: whether the checker has seen a rule broken.
    """

    unmet: int
    progress_at: int = 0
    lost_at: int = 0
    needless_at: int = 0
    aside: Aside | None = None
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
        self._assessments = {start.moves: Assessment(len(lesson.unmet(start)))}
        self._hints_given = 0
        self.is_hint_new = False  # no move was made since it was asked for

    def observe(self, lab: Lab, unmet: int) -> None:
        """Assess the present of `lab`, in which `unmet` parts of the goal are not met."""
        self.is_hint_new = False
        if lab.moves in self._assessments:
            return
        before = self._assessment(lab.moves)
        move = len(lab.moves)
        needless = (n for n, made in enumerate(lab.moves, 1) if is_needless(self._lesson, made))
        self._assessments[lab.moves] = Assessment(
            unmet,
            progress_at=move if unmet < before.unmet else before.progress_at,
            lost_at=before.lost_at or (move if self._lesson.is_out_of_reach(lab) else 0),
            needless_at=before.needless_at or next(needless, 0),
            aside=self._lesson.latest_aside(lab),
            has_choices=bool(lab.choices()),
            has_violation=bool(lab.violations),
        )

    def next_hint(self) -> None:
        """Go to the next hint; after the last, offer the solution and then start over."""
        self._hints_given += 1
        self.is_hint_new = True

    def paragraphs(self, moves: tuple[str, ...]) -> Iterator[Paragraph]:
        """Yield the advice after `moves`: at most one remark, and then the way out, if any."""
        assessment = self._assessment(moves)
        way_out = _way_out(assessment, len(moves))
        aside = assessment.aside
        if aside and assessment.lost_at and not aside.setback:
            aside = None  # it may tell the student to go on
        if aside and not self.is_hint_new:
            yield Paragraph(aside.say)
        elif self._hints_given:
            yield Paragraph(self._hint(is_astray=way_out is not None), "accepted")
        elif assessment.has_violation and way_out is None:
            yield Paragraph("The checker has noticed the wrong rule. The task needs more.")
        if way_out is not None:
            yield way_out

    def _assessment(self, moves: tuple[str, ...]) -> Assessment:
        """Return the assessment of the last position on the way to `moves` that has one."""
        while moves not in self._assessments:
            moves = moves[:-1]
        return self._assessments[moves]

    def _hint(self, *, is_astray: bool) -> str:
        hints = self._lesson.puzzle.hints
        index = (self._hints_given - 1) % (len(hints) + 1)
        if index == len(hints):
            return "There are no more hints. Press V to watch the solution."
        start = ", after Home" if is_astray else ""
        return f"Hint {index + 1} of {len(hints)}{start}: {hints[index]}"


def _way_out(assessment: Assessment, move: int) -> Paragraph | None:
    """Warn if the task is lost. If it only may be, offer to restart it."""
    if assessment.lost_at:
        warning = f"The goal has been out of reach since move {assessment.lost_at}."
        return Paragraph(f"{warning} {RESTART}", "fault")
    if assessment.needless_at == move > 0:
        return Paragraph("The task does not need that move. Backspace takes it back.", "primary")
    is_setback = assessment.aside is not None and assessment.aside.setback
    is_slow = move - assessment.progress_at >= MAX_MOVES_WITHOUT_PROGRESS
    if is_setback or is_slow or not assessment.has_choices:
        return Paragraph(f"If you are stuck, H gives a hint, and {RESTART}", "primary")
    if assessment.needless_at:
        needless = f"The task does not need move {assessment.needless_at}."
        return Paragraph(f"{needless} {RESTART}", "primary")
    return None
