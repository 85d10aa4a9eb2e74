"""The built-in course, the keys that solve it, and its lessons opened at any stage."""

from pathlib import Path

from paxos_engine.lab import Lab
from paxos_engine.lessons.catalog import Course, read_course
from paxos_tui.course.progress import CourseProgress
from paxos_tui.course.session import LessonSession, LessonTimeline, Stage

PAGE = (Path(__file__).parents[2] / "docs/reference/lessons.md").read_text(encoding="utf-8")
EXAMPLE = PAGE.split("```toml\n")[1].split("```")[0]
COURSE = read_course()
FIRST_TWENTY = tuple(COURSE.find(str(number)) for number in range(1, 21))
"""The lessons that finished the course in version 0.6.0."""


SOLUTIONS = {
    "two-phases": (". . . . . . . . . . . .", ""),
    "majority": ("l > > l >", ""),
    "overlap": ("right right . up . down . up up .", "keeps waiting"),
    "adopt": ("> T > > >", "L2 proposes X in #1"),
    "replace": ("l > > >", ""),
    "highest": ("right right . > >", "L1 proposes Y in #1"),
    "stale-accept": ("> > > down >", "A1 answers 1.L1 with a nack"),
    "vote-promises": ("> down > T right l > > >", "nack, because it has voted under 1.L2"),
    "disk": ("n n n K r down > down down >", "A2 answers 1.L1 with a nack, because it has"),
    "duplicate": (". * >", "L1 keeps waiting"),
    "restart": ("K r T > > down > >", "L2 prepares 2.L2"),
    "duel": ("T > > down > T > down down >", ""),
    "commands": ("L . > > > s Y enter > > >", ""),
    "log": ("s Y enter > >", ""),
    "gap": ("L p T > > >", ""),
    "no-op": ("> . l . p L T > > > >", "L2 proposes X in #2"),
    "retry": ("T > > down > space", "L2 skips #3"),
    "same-number": ("T right l > > >", ""),
    "be-the-leader": ("T l . . l . > L T > > >", ""),
    "mystery": ("l l l > T . . . L > . . . L T l l > > >", "L1 proposes Y in #1"),
    "new-disk": ("D . > down . . T . l . > s Y enter >", "L1 first runs phase 1 under 2.L1"),
    "raft": ("T l > > > >", ""),
    "figure-8": ("T l l > >", ""),
    "holes": ("down L > p T > > down >", ""),
    "flexible": ("T l l > > . > >", ""),
}
"""The keys that solve each lesson, and what the right rule then does instead."""


def lesson(name: str, course: Course = COURSE) -> LessonTimeline:
    """Return the first page of a lesson."""
    return LessonSession(course, course.find(name), CourseProgress(course)).timeline


def attempt(name: str, moves: str) -> Lab:
    """Return a lesson's lab after moves that are separated by semicolons."""
    lab = COURSE.find(name).lab()
    for move in moves.split("; "):
        lab.do(move)
    return lab


def at_task(name: str, course: Course = COURSE) -> LessonSession:
    session = LessonSession(course, course.find(name), CourseProgress(course))
    while session.stage is Stage.INTRODUCTION:
        session.marked = 1
        session.proceed()
    return session


def latest_aside(lesson, lab):
    aside, _ = lesson.latest_aside_with_move(lab)
    return aside
