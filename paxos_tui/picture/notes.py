"""Attaches narration to ladder rows, for exports."""

from bisect import bisect_right
from collections.abc import Iterable, Mapping, Sequence
from types import MappingProxyType
from typing import Final

from paxos_engine.ladder.rows import Row

type Notes = Mapping[int, Sequence[str]]
"""The `seq` of a row -> the narration that follows it. `OPENING` comes before all rows."""

OPENING: Final = -1
NO_NOTES: Final[Notes] = MappingProxyType({})


def attach_notes(rows: Sequence[Row], narration: Iterable[tuple[int, str]]) -> Notes:
    """Attach each (`seq`, text) to the last row that has begun by that event.

    Pass all rows, not a selection: the narration of a row is then left out together with it.
    """
    notes: dict[int, list[str]] = {}
    for seq, text in narration:
        count = bisect_right(rows, seq, key=lambda row: row.seq)
        notes.setdefault(rows[count - 1].seq if count else OPENING, []).append(text)
    return notes
