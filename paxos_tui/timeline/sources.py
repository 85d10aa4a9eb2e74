"""Seekable sources of trace entries: a file, a list, or a live cluster's archive."""

from bisect import bisect_right
from collections import deque
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final, Protocol

from paxos_engine import Damage, Entry, Header, Place, Skipped
from paxos_engine.trace.hub import seq_after
from paxos_engine.trace.store.archive import EntryArchive
from paxos_engine.trace.store.quota import QUOTA

RECENT: Final = 4_096
"""Number of a live cluster's entries that are cached; older ones come from the archive."""


class SourceReader(Protocol):
    """An iterator over entries that tracks its line number, such as `EntryReader`."""

    line: int
    damage: Damage | None
    left_out: int

    def __next__(self) -> Entry:
        """Return the next entry."""


class Source(Protocol):
    """A trace that can be read from any position, such as `TraceFile`.

    `lines` is the number of lines, or entries, known so far, including the header. They are
    roughly `counted_share` of all that are written.
    """

    start: Place
    lines: int
    counted_share: float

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
    counted_share = 1.0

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
    """

    is_growing = True
    counted_share = 1.0

    def __init__(self, header: Entry) -> None:
        assert isinstance(header.event, Header), "a trace begins with its header"
        self.header = header.event
        self.start = Place(1, header)
        self.lines = 1
        self.archive = EntryArchive(QUOTA.archive_bytes)
        self._recent: deque[Entry] = deque(maxlen=RECENT)

    @property
    def complete_from(self) -> int:
        """The `seq` from which on all entries can still be read; 0 if none is gone."""
        seq = min(self.archive.complete_from, self._recent[0].seq) if self._recent else 0
        return seq if seq > seq_after(self.start.entry) else 0

    @property
    def oldest(self) -> int:
        """The `seq` before which all entries but the header are gone."""
        return min(self.archive.oldest, self.complete_from)

    def extend(self, entries: Sequence[Entry]) -> None:
        """Append new entries."""
        self._recent.extend(entries)
        self.archive.extend(entries)
        self.lines = self._recent[-1].seq + 1

    def place_at(self, line: int) -> Place | None:
        """Return the position of `line`, unless its entry is missing."""
        if line <= self.start.line:
            return self.start
        seq = line - 1
        entry = next(self._after(seq - 1), None)
        if entry is None or entry.seq != seq or type(entry.event) is Skipped:
            return None
        return Place(line, entry)

    def look(self) -> bool:
        """Return False: new entries arrive through `extend`, not by polling."""
        return False

    def read(self, place: Place) -> SourceReader:
        """Return the entries that follow `place`."""
        return SparseReader(self._after(seq_after(place.entry) - 1), place.line)

    def _after(self, seq: int) -> Iterator[Entry]:
        """Yield the entries after `seq`; `extend` may be called during the iteration."""
        recent = self._recent
        while recent and seq < recent[-1].seq:
            last = recent[0].seq - 1
            if seq < last:
                entry = None
                for entry in self.archive.entries(seq + 1, last):
                    yield entry
                if entry is not None:
                    seq = seq_after(entry) - 1
                if seq < last:
                    yield Entry(seq + 1, recent[0].t, "trace", Skipped(last - seq))
                seq = last
            else:
                at = bisect_right(recent, seq, key=lambda entry: entry.seq)
                newer = list(islice(recent, at, None))
                yield from newer
                seq = seq_after(newer[-1]) - 1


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
