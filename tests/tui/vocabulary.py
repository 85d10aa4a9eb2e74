"""Checks that a lesson shows no word, sign or key before the course has introduced it."""

import re
from typing import Final

from paxos_engine.lessons.lesson import Lesson
from paxos_tui.course.session import LessonSession, Stage
from tests.tui.lessons import COURSE

WORDS: Final = (
    "leader", "acceptor", "majority", "quorum", "prepare", "promise", "accepted", "nack",
    "phase", "chosen", "instance", r"#\d", r"\d\.L\d", "message log", "in flight", "checker",
    "branch", "tak(e|ing) ?over", "explain", "wrong rule", "client", r"C\d", "command", "submit",
    "primary", "backup", "heartbeat", "session", "request", "gap", "no-op", r"from #\d+ on",
    "instance table", "timer", "snapshot", "partition", "invariant", "catch.up", "pre-vote",
    "redirect", "decision message", "lab\\b", "rejoin", "admit", "joining",
    "proposer", "learner", "duplicate", "(?<!-)reply", r"C\d#\d", "floor", "compacted",
)  # fmt: skip
SIGNS: Final = "●○▷◁▶◀✗▸▼╎★◌□■△◇▫░"
KEYS: Final = {
    r"\bl lose": r"\bl key",
    "> row": "> delivers",
    "bksp undo": "Backspace takes",
    "T take": "T lets",
    r"\btab\b": "Tab lists",
    r"\bs (to )?submit": "press s",
    r"\bp fail": "p makes",
    "space run": "Space runs",
}
TERMS: Final = {
    **{rf"(?i)(?<!\w){word}": rf"(?i)(?<!\w){word}" for word in WORDS},
    **{sign: sign for sign in SIGNS},
    **KEYS,
    "SAFE": "SAFE",
    r"X\?  open": r"X\? is proposed",
    r"\d/\d": "2/3 means",
    r"\([XY]\)": r"\(X\) is",
    r"\*": r"\* marks",
    " ! ": "! marks",
    r"\b\d\.\d{3}\b": "time in seconds",
}
"""Patterns on the screen, each with the pattern of the text that introduces it."""


def introduction_of(lesson: Lesson) -> str:
    """Return the text before a lesson's task that no student can miss."""
    steps = lesson.scenario.steps
    replies = [step.prediction.replies[0] for step in steps if step.prediction]
    return " ".join([*(step.say for step in steps), *replies])


def text_before(current: Lesson) -> str:
    """Return the text of the earlier lessons of its chapter that no student can miss."""
    chapter = COURSE.chapter(current.chapter)
    earlier = chapter[: chapter.index(current)]
    return " ".join(f"{introduction_of(lesson)} {lesson.scenario.answer}" for lesson in earlier)


class Vocabulary:
    """What a student has read so far, in a lesson and in those before it."""

    def __init__(self, session: LessonSession) -> None:
        self._session = session
        self._unknown = dict(TERMS)
        self.read(text_before(session.lesson))

    def read(self, text: str) -> None:
        self._unknown = {s: i for s, i in self._unknown.items() if not re.search(i, text)}

    def check(self, screen: str) -> None:
        """Read the present page, and assert that `screen` shows nothing too early."""
        session = self._session
        if session.stage in (Stage.INTRODUCTION, Stage.CONCLUSION):
            self.read(" ".join(paragraph.text for paragraph in session.paragraphs()))
        early = [shown for shown in self._unknown if re.search(shown, screen)]
        assert not early, f"not introduced yet: {early}\n{screen}"
        assert "Press Enter for more" not in screen, screen
        if session.is_rule_secret:
            assert not re.search("most.common|most often", screen), screen
