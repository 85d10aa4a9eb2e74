"""The legend in the heading of the message log."""

from collections.abc import Iterable, Iterator, Sequence, Set
from typing import Final

from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import Glyphs, Part, text_of

MEANINGS: Final = {
    "sender": "sends",
    "right": "receives",
    "flying_right": "in flight",
    "sent_earlier": "late",
    "lost": "lost",
    "down": "down",
    "cut_off": "cut off",
    "folded": "folded",
}
"""By the name of a glyph. The label of its own row explains any other sign."""

ARROW_ENDS: Final = frozenset({"sender", "right"})
"""The signs that need a legend least."""

USUAL_SIGNS: Final = ARROW_ENDS | {"flying_right", "lost", "down"}
"""A wide heading always names these, so that it seldom changes."""


def signs_in(lines: Iterable[Sequence[Part]], columns: Columns, glyphs: Glyphs) -> set[str]:
    """Return the keys of `MEANINGS` whose glyphs these lines draw between the nodes' columns."""
    first, last = columns.ends
    alphabet = {" ", *glyphs}
    drawn: set[str] = set()
    for parts in lines:
        cells = set(text_of(list(parts))[first : last + 1])
        if cells <= alphabet:  # otherwise it is a sentence, whose letters may be ASCII glyphs
            drawn |= cells
    names = (*MEANINGS, "left", "flying_left")
    return {name.replace("left", "right") for name in names if getattr(glyphs, name) in drawn}


def legend_text(signs: Set[str], glyphs: Glyphs) -> str:
    """Return a legend such as "○ late  ✗ lost"."""
    named = (name for name in MEANINGS if name in signs)
    return "  ".join(f"{getattr(glyphs, name)} {MEANINGS[name]}" for name in named)


def heading_texts(
    signs: Set[str], glyphs: Glyphs, hints: Sequence[str], panes: Sequence[str]
) -> Iterator[str]:
    """Yield ever shorter texts for the heading. Keys give way before the signs on the screen do.

    Args:
        signs: the names of the glyphs that are on the screen.
        glyphs: the terminal's glyphs.
        hints: the keys of the log, in ever shorter words.
        panes: the keys that show other panes, in ever shorter words. The last is always kept.
    """
    usual = legend_text(signs | USUAL_SIGNS, glyphs)
    shown = legend_text(signs, glyphs)
    faults = legend_text(signs - ARROW_ENDS, glyphs)
    ways = [(legend, hint, panes[0]) for legend in (usual, shown) for hint in hints]
    for legend in (shown, faults, ""):
        ways += [(legend, hint, keys) for hint in (hints[-1], "") for keys in panes]
    for way in ways:
        yield "  ".join(filter(None, way))
