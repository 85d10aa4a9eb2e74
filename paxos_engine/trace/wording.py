"""English plurals and lists, and advice that only a terminal can follow."""

import sys
from collections.abc import Iterable


def in_terminal(text: str, on_site: str = "") -> str:
    """Return `text`, which names a command or an option, or else `on_site`: the site has none."""
    return on_site if sys.platform == "emscripten" else text


def counted(count: int, noun: str, verb: str = "", *, plural: str = "") -> str:
    """Format a count with a noun and optional verb: "1 instance agrees", "2 instances agree".

    `plural` replaces the noun where adding an "s" would be wrong.
    """
    if count == 1:
        return f"1 {noun} {verb}s" if verb else f"1 {noun}"
    return f"{count:,} {plural or noun + 's'} {verb}".rstrip()


def listed(names: Iterable[str]) -> str:
    """Join names as in "A1, A2 and A4"."""
    return "".join(list_clauses(names))


def list_clauses(names: Iterable[str]) -> list[str]:
    """Return what `listed` joins, as in "A1" and ", A2 and A4"."""
    first, *others = list(names) or ["nobody"]
    clauses = [first, *(f", {name}" for name in others[:-1])]
    if others:
        clauses[-1] += f" and {others[-1]}"
    return clauses


def cut_clauses(clauses: Iterable[str], length: int) -> list[str]:
    """Return the clauses in the first `length` characters; the last may be incomplete."""
    kept = []
    for clause in clauses:
        if length <= 0:
            break
        kept.append(clause[:length])
        length -= len(clause)
    return kept
