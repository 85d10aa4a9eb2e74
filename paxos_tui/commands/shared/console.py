"""Opens the console: checks the terminal, and loads the theme and the glyphs."""

from __future__ import annotations

import locale
import os
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from paxos_tui.commands.shared.errors import fail

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp
    from paxos_tui.live_cluster import LiveCluster
    from paxos_tui.timeline.timeline import Timeline


class ConsoleSetup(NamedTuple):
    """The result of `--theme`, `--ascii` and `--no-mouse`."""

    make_app: Callable[..., PaxosApp]
    mouse: bool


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


def prepare_console(theme: str, no_mouse: bool, plain: bool) -> ConsoleSetup:
    """Import the console and load its theme and glyphs, or exit with a one-line error.

    Call it before creating a cluster, so that a bad theme leaves recordings and disks untouched.

    Args:
        theme: the name of a built-in theme, or the path of a theme file.
        no_mouse: whether to leave the mouse to the terminal.
        plain: whether to draw only ASCII glyphs.
    """
    from paxos_tui.console.app import PaxosApp
    from paxos_tui.console.terminal import draws_wide
    from paxos_tui.picture.parts import GLYPHS, glyphs_for

    # Only in CJK locales do some terminals draw these glyphs two cells wide.
    is_eastern = str(locale.getlocale(locale.LC_CTYPE)[0])[:2] in ("ja", "ko", "zh")
    wide = is_eastern and not plain and draws_wide("".join(GLYPHS))
    make_app = partial(PaxosApp, glyphs=glyphs_for(plain=plain or wide), **_theme_options(theme))
    return ConsoleSetup(make_app, mouse=not no_mouse)


def open_console(
    setup: ConsoleSetup,
    cluster: LiveCluster | None = None,
    *,
    timeline: Timeline | None = None,
    notice: str = "",
) -> int:
    """Show a cluster or a timeline until the user quits, and return the exit code."""
    app = setup.make_app(cluster, timeline=timeline, notice=notice)
    return app.run_on_terminal(mouse=setup.mouse)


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
