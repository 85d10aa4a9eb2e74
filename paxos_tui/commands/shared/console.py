"""Opens the console: checks the terminal, and loads the theme and the glyphs."""

from __future__ import annotations

import locale
import os
import sys
from pathlib import Path
from typing import Any

from paxos_tui.commands.shared.errors import fail


def require_terminal(instead: str) -> None:
    """Exit with an error unless on a terminal; `instead` is the headless command to suggest."""
    if not (sys.stdin.isatty() and sys.stderr.isatty()):
        fail(f"the console needs a terminal; without one, use: {instead}")
    if (term := os.environ.get("TERM", "")).lower() in ("dumb", "unknown"):
        fail(f"the console cannot draw with TERM={term}: set TERM=xterm, or use: {instead}")


def refuse_recording_to_screen(record: Path | None) -> None:
    """Exit with an error if the recording would go to the terminal that the console draws on."""
    if record == Path("/dev/stdout") and os.isatty(1):
        fail("--record - would write over the console: redirect standard output, or name a file")


def appearance_options(theme: str, plain: bool) -> dict[str, Any]:
    """Return the `PaxosApp` keyword arguments for the theme and the glyph set.

    Args:
        theme: the name of a built-in theme, or the path of a theme file.
        plain: whether to draw only ASCII glyphs.
    """
    from paxos_tui.console.terminal import draws_wide
    from paxos_tui.picture.parts import GLYPHS, glyphs_for

    # Only in CJK locales do some terminals draw these glyphs two cells wide.
    is_eastern = str(locale.getlocale(locale.LC_CTYPE)[0])[:2] in ("ja", "ko", "zh")
    wide = is_eastern and not plain and draws_wide("".join(GLYPHS))
    return {**_theme_options(theme), "glyphs": glyphs_for(plain=plain or wide)}


def _theme_options(theme: str) -> dict[str, Any]:
    from paxos_tui.console.themes import ThemeError, load_shipped, load_theme

    shipped = [each.name for each in load_shipped()]
    if theme in shipped:
        return {"theme": theme}
    try:
        own = load_theme(Path(theme))
    except ThemeError as error:
        fail(f"{error}; themes that ship: {', '.join(shipped)}")
    return {"theme": own.name, "extra_themes": [own]}
