"""Random texts, made of what a parser of commands is likely to get wrong."""

import random

_PIECES = [
    *" \t\n\r\x1c\u00a0\u2028\ufeff\u200b\0\"'`\u201c\\=;#,():-1aé\U0001f600",
    *("(none)", "error: ", "ok", "ordered", "set ", "; get k", '" "', " (1)", 'get: "a" (1)'),
]


def any_text(rng: random.Random) -> str:
    """Return a short text, which may be empty."""
    return "".join(rng.choices(_PIECES, k=rng.choice([0, 1, 1, 2, 3, 6])))
