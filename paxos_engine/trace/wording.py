"""English plurals, lists and abbreviations."""

from __future__ import annotations

from collections.abc import Iterable


def counted(count: int, noun: str, verb: str = "", *, plural: str = "") -> str:
    """Format a count with a noun and optional verb: "1 instance agrees", "2 instances agree".

    `plural` replaces the noun where adding an "s" would be wrong.
    """
    if count == 1:
        return f"1 {noun} {verb}s" if verb else f"1 {noun}"
    return f"{count:,} {plural or noun + 's'} {verb}".rstrip()


def listed(names: Iterable[str]) -> str:
    """Join names as in "A1, A2 and A4"."""
    *others, last = list(names) or ["nobody"]
    return f"{', '.join(others)} and {last}" if others else last


def first_clause(text: str) -> str:
    """Abbreviate any sentence to what precedes its first comma."""
    return text.partition(", ")[0]
