"""Finds the words of a filter in the rows of the message log."""

from __future__ import annotations

from typing import Final

from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rows import Row
from paxos_engine.roles.messages import Accept, Accepts, Request, Requests
from paxos_engine.roles.values import Value
from paxos_engine.trace.value_text import text_of, words

MAX_CACHED_TEXTS: Final = 12_000
"""More than the rows that a timeline has in memory."""


class RowSearch:
    """Matches the rows of one run, and caches their texts and results."""

    def __init__(self) -> None:
        self._texts: dict[tuple[object, ...], str] = {}
        self._query = ""
        self._results: dict[tuple[object, ...], bool] = {}  # for that query

    def matches(self, row: Row, query: str) -> bool:
        """Return whether a row has every word of `query`."""
        if query != self._query:
            self._query = query
            self._results.clear()
        key = (row.seq, row.what, row.told, row.count)
        result = self._results.get(key)
        if result is None:
            text = self._text(row, key)
            result = all(_matches(row, text, word) for word in query.lower().split())
            self._results[key] = result
        return result

    def _text(self, row: Row, key: tuple[object, ...]) -> str:
        if key not in self._texts:
            if len(self._texts) > MAX_CACHED_TEXTS:
                self._texts.clear()
                self._results.clear()
            self._texts[key] = _search_text(row)
        return self._texts[key]


def _matches(row: Row, text: str, word: str) -> bool:
    """Return whether a row matches `word`; "#4" matches the range #2 to #7, but not #42."""
    if word[:1] != "#" or not word[1:].isdecimal():
        return word in text
    instance = int(word[1:])
    is_about = any(low <= instance <= high for low, high in row.instances)
    return is_about or word in text.replace(",", " ").split()


def _search_text(row: Row) -> str:
    """Return the lower-case text that the filter searches for a row."""
    label = " ".join(piece.text for piece in row_label(row))
    terms = [row.what, row.kind, *row.takes_part(), label, row.short, row.short_why]
    if row.count > 1:  # the label may only count its values
        terms += _values_in(row)
    return f"{' '.join(terms)} ".lower()


def _values_in(row: Row) -> list[str]:
    """Return the values that a row requests or proposes, each once."""
    values: dict[Value, None] = {}
    for message in row.messages:
        body = message.body
        if isinstance(body, Request | Requests):
            values.update(dict.fromkeys(body.commands))
        elif isinstance(body, Accept):
            values[body.value] = None
        elif isinstance(body, Accepts):
            values.update(dict.fromkeys(body.values))
    return [text_of(words(value)) for value in values]
