"""The pane with a lesson's text, its question or its task."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from textual import events

from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.picture.parts import Part
from paxos_tui.prose import prose_width, readable, wrap_prose
from paxos_tui.text import Quoted

if TYPE_CHECKING:
    from paxos_tui.course.pages import Paragraph
    from paxos_tui.course.session import LessonSession

MAX_TEXT_WIDTH: Final = 100
"""Longer lines are hard to read."""

RESERVED_LINES: Final = 10
"""The lines of the screen that a long text leaves to the rest."""


def _prompt(session: LessonSession) -> str:
    if session.choices:
        return f"answer with 1 to {len(session.choices)}"
    return "H hint  V solution" if session.stage.name == "TASK" else f"enter: {session.next_step}"


class LessonPane(Drawn):
    """Shows the title, what to press, and the text. A long text comes in several parts."""

    _heading: tuple[Part, ...] = ()
    _lines: Sequence[Paragraph] = ()
    _content: object = None
    _top = 0

    @property
    def _max_lines(self) -> int:
        return max(1, self.screen.size.height - RESERVED_LINES)

    @property
    def has_more(self) -> bool:
        """Whether the text continues below the pane."""
        return self._top + self._max_lines < len(self._lines)

    def show_more(self) -> None:
        """Go to the next part of a long text."""
        self._top += self._max_lines

    def show(self, session: LessonSession) -> None:
        """Paint the current page."""
        width = max(20, min(MAX_TEXT_WIDTH, self.screen.size.width - 3))
        paragraphs = [*session.paragraphs()]
        if (paragraphs, width) != self._content:
            self._content, self._top = (paragraphs, width), 0
            self._lines = [
                paragraph._replace(text=line)
                for paragraph in paragraphs
                for line in wrap_prose(paragraph.text, width)
            ]
        prompt = f" {'enter: more' if self.has_more else _prompt(session)} "
        title = readable(session.lesson.scenario.title, width - len(prompt) - 1)
        gap = " " * (width - prose_width(title) - len(prompt))
        self._heading = (Part(title, "primary"), Part(gap), Part(prompt, "title"))
        self.styles.height = 1 + min(self._max_lines, len(self._lines))
        self.refresh_changed()

    def _line_at(self, y: int) -> tuple[str, str, int]:
        """Return the text, paint and answer number of a line."""
        index = self._top + y - 1
        return self._lines[index][:3] if y > 0 and index < len(self._lines) else ("", "plain", 0)

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        text, paint, _ = self._line_at(y)
        parts = (Part(Quoted(text), paint),) if y else self._heading
        return DrawnLine((Part("┃ ", "primary"), *parts))

    def on_click(self, event: events.Click) -> None:
        """Give the answer under the mouse; a click on the heading continues."""
        _, _, answer = self._line_at(event.y)
        if answer:
            self.post_message(Do("lesson.answer", answer))
        elif event.y == 0:
            self.post_message(Do("lesson.proceed"))
