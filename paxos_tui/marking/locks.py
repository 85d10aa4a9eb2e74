"""Reads "Grade can be changed" in a Moodle worksheet. The importer skips a row that says no."""

# ruff: noqa: RUF001, SIM905

from collections.abc import Sequence
from typing import Final

from paxos_tui.marking.names import typed_name

_YES: Final = frozenset(
    "yes ja oui sí sì si sim tak ano áno igen da kyllä jah taip evet ya có"
    " да так ναι כן نعم بله ใช่ はい 是 예 네".split()
)
_NO: Final = frozenset(
    "no nein non não nee nej nei nie ne nem nu ei hayır tidak không"
    " нет ні не όχι לא لا خیر ไม่ いいえ 否 아니오 아니요".split()
)


def read_locks(rows: Sequence[Sequence[str]]) -> list[bool | None]:
    """Return whether each row is locked, given its cells in the columns that may say so.

    It is None for all rows if those columns have words, but no yes or no in a language known here.
    """
    for column in zip(*rows, strict=True):
        words = list(map(typed_name, column))
        if not _YES.isdisjoint(words):
            return [bool(word) and word not in _YES for word in words]
        if not _NO.isdisjoint(words):
            return [word in _NO for word in words]
    return [None if any(map(any, rows)) else False] * len(rows)
