"""Converts the console's glyphs to ASCII, preserving their widths."""

import unicodedata
from collections.abc import Iterator
from typing import Final

from paxos_tui.picture.parts import ASCII, GLYPHS
from paxos_tui.text import Quoted

ASCII_REPLACEMENTS: Final = {
    **dict(zip(GLYPHS, ASCII, strict=True)),
    "→": ">",
    "←": "<",
    "»": "+",
    "✓": "+",
    "‖": "=",
    "↑": "^",
    "↓": "v",
    "🔎": "/ ",
    **dict(zip("▁▂▃▄▅▆▇█", "_.:-=+*#", strict=True)),
}
"""The ASCII replacement for each glyph."""


_QUOTED_TABLE: Final = {
    **dict.fromkeys(range(0x2400, 0x2422), "^"),  # Unicode control pictures
    ord("␣"): "_",
    ord("…"): "~",
}
"""Replacements within user-supplied text: only the placeholders that the console inserts."""


def _table() -> Iterator[tuple[int, str]]:
    for code in range(0x2500, 0x25A0):  # box drawing and block elements
        name = unicodedata.name(chr(code))
        horizontal = any(word in name for word in ("HORIZONTAL", "LEFT", "RIGHT"))
        vertical = any(word in name for word in ("VERTICAL", "UP", "DOWN"))
        if "BLOCK" in name:
            horizontal = "LOWER" in name or "UPPER" in name
            vertical = "LEFT" in name or "RIGHT" in name
        yield (
            code,
            "+" if horizontal and vertical else "-" if horizontal else "|" if vertical else "#",
        )
    for glyph, plain in ASCII_REPLACEMENTS.items():
        yield ord(glyph), plain


_TABLE: Final = _QUOTED_TABLE | dict(_table())


def to_ascii(text: str) -> str:
    """Return `text` with the console's glyphs replaced by ASCII of the same width.

    In `Quoted` text, the user's own characters are preserved.
    """
    if text.isascii():
        return text
    return text.translate(_QUOTED_TABLE if isinstance(text, Quoted) else _TABLE)
