"""Finds the line numbers of keys in a TOML file, which `tomllib` does not report."""

import re
from bisect import bisect_right
from collections import Counter
from typing import Final

type KeyPath = tuple[str | int, ...]
"""Keys from the outermost on; a number is the position in an array of tables, from 0."""

_HEADER: Final = re.compile(r"\s*(\[\[?)\s*([\w.-]+)\s*\]\]?")
_KEY: Final = re.compile(r"""\s*(?:([\w-]+)|"([^"]*)")\s*=""")
_TRIPLE_QUOTES: Final = ('"' * 3, "'" * 3)


class LineIndex:
    """Maps the tables and keys of a TOML file to line numbers.

    Only the syntax that scenario files use is recognised: headers, keys and multi-line strings.
    Anything else maps to the line of the enclosing table.

    Args:
        text: the file's content.
    """

    def __init__(self, text: str) -> None:
        self._lines: dict[KeyPath, int] = {(): 1}
        self._text = text.splitlines()
        counts: Counter[str] = Counter()
        table: KeyPath = ()
        open_quote = ""  # delimiter of the current multi-line string, if any
        for number, line in enumerate(self._text, 1):
            if open_quote:
                open_quote = "" if open_quote in line else open_quote
                continue
            open_quote = next((quote for quote in _TRIPLE_QUOTES if line.count(quote) % 2), "")
            if header := _HEADER.match(line):
                table = tuple(header[2].split("."))
                for length in range(1, len(table) + 1):
                    self._lines.setdefault(table[:length], number)
                if header[1] == "[[":
                    table = (*table, counts[header[2]])
                    counts[header[2]] += 1
                self._lines[table] = number
            elif key := _KEY.match(line):
                self._lines.setdefault((*table, key[1] or key[2]), number)
        self._starts = [*sorted(self._lines.values()), len(self._text) + 2]

    def line(self, path: KeyPath, *fragments: str, after: int = 0) -> int:
        """Return the line number of a key, or of its innermost known enclosing table.

        Args:
            path: the key.
            fragments: text in the key's value; if one is found, its line is returned instead.
            after: look for `fragments` only below this line.
        """
        while path not in self._lines:
            path = path[:-1]
        line = self._lines[path]
        if any(fragments):
            end = min(self._starts[bisect_right(self._starts, line)], len(self._text) + 1)
            for number in range(max(line, after + 1), end):
                if any(fragment in self._text[number - 1] for fragment in fragments):
                    return number
        return line
