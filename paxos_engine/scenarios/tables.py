"""Typed access to the TOML tables of a scenario file, with line numbers in errors."""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from paxos_engine.scenarios.lines import KeyPath, LineIndex
from paxos_engine.system.tomlfile import suggestion


class TomlTable:
    """A parsed TOML table that knows its location in the file.

    Args:
        raw: the table from `tomllib`.
        path: the table's key path from the root.
        lines: the file's line index.
        file: the file name.
        error: the exception class to raise.
    """

    def __init__(
        self,
        raw: Mapping[str, Any],
        path: KeyPath,
        lines: LineIndex,
        file: str,
        error: type[ValueError],
    ) -> None:
        self.file = file
        self._raw = raw
        self._path = path
        self._lines = lines
        self._error = error

    def __contains__(self, key: str) -> bool:
        return key in self._raw

    @property
    def name(self) -> str:
        """The table's name, for error messages."""
        words = [str(key) for key in self._path if isinstance(key, str)]
        return f"[{'.'.join(words)}]" if words else "the scenario"

    def line(self) -> int:
        """Return the line number of the table's header."""
        return self._lines.line(self._path)

    def error(self, key: str, text: str, fragment: str = "") -> ValueError:
        """Build an exception whose message starts with the file and line.

        Args:
            key: the invalid key; empty for the table itself.
            text: the error message.
            fragment: the invalid part of the value, used to find the exact line.
        """
        line = self._lines.line((*self._path, key) if key else self._path, fragment)
        where = f"{key:.80}: " if key else ""
        return self._error(f"{self.file}:{line}: {where}{text}")

    def allow_only(self, *keys: str) -> None:
        """Raise an error if the table has a key that is not in `keys`."""
        for key in self._raw:
            if key not in keys:
                raise self.error(key, f"{self.name} has no such key{suggestion(key, keys)}")

    def text(self, key: str, *, required: bool = False) -> str:
        """Return a string with normalised whitespace, or "" if an optional key is absent."""
        if key not in self._raw:
            if required:
                raise self.error("", f'{self.name} needs {key} = "..."')
            return ""
        value = self._raw[key]
        if not isinstance(value, str) or not value.strip():
            raise self.error(key, f"write a text, not {value!r:.80}")
        return " ".join(value.split())

    def paragraphs(self, key: str) -> tuple[str, ...]:
        """Return an optional string, split at its empty lines, with normalised whitespace."""
        pieces = re.split(r"\n[^\S\n]*\n", self._raw[key]) if self.text(key) else []
        return tuple(" ".join(piece.split()) for piece in pieces if piece.strip())

    def sentences(self, key: str) -> tuple[str, ...]:
        """Return a list of strings, each with normalised whitespace."""
        return tuple(" ".join(item.split()) for item in self.texts(key))

    def texts(self, key: str) -> list[str]:
        """Return a list of strings; a single string counts as a list of one."""
        value = self._raw.get(key, [])
        items = value if isinstance(value, list) else [value]
        for item in items:
            if not isinstance(item, str) or not item.strip():
                raise self.error(key, f"write a text or a list of texts, not {value!r:.80}")
        return items

    def item_lines(self, key: str) -> list[int]:
        """Return the line number of each string in a list, which may repeat itself."""
        lines: list[int] = []
        for item in self.texts(key):
            quoted = (f'"{item}"', f"'{item}'")
            previous = lines[-1] if lines else 0
            found = self._lines.line((*self._path, key), *quoted, after=previous)
            lines.append(max(previous, found))
        return lines

    def number(self, key: str, default: int, minimum: int, maximum: int) -> int:
        """Return an integer between `minimum` and `maximum`, inclusive."""
        if key not in self._raw:
            return default
        value = self._raw[key]
        if type(value) is not int or not minimum <= value <= maximum:
            raise self.error(key, f"write a number from {minimum} to {maximum}, not {value!r:.80}")
        return value

    def seconds(self, key: str, default: float, maximum: float) -> float:
        """Return a positive number of seconds, at most `maximum`."""
        value = self._raw.get(key, default)
        if type(value) not in (int, float) or not 0 < value <= maximum:
            raise self.error(key, f"write seconds above 0 and up to {maximum:g}, not {value!r:.80}")
        return float(value)

    def flag(self, key: str) -> bool:
        """Return a boolean, or False if the key is absent."""
        value = self._raw.get(key, False)
        if type(value) is not bool:
            raise self.error(key, f"write true or false, not {value!r:.80}")
        return value

    def choice(self, key: str, default: str, choices: Iterable[str]) -> str:
        """Return a string that must be one of `choices`."""
        value = self._raw.get(key, default)
        if value not in choices:
            raise self.error(key, f"write one of {', '.join(choices)}, not {value!r:.80}")
        return str(value)

    def by_instance(self, key: str) -> dict[int, str]:
        """Return a table that maps instance numbers to strings."""
        value = self._raw.get(key, {})
        rows = value if isinstance(value, dict) else {"": value}
        for instance, text in rows.items():
            is_number = instance.isdecimal() and len(instance) < 20
            if not is_number or int(instance) < 1 or not isinstance(text, str):
                expected = '{ 3 = "X" }, an instance and its value'
                raise self.error(key, f"write {expected}, not {value!r:.80}")
        return {int(instance): text for instance, text in rows.items()}

    def table(self, key: str) -> TomlTable:
        """Return a nested table, which is empty if the key is absent."""
        value = self._raw.get(key, {})
        if not isinstance(value, dict):
            header = ".".join(part for part in (*self._path, key) if isinstance(part, str))
            raise self.error(key, f"write a table [{header}], not {value!r:.80}")
        return self._child(value, key)

    def tables(self, key: str) -> list[TomlTable]:
        """Return an array of tables, which is empty if the key is absent."""
        value = self._raw.get(key, [])
        if not isinstance(value, list) or not all(isinstance(item, dict) for item in value):
            raise self.error(key, f"write tables: [[{key}]]")
        return [self._child(item, key, position) for position, item in enumerate(value)]

    def _child(self, raw: Mapping[str, Any], *keys: str | int) -> TomlTable:
        return TomlTable(raw, (*self._path, *keys), self._lines, self.file, self._error)
