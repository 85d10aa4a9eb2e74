"""Colour is never the only carrier of a meaning: every difference can be read as text."""

import re
from collections.abc import Iterable, Iterator
from itertools import combinations

import pytest
from rich.cells import cell_len

from paxos_tui.console.widgets.single_messages import DELAYED, DELIVERED, IN_FLIGHT, LOST
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs, Part, text_of
from tests.tui.command import PROGRAM
from tests.tui.driving import ConsoleDriver, open_trace
from tests.tui.terminals import Terminal

COLOUR = re.compile(rb"[34]8;2;(\d+);(\d+);(\d+)")

GLYPHS_BY_AREA = {
    "a row of the ladder": (
        *("alive", "down", "cut_off", "line", "sender", "right", "left", "lost"),
        *("fails", "leads", "other", "across", "flying_right", "flying_left", "sent_earlier"),
        "folded",
    ),
    "an instance": (
        "knows",
        "accepted",
        "differs",
        "unsynced",
        "compacted",
        "proposed",
        "gap",
        "nothing",
    ),
    "the name of a node": ("leads", "focus"),
    "how a node hears": ("beat", "tall_beat", "nothing"),
}
"""The glyphs that can appear in each area of the screen."""


@pytest.mark.parametrize("signs", [GLYPHS, ASCII], ids=["drawn", "plain"])
def test_in_one_place_each_meaning_has_a_sign_of_its_own(signs: Glyphs) -> None:
    assert {name for place in GLYPHS_BY_AREA.values() for name in place} == {*Glyphs._fields}
    for place in GLYPHS_BY_AREA.values():
        for one, other in combinations(place, 2):
            assert getattr(signs, one) != getattr(signs, other), f"{one} / {other}"
    assert len({LOST, DELAYED, DELIVERED, IN_FLIGHT}) == 4
    assert signs.fails.upper() not in ("X", "Y"), "the usual values"


LABELLED = {"clients", "hearts"}
"""Lists whose rows are read as a whole: the first column says what the others mean."""


def in_columns(name: str, parts: Iterable[Part], columns: Columns) -> Iterator[tuple[object, str]]:
    """Yield a row's glyphs, each with the row's subject, and then its words."""
    signs = []
    words = []
    x = 0
    for text, paint in parts:
        if x < columns.label_x and ".L" in text:  # a proposal number beside a cell
            yield (name, "number", text), paint
        elif x < columns.label_x and "%" in text:
            yield (name, "share", text), paint
        elif x < columns.label_x:
            signs += [(sign, paint) for sign in text if not sign.isspace()]
        elif text.strip():
            words.append((text.strip(), paint))
        x += cell_len(text)
    about = words[0][0].partition("#")[0] if words else ""
    is_open = any(text == "open" for text, _ in words)
    for text, paint in signs:
        yield (name, "sign", text, about if text in "●▶◀─▷◁○" else is_open), paint
    for text, paint in words:
        yield (name, "word", text, about), paint


def reads_as_over(lines: list[str]) -> bool:
    """Return whether the first line is a repair, or a fault whose repair is among the others."""
    if failure := re.search(r"(\w+) (fails|crashes|is paused)", lines[0]):
        repair = f"{failure[1]} is back"
    elif GLYPHS.across in lines[0]:
        repair = "whole again|repaired|reaches .* again|is calm"
    else:
        return False
    return any(re.search(repair, line) for line in lines)


def painted(console: ConsoleDriver) -> Iterator[tuple[object, str]]:
    """Yield every visible piece of text with its context and its style."""
    main = console.app.main
    for name, table in main._lists.items():
        for number in range(min(len(console.rows(name)), 100)):
            row = table.row(number, 100)
            if name == "instances":
                yield from in_columns(name, row, main.picture.columns)
                continue
            row_text = "".join(part.text for part in row) if name in LABELLED else ""
            for at, (text, paint) in enumerate(row):
                if text.strip():
                    yield (name, at, text.strip(), row_text), paint
    log = console.app.timeline.log
    load = {row.seq for row in console.app.timeline.cursor.rows().rows if log.is_load(row)}
    lines = main.ladder._shown[1:]
    for at, shown in enumerate(lines):
        # A load's moving rows are a place of their own, below its fold, where all is quieter.
        place = "load" if shown.row in load and not shown.under_cursor else "ladder"
        if reads_as_over([text_of(line.parts) for line in lines[at:]]):
            place = "a fault that is over"
        yield from in_columns(place, shown.parts, main.picture.columns)
    for line in (main._top, main._status):
        yield from ((part.text, part.paint) for part in line.parts)
    yield from heads(console)


def heads(console: ConsoleDriver) -> Iterator[tuple[object, str]]:
    """Yield each column head, read as one text, with its styles."""
    lines = [
        [(sign, part.paint) for part in line for sign in part.text]
        for line in console.app.main.picture.heads._lines
    ]
    columns = console.app.main.picture.columns
    for x in columns.positions.values():
        around = slice(x - columns.step // 2, x + columns.step // 2 + 1)
        cells = [cell for line in lines for cell in line[around] if not cell[0].isspace()]
        yield "".join(sign for sign, _ in cells), " ".join(paint for _, paint in cells)


RICH = ("gap", "adversarial", "two_primaries")
"""Traces that show every meaning of a colour."""


@pytest.mark.slow
async def test_the_same_words_in_the_same_place_never_differ_in_colour_only() -> None:
    seen: dict[object, str] = {}
    for trace in RICH:
        async with open_trace(trace, size=(160, 48)) as console:
            for place, paint in painted(console):
                assert seen.setdefault(place, paint) == paint, place
    assert {"chosen", "accepted", "fault", "down", "lost", "primary"} <= {*seen.values()}


@pytest.mark.slow
@pytest.mark.real_time
def test_with_no_color_nothing_is_coloured_and_everything_is_said() -> None:
    with Terminal(PROGRAM, size=(120, 36), environment={"NO_COLOR": "1"}) as terminal:
        terminal.expect("is primary.", "SAFE")
        terminal.type("1")
        terminal.expect("DOWN", "A1 failed. 4 of 5 acceptors are up, 3 needed.")
        terminal.type("swithout colour\r")
        terminal.expect("without colour -> chosen, in #2.", "[CHOSEN]")
        terminal.type("q")
        assert terminal.read_until_exit() == 0
    assert "★" in terminal.text
    colours = {tuple(map(int, found)) for found in COLOUR.findall(terminal.raw)}
    assert colours, "shades of grey tell background from text"
    assert all(max(colour) - min(colour) <= 1 for colour in colours)
