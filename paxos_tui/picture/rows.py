"""Renders a ladder row: node lifelines, message arrows and the label."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Final

from rich.cells import cell_len

from paxos_engine import Letter, Piece, Rung, tell_letter, tell_rung
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import SIGNS, Canvas, Part, Signs
from paxos_tui.telling.text import fit, visible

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

LEAST_VALUE: Final = 6
"""A value is truncated to no fewer cells than this before other label parts are cut."""


def draw(
    rung: Rung, columns: Columns, acceptors: int, at: int = NOW, signs: Signs = SIGNS
) -> list[Part]:
    """Render `row` as it was after event `at`."""
    if rung.what == "violation":
        return _across(rung, columns)
    canvas = Canvas(columns.words)
    _lifelines(canvas, rung, columns, signs)
    paint = _paint(rung)
    if rung.what == "network":
        first, last = columns.ends
        for x in range(first - 1, last + 2):
            canvas.put(x, signs.across, "fault")
    elif rung.is_round:
        _messages(canvas, rung, at, columns, signs)
    elif rung.node in columns.places:
        mark = signs.leads if rung.what == "leads" else signs.other
        sign = (signs.fails, "down") if rung.goes_down else (mark, "primary")
        canvas.put(columns.places[rung.node], *sign)
    _time(canvas, rung.t, columns)
    words = tell_rung(rung, acceptors, at)
    return [*canvas.parts(), *say(words, columns.width - columns.words, paint)]


def _paint(rung: Rung) -> str:
    return "down" if rung.goes_down else PAINTS.get(rung.kind or rung.what, "plain")


def _across(rung: Rung, columns: Columns) -> list[Part]:
    """Render a row whose label spans all columns, because it is long and must stand out."""
    start = columns.ends[0]
    canvas = Canvas(start)
    _time(canvas, rung.t, columns)
    return [*canvas.parts(), *say(tell_rung(rung), columns.width - start, "fault")]


def draw_letter(
    rung: Rung, letter: Letter, columns: Columns, at: int = NOW, signs: Signs = SIGNS
) -> list[Part]:
    """Render one message of an expanded row on its own line."""
    canvas = Canvas(columns.words)
    _lifelines(canvas, rung, columns, signs)
    _messages(canvas, replace(rung, letters=[letter]), at, columns, signs)
    if letter.fate_at(at):
        _time(canvas, letter.ended, columns)
    words = tell_letter(letter, at)
    return [*canvas.parts(), *say(words, columns.width - columns.words, "dim")]


def say(pieces: Sequence[Piece], room: int, paint: str) -> list[Part]:
    """Fit a label into `width` cells, dropping or shortening the least important parts."""
    shown = _shortened(pieces, room)
    over = _cells(shown) - room
    for at, piece in enumerate(shown):
        if over > 0 and piece.tone == "value":
            wide = cell_len(piece.text)
            shown[at] = piece._replace(text=_cut(piece.text, max(LEAST_VALUE, wide - over)))
            over -= wide - cell_len(shown[at].text)
    if over > 0 and shown[-1].tone == "why":  # drop a reason rather than truncate it
        return say(pieces[:-1], room, paint)
    parts: list[Part] = []
    spare = room - _cells(shown)
    for piece in shown:
        if piece.text and room > 0:
            if parts and piece.tone in ("why", "wrong") and spare > 0:  # gap before a reason
                parts.append(Part(" "))
                spare, room = spare - 1, room - 1
            text = _cut(piece.text, room)
            parts.append(Part(text, TONES.get(piece.tone, paint)))
            parts.append(Part(" "))
            room -= cell_len(text) + 1
    return parts


def _shortened(pieces: Sequence[Piece], room: int) -> list[Piece]:
    """Leave out optional pieces, then shorten others, until they fit; restore what fits again."""
    full = [piece._replace(text=visible(piece.text)) for piece in pieces]
    shown, changed = [*full], []
    for drop in (True, False):
        for at, piece in reversed([*enumerate(full)]):
            if piece.short is not None and (not piece.short) is drop and _cells(shown) > room:
                shown[at] = piece._replace(text=piece.short and visible(piece.short))
                changed.append(at)
    for at in sorted(changed):
        longer = [*shown[:at], full[at], *shown[at + 1 :]]
        if _cells(longer) <= room:
            shown = longer
    return shown


def _cells(pieces: Iterable[Piece]) -> int:
    return sum(cell_len(piece.text) + 1 for piece in pieces if piece.text) - 1


def _cut(text: str, room: int) -> str:
    return text if cell_len(text) <= room else fit(text, room)


def _time(canvas: Canvas, t: float, columns: Columns) -> None:
    room = columns.ends[0] - 3
    digits = max(0, min(3, room - len(f"{t:.0f}.")))
    canvas.write(1, f"{t:>{room}.{digits}f}", "dim")


def _lifelines(canvas: Canvas, rung: Rung, columns: Columns, signs: Signs) -> None:
    for name, x in columns.places.items():
        if name in rung.setting.down:
            canvas.put(x, signs.down, "down")
        elif name in rung.setting.cut_off:
            canvas.put(x, signs.cut_off, "dim")
        else:
            canvas.put(x, signs.alive, "dim")


def _messages(canvas: Canvas, rung: Rung, at: int, columns: Columns, signs: Signs) -> None:
    """Draw each link once. Only what a node sends or receives in this row touches its column."""
    places, paint = columns.places, _paint(rung)
    links = [
        (places[letter.sender], places[letter.to], letter.fate_in_row(at))
        for letter in rung.links(at)
        if letter.sender in places and letter.to in places
    ]
    taken = {*places.values()}
    for start, end, _ in links:
        for x in range(min(start, end) + 1, max(start, end)):
            if x not in taken:
                canvas.put(x, signs.line, paint)
    if rung.what != "arrival":  # also those whose receivers are down, or have no column
        for sender in {letter.sender for letter in rung.until(at)} & places.keys():
            canvas.put(places[sender], signs.says, paint)
    for start, end, fate in reversed(links):  # the first sender keeps its dot, whatever came back
        step = 1 if end > start else -1
        if fate == "lost":
            canvas.put(end - step, signs.lost, "lost")
        elif fate:
            canvas.put(end, signs.right if step > 0 else signs.left, paint)
        else:
            canvas.put(end - step, signs.flying_right if step > 0 else signs.flying_left, paint)
        if rung.what == "arrival":
            canvas.put(start + step, signs.sent_earlier, paint)
        else:
            canvas.put(start, signs.says, paint)
