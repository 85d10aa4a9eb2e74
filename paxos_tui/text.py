"""Text for the terminal: escaping of untrusted values, truncation and small formatters."""

import unicodedata
from functools import lru_cache
from typing import Final

from rich.cells import cell_len, get_character_cell_size, set_cell_size

from paxos_engine import SafetyChecker
from paxos_engine.trace.wording import counted as counted  # noqa: PLC0414 - re-exported

MAX_VALUE_LENGTH: Final = 300
"""Characters or bytes of a value that are processed by default; the rest is cut off."""

BLANK: Final = "\u2423"
"""The glyph for a space in a value that consists only of spaces."""

# Unicode categories shown as code points. Cc: controls; Cf: bidi and invisible format characters;
# Cs: surrogates; Co, Cn: no glyph; Zl, Zp, Zs: separators other than the space; Mn, Me: combining
# marks.
_HIDDEN: Final = frozenset(("Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp", "Zs", "Mn", "Me"))

_UNICODE_VERSIONS: Final = ("14.0.0", "latest")
"""Unicode versions whose width tables terminals use; some characters have become wider."""

VALUE_WIDTH = 30
"""Cells of the command that are shown before its result."""


class Quoted(str):
    """Marks text that contains user-supplied characters, which ASCII mode must preserve."""

    __slots__ = ()


def visible(value: str | bytes, width: int | None = None, *, full: bool = False) -> Quoted:
    """Escape `value` so that every character is visible and none controls the terminal.

    Control characters become Unicode control pictures, as do spaces if there is nothing else. Bidi
    and invisible characters become code points, and invalid UTF-8 becomes backslash escapes.
    Characters whose width differs between terminals, such as skin tone modifiers and many vowel
    signs, also become code points.

    Args:
        value: untrusted text or bytes.
        width: the maximum width in cells; longer text ends in an ellipsis.
        full: process the entire value, not only the first `MAX_VALUE_LENGTH` characters.
    """
    cut = len(value) > MAX_VALUE_LENGTH and not full
    head = value[:MAX_VALUE_LENGTH] if cut else value
    text = head.decode("utf-8", "backslashreplace") if isinstance(head, bytes) else head
    if not text.strip(" "):
        text = BLANK * len(text)
    if not (text.isascii() and text.isprintable()):
        text = "".join(map(_visible, text))
    shown = text + ("…" if cut else "")
    if width is not None and cell_len(shown) > width:
        shown = set_cell_size(shown, max(0, width - 1)).rstrip() + "…" if width > 0 else ""
    return Quoted(shown)


def invariant_count_text(rules: int) -> str:
    """Format the number of invariants checked, as "N of M" if not all were."""
    every = len(SafetyChecker.INVARIANTS)
    return counted(every, "invariant") if rules == every else f"{rules} of {every} invariants"


def sentence(reason: object) -> str:
    """Return `reason` capitalised and with a full stop."""
    text = with_full_stop(str(reason))
    return f"{text[:1].upper()}{text[1:]}"


def with_full_stop(text: str) -> str:
    """Return `text` with a full stop, unless it is a question."""
    return text if text.endswith("?") else f"{text}."


def chosen_count_text(instances: int) -> str:
    """Format the number of instances that have exactly one chosen value."""
    if not instances:
        return "none with a chosen value"
    return f"{instances:,}{', each' if instances > 1 else ''} with one chosen value"


def fit(text: str, width: int) -> str:
    """Pad or truncate escaped `text` to exactly `width` cells, preserving `Quoted`."""
    if cell_len(text) > width > 0:
        return type(text)(set_cell_size(text, width - 1) + "…")
    return type(text)(set_cell_size(text, max(0, width)))


def fit_middle(text: Quoted, width: int) -> Quoted:
    """Cut the middle out of escaped `text`, if it is wider than `width` cells."""
    if cell_len(text) <= width:
        return text
    end = set_cell_size(text[::-1], (width - 1) // 2)[::-1]
    return Quoted(fit(text, width - cell_len(end)) + end)


def displayed(text: str) -> str:
    """Return `text` with a single, safely printable character for each of its own."""
    return "".join(map(_display_character, text))


def _display_character(character: str) -> str:
    shown = _visible(character)
    return shown if len(shown) == 1 else "·"


@lru_cache(4096)  # called for every character in every frame
def _visible(character: str) -> str:
    code = ord(character)
    if character == "\x7f":
        return "\u2421"
    if code < 0x20:
        return chr(0x2400 + code)
    if character == " ":
        return character
    if unicodedata.category(character) in _HIDDEN or not _has_stable_width(character):
        return f"<{code:04X}>"
    return character


def _has_stable_width(character: str) -> bool:
    """Return whether `character` has the same nonzero width in all `_UNICODE_VERSIONS`."""
    widths = {get_character_cell_size(character, version) for version in _UNICODE_VERSIONS}
    return len(widths) == 1 and widths != {0}


def answer_text(value: str | bytes, outcome: str, result: str) -> str:
    """Format a reply as "get a -> 3", or state that the outcome is unknown."""
    command = visible(value, VALUE_WIDTH)
    if outcome != "chosen":
        return f"{command}: outcome unknown ({visible(result, 60)})"
    return f"{command} -> {visible(result, 60)}"
