"""One pass through a lesson: introduction, task, replay under the right rules, and conclusion."""

from __future__ import annotations

import random
from collections.abc import Iterator
from enum import Enum, auto
from typing import NamedTuple

from paxos_engine.lab import Lab
from paxos_engine.lab.narration import describe_move
from paxos_engine.lessons.catalog import Course
from paxos_engine.lessons.comparison import Comparison, compare_with_right_rules
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios import WRONG_RULES
from paxos_engine.scenarios.model import Prediction
from paxos_tui.course.progress import CourseProgress
from paxos_tui.prose import readable
from paxos_tui.timeline.lab import LabTimeline


class Stage(Enum):
    """The parts of a lesson, in order."""

    INTRODUCTION = auto()
    TASK = auto()
    SOLVED = auto()
    REPLAY = auto()
    CONCLUSION = auto()


class Page(NamedTuple):
    """A page of the introduction, which shows the cluster `after` some steps.

    A prediction has two pages: one that `asks` it, and one that reveals the answer.
    """

    after: int
    text: str
    prediction: Prediction | None = None
    asks: bool = False


class Paragraph(NamedTuple):
    """A piece of the lesson's text. `answer` is the number of the choice that it offers, or 0."""

    text: str
    paint: str = "plain"
    answer: int = 0


class LessonTimeline(LabTimeline):
    """A lab that belongs to a lesson."""

    def __init__(self, lab: Lab, session: LessonSession) -> None:
        super().__init__(lab, f"lesson {session.lesson.number} of {len(session.course.lessons)}")
        self.session = session
        self.has_fixed_rules = True

    @property
    def is_reading(self) -> bool:
        """Whether the student reads a page, and cannot make moves."""
        return self.session.stage is not Stage.TASK

    @property
    def notes(self) -> list[str]:
        """Status notes, including trouble with the progress file."""
        problem = self.session.progress.problem if self.is_reading else ""
        return [readable(problem), *super().notes] if problem else super().notes

    @property
    def transcript(self) -> list[tuple[int, str]]:
        """The moves, below the lesson's title and task."""
        lesson = self.session.lesson
        return [(-1, f"{lesson.scenario.title}: {lesson.puzzle.task}"), *super().transcript]


class LessonSession:
    """The state of a lesson on the screen. Its `timeline` changes from page to page."""

    def __init__(self, course: Course, lesson: Lesson, progress: CourseProgress) -> None:
        self.course, self.lesson, self.progress = course, lesson, progress
        self.stage = Stage.INTRODUCTION
        self.marked = 0  # the number of the answer under the cursor; 0 for none
        self._pages = [*_pages(lesson)]
        self._page = 0
        self._guesses: dict[Prediction, str] = {}
        self._hints_given = 0
        self._has_asked_for_solution = False
        self._advice: Paragraph | None = None  # shown below the task
        self._hint: Paragraph | None = None
        self._dead_ends: set[tuple[str, ...]] = set()  # move sequences that rule out the goal
        self._comparison: Comparison | None = None
        self._solution = tuple(move for _, move in lesson.puzzle.solution)
        self.timeline = self._attempt = LessonTimeline(lesson.lab(), self)
        self._attempt.listeners.append(self._check_goal)
        self._turn_to(0)

    # --- state ---------------------------------------------------------------------------

    @property
    def choices(self) -> list[str]:
        """The answers to the open question, in an order that depends only on the question."""
        page = self._pages[self._page] if self.stage is Stage.INTRODUCTION else None
        if page is None or page.prediction is None or not page.asks:
            return []
        choices = page.prediction.choices
        return random.Random(" ".join(choices)).sample(choices, len(choices))

    @property
    def next_lesson(self) -> Lesson | None:
        """The lesson after this one, if any."""
        return next(iter(self.course.lessons[self.lesson.number :]), None)

    @property
    def is_finished(self) -> bool:
        """Whether the last page of the lesson is shown."""
        return self.stage is (Stage.CONCLUSION if self.lesson.puzzle.wrong else Stage.SOLVED)

    @property
    def _is_replaying(self) -> bool:
        return self.stage is Stage.REPLAY and self.timeline.moves != self._moves_to_divergence

    @property
    def _moves_to_divergence(self) -> tuple[str, ...]:
        assert self._comparison is not None
        divergence = self._comparison.divergence
        return self._comparison.moves[: divergence.played if divergence else None]

    # --- what the student does -----------------------------------------------------------

    def proceed(self) -> None:
        """Go to the next page. A question must have a marked answer."""
        if self.stage is Stage.INTRODUCTION:
            page = self._pages[self._page]
            if page.prediction is not None and page.asks:
                self._guesses[page.prediction] = self.choices[self.marked - 1]
            self._turn_to(self._page + 1)
        elif self.stage is Stage.SOLVED:
            self._comparison = compare_with_right_rules(self.lesson, self._attempt.lab)
            self.stage = Stage.REPLAY
            self.timeline = LessonTimeline(self.lesson.lab_after(self.lesson.puzzle.after), self)
            self.timeline.play_moves(self._moves_to_divergence)
        elif self._is_replaying:
            self._go_to(self._moves_to_divergence)
        elif self._comparison is not None:
            self.stage = Stage.CONCLUSION
            self._go_to(self._comparison.moves)

    def go_back(self) -> None:
        """Go to the previous page; if the task was just solved, undo the last move."""
        if self.stage is Stage.CONCLUSION:
            self.stage = Stage.REPLAY
            self._go_to(self._moves_to_divergence)
        elif self.stage is Stage.REPLAY:
            self.stage, self.timeline = Stage.SOLVED, self._attempt
        elif self.stage is Stage.SOLVED:
            self._go_to(self._attempt.moves[:-1])
        else:
            self._turn_to(max(0, self._page - 1))

    def give_hint(self) -> None:
        """Show the next hint; after the last, offer the solution and then start over."""
        hints = self.lesson.puzzle.hints
        index = self._hints_given % (len(hints) + 1)
        self._hints_given += 1
        text = "There are no more hints. Press V to watch the solution."
        if index < len(hints):
            text = f"Hint {index + 1} of {len(hints)}: {hints[index]}"
        self._advice = self._hint = Paragraph(text, "accepted")

    def play_solution(self) -> None:
        """Play the solution from the start of the task, as a branch of its own."""
        self._has_asked_for_solution = True
        self._go_to(())
        self._attempt.play_moves(self._solution)

    def _turn_to(self, page: int) -> None:
        self._page, self.marked = page, 0
        if page < len(self._pages):
            self.stage = Stage.INTRODUCTION
            self.timeline = LessonTimeline(self.lesson.lab_after(self._pages[page].after), self)
        else:
            self.stage, self.timeline = Stage.TASK, self._attempt

    def _go_to(self, moves: tuple[str, ...]) -> None:
        self.timeline.queued_moves.clear()
        self.timeline.lab.go_to(moves)
        self.timeline.sync()

    def _check_goal(self) -> None:
        lesson, lab = self.lesson, self._attempt.lab
        is_solution = bool(lab.moves) and lab.moves == self._solution[: len(lab.moves)]
        is_watching = self._has_asked_for_solution and is_solution
        self.stage = Stage.TASK if lesson.unmet(lab) else Stage.SOLVED
        if self.stage is Stage.SOLVED:
            self.progress.record(lesson, "watched" if is_watching else "solved")
        elif is_watching:
            self._advice = Paragraph(f"Solution: {describe_move(lab.moves[-1])}")
        elif lesson.is_out_of_reach(lab):
            self._dead_ends.add(lab.moves)
            move = min(len(end) for end in self._dead_ends if lab.moves[: len(end)] == end)
            count = len(lab.moves) - move + 1
            times = f" {count} times" if count > 1 else ""
            text = f"Move {move} put the goal out of reach. Press Backspace{times} to undo it."
            self._advice = Paragraph(text, "fault")
        elif aside := lesson.aside(lab):
            self._advice = Paragraph(aside)
        elif lab.violations and self._hint is None:
            self._advice = Paragraph("The checker has noticed the wrong rule. Now finish the task.")
        else:
            self._advice = self._hint

    # --- text ----------------------------------------------------------------------------

    def paragraphs(self) -> Iterator[Paragraph]:
        """Yield the text of the current page."""
        scenario, comparison = self.lesson.scenario, self._comparison
        if self.stage is Stage.INTRODUCTION:
            yield from self._introduction()
        elif self.stage is Stage.TASK:
            yield Paragraph(f"Task: {self.lesson.puzzle.task}", "strong")
            # Advice is about the latest move, so it does not hold in the past.
            if advice := self._advice if self.timeline.follows else self._hint:
                yield advice
            elif rule := self.lesson.wrong_rule:
                yield Paragraph(f"Wrong rule: {WRONG_RULES[rule].wrong}.")
        elif self.stage is Stage.SOLVED:
            yield Paragraph("Solved!", "chosen")
            if not self.is_finished:
                yield Paragraph("That was under a wrong rule. Would your moves break real Paxos?")
        elif self.stage is Stage.REPLAY:
            yield from self._replay()
        elif comparison is not None:
            yield Paragraph(comparison.outcome, "chosen")
        if self.is_finished:
            yield Paragraph(scenario.answer)

    @property
    def prompt(self) -> str:
        """The hint that names the next key to press."""
        if self.choices:
            return f"answer with 1 to {len(self.choices)}"
        if self.stage is Stage.TASK:
            return "H hint  V solution"
        if self.is_finished:
            return "enter: next lesson" if self.next_lesson else "enter: finish"
        return "enter: replay them" if self.stage is Stage.SOLVED else "enter: continue"

    def _introduction(self) -> Iterator[Paragraph]:
        page = self._pages[self._page]
        if page.prediction is not None and not page.asks:
            right = page.prediction.choices[0]
            is_right = self._guesses[page.prediction] == right
            text = f"{'Right' if is_right else 'Not quite'}. The answer: {right.rstrip('.')}."
            yield Paragraph(text, "chosen" if is_right else "accepted")
        elif self._page == 0 and not page.asks:
            yield Paragraph(self.lesson.scenario.question, "strong")
        if page.text:
            yield Paragraph(page.text, "strong" if page.asks else "plain")
        for number, choice in enumerate(self.choices, 1):
            mark, paint = (">", "primary") if number == self.marked else (" ", "plain")
            yield Paragraph(f"{mark} {number}  {choice}", paint, number)

    def _replay(self) -> Iterator[Paragraph]:
        assert self._comparison is not None
        divergence = self._comparison.divergence
        if self._is_replaying:
            yield Paragraph("The same moves, under the right rule:", "strong")
            yield from (Paragraph(describe_move(move)) for move in self.timeline.moves[-1:])
        elif divergence is None:
            yield Paragraph("The right rule stops none of your moves.", "strong")
        else:
            moves = self._attempt.moves
            where = f"move {divergence.move} of {len(moves)}"
            yield Paragraph(f"The right rule stops you at {where}.", "strong")
            yield Paragraph(f"Your move:  {describe_move(moves[divergence.move - 1])}")
            yield Paragraph(f"Wrong rule: {divergence.wrong}.", "lost")
            yield Paragraph(f"Right rule: {divergence.right}.", "chosen")


def _pages(lesson: Lesson) -> Iterator[Page]:
    previous = 0
    for number, step in lesson.introduction():
        if step.prediction is not None:
            yield Page(previous, step.prediction.ask, step.prediction, asks=True)
        if step.say or step.prediction is not None:
            yield Page(number, step.say, step.prediction)
        previous = number
