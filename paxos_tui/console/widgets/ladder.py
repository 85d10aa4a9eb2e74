"""The ladder pane: a message sequence diagram of the run around the cursor."""

from collections.abc import Iterable, Sequence
from itertools import islice
from typing import ClassVar, Final, NamedTuple

from rich.cells import cell_len
from textual import events
from textual.binding import Binding, BindingType

from paxos_engine.ladder.order import MAX_OPEN_ROWS
from paxos_engine.ladder.rows import FaultState, Row
from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.console.view_spec import Mode, ViewSpec
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine, InPreview
from paxos_tui.console.widgets.ladder_lines import LadderLine, RowRenderer
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.folding.lines import SEQ, row_at
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.headings import pane_heading
from paxos_tui.picture.log_legend import ARROW_ENDS, heading_texts, signs_in
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part
from paxos_tui.picture.trouble import Trouble
from paxos_tui.text import visible
from paxos_tui.timeline.coverage import coverage
from paxos_tui.timeline.log import TimelineLog
from paxos_tui.timeline.timeline import Timeline

MAX_EXPANDED_MESSAGES: Final = 12
"""Maximum number of messages listed under an expanded row."""

NO_MESSAGES: Final = "message log: not recorded at this trace level"

FULL_FOOTER: Final = 90
"""In a narrower terminal, the footer has no room for the key of the nodes' panes."""

WHEEL: Final = 3
"""Rows moved per step of the mouse wheel."""


class _PaintedRow(NamedTuple):
    """The lines of a row, and the state in which they show it."""

    row: Row
    state: object
    lines: list[LadderLine]


class LadderPane(Drawn, can_focus=True):
    """Shows the ladder rows around the cursor; later rows are dimmed. A load is folded."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "app.do('time.rows', -1)", "Earlier", show=False),
        Binding("down,j", "app.do('time.rows', 1)", "Later", show=False),
        Binding("pageup", "page(-1)", "Page up", show=False),
        Binding("pagedown", "page(1)", "Page down", show=False),
    ]

    spec = ViewSpec()
    is_low = False  # whether the terminal has few rows
    is_zoomed = False
    leaves_out_rows = False  # between those on the screen, or among those in flight
    legend: str | None = None  # replaces the usual signs and keys in the heading
    glyphs: Glyphs = GLYPHS

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self._shown: list[LadderLine] = []
        self._top = 0  # `seq` of the top row while the cursor is in the past
        self._painted: tuple[Timeline, Columns] | None = None
        self._painted_key: tuple[object, ...] = ()
        self._newest: dict[int, _PaintedRow] = {}  # by the row's `seq`
        self._newest_key: tuple[object, ...] = ()
        self._frame: tuple[object, ...] = ()  # the terminal's size, and whether the pane fills it
        self._wheel_rows = 0  # scrolled, but not moved yet

    # --- painting ------------------------------------------------------------------------

    def show(self, timeline: Timeline, columns: Columns) -> None:
        """Paint the rows around the cursor."""
        log = timeline.log
        if self._painted is None or self._painted[0] is not timeline:
            # The pane may still have the height that it had in the lab.
            log.resize(self._height, keeps_lines=log.selection is not None)
        elif log.is_folded and timeline.is_seeking and not log.selection:
            return  # the page stays until a jump has arrived
        elif timeline.is_landing:
            return  # a frame now would show the answers of only some receivers
        self._painted = timeline, columns
        ladder = log.ladder()
        display_key = self._display_key(timeline, columns)
        versions = (timeline.latest_ladder.version, timeline.view.incidents.version)
        at = row_at(ladder.rows, log.seq)
        trouble = Trouble.of(timeline.view, ladder.rows[at].setting if at >= 0 else FaultState())
        key = (ladder, ladder.version, versions, display_key, trouble, timeline.flights)
        if key == self._painted_key:
            return  # the common case: heartbeats add no rows
        self._painted_key = key
        if display_key != self._newest_key:
            self._newest = {}
            self._newest_key = display_key
        covered = coverage(timeline) if log.filter_text else ""
        notes = [_note(f"Searched {covered}.")] if covered else []
        lines = self._body(timeline, columns, trouble, max(1, self._height - len(notes)))
        if not lines and self.shows_preview and not log.cleared_seq:
            notes = [_note("The rows are still being read.")]
        elif not lines and log.filter_text:
            so_far = " so far" if self.spec.has_narration else " there" if covered else ""
            text = f"No row has {visible(log.filter_text, 40)}{so_far}. Press escape to show all."
            notes.append(_note(text))
        heading = _heading(self, timeline, columns, lines)
        self._shown = [LadderLine(0, tuple(heading)), *notes, *lines]
        self.refresh_changed()

    @property
    def _height(self) -> int:
        """The number of lines below the heading."""
        return max(1, self.size.height - 1)

    def _body(
        self, timeline: Timeline, columns: Columns, trouble: Trouble, height: int
    ) -> list[LadderLine]:
        """Return up to `height` lines: the newest, or those around the cursor."""
        log = timeline.log
        acceptors = len(timeline.header.acceptors)
        max_messages = max(1, min(MAX_EXPANDED_MESSAGES, height - 3))
        painter = RowRenderer(
            columns, acceptors, log.seq, self.glyphs, log.expanded_rows, max_messages
        )
        painter.changed_after = timeline.changed_after
        painter.revealed_seq = timeline.revealed_seq
        painter.opened = log.opened
        painter.trouble = trouble
        painter.flights = timeline.flights
        self.leaves_out_rows = False
        if log.is_folded and not log.filter_text:
            painter.is_quiet = lambda row: log.is_load(row) and not log.opened
            if timeline.is_flowing:
                return self._last(painter, reversed(log.last_page()), height)
            return _paused_page(painter, log, height)
        if painter.flights is not None:
            shown = (it for it in reversed(log.lines()) if log.shows(it) or painter.progress_of(it))
            newest = list(islice(shown, MAX_OPEN_ROWS))
            kept = _keep_travelling(painter, newest, height)
            self.leaves_out_rows = kept is not None
            return self._last(painter, kept or newest, height)
        if timeline.follows:
            return self._last(painter, filter(log.shows, reversed(log.lines())), height)
        rows = log.shown_lines()
        del rows[row_at(rows, timeline.revealed_seq) + 1 :]
        return self._around(painter, rows, log.selected_row(rows), height)

    def _display_key(self, timeline: Timeline, columns: Columns) -> tuple[object, ...]:
        """Return a cache key of all settings that affect how rows are displayed."""
        log = timeline.log
        at = None if timeline.follows else (log.seq, log.selection)
        wanted = (log.filter_text, log.cleared_seq, frozenset(log.expanded_rows), self.glyphs)
        return (
            timeline,
            timeline.changed_after,
            timeline.revealed_seq,
            at,
            timeline.is_flowing,
            log.is_folded,
            len(log.opened),
            log.has_all_rows,
            log.startup_seq,
            log.shows_elections,
            timeline.view.tells_messages,
            columns,
            self.size,
            wanted,
            self.legend,
            self.spec,
        )

    def on_resize(self) -> None:
        """Repaint for the new height, such as after a neighbouring pane has changed."""
        frame = (self.app.size, self.is_zoomed)
        is_new_frame = frame != self._frame
        self._frame = frame
        if self._painted is None:
            return
        timeline, columns = self._painted
        # Another layout would have other folds than those that the user has opened.
        keeps_lines = not is_new_frame or bool(timeline.log.opened)
        timeline.log.resize(self._height, keeps_lines=keeps_lines)
        self._painted_key = ()
        self.show(timeline, columns)

    def _last(
        self, painter: RowRenderer, newest_first: Iterable[RowOrFold], height: int
    ) -> list[LadderLine]:
        """Return the last `height` lines, reusing the cached lines of unchanged rows."""
        before = self._newest
        self._newest = {}
        lines: list[LadderLine] = []
        for row in newest_first:
            if isinstance(row, Fold):
                lines += painter.row(row)
                continue
            moving = None if painter.flights is None else painter.progress_of(row)
            state = (row.what, row.why, row.state, painter.trouble.began_with(row), moving)
            known = before.get(row.seq)
            # Another branch of a lab has other rows with the same `seq`.
            if known is None or known.row is not row or known.state != state:
                known = _PaintedRow(row, state, list(painter.row(row)))
            self._newest[row.seq] = known
            lines += reversed(known.lines)
            if len(lines) >= height:
                break
        return lines[:height][::-1]

    def _around(
        self, painter: RowRenderer, rows: list[RowOrFold], at: int, height: int
    ) -> list[LadderLine]:
        """Return the lines around the cursor, scrolling only if it has left the viewport."""
        top = row_at(rows, self._top) if self._top else -1
        free = height if at == len(rows) - 1 else height - 1  # one line for the "later" heading
        if not top <= at < top + free or top < 0:
            top = at - 2 * height // 3
        top = max(0, min(top, len(rows) - free))  # leave no empty lines at the bottom
        before = [line for row in rows[top : max(0, at)] for line in painter.row(row)]
        if at >= 0:
            before += painter.row(rows[at], under_cursor=True)
        before = before[-free:]
        begun = row_at(rows, painter.seq)  # later rows may overlap the cursor's row in time
        before += [line for row in rows[at + 1 : begun + 1] for line in painter.row(row)]
        later = [
            line for row in rows[max(at, begun) + 1 : at + height] for line in painter.later(row)
        ]
        head = [LadderLine(0, tuple(heading_rule("later", painter.columns, "")))] if later else []
        self._top = before[0].row if before else 0
        return [*before, *head, *later][:height]

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        if y >= len(self._shown):
            return DrawnLine()
        return DrawnLine(self._shown[y].parts, self._shown[y].under_cursor)

    def in_preview(self, y: int) -> InPreview:
        """Vouch for no row: earlier events may yet regroup the rows, and add remarks."""
        is_row = y < len(self._shown) and self._shown[y].row
        return InPreview.DOUBTFUL if is_row else InPreview.RIGHT

    def switch_preview(self) -> None:
        """Also give up the page, which would otherwise stay during a seek."""
        self._painted = None
        super().switch_preview()

    def line_at_cursor(self) -> DrawnLine:
        """Return the line under the cursor, or the last line when following a live run."""
        rows = [line for line in self._shown if line.row]
        here = [line for line in rows if line.under_cursor] or rows[-1:]
        return DrawnLine(here[0].parts) if here else DrawnLine()

    # --- moving and opening --------------------------------------------------------------

    def action_page(self, pages: int) -> None:
        """Go back or forward by a screen, or by a line of a story for a presenter's clicker."""
        if self.spec.has_narration:
            self._do("time.interest", pages)
        else:
            self._do("time.rows", pages * max(1, self.size.height - 3))

    def on_click(self, event: events.Click) -> None:
        """Go to the row under the mouse, or open a fold; a second click explains the row."""
        self.focus()
        if event.y < len(self._shown) and self._shown[event.y].row:
            if event.chain == 2:
                self._do("why.here")
            else:
                self._do("time.row", self._shown[event.y].row)

    def on_mouse_scroll_up(self) -> None:
        """Go back."""
        self._scroll_rows(-WHEEL)

    def on_mouse_scroll_down(self) -> None:
        """Go forward."""
        self._scroll_rows(WHEEL)

    def _scroll_rows(self, rows: int) -> None:
        """Add up the steps of a swipe that are queued, so that they take one move and one paint."""
        if not self._wheel_rows:
            self.call_later(self._move_by_wheel)
        self._wheel_rows += rows

    def _move_by_wheel(self) -> None:
        if self._wheel_rows:
            self._do("time.rows", self._wheel_rows)
            self._wheel_rows = 0

    def _do(self, name: str, *args: int) -> None:
        self.post_message(Do(name, *args))


def _keep_travelling(
    painter: RowRenderer, newest_first: Sequence[RowOrFold], height: int
) -> list[RowOrFold] | None:
    """Return the rows whose messages travel, and as many of the newest others as fit.

    Return None if the newest rows include all that travel anyway.
    """
    travelling = [row for row in newest_first if painter.progress_of(row)]
    if not any(map(painter.progress_of, newest_first[height:])):
        return None
    others = [row for row in newest_first if not painter.progress_of(row)]
    room = max(0, height - len(travelling))
    return sorted([*travelling, *others[:room]], key=SEQ, reverse=True)


def _paused_page(painter: RowRenderer, log: TimelineLog, height: int) -> list[LadderLine]:
    """Return the page of a folded log, with the lines after the selection dimmed."""
    rows = log.page()
    at = log.selected_row(rows)
    lines = [line for row in rows[: max(0, at)] for line in painter.row(row)]
    if at >= 0:
        lines += painter.row(rows[at], under_cursor=True)
    later = [line for row in rows[at + 1 :] for line in painter.later(row)]
    return [*lines[-height:], *later][:height]


def _note(text: str) -> LadderLine:
    return LadderLine(0, (Part(f" {text}", "dim"),))


def _log_keys(log: TimelineLog, glyphs: Glyphs) -> list[str]:
    """Return the keys of the log, in ever shorter words."""
    if not log.is_folded:
        both = (
            "↑ goes back  enter explains"
            if glyphs is GLYPHS
            else "<up> goes back  <enter> explains"
        )
        return [both, "enter explains"]
    arrows = "↑↓" if glyphs is GLYPHS else "up, down"
    keys = "enter opens  escape closes" if log.opened else "enter opens a line"
    return [f"{arrows} select  {keys}", keys, "escape closes" if log.opened else "enter opens"]


def _pane_keys(pane: LadderPane, width: int) -> list[str]:
    """Return the keys that show other panes, in ever shorter words."""
    in_lab = pane.spec.mode is Mode.LAB
    hidden = ["branches"] if in_lab else []
    if pane.spec.has_one_instance and pane.is_low:
        hidden.append("instance table")
    hidden += ["gap filling", "heartbeats"] if in_lab else []
    if hidden:
        return [f"tab: {', '.join(hidden)}"]
    return ["@ nodes  l lists", "@ nodes", ""] if width < FULL_FOOTER else ["l lists", ""]


def _steady_signs(signs: set[str], timeline: Timeline) -> set[str]:
    """Return the signs to name under a running load, whose rows change with every frame."""
    rules = timeline.view.fault_rules
    steady = (signs | ARROW_ENDS) - {"flying_right"}
    if rules.has_adversary:
        steady |= {"flying_right", "sent_earlier"}
    if rules.everywhere.loss or rules.is_partitioned:
        steady.add("lost")
    return steady


def _heading(
    pane: LadderPane, timeline: Timeline, columns: Columns, lines: Sequence[LadderLine]
) -> list[Part]:
    title = "message log" if timeline.view.tells_messages else NO_MESSAGES
    log = timeline.log
    if log.filter_text:
        rows = "rows" if timeline.flights is None else "flights, and rows"
        right = f"only {rows} with: {visible(log.filter_text, 30)}  escape shows all"
    elif log.cleared_seq:
        right = "cleared  escape shows all"
    elif pane.shows_preview:
        right = f"? may change: earlier rows are {NOT_READ}"
    elif pane.leaves_out_rows:
        right = "some rows give way to those in flight"
    elif pane.legend is not None:
        right = pane.legend
    else:
        glyphs = pane.glyphs
        signs = signs_in((line.parts for line in lines), columns, glyphs)
        if timeline.is_flowing and log.is_under_load:
            signs = _steady_signs(signs, timeline)
        texts = heading_texts(
            signs, glyphs, _log_keys(log, glyphs), _pane_keys(pane, columns.width)
        )
        right = next((text for text in texts if cell_len(title + text) + 9 <= columns.width), "")
    return heading_rule(title, columns, right)


def heading_rule(title: str, columns: Columns, right: str) -> list[Part]:
    """Return a horizontal rule with `title` on the left and `right`, if it fits, at the end."""
    return pane_heading(title, columns.width, right)
