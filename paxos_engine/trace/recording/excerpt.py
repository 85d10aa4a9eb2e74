"""Enters a recording in the middle, without reading what comes before.

Counting the lines of a long file takes seconds, so a place is found by bisecting the file's bytes.
The blocks around that place are read several times, so they are added to the file's `kept_blocks`.
"""

import math
import re
from collections.abc import Callable, Generator, Iterator
from contextlib import suppress
from itertools import accumulate, chain, dropwhile, islice, takewhile
from typing import Final

from paxos_engine.roles.events import Entry, Event, FaultsChanged, Proposed, Skipped
from paxos_engine.trace.recording.files import DamagedFile, entry_point, file_chunks, file_lines
from paxos_engine.trace.recording.json_codec import event_marker, to_line
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import EntryReader
from paxos_engine.trace.recording.tracefile import Place, TraceFile, readable_entries
from paxos_engine.trace.view.resync import NOT_READ

PRECISION_BYTES: Final = 32 << 10
"""A bisection ends this close to its goal."""

GROWTH: Final = 4
"""Until a probe has passed the goal, each one is so many times as far into the file as the last."""

_SEQ: Final = re.compile(rb'\{"seq": ?(\d{1,19})')

type Key = Callable[[Entry], float]


def _lines_from(file: PinnedFile, offset: int, *, keeps: bool) -> Iterator[bytes]:
    """Return the lines after an `entry_point`, without the first, which may be a part of one."""
    return islice(file_lines(file, offset, keeps=keeps), 1 if offset else 0, None)


class Bisector:
    """Finds entries in a recording by a key that grows along it.

    Args:
        file: the recording.
        key: returns the key of an entry.
        kind: if given, only these events have a key.
    """

    def __init__(self, file: TraceFile, key: Key, kind: type[Event] | None = None) -> None:
        self._file = file.content
        self.key = key
        self._marker = event_marker(kind) if kind else b""

    def offset_before(self, limit: float) -> int:
        """Return a late `entry_point` whose next entry has a key below `limit`; 0 if none has."""
        low = 0
        high = self._file.size
        while high - low > PRECISION_BYTES:
            # Begin near the start, so that an early goal costs the same in a file of any length.
            middle = min((low + high) // 2, max(PRECISION_BYTES, GROWTH * low))
            offset = entry_point(self._file, middle, high)
            entry = next(self._entries(offset, high, keeps=False), None) if offset else None
            if entry is not None and self.key(entry) < limit:
                low = offset
            else:
                high = middle
        return low

    def find(self, limit: float) -> Entry | None:
        """Return the entry whose key reaches `limit`, or the last; None for the file's start."""
        entry = None
        if offset := self.offset_before(limit):
            for entry in self._entries(offset, math.inf, keeps=True):
                if self.key(entry) >= limit:
                    break
        return entry

    def _entries(self, offset: int, end: float, *, keeps: bool) -> Iterator[Entry]:
        """Yield the entries with a key between two offsets. The index will report damage."""
        with suppress(DamagedFile, OSError):
            lines = _lines_from(self._file, offset, keeps=keeps)
            lines = takewhile(lambda _: self._file.position <= end, lines)
            yield from readable_entries(line for line in lines if self._marker in line)


def by_seq(file: TraceFile) -> Bisector:
    """Return a bisector for the numbers of events."""
    return Bisector(file, lambda entry: entry.seq)


def by_time(file: TraceFile) -> Bisector:
    """Return a bisector for the seconds since the start."""
    return Bisector(file, lambda entry: entry.t)


def by_instance(file: TraceFile) -> Bisector:
    """Return a bisector for the instances that are proposed."""
    return Bisector(file, lambda entry: getattr(entry.event, "instance", 0), Proposed)


def search_instance(file: TraceFile, instance: int) -> Generator[float, None, bool]:
    """Return whether a line may name `instance`, without decoding any. Yield the progress."""
    pattern = re.compile(rb'"instance"\s*:\s*%d\b' % instance)
    before = b""
    with suppress(DamagedFile, OSError):  # no reader gets past that
        for chunk in file_chunks(file.content):
            if pattern.search(before[-100:] + chunk.data):
                return True
            before = chunk.data
            yield chunk.position / file.content.size
    return False


class Entrance:
    """The place of event `seq` in a recording that can be bisected."""

    def __init__(self, file: TraceFile, seq: int) -> None:
        self._file = file.content
        self._seq = seq
        self._offset = by_seq(file).offset_before(seq)

    def lines(self) -> Iterator[bytes]:
        """Return the lines from here on. They raise what those of `file_lines` do."""
        return dropwhile(self._is_earlier, _lines_from(self._file, self._offset, keeps=True))

    def count_fitting(self, max_lines: int, max_bytes: int) -> int:
        """Return how many of the next `max_lines` lines fit into `max_bytes`."""
        sizes = enumerate(accumulate(map(len, islice(self.lines(), max_lines))))
        return next((count for count, size in sizes if size > max_bytes), max_lines)

    def _is_earlier(self, line: bytes) -> bool:
        found = _SEQ.match(line)
        return found is not None and int(found[1]) < self._seq


class Excerpt:
    """A recording as if it had begun at an entrance, with `NOT_READ` for all before.

    Lines are numbered as if no event were missing from the file. The fault plan is stated if
    `TraceFile.look` has come that far.

    Args:
        file: the recording.
        entrance: where to begin.
        first: the entry there.
        last: the last entry of the file.
    """

    counted_share = 1.0

    def __init__(self, file: TraceFile, entrance: Entrance, first: Entry, last: Entry) -> None:
        self.header = file.header
        self.start = file.start
        self.lines = last.seq + 1
        self.is_growing = file.is_growing
        self._entrance = entrance
        servers = (*file.header.leaders, *file.header.acceptors)
        events: list[Event] = [Skipped(first.seq, NOT_READ, servers)]
        if (plan := file.faults_before(first.seq)) is not None:
            events.append(FaultsChanged(plan, NOT_READ))
        self._hidden_lines = first.seq - len(events)
        numbered = enumerate(events, self._hidden_lines)
        self._opening = [to_line(Entry(seq, first.t, "trace", event)) for seq, event in numbered]

    def look(self) -> bool:
        """Return False: it is for the file to find new lines."""
        return False

    def read(self, place: Place) -> EntryReader:
        """Return the entries that follow `place`."""
        line = max(place.line, self._hidden_lines)
        lines = chain(self._opening, self._entrance.lines())
        return EntryReader(islice(lines, line - self._hidden_lines, None), line, place.entry)
