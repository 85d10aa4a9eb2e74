"""Help pages and detours show nothing too early either. `test_course.py` checks the main path."""

from collections.abc import AsyncIterator
from typing import Final

import pytest

from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.model import Feature
from paxos_tui.course.session import LessonSession, LessonTimeline, Stage
from tests.ladder.reading import label_text
from tests.tui.driving import painted
from tests.tui.lab_driving import LabDriver, open_lab
from tests.tui.lessons import COURSE, SOLUTIONS, lesson
from tests.tui.vocabulary import Vocabulary, introduction_of

DETOURS: Final = {
    "two-phases": "down . . . . . down down . . . . . . . .",
    "adopt": "T > down > > > >",
    "disk": "K > r",
    "duplicate": "* . . . . T > >",
    "restart": "> K r T > > >",
    "commands": "L . l > L . > l .",
    "log": "down . . . . . .",
    "gap": "p T > > L L .",
    "new-disk": "D . > > down . . n n n n n",
    "raft": ". . T > l > > . > >",
    "figure-8": "T > > > >",
    "holes": "down > > p T > > > > . >",
    "flexible": "T > > > > . >",
}
"""Moves off the main path. Other lessons deliver and lose whatever is marked."""


async def screens(console: LabDriver, session: LessonSession) -> AsyncIterator[str]:
    """Play a lesson with a detour, and yield each screen, and the help of each page."""

    async def press(key: str) -> str:
        await console.keys(key)
        await console.settle()
        return painted(console)

    yield painted(console)
    while session.stage is Stage.INTRODUCTION:
        yield await press("?")
        yield await press("right")
        await press("escape")
        yield await press("2" if session.choices else "enter")
    name = session.lesson.scenario.id
    for key in DETOURS.get(name, ". l > > > >").split():
        yield await press(key)
    for feature, key in ((Feature.EXPLANATIONS, "enter"), (Feature.BRANCHES, "tab")):
        if feature not in session.hidden:
            yield await press(key)
            await press("escape")
    await console.keys("backspace " * len(session.timeline.moves))
    for _ in session.lesson.puzzle.hints:
        yield await press("H")
    session.timeline.choices.select(0, 0)
    for key in SOLUTIONS[name][0].split():
        yield await press(key)
    assert session.is_solved
    while not session.is_finished:
        yield await press("enter")


@pytest.mark.slow
@pytest.mark.parametrize(
    "current",
    [
        pytest.param(lesson, id=lesson.scenario.id, marks=[pytest.mark.soak] * (lesson.number > 1))
        for lesson in COURSE.lessons
    ],
)
async def test_nothing_is_shown_before_it_is_introduced(
    current: Lesson, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_tui.console.handlers.lab.moves.MOVE_SECONDS", float("inf"))
    timeline = lesson(current.scenario.id)
    vocabulary = Vocabulary(timeline.session)
    async with open_lab(timeline) as console:
        async for screen in screens(console, timeline.session):
            vocabulary.check(screen)


@pytest.mark.slow
@pytest.mark.parametrize("current", COURSE.lessons, ids=lambda lesson: lesson.scenario.id)
def test_the_full_labels_of_a_wide_terminal_show_nothing_too_early(current: Lesson) -> None:
    session = lesson(current.scenario.id).session
    lab = current.lab()
    vocabulary = Vocabulary(session)
    vocabulary.read(introduction_of(current))
    for _, move in current.puzzle.solution:
        lab.do(move)
    timeline = LessonTimeline(lab, session)
    rows = [row for row in timeline.cursor.rows().rows if row.seq > timeline.startup.seq]
    vocabulary.check("\n".join(map(label_text, rows)))
