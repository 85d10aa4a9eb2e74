"""A virtualised table that renders only the visible rows, however many there are."""

from collections.abc import Callable
from typing import ClassVar, Final, Self

from rich.cells import cell_len
from textual import events
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.geometry import Size
from textual.reactive import reactive
from textual.scroll_view import ScrollView

from paxos_engine import ClusterView
from paxos_tui.console.textual_private.widgets import set_virtual_size
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine, InPreview
from paxos_tui.picture.parts import Part, clipped
from paxos_tui.text import fit

MARGIN: Final = 1
"""Cells that stay empty at the right edge."""

STOPPED: Final = "stopped: end follows"
"""What a table says while its newest row is out of sight."""

CURSOR_BINDINGS: Final = (
    Binding("up,k", "move(-1)", "Up", show=False),
    Binding("down,j", "move(1)", "Down", show=False),
    Binding("pageup", "page(-1)", "Page up", show=False),
    Binding("pagedown", "page(1)", "Page down", show=False),
)


class LineTable(ScrollView, Drawn, can_focus=True):
    """The base of all tables: a heading, then rows that are built on demand."""

    # Styles are inherited from the first base alone, which has to be the one that scrolls.

    BINDINGS: ClassVar[list[BindingType]] = list(CURSOR_BINDINGS)

    CHRONOLOGICAL: ClassVar = False
    """Whether row 0 is the newest. If so, it is shown at the bottom and the table follows it."""

    HEADING_MARGIN: ClassVar[int] = MARGIN

    cursor: reactive[int] = reactive(0, repaint=False)
    follow: reactive[bool] = reactive(True, repaint=False)

    def __init__(self, name: str) -> None:
        super().__init__(id=name, classes="pane")
        self.view: ClusterView | None = None
        self._painted: object = None
        self._count = 0
        self._titles = ("", "")
        self._shown_title = ""
        self._is_active = False

    # --- content, supplied by subclasses -------------------------------------------------

    def heading(self, width: int) -> list[Part]:
        """Return the heading for a table of `width` cells."""
        raise NotImplementedError

    def row(self, number: int, width: int) -> list[Part]:
        """Return row `number`, 0 being the newest."""
        raise NotImplementedError

    def row_count(self) -> int:
        """Return how many rows there are."""
        raise NotImplementedError

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes whenever the table's content changes."""
        raise NotImplementedError

    def row_in_preview(self, view: ClusterView, number: int) -> InPreview:
        """Return what row `number` is worth in a preview."""
        return self.IN_PREVIEW

    # --- painting ------------------------------------------------------------------------

    def show(self, view: ClusterView) -> Self:
        """Paint `view` if its fingerprint or the table's size has changed."""
        self.load(view)
        stamp = (self.fingerprint(view), self.size)
        if stamp != self._painted:
            self._painted = stamp
            self._resize_to(self.row_count())
            self.refresh_changed()
        self._show_title()
        return self

    def load(self, view: ClusterView) -> None:
        """Take `view` without painting or scrolling. A table that keeps rows reads them here."""
        self.view = view

    def invalidate(self) -> None:
        """Force an update at the next `show`."""
        self._painted = None

    def set_titles(self, head: str, foot: str) -> None:
        """Set the border title and subtitle if they differ; neither is parsed as markup."""
        if foot != self._titles[1]:
            self.border_subtitle = Content(f" {foot} ") if foot else None
        self._titles = (head, foot)
        self._show_title()

    def _show_title(self) -> None:
        title = f"{self._titles[0]}  {STOPPED if self.is_stopped else ''}".strip()
        if title != self._shown_title:
            self._shown_title = title
            self.border_title = Content(f" {title} ") if title else None

    @property
    def is_stopped(self) -> bool:
        """Whether there are newer rows than those on the screen."""
        if self.follow or not self.CHRONOLOGICAL:
            return False
        return self._count > 0 and 0 not in self.rows_on_screen()

    def drawable_size(self) -> Size:
        """Return the size of the drawable area."""
        return self.scrollable_content_region.size

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line of the screen: the heading, or the row scrolled to."""
        if self.view is None:
            return DrawnLine()
        if y == 0:
            named = [
                part if part.paint != "plain" else Part(part.text, "head")
                for part in self.heading(width - self.HEADING_MARGIN)
            ]
            return DrawnLine(tuple(clipped(named, width)))
        position = y - 1 + self.scroll_offset.y
        if position >= self._count:
            return DrawnLine()
        number = self._row_at(position)
        return DrawnLine(
            tuple(clipped(self.row(number, width - MARGIN), width - MARGIN)),
            number == self.cursor and (self.has_focus or self._is_active),
        )

    def in_preview(self, y: int) -> InPreview:
        """Vouch for the heading, but not for being empty."""
        if y == 0 or self.view is None:
            return InPreview.RIGHT
        if not self._count:
            return InPreview.UNREAD
        position = min(y - 1 + self.scroll_offset.y, self._count - 1)
        return self.row_in_preview(self.view, self._row_at(position))

    def rows_on_screen(self) -> list[int]:
        """Return the numbers of the rows that are scrolled into view."""
        top = self.scroll_offset.y
        end = min(self._count, top + self.drawable_size().height - 1)
        return [self._row_at(position) for position in range(top, end)]

    def watch_cursor(self) -> None:
        """Repaint the cursor's old and new rows."""
        self.refresh_changed()

    def _row_at(self, position: int) -> int:
        """Convert a position from the top into a row number, or vice versa."""
        return self._count - 1 - position if self.CHRONOLOGICAL else position

    def _resize_to(self, count: int) -> None:
        grown = count - self._count
        self._count = count
        if self.CHRONOLOGICAL and not self.follow and grown > 0:
            self.cursor += grown  # keep the cursor on the same item
        self.cursor = max(0, min(self.cursor, count - 1))
        set_virtual_size(self, Size(self.scrollable_content_region.width, count + 1))
        if self.follow:
            self._show_cursor()

    # --- moving --------------------------------------------------------------------------

    def action_move(self, rows: int) -> None:
        """Move the cursor down by `rows`; the table follows new rows only from row 0."""
        position = max(0, min(self._count - 1, self._row_at(self.cursor) + rows))
        self.cursor = max(0, self._row_at(position))
        self.follow = self.cursor == 0
        self._show_cursor()

    def action_page(self, pages: int) -> None:
        """Move the cursor by screens."""
        self.action_move(pages * max(1, self.size.height - 2))

    def go_to_newest(self) -> None:
        """Go to row 0, the newest in a chronological table, and follow new rows."""
        self.cursor = 0
        self.follow = True
        self._show_cursor()

    def bookmark(self) -> Callable[[], None]:
        """Return a function that finds the cursor's row again, after older rows were added."""
        number = self.cursor
        return lambda: self.action_move(self._row_at(number) - self._row_at(self.cursor))

    def set_active(self, is_active: bool) -> None:
        """Note whether the user works in this table. One that is left follows again."""
        is_left = self._is_active and not is_active
        self._is_active = is_active
        if is_left and self.CHRONOLOGICAL:
            self.go_to_newest()

    def on_resize(self) -> None:
        """Keep the cursor in sight when another pane, such as an explanation, takes rows."""
        if self._is_active:
            self._show_cursor()

    def on_leave(self) -> None:
        """Follow again when the mouse leaves a table that it has only scrolled."""
        is_on_scroll_bar = self.is_mouse_over or self.is_vertical_scrollbar_grabbed
        if self.is_stopped and not (self._is_active or is_on_scroll_bar):
            self.go_to_newest()

    def _show_cursor(self) -> None:
        position = self._row_at(self.cursor)
        visible_rows = max(1, self.size.height - 1)
        top = self.scroll_offset.y
        if position < top:
            self.scroll_to(y=position, animate=False, immediate=True, force=True)
        elif position >= top + visible_rows:
            self.scroll_to(y=position - visible_rows + 1, animate=False, immediate=True, force=True)

    def on_mouse_down(self, event: events.MouseDown) -> None:
        """Put the cursor where the mouse is.

        Not on the click that follows: by then the pane may have grown under the mouse.
        """
        position = event.get_content_offset(self)
        if position is None or position.y == 0:
            return  # on the border, or on the heading
        row = position.y - 1 + self.scroll_offset.y
        if row < self._count:
            self.cursor = self._row_at(row)
            self.follow = self.cursor == 0

    def watch_scroll_y(self, old_value: float, new_value: float) -> None:
        """Stop following when the mouse wheel leaves the newest row."""
        super().watch_scroll_y(old_value, new_value)
        if self.follow and old_value != new_value and self._count:
            position = self._row_at(self.cursor)
            visible_rows = max(1, self.size.height - 1)
            self.follow = new_value <= position < new_value + visible_rows
        self._show_title()

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Follow again when the wheel reaches the newest row."""
        if (
            self.CHRONOLOGICAL
            and self.scroll_y + self.app.scroll_sensitivity_y >= self.max_scroll_y
        ):
            self.go_to_newest()


def column(text: str, width: int, paint: str = "plain") -> Part:
    """Return `text` in exactly `width` cells and two spaces."""
    return Part(type(text)(f"{fit(text, width)}  "), paint)


def remaining_width(parts: list[Part], width: int) -> int:
    """Return how many cells are left after `parts`."""
    return max(0, width - sum(cell_len(part.text) for part in parts))
