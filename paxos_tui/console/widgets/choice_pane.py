"""The pane that lists the lab's possible next moves."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from rich.cells import cell_len
from textual import events

from paxos_engine.trace.value_text import as_typed
from paxos_engine.trace.view.shown_results import ShownResults
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.console.widgets.ladder import heading_rule
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.text import fit, visible
from paxos_tui.timeline.choice_list import ChoiceList
from paxos_tui.timeline.lab import LabTimeline

if TYPE_CHECKING:
    from paxos_engine.lab import Choice, Pending

ARROW: Final = "─▶"

IDLE_ADVICE: Final = "Press s to submit a value, or T for a takeover."


class _Line(NamedTuple):
    """A line of the list, and for each message in it (first cell, end cell, index in its row)."""

    row: int
    parts: list[Part]
    targets: Sequence[tuple[int, int, int]] = ()
    is_selected: bool = False


class ChoicePane(Drawn):
    """Shows one line per round of messages in flight; the selected message is in brackets."""

    is_low = False  # whether the terminal has few rows
    _shown: Sequence[_Line] = ()
    _source: tuple[LabTimeline, ViewSpec, Columns] | None = None
    _top = 0

    def show(self, timeline: LabTimeline, spec: ViewSpec, columns: Columns) -> None:
        """Paint the choices at the cursor, scrolled to the selection."""
        self._source = (timeline, spec, columns)
        choices = timeline.choices
        height = max(1, self.size.height - 1)
        lines = list(_lines(choices, columns, timeline.view.messages.results))
        if all(choice.kind == "wait" for choice in choices.rows):
            advice = IDLE_ADVICE if spec.has_clients else "Backspace undoes a move."
            if spec.has_clients and not spec.suggests_moves:
                advice = ""
            lines.append(_Line(-1, [Part(f"  No message is in flight. {advice}", "dim")]))
        # A low terminal leaves the message log few rows: give it the empty ones.
        if self.is_low or self.styles.inline.has_rule("max_height"):  # None always causes a layout
            self.styles.max_height = max(3, len(lines) + 1) if self.is_low else None
        at = next((y for y, line in enumerate(lines) if line.is_selected), 0)
        self._top = max(0, at - height + 1, min(self._top, at, len(lines) - height))
        title = "what can happen next"
        hint = "arrows select"
        if not timeline.follows:
            number = timeline.move_number
            title = f"what can happen after move {number}" if number else "what can happen first"
            hint = "left and right select"
        if (below := len(lines) - self._top - height) > 0:
            hint = f"↓ {below} more  {hint}"
        if self._top:
            hint = f"↑ {self._top} more  {hint}"
        heading = _Line(-1, heading_rule(title, columns, hint))
        self._shown = [heading, *lines[self._top : self._top + height]]
        self.refresh_changed()

    def on_resize(self) -> None:
        """Fill the new height at once: a hidden pane has kept only one line."""
        if self._source is not None:
            self._top = 0  # it may have scrolled only to fit the old height
            self.show(*self._source)

    def on_hide(self) -> None:
        """Release the lab, which may have been closed."""
        self._source = None

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        if y >= len(self._shown):
            return DrawnLine()
        return DrawnLine(tuple(self._shown[y].parts), self._shown[y].is_selected)

    def on_click(self, event: events.Click) -> None:
        """Select a message or a row; a double click delivers it."""
        if event.y >= len(self._shown) or (line := self._shown[event.y]).row < 0:
            return
        column = next((at for start, end, at in line.targets if start <= event.x < end), None)
        self.post_message(Do("lab.select", line.row, column or 0))
        if event.chain % 2 == 0:
            self.post_message(Do("lab.row" if column is None else "lab.message", "deliver"))

    def on_mouse_scroll_up(self) -> None:
        """Select the previous line."""
        self.post_message(Do("lab.scroll", -1))

    def on_mouse_scroll_down(self) -> None:
        """Select the next line."""
        self.post_message(Do("lab.scroll", 1))


def _lines(choices: ChoiceList, columns: Columns, results: ShownResults) -> Iterator[_Line]:
    for row, choice in enumerate(choices.rows):
        selected = choices.column if row == choices.row else None
        is_open = choice.key in choices.expanded
        yield _round_line(row, choice, None if is_open else selected, columns)
        for at, message in enumerate(choice.messages if is_open else ()):
            envelope = message.envelope
            route = f"    {envelope.sender} {ARROW} {envelope.to}"
            parts = [_mark(at == selected), Part(route, "strong"), Part(f"  {envelope.id}", "dim")]
            tag = "duplicate" if message.is_copy else ""
            is_alike = all(
                message.envelope.message == envelope.message for message in choice.messages
            )
            text = (
                choice.text if is_alike else as_typed(results.reword(envelope.message)).describe()
            )
            parts += _label(text, tag, parts, columns)
            yield _Line(row, parts, [(0, columns.width, at)], at == selected)


def _round_line(row: int, choice: Choice, selected: int | None, columns: Columns) -> _Line:
    parts = [_mark(selected is not None)]
    targets = []
    if choice.messages:
        before, names, after = _route(choice.messages)
        parts.append(Part(before, "strong"))
        free = columns.label_x - 3 - len(before) - len(after)
        count = max(1, free // (max(map(len, names)) + 2))
        first = (selected or 0) // count * count
        for at, name in list(enumerate(names))[first : first + count]:
            targets.append((width_of(parts), width_of(parts) + len(name) + 2, at))
            paint = "delayed" if choice.messages[at].is_copy else "strong"
            parts.append(
                Part(f"[{name}]", "primary") if at == selected else Part(f" {name} ", paint)
            )
        parts += [Part("…" if len(names) > count else "", "dim"), Part(after, "strong")]
    else:
        parts.append(Part(" wait" if choice.kind == "wait" else " start", "strong"))
    parts += _label(choice.text, "just sent" if choice.is_new else "", parts, columns)
    return _Line(row, parts, targets, selected is not None)


def _route(messages: Sequence[Pending]) -> tuple[str, list[str], str]:
    """Return (prefix, a label per message, suffix); a common sender or receiver appears once."""
    ends = [(m.envelope.sender, m.envelope.to, "*" if m.is_copy else "") for m in messages]
    if len({sender for sender, _, _ in ends}) == 1:
        return f" {ends[0][0]} {ARROW}", [to + copy for _, to, copy in ends], ""
    if len({to for _, to, _ in ends}) == 1:
        return "", [sender + copy for sender, _, copy in ends], f"{ARROW} {ends[0][1]}"
    return "", [f"{sender}→{to}{copy}" for sender, to, copy in ends], ""


def _mark(is_selected: bool) -> Part:
    return Part(">" if is_selected else " ", "primary")


def _label(text: str, tag: str, before: list[Part], columns: Columns) -> list[Part]:
    """Return `text`, aligned with the ladder's labels if it fits there, and then `tag`."""
    text = visible(text, columns.width)
    tag = f"  {tag}" if tag else ""
    end = columns.width - len(tag)
    x = max(width_of(before) + 1, min(columns.label_x, end - cell_len(text)))
    text = fit(text, max(1, min(cell_len(text), end - x)))
    return [Part(" " * (x - width_of(before))), Part(text), Part(tag, "promised")]
