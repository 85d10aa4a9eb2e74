"""Renders a ladder row: node lifelines, message arrows and the label."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import chain
from typing import Final

from rich.cells import cell_len

from paxos_engine.ladder.key_words import has_key_words, key_labels
from paxos_engine.ladder.label_parts import (
    Brevity,
    LabelPart,
    doubled_count,
    has_crossed_arrow,
    punctuated,
    shown_messages,
)
from paxos_engine.ladder.labels import message_label, row_label
from paxos_engine.ladder.rounds import RESPONSE_KINDS
from paxos_engine.ladder.rows import NOW, FaultState, Row, RowMessage
from paxos_engine.ladder.short_labels import short_labels
from paxos_engine.roles.events import BecamePrimary, Suspected
from paxos_tui.folding.notices import NOTICE
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import CHANGED, GLYPHS, Canvas, Glyphs, Part, text_of
from paxos_tui.picture.phrases import cut_phrase, ends_open
from paxos_tui.picture.trouble import NO_TROUBLE, Trouble
from paxos_tui.text import fit, visible

type Flights = Mapping[str, float]
"""For each message that is seen to travel, by its id, the part of its way that is behind it."""

PAINTS: Final = {
    "request": "primary",
    "reply": "primary",
    "prepare": "promised",
    "promise": "promised",
    "accept": "accepted",
    "accepted": "chosen",
    "rejoin": "promised",
    "admit": "promised",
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

QUIET_PAINTS: Final = {"badge": "chosen", "lost": "lost", "down": "down", "fault": "fault"}
"""What a row of the load keeps of its paints. All else is dim."""

MARGIN: Final = 1
"""Cells that stay empty at the right edge."""

MIN_VALUE_WIDTH: Final = 6
"""A value is truncated to no fewer cells than this before other label parts are cut."""

MIN_CUT_VALUE_WIDTH: Final = 3
MIN_SENTENCE_WIDTH: Final = 20
"""At the end of a label, a value needs so many cells, and shorter words go whole or not at all."""

_VALUE_KINDS: Final = ("accept", "accepted", "promise", "reply")
_RANGE: Final = re.compile(r"^(#\d+)(?:,| to) #.*")


def draw(
    row: Row,
    columns: Columns,
    acceptors: int,
    at: int = NOW,
    glyphs: Glyphs = GLYPHS,
    trouble: Trouble = NO_TROUBLE,
    flights: Flights | None = None,
) -> list[Part]:
    """Render `row` as it was after event `at`. A fault is loud if it is a part of `trouble`.

    In slow motion, each message in flight is drawn where `flights` says.
    """
    paint = _paint(row)
    if row.what == "violation" or trouble.began_with(row):
        paint = "down" if row.goes_down else "fault"
    if row.what == "violation" or row.kind == NOTICE:
        return _draw_full_width(row, columns, paint)
    canvas = Canvas(columns.label_x)
    draw_lifelines(canvas, row.setting, columns, glyphs)
    if row.what == "network":
        first, last = columns.ends
        for x in range(first - 1, last + 2):
            canvas.put(x, glyphs.across, "fault" if paint == "fault" else "dim")
    elif row.is_round:
        _messages(canvas, row, at, columns, glyphs, flights)
    elif row.node in columns.positions:
        mark = glyphs.leads if row.event is BecamePrimary else glyphs.other
        styled_glyph = (glyphs.fails, paint) if row.goes_down else (mark, "primary")
        canvas.put(columns.positions[row.node], *styled_glyph)
    draw_time(canvas, row.t, columns)
    width = columns.width - columns.label_x - MARGIN
    label, _ = _wording(row, columns, acceptors, at, width)
    return [*canvas.parts(), *_fit_with_key_words(row, label, width, paint)]


def _fit_with_key_words(row: Row, label: list[LabelPart], width: int, paint: str) -> list[Part]:
    """Fit a label as usual. If that loses a key word, the other words go, and last the ellipsis."""
    usual = fit_label(label, width, paint)
    if row.kind not in _VALUE_KINDS or has_key_words(text_of(usual), label):
        return usual
    for shorter in key_labels(label):
        parts = fit_label(shorter, width, paint, is_cut=_cells(shorter) != width)
        if has_key_words(text_of(parts), label):
            return parts
    return usual


def quieter(parts: Iterable[Part]) -> list[Part]:
    """Return a drawn row of the load in paints that leave the attention to faults."""
    return [Part(part.text, QUIET_PAINTS.get(part.paint, "dim")) for part in parts]


def _wording(
    row: Row, columns: Columns, acceptors: int, at: int, width: int
) -> tuple[list[LabelPart], Brevity]:
    """Return the least terse label of a row that fits `width`, or else the tersest."""
    if row.has_adversary:
        shorter = short_labels(row, acceptors, at, columns.positions)
        for label in chain([row_label(row, acceptors, at)], shorter):
            if _cells(label) <= width:
                return label, Brevity.FULL
    has_levels = row.kind in RESPONSE_KINDS or row.what == "violation"
    for brevity in Brevity if has_levels else (Brevity.FULL,):
        label = row_label(row, acceptors, at, brevity)
        if doubled_count(row, at) and has_crossed_arrow(row, at):
            label.pop()  # if the loss were cut, "doubled" would seem to explain the crosses
        shown = _shortened(label, width)
        may_cut_values = brevity and not columns.is_slow  # slow motion is about the values
        is_cut = row.what == "violation" and brevity > Brevity.FULL
        if is_cut or not all(piece.text for piece in shown):
            shown = _shortened(label, width - 1)
            shown = _with_values_cut(shown, width - 1) if may_cut_values else shown
            if _cells(shown) < width:
                break
        elif _cells(_with_values_cut(shown, width) if may_cut_values else shown) <= width:
            break
    return label, brevity


def _paint(row: Row) -> str:
    if row.event in (Suspected, BecamePrimary):
        return "primary"
    return PAINTS.get(row.kind or row.what, "plain")


def _draw_full_width(row: Row, columns: Columns, paint: str) -> list[Part]:
    """Render a row whose label spans all columns, because it is long and must stand out."""
    start = columns.ends[0]
    canvas = Canvas(start)
    draw_time(canvas, row.t, columns)
    width = columns.width - start - MARGIN
    label, brevity = _wording(row, columns, 0, NOW, width)
    return [*canvas.parts(), *fit_label(label, width, paint, is_cut=brevity > Brevity.FULL)]


def draw_message(
    row: Row,
    message: RowMessage,
    columns: Columns,
    at: int = NOW,
    glyphs: Glyphs = GLYPHS,
    flights: Flights | None = None,
) -> list[Part]:
    """Render one message of an expanded row on its own line."""
    canvas = Canvas(columns.label_x)
    draw_lifelines(canvas, row.setting, columns, glyphs)
    _messages(canvas, replace(row, messages=[message]), at, columns, glyphs, flights)
    if message.fate_at(at):
        draw_time(canvas, message.ended, columns)
    label = message_label(message, at, single=row.single)
    return [*canvas.parts(), *fit_label(label, columns.width - columns.label_x - MARGIN, "dim")]


def move_line(move: str, brief: str, effects: Sequence[str], width: int) -> list[Part]:
    """Render the lab's last move, and as many of its effects as fit, the first at any rate."""
    title = f"{CHANGED} last move: "
    room = width - len(title) - MARGIN
    if effects and len(f"{move} {effects[0]}.") + (len(effects) > 1) > room:
        move = brief  # leave out the receivers, rather than cut their list short
    pieces = [LabelPart(f"{move[:1].lower()}{move[1:]}", "value")]
    for at, effect in enumerate(effects):
        pieces.append(LabelPart(f"{effect}.", "count", "" if at else None))
    return [Part(title, "primary"), *fit_label(pieces, room, "plain")]


def fit_label(
    pieces: Sequence[LabelPart], width: int, paint: str, *, is_cut: bool = False
) -> list[Part]:
    """Fit a label into `width` cells, dropping or shortening the least important parts.

    An ellipsis shows that something is left out, here or (`is_cut`) by the caller.
    """
    pieces = [piece for piece in pieces if piece.text]
    shown = _shortened(pieces, width)
    is_cut = is_cut or not all(piece.text for piece in shown)
    room = width - is_cut
    shown = _with_values_cut(_shortened(pieces, room) if is_cut else shown, room)
    if _cells(shown) > room and (rest := _without_one_piece(pieces, shown)):
        return fit_label(rest, width, paint, is_cut=True)
    if width <= 0:
        return []
    if _cells(shown) > room:
        is_cut = True
        room = width - 1
        shown = _truncated(shown, room)
    parts: list[Part] = []
    spare = room - _cells(shown)
    for before, piece, after in punctuated(shown):
        style = TONES.get(piece.tone, paint)
        around = [
            Part(before, style if after else "plain"),
            Part(piece.text, style),
            Part(after, style),
        ]
        parts += [part for part in around if part.text]
    if is_cut and not parts[-1].text.endswith("…"):
        parts.append(Part(" …" if spare else "…", "dim"))
    return parts


def _without_one_piece(pieces: Sequence[LabelPart], shown: Sequence[LabelPart]) -> list[LabelPart]:
    """Drop a whole piece, so that no reason, count or badge is cut; empty if none can go."""
    _, *later = [at for at, piece in enumerate(shown) if piece.text] or [0]
    if not later:
        return []
    last = later[-1]
    if shown[last].tone == "why":
        return list(pieces[:last])
    details = [at for at in later if shown[at].tone in ("value", "number")]
    details = [at for at in details if not ends_open(shown[at - 1].text)]
    if details and shown[last].tone in ("chosen", "count"):
        return [piece for at, piece in enumerate(pieces) if at != details[-1]]
    return []


def _with_values_cut(pieces: Sequence[LabelPart], width: int) -> list[LabelPart]:
    shown = list(pieces)
    over = _cells(pieces) - width
    for at, piece in enumerate(shown):
        if over > 0 and piece.tone == "value":
            wide = cell_len(piece.text)
            shown[at] = piece._replace(text=_cut(piece.text, max(MIN_VALUE_WIDTH, wide - over)))
            over -= wide - cell_len(shown[at].text)
    return shown


def _truncated(pieces: Sequence[LabelPart], width: int) -> list[LabelPart]:
    """Return the beginning of a label that is too long. A range gives way to further words."""
    pieces = [piece for piece in pieces if piece.text]
    terse = [
        piece._replace(text=_RANGE.sub(r"\1…", piece.text)) if piece.tone == "number" else piece
        for piece in pieces
    ]
    return max(_beginning(pieces, width), _beginning(terse, width), key=len)


def _beginning(pieces: Sequence[LabelPart], width: int) -> list[LabelPart]:
    """Return the first pieces that fit, and a part of the next if it is a value or a sentence."""
    *kept, last = pieces
    room = width - (_cells(pieces) - cell_len(last.text))
    if last.tone == "value" and room >= min(MIN_CUT_VALUE_WIDTH, cell_len(last.text)):
        return [*kept, last._replace(text=_cut(last.text, room))]
    if cell_len(last.text) <= room and not (ends_open(f" {last.text}") and last.tone != "number"):
        return list(pieces)
    if not kept:
        return [last._replace(text=cut_phrase(last.text, room) or fit(f"{last.text} ", room + 1))]
    is_sentence = last.tone != "number" and cell_len(last.text) >= MIN_SENTENCE_WIDTH
    if is_sentence and " " in (phrase := cut_phrase(last.text, room)):
        return [*kept, last._replace(text=phrase)]
    return _beginning(kept, width)


def _shortened(pieces: Sequence[LabelPart], max_width: int) -> list[LabelPart]:
    """Leave out optional pieces, then shorten others, until they fit; restore what fits again."""
    full = [piece._replace(text=visible(piece.text)) for piece in pieces]
    if _cells(full) <= max_width:
        return full
    shown = list(full)
    changed = []
    for drop in (True, False):
        for at, piece in reversed(list(enumerate(full))):
            if piece.short is not None and (not piece.short) is drop and _cells(shown) > max_width:
                shown[at] = piece._replace(text=piece.short and visible(piece.short))
                changed.append(at)
    for at in sorted(changed):
        longer = [*shown[:at], full[at], *shown[at + 1 :]]
        if _cells(longer) <= max_width:
            shown = longer
    return shown


def _cells(pieces: Iterable[LabelPart]) -> int:
    """Return the width of a label."""
    widths = (len(before + after) + cell_len(it.text) for before, it, after in punctuated(pieces))
    return sum(widths)


def _cut(text: str, width: int) -> str:
    return text if cell_len(text) <= width else fit(text, width)


def draw_time(canvas: Canvas, t: float, columns: Columns) -> None:
    """Write the time before the first column, if the layout has times."""
    if not columns.has_times:
        return
    width = columns.ends[0] - 3
    for decimals in (3, 2, 1, 0):
        text = f"{t:>{width}.{decimals}f}"
        if len(text) <= width:
            break
    canvas.write(1, text, "dim")


def draw_lifelines(canvas: Canvas, setting: FaultState, columns: Columns, glyphs: Glyphs) -> None:
    """Draw each node's line, which shows whether it is up, down or cut off."""
    for name, x in columns.positions.items():
        if name in setting.down:
            canvas.put(x, glyphs.down, "down")
        elif name in setting.unseen:
            canvas.put(x, "?", "dim")
        elif name in setting.cut_off:
            canvas.put(x, glyphs.cut_off, "dim")
        else:
            canvas.put(x, glyphs.alive, "dim")


def _drawn_fate(message: RowMessage, at: int) -> str:
    return "late" if message.arrives_later(at) else message.fate_at(at)


def _reach(message: RowMessage, columns: Columns, flights: Flights | None) -> int:
    """Return the position just ahead of a message: its receiver's, unless it is seen to travel."""
    start = columns.positions[message.sender]
    end = columns.positions[message.to]
    if flights is None or message.ident not in flights or message.fate:
        return end
    step = 1 if end > start else -1
    way = [x for x in range(start, end, step) if x not in columns.positions.values()]
    passed = int(len(way) * flights[message.ident])
    return way[passed] + step if passed < len(way) else end


def _in_slow_motion(row: Row, at: int) -> list[RowMessage]:
    """Return the messages to draw, also those on their way to a node that is down for now."""
    flying = {(it.sender, it.to): it for it in row.until(at) if not it.fate}
    ended = [it for it in shown_messages(row, at) if (it.sender, it.to) not in flying]
    # A vote gets one head, that for the proposer, or the heads would fill the row.
    proposer = row.number.leader if row.kind == "accepted" and row.number else ""
    heads = [it for it in flying.values() if flying.get((it.sender, proposer), it) is it]
    return [*ended, *heads]


def _messages(
    canvas: Canvas, row: Row, at: int, columns: Columns, glyphs: Glyphs, flights: Flights | None
) -> None:
    """Draw each link once. Only what a node sends or receives in this row touches its column."""
    positions = columns.positions
    paint = _paint(row)
    messages = shown_messages(row, at) if flights is None else _in_slow_motion(row, at)
    links = [
        (positions[message.sender], _reach(message, columns, flights), _drawn_fate(message, at))
        for message in messages
        if message.sender in positions and message.to in positions
    ]
    crossed: set[int] = set()
    for start, end, _ in links:
        crossed.update(range(min(start, end) + 1, max(start, end)))
    for x in crossed.difference(positions.values()):
        canvas.put(x, glyphs.line, paint)
    if row.what != "arrival":  # also those whose receivers are down, or have no column
        for sender in {message.sender for message in row.until(at)} & positions.keys():
            canvas.put(positions[sender], glyphs.sender, paint)
    signs = {(end, end > start, fate) for start, end, fate in links}
    for start, end, fate in reversed(links):  # the first sender keeps its dot, whatever came back
        step = 1 if end > start else -1
        if fate == "lost":
            canvas.put(end - step, glyphs.lost, "lost")
        elif fate not in ("", "late"):
            canvas.put(end, glyphs.right if step > 0 else glyphs.left, paint)
        else:
            nearer = ("lost", "") if fate else ("lost",)  # whose signs stand before this one
            x = end - step * (1 + sum((end, step > 0, sign) in signs for sign in nearer))
            if fate and x in positions.values():  # too narrow for all three
                x += step
            flying = glyphs.flying_right if step > 0 else glyphs.flying_left
            canvas.put(x, glyphs.sent_earlier if fate else flying, paint)
        if row.what == "arrival":
            canvas.put(start + step, glyphs.sent_earlier, paint)
        else:
            canvas.put(start, glyphs.sender, paint)
