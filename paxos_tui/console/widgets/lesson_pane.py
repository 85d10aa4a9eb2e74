"""The panes of a lesson: its text, and the nodes before their state is introduced."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from textual import events
from textual.geometry import Offset

from paxos_engine import Header
from paxos_engine.scenarios.single import VALUES
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine, DrawnLines
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import Canvas, Part
from paxos_tui.prose import wrap_prose
from paxos_tui.text import Quoted

if TYPE_CHECKING:
    from paxos_tui.course.pages import Paragraph
    from paxos_tui.course.session import LessonSession

MAX_TEXT_WIDTH: Final = 100
"""Longer lines are hard to read."""

PAGE_MARGIN: Final = 3
"""The cells on each side of a page that is only read."""

RESERVED_LINES: Final = 12
"""The lines of the screen that a long text leaves to the rest during a task."""

MIN_LOG_LINES: Final = 3
"""With less room than this, a page is shown without the message log."""

MORE: Final = "Press Enter for more."


class LessonPane(Drawn):
    """Shows the text of a page or a task. A long text comes in several parts."""

    is_blank = False  # a phone's browser shows the text in a larger font
    _lines: Sequence[Paragraph] = ()
    _content: object = None
    _top = 0
    _max_lines = 1
    _margin = Part("")
    _is_quoted = True
    _marked = 0  # the number of the answer under the cursor

    @property
    def has_more(self) -> bool:
        """Whether the text continues below the pane."""
        return self._top + self._max_lines < len(self._lines)

    @property
    def first_line(self) -> int:
        """The line of a long text at which the shown part begins."""
        return self._top

    def show_more(self) -> None:
        """Go to the next part of a long text; its last line was covered by the prompt."""
        self._top += self._max_lines - 1

    def show_task(self, session: LessonSession) -> None:
        """Paint the text in as few lines as possible, below the picture."""
        self._margin = Part("┃ ", "primary")
        self._lay_out(session, self.screen.size.height - RESERVED_LINES, is_page=False)
        self.styles.height = min(self._max_lines, len(self._lines))
        self.refresh_changed()

    def show_page(self, session: LessonSession, room: int, log_rows: int) -> bool:
        """Paint a page to read, and return whether it leaves lines for the message log.

        Args:
            session: the lesson.
            room: the lines that the text shares with the log. The text comes first.
            log_rows: the rows of the log, without its heading.
        """
        self._margin = Part(" " * PAGE_MARGIN)
        self._lay_out(session, room, is_page=True)
        left = min(log_rows + 1, room - len(self._lines))
        has_log = log_rows > 0 and left >= min(log_rows + 1, MIN_LOG_LINES)
        self.styles.height = max(self._max_lines - (left if has_log else 0), 1)
        self.refresh_changed()
        return has_log

    def _lay_out(self, session: LessonSession, max_lines: int, *, is_page: bool) -> None:
        margins = 2 * PAGE_MARGIN if is_page else 3
        width = max(20, min(MAX_TEXT_WIDTH, self.screen.size.width - margins))
        paragraphs = [] if self.is_blank else list(session.paragraphs())
        self._max_lines = max(2, max_lines)
        self._marked = session.marked
        # The signs in the built-in text have to follow those of the picture into ASCII.
        self._is_quoted = not session.course.is_built_in
        if (paragraphs, width, max_lines) != self._content:
            self._content = (paragraphs, width, max_lines)
            self._top = 0
            self._lines = list(_wrapped(paragraphs, width, is_spaced=is_page))
            if len(self._lines) > self._max_lines:
                self._lines = [line for line in self._lines if line.text]

    def _line_at(self, y: int) -> Paragraph | None:
        index = self._top + y
        return self._lines[index] if index < len(self._lines) else None

    def _is_prompt(self, y: int) -> bool:
        return self.has_more and y == self._max_lines - 1

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        if self._is_prompt(y):
            return DrawnLine((self._margin, Part(MORE, "key")))
        if (line := self._line_at(y)) is None:
            return DrawnLine()
        text = Quoted(line.text) if self._is_quoted else line.text
        return DrawnLine((self._margin, Part(text, line.paint)))

    def selected_cell(self) -> Offset | None:
        """Return where the marked answer begins, if it is in sight."""
        shown = self._lines[self._top : self._top + self._max_lines] if self._marked else ()
        return next((Offset(0, y) for y, it in enumerate(shown) if it.answer == self._marked), None)

    def on_click(self, event: events.Click) -> None:
        """Give the answer under the mouse, or show more of a long text."""
        if self._is_prompt(event.y):
            self.post_message(Do("lesson.proceed"))
        elif (line := self._line_at(event.y)) is not None and line.answer:
            self.post_message(Do("lesson.answer", line.answer))


def _wrapped(
    paragraphs: Sequence[Paragraph], width: int, *, is_spaced: bool
) -> Iterator[Paragraph]:
    for paragraph in paragraphs:
        if is_spaced and not paragraph.is_attached:
            yield paragraph._replace(text="", answer=0)
        yield from (paragraph._replace(text=line) for line in _hanging(paragraph, width))


def _hanging(paragraph: Paragraph, width: int) -> list[str]:
    """Wrap a paragraph; its first `indent` characters are a label that the rest stays clear of."""
    indent = min(paragraph.indent, width // 2)
    label = paragraph.text[:indent]
    lines = wrap_prose(paragraph.text[indent:], width - indent)
    return [f"{'' if number else label:{indent}}{line}" for number, line in enumerate(lines)]


class CastPane(DrawnLines):
    """Shows only the names of the nodes, their roles, and what each leader wants."""

    def show(self, header: Header, spec: ViewSpec, columns: Columns) -> None:
        """Paint the nodes in their columns."""
        positions = columns.positions
        canvases = [Canvas(columns.width) for _ in range(4)]
        _, roles, names, wants = canvases
        for role, nodes in (("leaders", header.leaders), ("acceptors", header.acceptors)):
            if xs := [positions[node] for node in nodes if node in positions]:
                roles.centre((xs[0] + xs[-1] + 1) // 2, role, "dim")
        for node, x in positions.items():
            names.centre(x, node, "strong")
        if not spec.has_clients:
            wants.write(1, "wants", "dim")
            for leader, value in zip(header.leaders, VALUES, strict=False):
                if leader in positions:
                    wants.centre(positions[leader], value, "accepted")
        self._lines = [canvas.parts() for canvas in canvases]
        self.refresh_changed()
