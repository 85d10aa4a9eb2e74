"""Reads the user's `settings.toml`, and keeps a chosen theme in it.

A mistake never keeps the console from opening: it is listed, and the other settings still apply.
"""

import errno
import json
import os
import shutil
import tempfile
from pathlib import Path
from typing import Final

from platformdirs import user_config_path

from paxos_engine.system.file_sync import sync_if_supported
from paxos_engine.system.tomlfile import TomlError, parse_toml, read_text_file, suggestion
from paxos_tui.console.keymap import Keymap

FILE_NAME: Final = "settings.toml"
MAX_BYTES: Final = 64 << 10

_OPTIONS: Final = ("theme", "ascii", "mouse")


def settings_path() -> Path:
    """Return the file's place. `XDG_CONFIG_HOME` counts on macOS too, with any `platformdirs`."""
    home = Path(os.environ.get("XDG_CONFIG_HOME", ""))
    folder = home / "paxos-tui" if home.is_absolute() else user_config_path("paxos-tui")
    return folder / FILE_NAME


class Settings:
    """The settings in the file at `path`, which need not exist.

    Attributes:
        theme: the name of a built-in theme or the path of a theme file, or "".
        theme_files: by a theme's name, the path to write when that theme is chosen.
        problems: a line for each mistake, which begins with the file's name.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.theme = ""
        self.ascii = False
        self.mouse = True
        self.keymap = Keymap()
        self.theme_files: dict[str, str] = {}
        self.problems: list[str] = []
        try:
            table = parse_toml(self._read(), FILE_NAME)
        except OSError as error:
            self.add_problem(f"cannot be read ({error.strerror})")
        except TomlError as error:
            self.problems.append(str(error))
        else:
            for name, value in table.items():
                self._set(name, value)

    @property
    def notice(self) -> str:
        """One line about the mistakes, or ""."""
        first, *others = self.problems or [""]
        return f"{first} (and {len(others)} more: see the help)" if others else first

    def add_problem(self, text: str) -> None:
        """Note a mistake in the file."""
        self.problems.append(f"{FILE_NAME}: {text}")

    def keep_theme(self, name: str) -> None:
        """Write the theme to the file as it is now, and change nothing else in it.

        Raises:
            OSError: the file is broken or cannot be written; see `strerror`.
        """
        from paxos_tui.console.settings_edit import with_theme  # noqa: PLC0415 - slow to import

        self._read()  # refuses what is no small text file
        path = Path(os.path.realpath(self.path))  # a link into the user's dotfiles stays a link
        data = path.read_bytes() if path.exists() else b""
        encoding = json.detect_encoding(data)
        try:
            text = with_theme(data.decode(encoding), self.theme_files.get(name, name))
            _replace_file(path, text.encode(encoding))
        except (TomlError, UnicodeError) as error:
            raise OSError(errno.EINVAL, "it has a mistake") from error

    def _read(self) -> str:
        try:
            return read_text_file(self.path, MAX_BYTES, pipes=False)
        except FileNotFoundError:
            return ""

    def _set(self, name: str, value: object) -> None:
        match name.lower(), value:
            case "theme", str(theme):
                self.theme = theme
            case "ascii", bool(is_on):
                self.ascii = is_on
            case "mouse", bool(is_on):
                self.mouse = is_on
            case "keys", dict(table):
                for action, keys in table.items():
                    self._add_keys(action, keys)
            case "theme", _:
                self.add_problem(f"{name}: write a name or a file in quotes")
            case "ascii" | "mouse", _:
                self.add_problem(f"{name}: write true or false, without quotes")
            case "keys", _:
                self.add_problem(f"{name}: write [keys], and below it a line for each action")
            case _:
                advice = suggestion(name, (*_OPTIONS, "keys"))
                self.add_problem(f"unknown setting {name!r:.40}{advice}")

    def _add_keys(self, action: str, keys: object) -> None:
        is_theme_key = action.lower() == "theme" and not str(keys).startswith("paxos-")
        if action.lower() in _OPTIONS and not is_theme_key:
            self.add_problem(f"{action}: move this line above [keys], or delete it if one is there")
            return
        for key in keys if isinstance(keys, list) else [keys]:
            try:
                self.keymap.add(action, str(key))
            except ValueError as error:
                self.add_problem(f"keys.{action:.40}: {error}")


def _replace_file(path: Path, data: bytes) -> None:
    """Replace a file in one step, so that a full disk or a crash cannot leave half of it."""
    if path.exists() and not os.access(path, os.W_OK):
        raise OSError(errno.EACCES, "it is read-only")
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        draft = Path(folder, path.name)
        draft.write_bytes(data)
        sync_if_supported(draft)
        if path.exists():
            shutil.copymode(path, draft)
        draft.replace(path)
