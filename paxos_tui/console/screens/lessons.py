"""The list of a course's lessons, with the user's progress."""

from collections.abc import Iterator
from itertools import groupby
from operator import attrgetter
from typing import ClassVar, Final

from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from paxos_engine.lessons.catalog import Course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.trace.wording import in_terminal
from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.widgets.options import FilterableOptionList
from paxos_tui.console.widgets.quoting import QuotedText
from paxos_tui.course.progress import CourseProgress
from paxos_tui.prose import prose_width, readable

TITLE_WIDTH: Final = 36
MAX_QUESTION_WIDTH: Final = 300

FINISHED: Final = in_terminal(
    "You have finished the course. Next:\n"
    "  paxos-tui grade --new mine.py   write Paxos yourself, and have it tested\n"
    "  paxos-tui lab                   make your own experiments\n"
    "  paxos-tui                       watch a running cluster",
    on_site="You have finished the course. Next, try the Grader and the Lab in the menu.",
)


class LessonsScreen(DialogScreen[Lesson | None]):
    """A dialog for choosing a lesson, with `offered` highlighted; escape returns None."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,U", "dismiss(None)", "Close"),
        Binding("q", "app.leave", "Quit"),
    ]

    def __init__(self, course: Course, progress: CourseProgress, offered: Lesson) -> None:
        super().__init__()
        self._course = course
        self._progress = progress
        self._list = FilterableOptionList(*self._options(), compact=True)
        self._list.highlighted = self._list.get_option_index(offered.label)
        self._question = QuotedText(readable(offered.scenario.question, MAX_QUESTION_WIDTH))

    def _options(self) -> Iterator[Option]:
        """Yield the lessons, with a heading above each optional chapter."""
        for chapter, lessons in groupby(self._course.lessons, attrgetter("chapter")):
            if chapter:
                heading = f"Optional: {readable(chapter, TITLE_WIDTH)}"
                yield Option(Text(heading, "bold"), disabled=True)
            for lesson in lessons:
                yield Option(self._label(lesson), id=lesson.label)

    def _label(self, lesson: Lesson) -> Text:
        title = readable(lesson.scenario.title, TITLE_WIDTH)
        gap = " " * (TITLE_WIDTH - prose_width(title))
        status = self._progress.status(lesson)
        return Text(
            f"{lesson.number:3}{lesson.letter:1} {title}{gap} {'' if status == 'new' else status}"
        )

    def _tally(self) -> Text:
        """Say how much is done of the course, and of each optional chapter."""
        parts = []
        for chapter in dict.fromkeys(lesson.chapter for lesson in self._course.lessons):
            lessons = self._progress.counted_lessons(chapter)
            name = f"{readable(chapter, TITLE_WIDTH)} (optional)" if chapter else "the course"
            parts.append(f"{name}: {self._progress.count_done(lessons)} of {len(lessons)} done")
        return Text("   ".join(parts))

    def compose(self) -> ComposeResult:
        """Show the list, and below it what the highlighted lesson is about."""
        required = self._progress.counted_lessons("")
        with Vertical(id="lessons") as frame:
            frame.border_title = self._tally()
            frame.border_subtitle = "enter: start   escape: back   q: quit"
            yield self._list
            yield self._question
            if self._progress.count_done(required) == len(required):
                yield Static(FINISHED, id="finished", markup=False)

    @on(OptionList.OptionHighlighted)
    def _show_question(self, event: OptionList.OptionHighlighted) -> None:
        question = self._course.find(str(event.option_id)).scenario.question
        self._question.update(readable(question, MAX_QUESTION_WIDTH))

    @on(OptionList.OptionSelected)
    def _pick(self, event: OptionList.OptionSelected) -> None:
        self.dismiss(self._course.find(str(event.option_id)))
