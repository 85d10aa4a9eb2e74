"""Renders a ladder row: node lifelines, message arrows and the label."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Final

from rich.cells import cell_len

from paxos_engine.ladder.labels import LabelPart, message_label, row_label
from paxos_engine.ladder.rows import Row, RowMessage
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import GLYPHS, Canvas, Glyphs, Part
from paxos_tui.text import fit, visible

NOW: Final = 1 << 62

PAINTS: Final = {
    "request": "primary",
    "reply": "primary",
    "prepare": "promised",
    "promise": "promised",
    "accept": "accepted",
    "accepted": "chosen",
    "nack": "fault",
    "leads": "primary",
    "tries to lead": "primary",
    "network": "fault",
}
"""Row kind -> the style of its arrows and first word."""

TONES: Final = {
    "value": "strong",
    "number": "dim",
    "why": "dim",
    "count": "plain",
    "chosen": "badge",
    "wrong": "fault",
}

MIN_VALUE_WIDTH: Final = 6
"""A value is truncated to no fewer cells than this before other label parts are cut."""


def draw(
    row: Row, columns: Columns, acceptors: int, at: int = NOW, glyphs: Glyphs = GLYPHS
) -> list[Part]:
    """Render `row` as it was after event `at`."""
    if row.what == "violation":
        return _draw_full_width(row, columns)
    canvas = Canvas(columns.label_x)
    _lifelines(canvas, row, columns, glyphs)
    paint = _paint(row)
    if row.what == "network":
        first, last = columns.ends
        for x in range(first - 1, last + 2):
            canvas.put(x, glyphs.across, "fault")
    elif row.is_round:
        _messages(canvas, row, at, columns, glyphs)
    elif row.node in columns.positions:
        mark = glyphs.leads if row.what == "leads" else glyphs.other
        styled_glyph = (glyphs.fails, "down") if row.goes_down else (mark, "primary")
        canvas.put(columns.positions[row.node], *styled_glyph)
    _time(canvas, row.t, columns)
    label = row_label(row, acceptors, at)
    return [*canvas.parts(), *fit_label(label, columns.width - columns.label_x, paint)]


def _paint(row: Row) -> str:
    return "down" if row.goes_down else PAINTS.get(row.kind or row.what, "plain")


def _draw_full_width(row: Row, columns: Columns) -> list[Part]:
    """Render a row whose label spans all columns, because it is long and must stand out."""
    start = columns.ends[0]
    canvas = Canvas(start)
    _time(canvas, row.t, columns)
    return [*canvas.parts(), *fit_label(row_label(row), columns.width - start, "fault")]


def draw_message(
    row: Row, message: RowMessage, columns: Columns, at: int = NOW, glyphs: Glyphs = GLYPHS
) -> list[Part]:
    """Render one message of an expanded row on its own line."""
    canvas = Canvas(columns.label_x)
    _lifelines(canvas, row, columns, glyphs)
    _messages(canvas, replace(row, letters=[message]), at, columns, glyphs)
    if message.fate_at(at):
        _time(canvas, message.ended, columns)
    label = message_label(message, at)
    return [*canvas.parts(), *fit_label(label, columns.width - columns.label_x, "dim")]


def fit_label(pieces: Sequence[LabelPart], width: int, paint: str) -> list[Part]:
    """Fit a label into `width` cells, dropping or shortening the least important parts."""
    shown = _shortened(pieces, width)
    over = _cells(shown) - width
    for at, piece in enumerate(shown):
        if over > 0 and piece.tone == "value":
            wide = cell_len(piece.text)
            shown[at] = piece._replace(text=_cut(piece.text, max(MIN_VALUE_WIDTH, wide - over)))
            over -= wide - cell_len(shown[at].text)
    if over > 0 and shown[-1].tone == "why":  # drop a reason rather than truncate it
        return fit_label(pieces[:-1], width, paint)
    parts: list[Part] = []
    spare = width - _cells(shown)
    previous_tone = ""
    for piece in shown:
        if piece.text and width > 0:
            if previous_tone == piece.tone == "why":
                spare += 1  # `_cells` has reserved this gap
            if parts and piece.tone in ("why", "wrong") and spare > 0:  # gap before a reason
                parts.append(Part(" "))
                spare, width = spare - 1, width - 1
            previous_tone = piece.tone
            text = _cut(piece.text, width)
            parts.append(Part(text, TONES.get(piece.tone, paint)))
            parts.append(Part(" "))
            width -= cell_len(text) + 1
    return parts


def _shortened(pieces: Sequence[LabelPart], max_width: int) -> list[LabelPart]:
    """Leave out optional pieces, then shorten others, until they fit; restore what fits again."""
    full = [piece._replace(text=visible(piece.text)) for piece in pieces]
    shown, changed = [*full], []
    for drop in (True, False):
        for at, piece in reversed([*enumerate(full)]):
            if piece.short is not None and (not piece.short) is drop and _cells(shown) > max_width:
                shown[at] = piece._replace(text=piece.short and visible(piece.short))
                changed.append(at)
    for at in sorted(changed):
        longer = [*shown[:at], full[at], *shown[at + 1 :]]
        if _cells(longer) <= max_width:
            shown = longer
    return shown


def _cells(pieces: Iterable[LabelPart]) -> int:
    """Return the width of a label. Two reasons in a row need a wider gap to read as two."""
    shown = [piece for piece in pieces if piece.text]
    gaps = sum(left.tone == right.tone == "why" for left, right in pairwise(shown))
    return sum(cell_len(piece.text) + 1 for piece in shown) - 1 + gaps


def _cut(text: str, width: int) -> str:
    return text if cell_len(text) <= width else fit(text, width)


def _time(canvas: Canvas, t: float, columns: Columns) -> None:
    width = columns.ends[0] - 3
    digits = max(0, min(3, width - len(f"{t:.0f}.")))
    canvas.write(1, f"{t:>{width}.{digits}f}", "dim")


def _lifelines(canvas: Canvas, row: Row, columns: Columns, glyphs: Glyphs) -> None:
    for name, x in columns.positions.items():
        if name in row.setting.down:
            canvas.put(x, glyphs.down, "down")
        elif name in row.setting.cut_off:
            canvas.put(x, glyphs.cut_off, "dim")
        else:
            canvas.put(x, glyphs.alive, "dim")


def _messages(canvas: Canvas, row: Row, at: int, columns: Columns, glyphs: Glyphs) -> None:
    """Draw each link once. Only what a node sends or receives in this row touches its column."""
    positions, paint = columns.positions, _paint(row)
    links = [
        (positions[message.sender], positions[message.to], message.fate_in_row(at))
        for message in row.links(at)
        if message.sender in positions and message.to in positions
    ]
    taken = {*positions.values()}
    for start, end, _ in links:
        for x in range(min(start, end) + 1, max(start, end)):
            if x not in taken:
                canvas.put(x, glyphs.line, paint)
    if row.what != "arrival":  # also those whose receivers are down, or have no column
        for sender in {message.sender for message in row.until(at)} & positions.keys():
            canvas.put(positions[sender], glyphs.sender, paint)
    for start, end, fate in reversed(links):  # the first sender keeps its dot, whatever came back
        step = 1 if end > start else -1
        if fate == "lost":
            canvas.put(end - step, glyphs.lost, "lost")
        elif fate:
            canvas.put(end, glyphs.right if step > 0 else glyphs.left, paint)
        else:
            canvas.put(end - step, glyphs.flying_right if step > 0 else glyphs.flying_left, paint)
        if row.what == "arrival":
            canvas.put(start + step, glyphs.sent_earlier, paint)
        else:
            canvas.put(start, glyphs.sender, paint)
