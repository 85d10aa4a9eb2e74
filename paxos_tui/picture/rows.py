"""A row of the ladder, drawn: a line for each node, who speaks to whom, and the words behind."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from rich.cells import cell_len

from paxos_engine import Letter, Piece, Rung, tell_letter, tell_rung
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import SIGNS, Canvas, Part, Signs
from paxos_tui.telling.text import fit, visible

NOW: Final = 1 << 62

MARKS: Final = {
    **dict.fromkeys(("fails", "crashes", "is paused"), "fails"),
    "leads": "leads",
}
"""What stands in the column of the node to which something happens."""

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
    "fails": "down",
    "crashes": "down",
    "is paused": "down",
    "network": "fault",
}
"""How the lines and the first word of a row are painted."""

TONES: Final = {
    "value": "strong",
    "number": "dim",
    "why": "dim",
    "count": "plain",
    "chosen": "badge",
    "wrong": "fault",
}

DOWN: Final = frozenset({"failed", "paused", "crashed", "broken"})

LEAST_VALUE: Final = 6
"""Cells that are left of a value before other words are cut."""


def draw(
    rung: Rung, columns: Columns, acceptors: int, at: int = NOW, signs: Signs = SIGNS
) -> list[Part]:
    """Return a row as it was after the entry of this number."""
    if rung.what == "violation":
        return _across(rung, columns)
    canvas = Canvas(columns.words)
    _lifelines(canvas, rung, columns, signs)
    paint = PAINTS.get(rung.what, "plain")
    if rung.what == "network":
        first, last = columns.ends
        for x in range(first - 1, last + 2):
            canvas.put(x, signs.across, "fault")
    elif rung.is_round:
        down = rung.setting.down
        heard = [letter for letter in rung.until(at) if letter.fate_at(at) or letter.to not in down]
        _messages(canvas, heard, at, columns, signs, paint)
    elif rung.node in columns.places:
        mark = getattr(signs, MARKS.get(rung.what, "other"))
        canvas.put(columns.places[rung.node], mark, "down" if mark == signs.fails else "primary")
    _time(canvas, rung.t, columns)
    words = tell_rung(rung, acceptors, at)
    return [*canvas.parts(), *say(words, columns.width - columns.words, paint)]


def _across(rung: Rung, columns: Columns) -> list[Part]:
    """Return a row whose words run over all columns: they are long, and have to be noticed."""
    start = columns.ends[0]
    canvas = Canvas(start)
    _time(canvas, rung.t, columns)
    return [*canvas.parts(), *say(tell_rung(rung), columns.width - start, "fault")]


def draw_letter(
    rung: Rung, letter: Letter, columns: Columns, at: int = NOW, signs: Signs = SIGNS
) -> list[Part]:
    """Return one message of a row that is open, on a line of its own."""
    canvas = Canvas(columns.words)
    _lifelines(canvas, rung, columns, signs)
    paint = PAINTS.get(rung.what, "plain")
    _messages(canvas, [letter], at, columns, signs, paint)
    if letter.fate_at(at):
        _time(canvas, letter.ended, columns)
    words = tell_letter(letter, at)
    return [*canvas.parts(), *say(words, columns.width - columns.words, "dim")]


def say(pieces: Sequence[Piece], room: int, paint: str) -> list[Part]:
    """Return words in so many cells, the least needed of them shorter or left out."""
    shown = [piece._replace(text=visible(piece.text)) for piece in pieces]
    for drop in (True, False):
        for at in range(len(shown) - 1, -1, -1):
            piece = shown[at]
            if _cells(shown) > room and piece.short is not None and (not piece.short) is drop:
                shown[at] = piece._replace(text=piece.short)
    over = _cells(shown) - room
    for at, piece in enumerate(shown):
        if over > 0 and piece.tone == "value":
            wide = cell_len(piece.text)
            shown[at] = piece._replace(text=_cut(piece.text, max(LEAST_VALUE, wide - over)))
            over -= wide - cell_len(shown[at].text)
    if over > 0 and shown[-1].tone == "why":  # no reason is better than half of one
        return say(pieces[:-1], room, paint)
    parts: list[Part] = []
    spare = room - _cells(shown)
    for piece in shown:
        if piece.text and room > 0:
            if parts and piece.tone in ("why", "wrong") and spare > 0:  # sets off what was said
                parts.append(Part(" "))
                spare, room = spare - 1, room - 1
            text = _cut(piece.text, room)
            parts.append(Part(text, TONES.get(piece.tone, paint)))
            parts.append(Part(" "))
            room -= cell_len(text) + 1
    return parts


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


def _messages(
    canvas: Canvas, letters: Iterable[Letter], at: int, columns: Columns, signs: Signs, paint: str
) -> None:
    """Draw each link once: what arrived hides what was lost on the same way."""
    places = columns.places
    links: dict[tuple[str, str], Letter] = {}
    for letter in letters:
        if letter.sender in places and letter.to in places:
            known = links.get((letter.sender, letter.to))
            if known is None or known.fate_at(at) != "delivered":
                links[letter.sender, letter.to] = letter
    taken = {*places.values()}
    for letter in links.values():
        start, end = places[letter.sender], places[letter.to]
        if letter.fate_at(at) != "lost" or letter.why not in DOWN:
            for x in range(min(start, end) + 1, max(start, end)):
                if x not in taken:
                    canvas.put(x, signs.line, paint)
    for letter in reversed(links.values()):  # who spoke first is seen to speak, whatever came back
        start, end = places[letter.sender], places[letter.to]
        forward, fate = end > start, letter.fate_at(at)
        if fate == "lost" and letter.why not in DOWN:
            canvas.put(end - 1 if forward else end + 1, signs.lost, "lost")
        elif fate in ("delivered", "refused"):
            canvas.put(end, signs.right if forward else signs.left, paint)
        canvas.put(start, signs.says, paint)
