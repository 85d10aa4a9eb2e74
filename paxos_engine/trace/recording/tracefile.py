"""Random access to a trace file, even while it is being written.

The file is held open, so it survives being replaced by another recording. If a program overwrites
it in place, the next read reports damage.

Only seek points are kept in memory: one per chunk of a plain file, one per block of a compressed
file. A file that another tool compressed as a single block is always read from the start.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice
from pathlib import Path
from time import time
from typing import Any, Final, NamedTuple

from paxos_engine.caller import user_path
from paxos_engine.roles.events import Entry, FaultsChanged, Header
from paxos_engine.trace.recording.chunks import FileChunk
from paxos_engine.trace.recording.files import DamagedFile, file_chunks, file_lines
from paxos_engine.trace.recording.json_codec import TraceFormatError, event_marker, from_line
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import EntryReader, Recording

GROWING_SECONDS: Final = 3.0
"""Seconds since the last write for which a file counts as one that is still being written."""

MAX_PLAN_BYTES: Final = 1 << 20
"""The longest line of a fault plan that is recognised if two chunks share it."""

_PLAN_MARKER: Final = event_marker(FaultsChanged)


class Place(NamedTuple):
    """A position in a trace: just after `line` (the first is 1), which holds `entry`."""

    line: int
    entry: Entry


class TraceFile:
    """A recorded trace on disk.

    Args:
        path: the file.

    Raises:
        TraceFormatError: it is not a trace; the text names the file, the line and the reason.
        OSError: the file cannot be read.
    """

    def __init__(self, path: Path | str) -> None:
        self.path = user_path(path)
        self._file = PinnedFile(self.path)
        recording = Recording(file_lines(self._file), str(path))
        self.start = Place(recording.line, next(recording))
        self.decoder = recording.decoder
        self.lines = 1
        self.counted_share = 0.0  # roughly how much of the file `lines` covers
        self._header = recording.header
        self._seek_lines = [0]  # number of lines before each seek point
        self._seek_offsets = [0]
        self._plans = {0: self._header.faults}  # the fault plans, by the `seq` of their change
        self._size = 0
        self._scanner: Iterator[None] | None = None

    @property
    def header(self) -> Header:
        """The configuration of the recorded run."""
        return self._header

    @property
    def content(self) -> PinnedFile:
        """The open file."""
        return self._file

    @property
    def is_growing(self) -> bool:
        """Whether the file is still being written."""
        return time() - self._file.mtime < GROWING_SECONDS

    def look(self) -> bool:
        """Index the next chunk of the file; return False if there is nothing new.

        `lines` is the count so far. At the end of the file, call this again to find what was
        written since.
        """
        if self._scanner is None:
            size = self._file.size
            if size == self._size:
                return False
            self._size = size
            self._scanner = self._scan()
        if next(self._scanner, self) is self:
            self._scanner = None
            self.counted_share = 1.0
        return True

    def read(self, place: Place) -> EntryReader:
        """Return the entries that follow `place`."""
        return EntryReader(self._lines_after(place), *place, self.decoder)

    def faults_before(self, seq: int) -> dict[str, Any] | None:
        """Return the fault plan before event `seq`; None unless `look` has come that far."""
        if self.lines <= seq and self.counted_share < 1:
            return None
        return self._plans[max(at for at in self._plans if at < seq)]

    def pinned(self, place: Place) -> PinnedFile:
        """Return the open file, for another reader of the run that was seen at `place`.

        Raises:
            DamagedFile: its header or that line has been overwritten.
            OSError: the file cannot be read.
        """
        self._seek_past(self.start)
        self._seek_past(place)
        return self._file

    def _lines_after(self, position: Place) -> Iterator[bytes]:
        yield from self._seek_past(position)  # lazily, so that the reader reports the errors

    def _seek_past(self, position: Place) -> Iterator[bytes]:
        """Return the lines after `position`, first checking that its own line is unchanged."""
        index = bisect_right(self._seek_lines, position.line - 1) - 1
        lines = file_lines(self._file, self._seek_offsets[index])
        line = next(islice(lines, position.line - 1 - self._seek_lines[index], None), b"")
        if not self._holds(line, position):
            raise DamagedFile("another program has overwritten the file")
        return lines

    def _scan(self) -> Iterator[None]:
        """Count lines from the last seek point and add seek points, yielding per chunk."""
        count = self._seek_lines[-1]
        begins_line = True
        unfinished = b""  # the last line so far
        try:
            for chunk in file_chunks(self._file, self._seek_offsets[-1]):
                self._add_seek_point(chunk, count, begins_line)
                unfinished = self._note_plans(unfinished + chunk.data)
                count += chunk.data.count(b"\n")
                begins_line = chunk.data.endswith(b"\n")
                self.lines = max(self.lines, count)
                self.counted_share = self._file.position / max(1, self._size)
                yield
        except DamagedFile, OSError:
            return  # `EntryReader` will hit the same error and report it

    def _note_plans(self, data: bytes) -> bytes:
        """Remember the fault plans in the complete lines of `data`, and return the rest."""
        end = data.rfind(b"\n") + 1
        if _PLAN_MARKER in data:
            lines = (line for line in data[:end].splitlines() if _PLAN_MARKER in line)
            for entry in readable_entries(lines):
                if isinstance(entry.event, FaultsChanged):
                    self._plans[entry.seq] = entry.event.plan
        return data[end:][:MAX_PLAN_BYTES]

    def _add_seek_point(self, chunk: FileChunk, count: int, begins_line: bool) -> None:
        if chunk.start is None or count <= self._seek_lines[-1]:
            return
        offset = 0
        if not begins_line:
            offset = chunk.data.find(b"\n") + 1
            if offset == 0 or not chunk.is_plain:
                return  # no seekable line start in this chunk
            count += 1
        self._seek_lines.append(count)
        self._seek_offsets.append(chunk.start + offset)

    def _holds(self, line: bytes, position: Place) -> bool:
        """Return whether `line` still holds the entry that was read at `position`."""
        try:
            seq, entry, _ = self.decoder.decode(line, position.line)
        except TraceFormatError:
            return False
        if entry is None:  # a `Skipped` stands for an unknown message
            return seq == position.entry.seq
        return entry == position.entry


def readable_entries(lines: Iterable[bytes]) -> Iterator[Entry]:
    """Yield the entries of those lines that have one. An `EntryReader` reports the others."""
    for line in lines:
        with suppress(TraceFormatError):
            yield from_line(line)
