"""The text of a lesson: the pages of its introduction, its rule, and the harm that was done."""

from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from paxos_engine.lab import Lab
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.model import Prediction
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.scenarios.wrong_rules.pseudocode import PSEUDOCODE
from paxos_engine.trace.wording import listed

LABEL_WIDTH: Final = 7
"""The cells before pseudocode, for "rule", "WRONG" or "RIGHT"."""


class Page(NamedTuple):
    """A page of the introduction, which shows the cluster `after` some steps.

    A prediction has two pages: one that `asks` it, and one that reveals the answer.
    """

    after: int
    paragraphs: tuple[str, ...]
    prediction: Prediction | None = None
    asks: bool = False


class Paragraph(NamedTuple):
    """A piece of the lesson's text.

    Args:
        text: the words.
        paint: the style.
        answer: the number of the choice that it offers, or 0.
        is_attached: whether it follows the previous paragraph without an empty line.
        indent: the cells before each line but the first.
    """

    text: str
    paint: str = "plain"
    answer: int = 0
    is_attached: bool = False
    indent: int = 0


def pages_of(lesson: Lesson) -> Iterator[Page]:
    """Yield the pages of the introduction."""
    previous = 0
    for number, step in lesson.introduction():
        if step.prediction is not None:
            yield Page(previous, (step.prediction.ask,), step.prediction, asks=True)
        if step.paragraphs or step.prediction is not None:
            yield Page(number, step.paragraphs, step.prediction)
        previous = number


def feedback(prediction: Prediction, guess: str) -> Iterator[Paragraph]:
    """Say whether a guess is right and why; after a wrong one, give the answer too."""
    replies = dict(zip(prediction.choices, prediction.replies, strict=False))
    right = prediction.choices[0]
    answer = f"The answer: {right.rstrip('.')}."
    if guess == right:
        yield Paragraph(f"Right. {answer}", "chosen")
    elif replies:
        yield Paragraph(f"Not quite. You said: {guess.rstrip('.')}.", "accepted")
        yield Paragraph(replies[guess], is_attached=True)
        yield Paragraph(answer, "chosen")
    else:
        yield Paragraph(f"Not quite. {answer}", "accepted")
    if replies:
        yield Paragraph(replies[right], is_attached=True)


def pseudocode(lesson: Lesson, *versions: Literal["wrong", "right"]) -> Iterator[Paragraph]:
    """Yield the rule of the task. Under a wrong rule, `versions` of its line are marked."""
    if not lesson.wrong_rule:
        for number, line in enumerate(lesson.puzzle.rule):
            yield _code_line("" if number else "rule", line, "primary")
        return
    code = PSEUDOCODE[lesson.wrong_rule]
    yield _code_line("rule", code.trigger, "primary")
    for version in versions:
        line, paint = (code.wrong, "lost") if version == "wrong" else (code.right, "chosen")
        yield _code_line(version.upper(), f"  {line}", paint)


def _code_line(label: str, line: str, paint: str) -> Paragraph:
    """Return a line of pseudocode, which goes on under its own beginning if it is too long."""
    indent = LABEL_WIDTH + len(line) - len(line.lstrip(" "))
    return Paragraph(f"{label:{LABEL_WIDTH}}{line}", paint, 0, label != "rule", indent)


def as_clause(sentence: str) -> str:
    """Return a sentence that begins with a verb, such as that for a move, as it follows a colon."""
    return sentence[:1].lower() + sentence[1:]


def further_reading(lesson: Lesson) -> Iterator[Paragraph]:
    """Name the scenarios that go further than a lesson, if it has any."""
    scenarios = filter(None, map(shipped_scenario, lesson.puzzle.scenarios))
    if names := [f'{scenario.id} "{scenario.title}"' for scenario in scenarios]:
        which = "scenario" if len(names) == 1 else "scenarios"
        yield Paragraph(f"Press o for the {which} {listed(names)}.", "primary")


def success(lesson: Lesson, lab: Lab) -> str:
    """Say what meeting the goal has done: in the lesson's words, or else in the checker's."""
    broken = (
        violation for violation in lab.violations if violation.rule == lesson.puzzle.goal.violates
    )
    return lesson.puzzle.success or next(
        (f"The harm: {violation.text}." for violation in broken), ""
    )
