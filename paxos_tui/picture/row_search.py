"""Finds the words of a filter in the rows and folds of the message log."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.ladder.label_parts import Brevity
from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rounds import RESPONSE_KINDS
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.ladder.short_labels import short_labels
from paxos_engine.roles.messages import Accept, Accepts, Request, Requests
from paxos_engine.roles.values import Value
from paxos_engine.trace.value_text import as_typed, text_of, words
from paxos_tui.folding.fold import Fold
from paxos_tui.picture.folds import fold_wordings

MAX_CACHED_TEXTS: Final = 12_000
"""More than the rows that a timeline has in memory."""


class RowSearch:
    """Matches the rows of one run, and caches their texts and results.

    Args:
        acceptors: how many the run has, for labels such as "3 of 5".
    """

    def __init__(self, acceptors: int) -> None:
        self._acceptors = acceptors
        self._texts: dict[tuple[object, ...], str] = {}
        self._query = ""
        self._results: dict[tuple[object, ...], bool] = {}  # for that query

    def matches(self, row: Row, query: str) -> bool:
        """Return whether a row has every word of `query`."""
        if query != self._query:
            self._query = query
            self._results.clear()
        key = self._key(row)
        result = self._results.get(key)
        if result is None:
            text = self._text(row, key)
            terms = (word.strip("()'") or word for word in query.lower().split())  # as in "#3 '2'"
            result = all(_matches(row.instances, text, term) for term in terms)
            self._results[key] = result
        return result

    def _key(self, row: Row) -> tuple[object, ...]:
        """Return what the text of a row depends on. Only unsettled rows pay for their fates."""
        key = (row.seq, row.what, row.last_seq, row.count, row.why, row.instances)
        is_settled = key in self._texts or all(message.fate for message in row.messages)
        return key if is_settled else (*key, row.state)

    def _text(self, row: Row, key: tuple[object, ...]) -> str:
        if key not in self._texts:
            if len(self._texts) > MAX_CACHED_TEXTS:
                self._texts.clear()
                self._results.clear()
            self._texts[key] = _search_text(row, self._acceptors)
        return self._texts[key]


def fold_matches(fold: Fold, query: str) -> bool:
    """Return whether the label of a fold has every word of `query`."""
    text = " ".join(fold_wordings(fold)).lower()
    # A label that leaves phrases out has other punctuation between the rest.
    return all(_matches((), text, word.strip("(),:;…")) for word in query.lower().split())


def _matches(instances: Iterable[tuple[int, int]], text: str, word: str) -> bool:
    """Return whether a line matches `word`; "#4" matches the range #2 to #7, but not #42."""
    if word[:1] != "#" or not word[1:].isdecimal():
        return word in text
    instance = int(word[1:])
    is_about = any(low <= instance <= high for low, high in instances)
    return is_about or word in text.replace(",", " ").split()


def _search_text(row: Row, acceptors: int) -> str:
    """Return the lower-case text that the filter searches for a row."""
    terms = [row.what, row.kind, *row.takes_part(), row.short, row.short_why]
    has_levels = row.kind in RESPONSE_KINDS or row.what == "violation"
    for brevity in Brevity if has_levels else (Brevity.FULL,):  # a narrow screen has other words
        for piece in row_label(row, acceptors, NOW, brevity):
            terms += [piece.text, piece.short or ""]
    nodes = {name for message in row.messages for name in (message.sender, message.to)}
    for label in short_labels(row, acceptors, NOW, nodes):
        terms += [piece.text for piece in label]
    if row.count > 1:  # the label may only count its values
        terms += _values_in(row)
    return f"{' '.join(dict.fromkeys(terms))} ".lower()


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
    return [text_of(words(as_typed(value, row.has_store))) for value in values]
