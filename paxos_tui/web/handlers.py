"""The handlers that differ for a visitor: progress goes to the server, and files to the browser."""

from collections.abc import Callable, Mapping
from datetime import datetime
from functools import cached_property
from typing import Final

from paxos_engine.lessons.catalog import Course
from paxos_engine.lessons.lesson import Lesson
from paxos_tui.console.dialogs import never
from paxos_tui.console.handlers.course import CourseHandler
from paxos_tui.console.handlers.display import DisplayHandler
from paxos_tui.console.handlers.lab.branch import BranchHandler
from paxos_tui.console.handlers.registry import Handlers
from paxos_tui.console.screens.work import Job
from paxos_tui.console.screenshot import screenshot
from paxos_tui.course.progress import CourseProgress, Status
from paxos_tui.course.session import LessonSession
from paxos_tui.picture.mermaid import length_warning
from paxos_tui.web.limits import MAX_SEARCH_SECONDS
from paxos_tui.web.protocol import Answered, ConsoleEvent, Download, Finished, Opened

UNREADABLE_LESSON: Final = "This lesson cannot be opened. Tell your lecturer."


def download_name(stem: str) -> str:
    """Add the date and time to `stem`: a browser would rename or replace a file's namesake."""
    return f"{stem}-{datetime.now():%Y-%m-%d-%H%M%S-%f}"[:-3]  # two may come in one second


class RemoteProgress(CourseProgress):
    """A visitor's progress, which the server keeps. `send` passes an event to it."""

    def __init__(
        self, course: Course, statuses: Mapping[str, Status], send: Callable[[ConsoleEvent], None]
    ) -> None:
        self.send = send
        self._given = statuses
        super().__init__(course)

    def _load(self) -> None:
        self._statuses.update(self._given)

    def record(self, lesson: Lesson, status: Status) -> None:
        """Report a result."""
        self._raise_to(lesson.scenario.id, status)
        self.send(Finished(lesson.scenario.id, status))


class ReportingSession(LessonSession):
    """A lesson that reports the answers to its questions."""

    def __init__(self, lesson: Lesson, progress: RemoteProgress) -> None:
        super().__init__(progress.course, lesson, progress)
        self._send = progress.send

    def proceed(self) -> None:
        """Go to the next page, and report a question's first answer."""
        answered = set(self._guesses)
        super().proceed()
        for question in self._guesses.keys() - answered:
            choice = self._guesses[question]
            is_right = choice == question.choices[0]
            self._send(Answered(self.lesson.scenario.id, question.ask, choice, is_right))


class VisitorCourse(CourseHandler):
    """Opens the lessons of the served course."""

    progress: RemoteProgress

    @cached_property
    def _course(self) -> tuple[Course, CourseProgress]:
        return self.progress.course, self.progress

    def _start(self, course: Course, lesson: Lesson, progress: CourseProgress) -> LessonSession:
        session = ReportingSession(lesson, self.progress)
        self.progress.send(Opened(lesson.scenario.id))
        return session

    def _describe_failure(self, error: Exception) -> str:
        return UNREADABLE_LESSON  # the error names a file


class VisitorDisplay(DisplayHandler):
    """Turns exports into downloads."""

    send: Callable[[ConsoleEvent], None]

    def _write_rows(self, name: str, text: str, drawn: str) -> None:
        name = download_name(name)
        self.send(Download(f"{name}.txt", text))
        self.send(Download(f"{name}.mmd", drawn))
        warning = "Too long for Mermaid: Y saves a range. " if length_warning(drawn) else ""
        status = f"{warning}Downloading {name}.txt and .mmd."
        self.dialogs.show_status(status, warning=bool(warning), until=never)

    def screenshot(self) -> None:
        """Download the screen as an SVG file."""
        name = download_name("paxos-tui") + ".svg"
        self.send(Download(name, screenshot(self.main.app)))
        self.dialogs.remark(f"Downloading {name}.")


class VisitorBranches(BranchHandler):
    """Downloads a branch without asking for a path, and limits the time of a search."""

    max_search_seconds: float = MAX_SEARCH_SECONDS
    how_to_open = "paxos-tui play {} shows it."
    send: Callable[[ConsoleEvent], None]

    def save(self) -> None:
        """Download the branch as a scenario."""
        lab = self.timeline.lab.fork()
        name = download_name(f"lab-{self.timeline.branch}") + ".toml"

        def download(exported: tuple[str, str]) -> None:
            text, needed = exported
            self.send(Download(name, text))
            needs = f"It needs {needed} beside it, and any files which that one needs."
            how = needs if needed else self.how_to_open.format(name)
            if lab.rules.is_user_code:
                how = "It needs your code, so only the installed program can play it."
            self._report_saved(lab, "Downloading", [name], how)

        self.run(Job("Saving the branch.", lambda _: lab.export(name)), download)


class VisitorHandlers(Handlers):
    """The handlers of a visitor's console. Call `connect` before the first action."""

    def connect(self, progress: RemoteProgress) -> None:
        """Tell the handlers how to reach the server."""
        self.course.progress = progress
        self.display.send = progress.send
        self._lab_branches.send = self.display.send

    @cached_property
    def course(self) -> VisitorCourse:
        """The handler of the "course" and "lesson" actions."""
        return VisitorCourse(self._ui)

    @cached_property
    def display(self) -> VisitorDisplay:
        """The handler of the "look" actions."""
        return VisitorDisplay(self._ui, self._theme_names)

    @cached_property
    def _lab_branches(self) -> VisitorBranches:
        return VisitorBranches(self._ui)
