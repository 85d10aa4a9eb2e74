"""No word, sign or key is on the screen before the text of the course has introduced it."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from typing import Final

import pytest

from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.model import Feature
from paxos_tui.course.session import LessonSession, Stage
from tests.tui.driving import painted
from tests.tui.lab_driving import LabDriver, open_lab
from tests.tui.lessons import COURSE, SOLUTIONS, lesson

WORDS: Final = (
    *("leader", "acceptor", "majority", "quorum", "prepare", "promise", "accepted", "nack"),
    *("phase", "chosen", "instance", r"#\d", r"\d\.L\d", "message log", "in flight", "checker"),
    *("branch", "tak(e|ing) ?over", "explain", "wrong rule", "client", r"C\d", "command", "submit"),
    *("primary", "backup", "heartbeat", "session", "request", "gap", "no-op", r"from #\d+ on"),
    *("instance table", "timer", "snapshot", "partition", "invariant", "catch.up", "pre-vote"),
    *("redirect", "decision message", "lab\\b", "rejoin", "admit", "joining"),
)
SIGNS: Final = "●○▷◁▶◀✗▸▼╎★◌□■△◇▫"
KEYS: Final = {
    r"\bl lose": r"\bl key",
    "> row": "> delivers",
    "bksp undo": "Backspace takes",
    "T take": "T lets",
    r"\btab\b": "Tab lists",
    r"\bs submit": "press s",
    r"\bp fail": "p makes",
    "space run": "Space runs",
}
TERMS: Final = {
    **{rf"(?i)(?<!\w){word}": rf"(?i)(?<!\w){word}" for word in WORDS},
    **{sign: sign for sign in SIGNS},
    **KEYS,
    "SAFE": "SAFE",
    r"X\?  open": r"X\? has votes",
    r"\d/\d": "2/3 means",
    r"\([XY]\)": r"\(X\) is",
    r"\*": r"\* marks",
    " ! ": "! marks",
    r"\breply #": "or reply",
    r"\b\d\.\d{3}\b": "time in seconds",
}
"""Patterns on the screen, each with the pattern of the text that introduces it."""

DETOURS: Final = {
    "two-phases": "down . . . . . down down . . . . . . . .",
    "adopt": "T > down > > > >",
    "disk": "K > r",
    "log": "down . . . . . .",
    "gap": "p T > > L L .",
    "new-disk": "n n D . > > down . . n n n",
}
"""Moves off the main path. Other lessons deliver and lose whatever is marked."""


def text_before(current: Lesson) -> str:
    """Return the text of the earlier lessons that no student can miss."""
    earlier = [each.scenario for each in COURSE.lessons[: current.number - 1]]
    steps = [step for scenario in earlier for step in scenario.steps]
    replies = [step.prediction.replies[0] for step in steps if step.prediction]
    return " ".join([*(step.say for step in steps), *replies, *(each.answer for each in earlier)])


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


@pytest.mark.parametrize(
    "current",
    [
        pytest.param(each, id=each.scenario.id, marks=[pytest.mark.soak] * (each.number > 1))
        for each in COURSE.lessons
    ],
)
async def test_nothing_is_shown_before_it_is_introduced(
    current: Lesson, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_tui.console.handlers.lab.moves.MOVE_SECONDS", float("inf"))
    timeline, read = lesson(current.scenario.id), text_before(current)
    session, early = timeline.session, {}
    async with open_lab(timeline) as console:
        async for screen in screens(console, session):
            if session.stage in (Stage.INTRODUCTION, Stage.CONCLUSION):
                read += " ".join(["", *(each.text for each in session.paragraphs())])
            for shown, introduction in TERMS.items():
                if not re.search(introduction, read) and re.search(shown, screen):
                    early[shown] = next(it for it in screen.splitlines() if re.search(shown, it))
            assert "Press Enter for more" not in screen, screen
            if session.is_rule_secret:
                assert not re.search("most.common|most often", screen), screen
    assert not early, "\n".join(f"{term}: {line}" for term, line in early.items())
