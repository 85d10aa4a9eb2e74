"""Shows the text of lessons and narration, in any script.

Values go through `text.visible`, which shows every doubtful character as a code point. Prose needs
its combining marks and joiners, so only control characters are escaped here.
"""

import re
import unicodedata
from typing import Final

from rich.cells import cell_len

from paxos_tui.text import Quoted, visible

_CONTROL: Final = re.compile("[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
"""Controls, line separators, bidi overrides and lone surrogates."""

_LEADING_VOWELS: Final = frozenset("เแโใไເແໂໃໄ")
"""Thai and Lao vowels that are written before their consonant."""

_CUT_MARK: Final = " …"


def readable(text: str, width: int | None = None) -> Quoted:
    """Escape the control characters in `text`; beyond `width` cells, end it in an ellipsis."""
    shown = _CONTROL.sub(lambda found: visible(found[0]), unicodedata.normalize("NFC", text))
    if width is not None and prose_width(shown) > width:
        shown = f"{_fold(shown, width - 1)[0].rstrip()}…" if width > 1 else "…"[: max(0, width)]
    return Quoted(shown)


def prose_width(text: str) -> int:
    """Return the most cells that a terminal may need for `text`.

    Most terminals give a spacing mark, such as a Devanagari vowel sign, a cell. Rich gives it none.
    """
    if text.isascii():
        return len(text)
    marks = (character for character in text if unicodedata.category(character) == "Mc")
    return cell_len(text) + sum(not cell_len(mark) for mark in marks)


def wrap_prose(text: str, width: int, max_lines: int | None = None) -> list[str]:
    """Escape `text` and break it into lines of `width` cells, at spaces where there are any."""
    lines: list[str] = []
    for word in re.findall(" *[^ ]+", readable(text).rstrip(" ")):
        if lines and prose_width(lines[-1] + word) <= width:
            lines[-1] += word
        else:
            lines += _fold(word.lstrip(" ") if lines else word, width)
    if max_lines is not None and len(lines) > max_lines:
        last = lines[max_lines - 1]
        if prose_width(last + _CUT_MARK) > width:
            last = wrap_prose(last, width - len(_CUT_MARK))[0]
        lines[max_lines - 1 :] = [last + _CUT_MARK]
    return lines


def _fold(text: str, width: int) -> list[str]:
    """Cut `text` into pieces of `width` cells, never between a letter and its marks."""
    if prose_width(text) <= width:
        return [text]
    starts = [at for at in range(len(text)) if not at or not _continues(text[at - 1], text[at])]
    pieces = []
    first = 0
    used = 0
    for start, end in zip(starts, [*starts[1:], len(text)], strict=True):
        cells = prose_width(text[start:end])
        if used and used + cells > width:
            pieces.append(text[first:start])
            first = start
            used = 0
        used += cells
    return [*pieces, text[first:]]


def _continues(previous: str, character: str) -> bool:
    """Return whether `character` belongs to the one before it."""
    is_joined = "\N{ZERO WIDTH JOINER}" in (previous, character)
    return (
        is_joined or previous in _LEADING_VOWELS or unicodedata.category(character).startswith("M")
    )
