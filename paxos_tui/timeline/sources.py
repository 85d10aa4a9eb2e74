"""Seekable sources of trace entries: a file, a list, or a live cluster's journal."""

from __future__ import annotations

from bisect import bisect_right
from collections import deque
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final, Protocol

from paxos_engine import Damage, Entry, Header, Place, Skipped
from paxos_engine.trace.hub import seq_after
from paxos_tui.live_cluster import PastEntries

RECENT: Final = 16_384
"""Number of a live cluster's entries that are cached; older ones come from its journal."""

PINNED_AHEAD: Final = 4_096
"""Number of later entries that are added to the pinned ones."""


class SourceReader(Protocol):
    """An iterator over entries that tracks its line number, such as `EntryReader`."""

    line: int
    damage: Damage | None
    left_out: int

    def __next__(self) -> Entry:
        """Return the next entry."""


class Source(Protocol):
    """A trace that can be read from any position, such as `TraceFile`.

    `lines` is the number of lines, or entries, known so far, including the header.
    """

    start: Place
    lines: int

    @property
    def header(self) -> Header:
        """The header, which describes the run."""

    @property
    def is_growing(self) -> bool:
        """Whether the trace is still being written."""

    def look(self) -> bool:
        """Poll for new lines; return whether there were any."""

    def read(self, place: Place) -> SourceReader:
        """Return the entries that follow `place`."""


class MemorySource:
    """A trace in memory, as a source.

    Args:
        entries: the trace entries, the header first.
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
        """Return False: a list of entries never grows."""
        return False

    def read(self, place: Place) -> SourceReader:
        """Return the entries that follow `place`."""
        return _SequentialReader(islice(self._entries, place.line, None), place.line)


class LiveSource:
    """A source over a running cluster's events. An entry's line is its `seq` plus 1.

    Args:
        header: the first entry.
        past: regenerates older entries; None if the cluster keeps no journal.
    """

    is_growing = True

    def __init__(self, header: Entry, past: PastEntries | None) -> None:
        assert isinstance(header.event, Header), "a trace begins with its header"
        self.header = header.event
        self.start = Place(1, header)
        self.lines = 1
        self._past = past
        self._recent: deque[Entry] = deque(maxlen=RECENT)
        self._pinned: list[Entry] = []

    def extend(self, entries: Sequence[Entry]) -> None:
        """Append new entries to the cache."""
        self._recent.extend(entries)
        self.lines = self._recent[-1].seq + 1
        if 0 < len(self._pinned) < RECENT + PINNED_AHEAD:
            self._pinned += entries

    def pin(self) -> None:
        """Keep the cached entries until `unpin`. Under load they would be gone within seconds."""
        self._pinned = list(self._recent)

    def unpin(self) -> None:
        """Drop the pinned entries."""
        self._pinned = []

    def cached_place(self, line: int) -> Place | None:
        """Return the last position up to `line`, if the entries around it are cached."""
        entries = self._cache_for(line - 1)
        at = bisect_right(entries, line - 1, key=lambda entry: entry.seq)
        return Place(entries[at - 1].seq + 1, entries[at - 1]) if at else None

    def look(self) -> bool:
        """Return False: new entries arrive through `extend`, not by polling."""
        return False

    def read(self, place: Place) -> SourceReader:
        """Return the entries that follow `place`."""
        return SparseReader(self._after(seq_after(place.entry) - 1), place.line)

    def _cache_for(self, seq: int) -> Sequence[Entry]:
        """Return the first cache that has entries after `seq`."""
        return self._pinned if self._pinned and seq < self._pinned[-1].seq else self._recent

    def _after(self, seq: int) -> Iterator[Entry]:
        """Yield the entries after `seq`; `extend` may be called during the iteration."""
        while self._recent and seq < self._recent[-1].seq:
            recent = self._cache_for(seq)
            last = recent[0].seq - 1
            if seq < last:
                for entry in self._past.entries(seq + 1, last) if self._past is not None else ():
                    yield entry
                    seq = seq_after(entry) - 1
                if seq < last:
                    yield Entry(seq + 1, recent[0].t, "trace", Skipped(last - seq))
                seq = last
            else:
                at = bisect_right(recent, seq, key=lambda entry: entry.seq)
                for entry in list(islice(recent, at, None)):
                    yield entry
                    seq = seq_after(entry) - 1


class _SequentialReader:
    """A reader that counts one line per entry."""

    damage: Damage | None = None
    left_out = 0

    def __init__(self, entries: Iterator[Entry], line: int) -> None:
        self.line = line
        self._entries = entries

    def __next__(self) -> Entry:
        entry = next(self._entries)
        self.line += 1
        return entry


class SparseReader(_SequentialReader):
    """A reader that derives line numbers from `seq`, because entries may be missing."""

    def __next__(self) -> Entry:
        entry = next(self._entries)
        self.line = entry.seq + 1
        return entry
