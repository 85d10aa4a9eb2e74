"""Where the events of a run can be read again: a file, a list, or what a cluster remembers."""

from __future__ import annotations

from bisect import bisect_right
from collections import deque
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final, Protocol

from paxos_engine import Damage, Entry, Header, Past, Place, Skipped

RECENT: Final = 16_384
"""Entries of a running cluster that are at hand; what is older is read from its past."""


class Reading(Protocol):
    """Entries on their way in; `EntryReader` is one."""

    line: int
    damage: Damage | None
    left_out: int

    def __next__(self) -> Entry:
        """Return the next entry."""


class Source(Protocol):
    """A run that is read from any place on; `TraceFile` is one.

    `lines` is how many lines, or entries, are known so far, the header among them.
    """

    start: Place
    lines: int

    @property
    def header(self) -> Header:
        """What ran."""

    @property
    def is_growing(self) -> bool:
        """Whether more is being written."""

    def look(self) -> bool:
        """Look for lines that are not counted yet; return whether there was something new."""

    def read(self, place: Place) -> Reading:
        """Return the entries that follow `place`."""


class ListedTrace:
    """A trace in memory, as a source.

    Args:
        entries: what happened, the header first.
    """

    is_growing = False

    def __init__(self, entries: Sequence[Entry]) -> None:
        header = entries[0].event
        assert isinstance(header, Header), "a trace begins with its header"
        self.header = header
        self.start = Place(1, entries[0])
        self.lines = len(entries)
        self._entries = entries

    def look(self) -> bool:
        """Say that everything is known."""
        return False

    def read(self, place: Place) -> Reading:
        """Return the entries that follow `place`."""
        return _Passed(islice(self._entries, place.line, None), place.line)


class LivePast:
    """What a running cluster has told so far, as a source. An entry's line follows from its number.

    Args:
        header: the first entry.
        past: what it remembers; None for a cluster that remembers nothing.
    """

    is_growing = True

    def __init__(self, header: Entry, past: Past | None) -> None:
        assert isinstance(header.event, Header), "a trace begins with its header"
        self.header = header.event
        self.start = Place(1, header)
        self.lines = 1
        self._past = past
        self._recent: deque[Entry] = deque(maxlen=RECENT)

    def take(self, entries: Sequence[Entry]) -> None:
        """Take what has happened since."""
        self._recent.extend(entries)
        self.lines = self._recent[-1].seq + 1

    def look(self) -> bool:
        """Say that whoever drains the cluster's trace knows of everything."""
        return False

    def read(self, place: Place) -> Reading:
        """Return the entries that follow `place`."""
        return _Numbered(self._after(_last_of(place.entry)), place.line)

    def _after(self, seq: int) -> Iterator[Entry]:
        """Yield what follows the entry of this number, while more may be taken."""
        recent = self._recent
        while recent and seq < recent[-1].seq:
            last = recent[0].seq - 1
            if seq < last:
                for entry in self._past.entries(seq + 1, last) if self._past is not None else ():
                    yield entry
                    seq = _last_of(entry)
                if seq < last:
                    yield Entry(seq + 1, recent[0].t, "trace", Skipped(last - seq))
                seq = last
            else:
                at = bisect_right(recent, seq, key=lambda entry: entry.seq)
                for entry in [*islice(recent, at, None)]:
                    yield entry
                    seq = _last_of(entry)


class _Passed:
    """Entries that are there, one line each."""

    damage: Damage | None = None
    left_out = 0

    def __init__(self, entries: Iterator[Entry], line: int) -> None:
        self.line = line
        self._entries = entries

    def __next__(self) -> Entry:
        entry = next(self._entries)
        self.line += 1
        return entry


class _Numbered(_Passed):
    """The same where some may be missing, so that their numbers tell the lines."""

    def __next__(self) -> Entry:
        entry = next(self._entries)
        self.line = entry.seq + 1
        return entry


def _last_of(entry: Entry) -> int:
    """Return the number of the last entry that this one stands for."""
    event = entry.event
    return entry.seq + (max(0, event.count - 1) if isinstance(event, Skipped) else 0)
