"""What pictures are made of: pieces of text with a paint, and the signs that stand for things."""

from __future__ import annotations

import locale
from itertools import groupby
from typing import Final, NamedTuple

from rich.cells import cell_len


class Part(NamedTuple):
    """A piece of a line: text that is safe to paint, and the name of its paint."""

    text: str
    paint: str = "plain"


class Signs(NamedTuple):
    """The signs of the picture; some terminals can only draw the second set."""

    alive: str = "│"
    down: str = "╎"
    cut_off: str = "┊"
    line: str = "─"
    says: str = "●"
    right: str = "▶"
    left: str = "◀"
    lost: str = "✗"
    fails: str = "X"
    leads: str = "★"
    other: str = "!"
    across: str = "═"
    knows: str = "■"
    accepted: str = "□"
    differs: str = "△"
    proposed: str = "◌"
    nothing: str = "·"
    gap: str = "◇"
    unsynced: str = "▫"
    beat: str = "♥"
    focus: str = "▸"
    flying_right: str = "▷"
    flying_left: str = "◁"
    sent_earlier: str = "○"


SIGNS: Final = Signs()

ASCII: Final = Signs(
    *("|", ":", ".", "-", "o", ">", "<", "x", "X", "*", "!", "="),
    *("#", "+", "%", "o", ".", "_", "~", "*", ">"),
    *("}", "{", "^"),
)
"""For terminals that cannot draw the others, or draw them two cells wide."""


def signs_for(*, plain: bool) -> Signs:
    """Return the signs to draw with: the plain ones also where the locale has no others."""
    can_draw = locale.getpreferredencoding().lower().replace("-", "") == "utf8"
    return SIGNS if can_draw and not plain else ASCII


class Canvas:
    """Cells of one line, each with a paint."""

    def __init__(self, width: int) -> None:
        self._signs = [" "] * width
        self._paints = ["plain"] * width

    def put(self, x: int, sign: str, paint: str) -> None:
        """Draw a sign, if it lies within the line."""
        if 0 <= x < len(self._signs):
            self._signs[x], self._paints[x] = sign, paint

    def write(self, x: int, text: str, paint: str) -> None:
        """Write text that has one cell for each letter."""
        for at, sign in enumerate(text, x):
            self.put(at, sign, paint)

    def centre(self, x: int, text: str, paint: str) -> None:
        """Write text around a column."""
        self.write(x - (len(text) - 1) // 2, text, paint)

    def parts(self) -> list[Part]:
        """Return the line in as few parts as there are changes of paint."""
        parts, end = [], 0
        for paint, run in groupby(self._paints):
            start, end = end, end + len([*run])
            parts.append(Part("".join(self._signs[start:end]), paint))
        return parts


def text_of(parts: list[Part]) -> str:
    """Return a line as plain text."""
    return "".join(part.text for part in parts).rstrip()


def width_of(parts: list[Part]) -> int:
    """Return the cells that parts take."""
    return sum(cell_len(part.text) for part in parts)
