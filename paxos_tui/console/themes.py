"""Loads and validates TOML theme files, built-in or supplied by the user.

A theme is checked completely before Textual sees it, since one bad colour would end the running
program.
"""

from collections.abc import Sequence
from functools import cache
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path
from typing import Any, Final

from textual.color import Color, ColorParseError
from textual.theme import Theme

from paxos_engine.system.system_files import is_system_file
from paxos_engine.system.tomlfile import TomlError, parse_toml, read_text_file, suggestion

DEFAULT_VARIABLES: Final = {
    "state-chosen": "#5fd787",
    "state-accepted": "#ffd75f",
    "state-promised": "#5fafff",
    "state-proposed": "#af87ff",
    "state-noop": "#87afaf",
    "state-gap": "#ff8700",
    "node-up": "#5fd787",
    "node-down": "#ff5f5f",
    "node-primary": "#5fd7ff",
    "fate-delivered": "#87af87",
    "fate-lost": "#ff5f5f",
    "fate-delayed": "#ffd75f",
    "fault": "#ff8700",
    "dim": "#808890",
}
"""Our own colours, for a dark theme that leaves some of them out."""

_KEYS: Final = ("name", "dark", "colors", "variables")

_COLOURS: Final = (
    "primary", "secondary", "warning", "error", "success", "accent",
    "foreground", "background", "surface", "panel",
)  # fmt: skip


class ThemeError(ValueError):
    """An invalid theme file. The one-line message names file, key, problem and fix."""


@cache
def load_shipped() -> Sequence[Theme]:
    """Return the built-in themes, sorted by file name."""
    files = [file for file in _data().iterdir() if file.name.endswith(".toml")]
    return [
        parse_theme(file.read_text(encoding="utf-8"), file.name)
        for file in sorted(files, key=lambda file: file.name)
        if not is_system_file(file.name)
    ]


def load_theme(path: Path) -> Theme:
    """Load the user's theme from `path`.

    Raises:
        ThemeError: it cannot be read, or something in it is wrong.
    """
    try:
        text = read_text_file(path)
    except OSError as error:
        raise ThemeError(f"theme {path}: cannot be read ({error.strerror})") from error
    return parse_theme(text, str(path))


def parse_theme(text: str, source: str) -> Theme:
    """Parse a theme from TOML text; raise ThemeError if it is invalid."""
    try:
        raw = parse_toml(text, source)
    except TomlError as error:
        raise ThemeError(f"theme {error}") from error
    for key in raw:
        if key not in _KEYS:
            raise ThemeError(f"theme {source}: unknown key {key!r:.40}{suggestion(key, _KEYS)}")
    name = raw.get("name")
    dark = raw.get("dark", True)
    if not isinstance(name, str) or not name:
        raise ThemeError(f"theme {source}: name: give the theme a name in quotes")
    if not isinstance(dark, bool):
        raise ThemeError(f"theme {source}: dark: write true or false")
    colours = _colours(raw.get("colors", {}), _COLOURS, f"{source}: colors")
    variables = _colours(raw.get("variables", {}), tuple(DEFAULT_VARIABLES), f"{source}: variables")
    if "primary" not in colours:
        raise ThemeError(f"theme {source}: colors.primary is missing: give it a colour")
    on_dark = (
        Color.parse(colours["background"]).brightness < 0.5 if "background" in colours else dark
    )
    defaults = DEFAULT_VARIABLES if on_dark else _light_variables()
    return Theme(
        name=name, dark=raw.get("dark", on_dark), variables=defaults | variables, **colours
    )


def _light_variables() -> dict[str, str]:
    """Return the default colours for a light background: those of the shipped light theme."""
    text = (_data() / "paxos-light.toml").read_text(encoding="utf-8")
    return dict(parse_toml(text, "paxos-light.toml")["variables"])


def stylesheet() -> str:
    """Return the console's stylesheet."""
    return (_data() / "paxos.tcss").read_text(encoding="utf-8")


def _colours(raw: Any, known: tuple[str, ...], where: str) -> dict[str, Any]:
    if not isinstance(raw, dict):
        raise ThemeError(f"theme {where}: must be a table of colours")
    for key, value in raw.items():
        if key not in known:
            raise ThemeError(f"theme {where}.{key:.40}: unknown{suggestion(key, known)}")
        try:
            if not isinstance(value, str):
                raise ThemeError(f"theme {where}.{key}: write a colour in quotes, like '#5fd787'")
            Color.parse(value)
        except ColorParseError as error:
            raise ThemeError(
                f"theme {where}.{key}: {value!r:.40} is not a colour: write one like '#5fd787'"
            ) from error
    return raw


def _data() -> Traversable:
    """Return the folder of themes: in the package when installed, else in the checkout."""
    packaged = resources.files("paxos_tui") / "themes"
    return packaged if packaged.is_dir() else Path(__file__).parents[2] / "themes"
