"""The widget with a pane for each node. A click or the arrow keys select a node and a line."""

from collections.abc import Sequence
from typing import ClassVar, Final, NamedTuple

from textual import events
from textual.binding import BindingType
from textual.geometry import Offset

from paxos_engine import ClusterView
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine, InPreview
from paxos_tui.console.widgets.heads import NodeChosen
from paxos_tui.console.widgets.line_table import CURSOR_BINDINGS
from paxos_tui.picture.headings import heading_room, pane_heading
from paxos_tui.picture.nodes.grid import GUTTER, Box, lay_out_panes
from paxos_tui.picture.nodes.key import key_lines
from paxos_tui.picture.nodes.line import PaneLine
from paxos_tui.picture.nodes.pane import PanePainter
from paxos_tui.picture.parts import Glyphs, Part, width_of
from paxos_tui.picture.status import names

TITLE: Final = "what each node knows"

HINTS: Final = ("click selects", "← → time", "enter explains", "z enlarges", "esc closes")

MIN_SPACED_HEIGHT: Final = 7
"""From this height on, an empty line separates a pane from the one below."""


class _Source(NamedTuple):
    """What the panes are drawn from."""

    view: ClusterView
    spec: ViewSpec
    is_whole: bool  # they fill the screen, and have a heading


class NodePanes(Drawn, can_focus=True):
    """Shows what each node knows. The cursor is on a line of the selected node's pane."""

    BINDINGS: ClassVar[list[BindingType]] = list(CURSOR_BINDINGS)
    IN_PREVIEW = InPreview.RIGHT

    def __init__(self, glyphs: Glyphs) -> None:
        super().__init__(id="nodes")
        self._glyphs = glyphs
        self._source: _Source | None = None
        self._selected = ""
        self._cursor = 0  # the index of a line in the selected pane; 0 is its title
        self._heading: list[DrawnLine] = []
        self._rows: list[list[Box]] = []
        self._panes: dict[Box, Sequence[PaneLine]] = {}
        self._lines: list[DrawnLine] = []

    # --- painting ------------------------------------------------------------------------

    def show(self, view: ClusterView, selected: str, spec: ViewSpec, *, is_whole: bool) -> None:
        """Paint the panes of `view`."""
        self._source = _Source(view, spec, is_whole)
        if selected != self._selected:
            self._selected = selected
            self._cursor = 0
        self._draw()

    def on_resize(self) -> None:
        """Lay the panes out again."""
        self._draw()

    def watch_has_focus(self, has_focus: bool) -> None:
        """Show or hide the cursor."""
        super().watch_has_focus(has_focus)
        self._compose_lines()

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line of the screen."""
        return self._lines[y] if y < len(self._lines) else DrawnLine()

    def _draw(self) -> None:
        if self._source is None or not (self.is_on_screen and self.size):
            return
        view, spec, is_whole = self._source
        self._lay_out(view, has_heading=is_whole)
        boxes = [box for row in self._rows for box in row]
        painter = PanePainter(
            view,
            self._glyphs,
            has_elections=spec.has_elections,
            has_phases=spec.has_phases,
            has_times=spec.has_times and not spec.has_one_instance,
            has_timers=spec.has_timers,
        )
        spare = [box for box in boxes if not box.name]
        self._panes = {box: [PaneLine()] * box.height for box in spare}
        if spare:
            self._panes[spare[0]] = key_lines(spare[0].width, spare[0].height, self._glyphs)
        is_spaced = all(box.height >= MIN_SPACED_HEIGHT for box in boxes)
        for box in boxes:
            if box.name:
                node = view.nodes[box.name]
                is_selected = box.name == self._selected
                lines = painter.pane(
                    node, box.width, box.height - is_spaced, is_selected=is_selected
                )
                self._panes[box] = [*lines, PaneLine()] if is_spaced else lines
        self._compose_lines()

    def _lay_out(self, view: ClusterView, *, has_heading: bool) -> None:
        """Place the panes. If some are left out, a heading names them."""
        width, height = self.size
        leaders = [node.name for node in view.leaders]
        acceptors = [node.name for node in view.acceptors]
        self._rows = lay_out_panes(leaders, acceptors, width, height - has_heading, self._selected)
        shown = {box.name for row in self._rows for box in row}
        hidden = [name for name in (*leaders, *acceptors) if name not in shown]
        self._heading = [_heading(width, hidden)] if has_heading else []
        if hidden and not has_heading:
            self._lay_out(view, has_heading=True)

    def _compose_lines(self) -> None:
        """Put the lines of the panes side by side."""
        cursor = self._cursor_place() if self.has_focus else None
        self._lines = list(self._heading)
        for row in self._rows:
            for index in range(row[0].height):
                self._lines.append(self._joined_line(row, index, cursor))
        self.refresh_changed()

    def _joined_line(self, row: list[Box], index: int, cursor: tuple[Box, int] | None) -> DrawnLine:
        parts: list[Part] = []
        cursor_parts = range(0)
        for box in row:
            own = list(self._panes[box][index].parts)
            is_marked = index > 0 and (box, index) == cursor  # a title has its own mark
            if is_marked:
                first = own[0]
                own[:1] = [Part(">", "primary"), Part(first.text[1:], first.paint)]
                cursor_parts = range(len(parts), len(parts) + len(own) + 1)
            parts += own
            if is_marked or box is not row[-1]:
                parts += [Part(" " * (box.width - width_of(own))), Part(" " * GUTTER)]
        return DrawnLine(tuple(parts), cursor_parts=cursor_parts)

    # --- the cursor ----------------------------------------------------------------------

    @property
    def line_at_cursor(self) -> PaneLine:
        """The line that `Enter` explains."""
        place = self._cursor_place()
        if place is None:
            return PaneLine()
        box, index = place
        return self._panes[box][index]

    def selected_cell(self) -> Offset | None:
        """Return where the cursor's line begins, which may be a pane's title."""
        if (place := self._cursor_place()) is None:
            return None
        box, index = place
        return Offset(box.x, len(self._heading) + box.y + index)

    def _places(self) -> list[tuple[Box, int]]:
        """Return the lines with text, pane after pane."""
        boxes = (box for row in self._rows for box in row if box.name)
        return [
            (box, at) for box in boxes for at, line in enumerate(self._panes[box]) if line.parts
        ]

    def _cursor_place(self) -> tuple[Box, int] | None:
        """Return the cursor's line, or the nearest above it if that has become empty."""
        above = (
            (box, index)
            for box, index in reversed(self._places())
            if box.name == self._selected and index <= self._cursor
        )
        return next(above, None)

    def action_move(self, lines: int) -> None:
        """Move the cursor down, from the end of a pane into the next."""
        if (place := self._cursor_place()) is not None:
            places = self._places()
            self._select(*places[max(0, min(places.index(place) + lines, len(places) - 1))])

    def action_page(self, panes: int) -> None:
        """Select the next or the previous node."""
        self.post_message(Do("look.next_node", panes))

    def on_mouse_down(self, event: events.MouseDown) -> None:
        """Select the node and the line under the mouse."""
        y = event.y - len(self._heading)
        for box in self._panes:
            is_inside = box.x <= event.x < box.x + box.width and box.y <= y < box.y + box.height
            if box.name and is_inside:
                self._select(box, y - box.y)

    def on_click(self, event: events.Click) -> None:
        """Explain the line on a double click."""
        if event.chain == 2:
            self.post_message(Do("why.here"))

    def _select(self, box: Box, index: int) -> None:
        self._cursor = index
        if box.name == self._selected:
            self._compose_lines()
        else:
            self._selected = box.name
            self.post_message(NodeChosen(box.name))


def _heading(width: int, hidden: Sequence[str]) -> DrawnLine:
    inline = [Part(f"  {names(hidden)} not shown", "fault")] if hidden else []
    hints = list(HINTS)
    while hints and len("  ".join(hints)) > heading_room(TITLE, width) - width_of(inline):
        del hints[0]
    return DrawnLine(tuple(pane_heading(TITLE, width, "  ".join(hints), inline)))
