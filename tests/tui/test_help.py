"""Help explains every key, glyph and colour, using glyphs that the terminal can draw."""

from __future__ import annotations

from io import StringIO

import pytest
from rich.console import Console as Terminal

from paxos_tui.console.actions import ACTIONS, NAVIGATION_KEYS
from paxos_tui.console.screens.help import SIDE_BY_SIDE, HelpText
from paxos_tui.console.widgets.paint import COLOURS, PAINTS
from paxos_tui.picture.legend import HEADINGS, LEGEND, NOTATION, STATUS, status
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs
from tests.tui.driving import open_run


def words(text: HelpText) -> str:
    """Return the help text with whitespace collapsed."""
    terminal = Terminal(width=300, record=True, file=StringIO())
    terminal.print(text.text(SIDE_BY_SIDE - 1))
    return " ".join(terminal.export_text().split())


@pytest.mark.parametrize("signs", [GLYPHS, ASCII], ids=["drawn", "plain"])
async def test_every_key_every_sign_and_every_colour_is_explained(signs: Glyphs) -> None:
    async with open_run("fresh", glyphs=signs) as console:
        await console.press("question_mark")
        await console.until(lambda: console.app.screen.query(HelpText))
        help_text = words(console.app.screen.query_one(HelpText))
    for action in ACTIONS:
        if not action.key_label.isdecimal():
            assert f"{action.key_label} {action.help}" in help_text
    assert "1 to 9 Fail or recover acceptor" in help_text
    explained = [(getattr(signs, name), meaning) for name, (_, meaning) in LEGEND.items()]
    headings = HEADINGS["heads"].items()
    states = [(word, status(word)) for word in STATUS]
    for sign, meaning in (*explained, *NOTATION.items(), *headings, *states, *NAVIGATION_KEYS):
        assert f"{sign} {meaning}" in help_text
    for meaning in COLOURS.values():
        assert meaning in help_text
    assert help_text.index(LEGEND["sender"][1]) < help_text.index(ACTIONS[0].help), (
        "signs come first"
    )


def test_no_sign_and_no_colour_is_left_out() -> None:
    assert {*Glyphs._fields} - {*LEGEND} == {"flying_left", "line", "left"}, (
        "they are parts of an arrow"
    )
    backgrounds = {"on", "cursor", "title", "badge", "doubt", "alarm"}
    assert {*PAINTS} - {*COLOURS} == {"strong", "head", "key", *backgrounds}
