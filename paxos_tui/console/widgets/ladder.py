"""The ladder pane: a message sequence diagram of the run around the cursor."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar, Final, NamedTuple

from rich.cells import cell_len
from textual import events
from textual.binding import Binding, BindingType

from paxos_engine import Rung, tell_rung
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import SIGNS, Part, Signs
from paxos_tui.picture.rows import draw, draw_letter
from paxos_tui.telling.text import counted, fit, visible
from paxos_tui.timeline.timeline import Timeline, row_at

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

LETTERS_SHOWN: Final = 12
"""Maximum number of messages listed under an expanded row."""

NO_MESSAGES: Final = "messages: not recorded at this trace level"

TEXTS_KEPT: Final = 5_000

WHEEL: Final = 3
"""Rows moved per step of the mouse wheel."""


class Shown(NamedTuple):
    """A screen line, and the `seq` of its ladder row (0 for a heading)."""

    row: int
    parts: tuple[Part, ...]
    under_cursor: bool = False


class LadderPane(Drawn, can_focus=True):
    """Shows the ladder rows around the cursor; later rows are dimmed."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "app.do('time.rows', -1)", "Earlier", show=False),
        Binding("down,j", "app.do('time.rows', 1)", "Later", show=False),
        Binding("pageup", "page(-1)", "Page up", show=False),
        Binding("pagedown", "page(1)", "Page down", show=False),
    ]

    words = ""
    since = 0  # rows up to this event are hidden
    signs: Signs = SIGNS

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self.opened: set[int] = set()  # the `seq` of each row that lists its messages
        self._shown: list[Shown] = []
        self._top = 0  # `seq` of the top row while the cursor is in the past
        self._painted: tuple[Timeline, Columns] | None = None
        self._looked: tuple[object, ...] = ()
        self._newest: dict[int, tuple[object, list[Shown]]] = {}  # row -> its state, and its lines
        self._newest_are_for: tuple[object, ...] = ()
        self._texts: dict[tuple[int, int], str] = {}

    # --- which rows ----------------------------------------------------------------------

    def shows(self, rung: Rung) -> bool:
        """Return whether a row matches the filter and has not been cleared."""
        if rung.seq <= self.since:
            return False
        if not self.words:
            return True
        key = (rung.seq, rung.told)
        if key not in self._texts:
            if len(self._texts) > TEXTS_KEPT:
                self._texts.clear()
            self._texts[key] = _text_of(rung)
        return all(_has(rung, self._texts[key], word) for word in self.words.lower().split())

    def rows(self, timeline: Timeline) -> list[Rung]:
        """Return the rows that are shown."""
        return [rung for rung in timeline.playback.rows().rungs if self.shows(rung)]

    # --- painting ------------------------------------------------------------------------

    def show(self, timeline: Timeline, columns: Columns) -> None:
        """Paint the rows around the cursor."""
        self._painted = timeline, columns
        ladder, looks = timeline.playback.rows(), self._looks(timeline, columns)
        if (ladder, ladder.version, looks) == self._looked:
            return  # the common case: heartbeats add no rows
        self._looked = ladder, ladder.version, looks
        acceptors = len(timeline.playback.source.header.acceptors)
        room = max(1, self.size.height - 1)
        letters = max(1, min(LETTERS_SHOWN, room - 3))
        painter = _Painter(columns, acceptors, timeline.seq, self.signs, self.opened, letters)
        if timeline.playback.follows:
            if looks != self._newest_are_for:
                self._newest, self._newest_are_for = {}, looks
            lines = self._last(painter, filter(self.shows, reversed(ladder.rungs)), room)
        else:
            rungs = self.rows(timeline)
            lines = self._around(painter, rungs, timeline.row_here(rungs), room)
        title = "messages" if timeline.view.tells_messages else NO_MESSAGES
        self._shown = [Shown(0, tuple(_heading(self, title, columns))), *lines]
        if not lines and self.words:
            said = f"No row has {visible(self.words, 40)}. Press escape to show all."
            self._shown.append(Shown(0, (Part(f" {said}", "dim"),)))
        self.refresh_changed()

    def _looks(self, timeline: Timeline, columns: Columns) -> tuple[object, ...]:
        """Return a cache key of all settings that affect how rows are displayed."""
        at = None if timeline.playback.follows else (timeline.seq, timeline.cursor)
        wanted = (self.words, self.since, frozenset(self.opened), self.signs)
        return (timeline, at, timeline.view.tells_messages, columns, self.size, wanted)

    def on_resize(self) -> None:
        """Repaint for the new height, such as after a neighbouring pane has changed."""
        if self._painted is not None:
            self.show(*self._painted)

    def _last(self, painter: _Painter, newest_first: Iterable[Rung], room: int) -> list[Shown]:
        """Return the last `height` lines, reusing the cached lines of unchanged rows."""
        before, self._newest = self._newest, {}
        lines: list[Shown] = []
        for rung in newest_first:
            state, known = rung.state, before.get(rung.seq)
            if known is None or known[0] != state:
                known = state, [*painter.row(rung)]
            self._newest[rung.seq] = known
            lines += reversed(known[1])
            if len(lines) >= room:
                break
        return lines[:room][::-1]

    def _around(self, painter: _Painter, rungs: list[Rung], at: int, room: int) -> list[Shown]:
        """Return the lines around the cursor, scrolling only if it has left the viewport."""
        top = row_at(rungs, self._top) if self._top else -1
        free = room if at == len(rungs) - 1 else room - 1  # one line for the "later" heading
        if not top <= at < top + free or top < 0:
            top = at - 2 * room // 3
        top = max(0, min(top, len(rungs) - free))  # leave no empty lines at the bottom
        before = [line for rung in rungs[top : max(0, at)] for line in painter.row(rung)]
        if at >= 0:
            before += painter.row(rungs[at], under_cursor=True)
        before = before[-free:]
        begun = row_at(rungs, painter.at)  # later rows may overlap the cursor's row in time
        before += [line for rung in rungs[at + 1 : begun + 1] for line in painter.row(rung)]
        later = [
            line for rung in rungs[max(at, begun) + 1 : at + room] for line in painter.later(rung)
        ]
        head = [Shown(0, tuple(_rule("later", painter.columns, "")))] if later else []
        self._top = before[0].row if before else 0
        return [*before, *head, *later][:room]

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        if y >= len(self._shown):
            return DrawnLine()
        return DrawnLine(self._shown[y].parts, self._shown[y].under_cursor)

    def line_at_cursor(self) -> DrawnLine:
        """Return the line under the cursor, or the last line when following a live run."""
        rows = [line for line in self._shown if line.row]
        here = [line for line in rows if line.under_cursor] or rows[-1:]
        return DrawnLine(here[0].parts) if here else DrawnLine()

    # --- moving and opening --------------------------------------------------------------

    def action_page(self, pages: int) -> None:
        """Go back or forward by a screen."""
        self._do("time.rows", pages * max(1, self.size.height - 3))

    def toggle(self, seq: int) -> None:
        """Expand the row `seq` into its messages, or collapse it."""
        self.opened ^= {seq}

    def on_click(self, event: events.Click) -> None:
        """Go to the row under the mouse; a second click explains it."""
        self.focus()
        if event.y < len(self._shown) and self._shown[event.y].row:
            if event.chain == 2:
                self._do("why.here")
            else:
                self._do("time.row", self._shown[event.y].row)

    def on_mouse_scroll_up(self) -> None:
        """Go back."""
        self._do("time.rows", -WHEEL)

    def on_mouse_scroll_down(self) -> None:
        """Go forward."""
        self._do("time.rows", WHEEL)

    def _do(self, name: str, *given: int) -> None:
        self.post_message(Do(name, *given))


class _Painter:
    """Renders ladder rows as screen lines."""

    def __init__(
        self,
        columns: Columns,
        acceptors: int,
        at: int,
        signs: Signs,
        opened: set[int],
        letters: int,
    ) -> None:
        self.columns = columns
        self._acceptors = acceptors
        self.at = at
        self._signs = signs
        self._open = opened
        self._letters = letters

    def row(self, rung: Rung, *, under_cursor: bool = False) -> Iterator[Shown]:
        """Yield the line of a row that has begun, and its messages if it is expanded."""
        first, *parts = draw(rung, self.columns, self._acceptors, self.at, self._signs)
        if under_cursor:
            parts = [Part(first.text[1:], first.paint), *parts]
            first = Part(">", "primary")
        yield Shown(rung.seq, (first, *parts), under_cursor)
        if rung.seq in self._open:
            letters = [*rung.until(self.at)]
            for letter in letters[: self._letters]:
                told = draw_letter(rung, letter, self.columns, self.at, self._signs)
                yield Shown(rung.seq, tuple(told))
            if len(letters) > self._letters:
                more = counted(len(letters) - self._letters, "further message")
                yield Shown(rung.seq, (Part(" " * self.columns.words), Part(more, "dim")))

    def later(self, rung: Rung) -> Iterator[Shown]:
        """Yield the dimmed line of a row after the cursor."""
        parts = draw(rung, self.columns, self._acceptors, signs=self._signs)
        yield Shown(rung.seq, tuple(Part(part.text, "dim") for part in parts))


def _heading(pane: LadderPane, title: str, columns: Columns) -> list[Part]:
    signs = pane.signs
    legend = f"{signs.says} sends  {signs.right} receives  {signs.flying_right} in flight"
    legend += f"  {signs.lost} lost  {signs.down} down"
    hint = "↑ goes back  enter explains" if signs is SIGNS else "up goes back  enter explains"
    if pane.words:
        legend, hint = f"only rows with: {visible(pane.words, 30)}", "escape shows all"
    elif pane.since:
        legend, hint = "cleared", "escape shows all"
    elif columns.width < 100:
        legend = ""
    return _rule(title, columns, "  ".join(word for word in (legend, hint) if word))


def _rule(title: str, columns: Columns, right: str) -> list[Part]:
    """Return a horizontal rule with `title` on the left and `right`, if it fits, at the end."""
    free = columns.width - cell_len(title) - 5 - (cell_len(right) + 2 if right else 0)
    if free < 2:
        return _rule(title, columns, "")
    return [
        Part("── ", "dim"),
        Part(title, "strong"),
        Part(f" {'─' * free} ", "dim"),
        Part(fit(right, cell_len(right)), "dim"),
    ]


def _has(rung: Rung, text: str, word: str) -> bool:
    """Return whether a row matches `word`; "#4" matches the range #2 to #7, but not #42."""
    if word[:1] != "#" or not word[1:].isdecimal():
        return word in text
    instance = int(word[1:])
    is_about = any(low <= instance <= high for low, high in rung.instances)
    return is_about or word in text.replace(",", " ").split()


def _text_of(rung: Rung) -> str:
    """Return the lower-case text that the filter searches for a row."""
    told = " ".join(piece.text for piece in tell_rung(rung))
    return f"{rung.what} {rung.kind} {' '.join(rung.takes_part())} {told} ".lower()
