"""Converts the console's glyphs to ASCII, preserving their widths."""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator
from typing import Final

from paxos_tui.picture.parts import ASCII, SIGNS
from paxos_tui.telling.text import Quoted

PLAIN: Final = {
    **dict(zip(SIGNS, ASCII, strict=True)),
    "→": ">",
    "»": "+",
    "✓": "+",
    "‖": "=",
    "↑": "^",
    "↓": "v",
    "🔎": "/ ",
    **dict(zip("▁▂▃▄▅▆▇█", "_.:-=+*#", strict=True)),
}
"""The ASCII replacement for each glyph."""


_IN_QUOTED: Final = {
    **dict.fromkeys(range(0x2400, 0x2422), "^"),  # Unicode control pictures
    ord("␣"): "_",
    ord("…"): "~",
}
"""Replacements within user-supplied text: only the placeholders that the console inserts."""


def _table() -> Iterator[tuple[int, str]]:
    for code in range(0x2500, 0x25A0):  # box drawing and block elements
        name = unicodedata.name(chr(code))
        across = any(word in name for word in ("HORIZONTAL", "LEFT", "RIGHT"))
        along = any(word in name for word in ("VERTICAL", "UP", "DOWN"))
        if "BLOCK" in name:
            across, along = "LOWER" in name or "UPPER" in name, "LEFT" in name or "RIGHT" in name
        yield code, "+" if across and along else "-" if across else "|" if along else "#"
    for sign, plain in PLAIN.items():
        yield ord(sign), plain


_TABLE: Final = _IN_QUOTED | dict(_table())


def in_ascii(text: str) -> str:
    """Return `text` with the console's glyphs replaced by ASCII of the same width.

    In `Quoted` text, the user's own characters are preserved.
    """
    if text.isascii():
        return text
    return text.translate(_IN_QUOTED if isinstance(text, Quoted) else _TABLE)
