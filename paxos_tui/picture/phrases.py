"""Cuts a text between its words, so that what is left is still a phrase."""

import re
from typing import Final

from rich.cells import cell_len

from paxos_tui.picture.parts import Part, clipped, text_of

_OPEN_END: Final = re.compile(
    r"(?:\s+(?:a|an|and|any|are|at|by|cannot|for|from|had|has|in|is|its|new|no|of|reach|reports"
    r"|takes|that|the|to|up|with|\w+'s|\||[+(]?[\d.,]+)|[,:])+$"
)
"""Words that need another after them. A bare number may have lost its unit."""


def ends_open(text: str) -> bool:
    """Return whether `text` needs more words, like "request for"."""
    return _OPEN_END.search(text) is not None


def cut_phrase(text: str, width: int) -> str:
    """Return the longest beginning of `text` that fits and needs no more words; perhaps ""."""
    kept = text
    while cell_len(kept) > width and kept:
        kept = kept.rpartition(" ")[0].rstrip()
    return type(text)(_OPEN_END.sub("", kept))


def clipped_phrase(parts: list[Part], width: int) -> list[Part]:
    """Return a label that is too long in at most `width` cells, as `clipped` does."""
    phrase = cut_phrase(text_of(parts), width - 1)
    return clipped(parts, cell_len(phrase) + 1 if phrase else width)
