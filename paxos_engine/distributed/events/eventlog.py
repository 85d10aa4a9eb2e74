"""The event files of a node that runs as a process: a capped log that never waits for readers.

A node's directory holds segments named `INCARNATION-NUMBER.events`; an incarnation is one process.
A segment is a series of checksummed blocks, one per flush. Events are counted across segments and
incarnations, so a reader knows how many it has missed. Nothing is synced: a write survives SIGKILL,
and an incarnation that does not end with the supervisor's `crashed` counts as incomplete.
"""

import contextlib
import logging
import re
import struct
import time
import zlib
from collections import deque
from collections.abc import Sequence
from pathlib import Path
from typing import BinaryIO, Final

from msgspec import Struct
from msgspec.structs import replace

from paxos_engine.distributed.events.msgpack_codec import TimedEvent, decode_events, encode_events
from paxos_engine.roles.events import Crashed, Event, Sent, Skipped
from paxos_engine.roles.messages import SnapshotChunk
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.system.private_files import FOLDER_MODE, open_private, tighten
from paxos_engine.trace.recording.json_codec import TraceFormatError

DEFAULT_MAX_BYTES: Final = 16 * 1024 * 1024
"""The cap on one node's event files."""

SEGMENTS: Final = 16
"""A segment is closed when it reaches this fraction of the cap."""

MAX_FILES: Final = 256
"""The cap on the number of segments, for a node that restarts again and again."""

MAX_CHUNK_BYTES: Final = 256 * 1024

MAX_TRACED_SNAPSHOT_BYTES: Final = 1 << 20

_HEADER: Final = struct.Struct("<IIQI")  # payload bytes, CRC-32, events before, events in it
_FILE_NAME: Final = re.compile(r"([0-9]{8,})-([0-9]{8,})\.events")

type _Segment = tuple[int, int]  # incarnation and number

_log = logging.getLogger(__name__)


class Position(Struct, frozen=True, order=True, array_like=True):
    """A byte offset in one of a node's segments."""

    incarnation: int
    segment: int
    offset: int


BEGINNING: Final = Position(1, 0, 0)


class EventChunk(Struct, frozen=True):
    """Bytes from one segment; they may end in the middle of a block.

    Args:
        start: the position of `data`; None if the node has no event files.
        data: the bytes.
        more: whether the files continue after `data`.
        expired: whether the requested position was deleted; `start` is then the newest block.
    """

    start: Position | None
    data: bytes = b""
    more: bool = False
    expired: bool = False


class EventWriter:
    """Buffers a node's events and appends them to its files; for one thread.

    The node must call `flush` before it syncs its disk and before it sends. Otherwise SIGKILL could
    leave an effect without its cause, which the checker would report as a violation.

    Args:
        directory: the node's own directory for events; created if necessary.
        incarnation: the number of this process, counted from 1 without gaps.
        max_bytes: the oldest segments are deleted to stay below this size, plus one block.
    """

    def __init__(
        self, directory: Path, incarnation: int, max_bytes: int = DEFAULT_MAX_BYTES
    ) -> None:
        self._anchor = AnchoredPath(directory)
        self._incarnation = incarnation
        self._max_bytes = max_bytes
        self._buffer: list[TimedEvent] = []
        self._file: BinaryIO | None = None
        self._size = 0  # of the open segment
        self._next_segment = 0
        self._count = 0
        self._has_warned = False
        try:
            if any(other >= incarnation for other, _ in _segments(directory)):
                self._delete_all()  # the counter was restored from a backup
            self._count = _newest_block(directory)[1]
            self._rotate()
        except OSError as error:
            self._on_failure(error)

    def publish(self, node: str, /, *events: Event) -> None:
        """Buffer `events` with the current time."""
        now = time.time()
        for event in events:
            if type(event) is Sent and type(event.body) is SnapshotChunk:
                self._buffer.append((now, node, _without_bulk(event, event.body)))
            else:
                self._buffer.append((now, node, event))

    def flush(self) -> None:
        """Write the buffered events. If that fails they are lost, and the node keeps running."""
        if not self._buffer:
            return
        block = _encode_block(self._count, self._buffer)
        self._count += len(self._buffer)
        self._buffer.clear()
        try:
            file = self._file
            if file is None or self._size * SEGMENTS >= self._max_bytes:
                file = self._rotate()
            self._size += len(block)
            while block:
                block = block[file.write(block) :]
        except OSError as error:
            self._on_failure(error)

    def close(self) -> None:
        """Flush and close the file. Idempotent."""
        self.flush()
        self._close_file()

    @property
    def _directory(self) -> Path:
        return self._anchor.path

    def _close_file(self) -> None:
        file = self._file
        self._file = None
        if file is not None:
            with contextlib.suppress(OSError):
                file.close()

    def _rotate(self) -> BinaryIO:
        """Make room for a new segment, and open it."""
        self._close_file()
        self._directory.mkdir(mode=FOLDER_MODE, parents=True, exist_ok=True)
        paths = deque(_path(self._directory, segment) for segment in _segments(self._directory))
        size = sum(path.stat().st_size for path in paths) + self._max_bytes // SEGMENTS
        while paths and (size > self._max_bytes or len(paths) >= MAX_FILES):
            size -= paths[0].stat().st_size
            paths.popleft().unlink()
        for path in paths:
            tighten(path)
        segment = (self._incarnation, self._next_segment)
        self._next_segment += 1
        self._file = _create(_path(self._directory, segment))
        self._size = 0
        return self._file

    def _on_failure(self, error: OSError) -> None:
        if not self._has_warned:
            self._has_warned = True
            _log.warning("cannot write events to %s: %s", self._directory, error.strerror)
        self._close_file()
        # The files must not look complete, and deleting is what still works on a full disk.
        with contextlib.suppress(OSError):
            self._delete_all()

    def _delete_all(self) -> None:
        for segment in _segments(self._directory):
            _path(self._directory, segment).unlink()


def record_exit(directory: Path, reason: str, incarnation: int) -> None:
    """Append `crashed` for a process that has ended, which also marks its events as complete.

    Args:
        directory: the node's directory for events.
        reason: how the process ended, such as "killed by SIGKILL".
        incarnation: the number of that process.
    """
    try:
        segments = _segments(directory)
        if not segments or incarnation < segments[-1][0]:
            return
        crashed = Crashed.by_exit(reason)
        block = _encode_block(_newest_block(directory)[1], [(time.time(), "", crashed)])
        # A new segment, because the last one may end in a torn block. A process that ended before
        # it had a file has done nothing.
        number = segments[-1][1] + 1 if incarnation == segments[-1][0] else 0
        with _create(_path(directory, (incarnation, number))) as file:
            file.write(block)
    except OSError as error:
        _log.warning("cannot write events to %s: %s", directory, error.strerror)


def read_events(directory: Path, position: Position | None, *, newest: bool = False) -> EventChunk:
    """Read at most `MAX_CHUNK_BYTES` of a node's events, while the node may be writing.

    Args:
        directory: the node's directory for events.
        position: where the last chunk ended; None for the beginning.
        newest: skip ahead to the newest block, unless new files have replaced those of `position`.
    """
    try:
        # List before reading: a segment that has a successor is complete.
        segments = _segments(directory)
        if not segments:
            return EventChunk(None, expired=position is not None)
        start = position or BEGINNING
        expired = not _contains(directory, segments, start)
        if expired and position is not None and _are_new(directory, segments):
            start = Position(*segments[0], 0)
            expired = False  # the segments are those of a new disk
        elif expired or newest:
            last = _newest_block(directory, segments)[0] or Position(*segments[-1], 0)
            start = last if expired else max(start, last)
        later = deque(
            segment for segment in segments if segment > (start.incarnation, start.segment)
        )
        while True:
            with _path(directory, (start.incarnation, start.segment)).open("rb") as file:
                file.seek(max(0, start.offset))
                data = file.read(MAX_CHUNK_BYTES)
            if data or not later:
                return EventChunk(start, data, bool(later) or len(data) == MAX_CHUNK_BYTES, expired)
            start = Position(*later.popleft(), 0)
    except OSError:  # usually the node has just deleted the segment
        return EventChunk(None, expired=True)


class EventParser:
    """Turns one node's chunks into events, with `Skipped` wherever some may be missing.

    `position` is where the next chunk should start.

    Args:
        node: the node's name.
    """

    def __init__(self, node: str) -> None:
        self.position: Position | None = None
        self._node = node
        self._partial = bytearray()
        self._count = 0
        self._incarnation = 0
        self._has_exited = True
        self._loss_reason = ""  # why events may be missing although their count is right

    def parse(self, chunk: EventChunk) -> list[TimedEvent]:
        """Return the events of the blocks that `chunk` completes."""
        start = chunk.start
        if start is None:
            self.position = self.position or BEGINNING  # its first files will not be old news
            return []
        if start != self.position:
            self._partial.clear()  # a torn block had no effects: they come after the write
        if start.incarnation != self._incarnation:
            if start.incarnation != self._incarnation + 1 or not self._has_exited:
                self._loss_reason = (
                    f"the last events of {self._node} before its restart may be lost"
                )
            self._incarnation = start.incarnation
            self._has_exited = False
        self.position = Position(start.incarnation, start.segment, start.offset + len(chunk.data))
        self._partial += chunk.data
        events: list[TimedEvent] = []
        while len(self._partial) >= _HEADER.size:
            size, checksum, before, _ = _HEADER.unpack_from(self._partial)
            end = _HEADER.size + size
            if len(self._partial) < end:
                break
            events += self._parse_block(bytes(self._partial[_HEADER.size : end]), checksum, before)
            del self._partial[:end]
        return events

    def _parse_block(self, payload: bytes, checksum: int, before: int) -> list[TimedEvent]:
        try:
            events = decode_events(payload) if zlib.crc32(payload) == checksum else []
        except TraceFormatError:  # the checksum is right, so it was written this way
            self._loss_reason = f"{self._node} has events of another version"
            return []
        if not events:
            self._loss_reason = f"an event file of {self._node} is damaged"
            return []
        t, node, first = events[0]
        self._has_exited = not node
        if self._has_exited:
            events[0] = (t, self._node, first)
        missing = before - self._count
        self._count = before + len(events)
        if missing > 0:
            events.insert(0, (t, "trace", Skipped(missing)))
        elif missing or self._loss_reason:
            reason = self._loss_reason or f"the event files of {self._node} were replaced"
            events.insert(0, (t, "trace", Skipped(1, reason, (self._node,))))
        self._loss_reason = ""
        return events


def _without_bulk(event: Sent, chunk: SnapshotChunk) -> Sent:
    """Leave out the data of a large snapshot, which would push all other events out."""
    if chunk.size <= MAX_TRACED_SNAPSHOT_BYTES:
        return event
    return replace(event, body=replace(chunk, data=b""))


def _encode_block(before: int, events: Sequence[TimedEvent]) -> bytes:
    payload = encode_events(events)
    return _HEADER.pack(len(payload), zlib.crc32(payload), before, len(events)) + payload


def _create(path: Path) -> BinaryIO:
    """Create a file that only its owner can read, because events contain the users' values."""
    return open(path, "xb", buffering=0, opener=open_private)


def _path(directory: Path, segment: _Segment) -> Path:
    return directory / "{:08}-{:08}.events".format(*segment)


def _segments(directory: Path) -> list[_Segment]:
    """Return the segments in `directory`, oldest first."""
    try:
        matches = [_FILE_NAME.fullmatch(path.name) for path in directory.iterdir()]
    except FileNotFoundError:
        return []
    return sorted((int(match[1]), int(match[2])) for match in matches if match)


def _contains(directory: Path, segments: Sequence[_Segment], position: Position) -> bool:
    """Return whether `position` exists. A node whose files were lost may use their names again."""
    segment = (position.incarnation, position.segment)
    return segment in segments and position.offset <= _path(directory, segment).stat().st_size


def _are_new(directory: Path, segments: Sequence[_Segment]) -> bool:
    """Return whether the files begin with the first event, and would still fit into one chunk."""
    paths = [_path(directory, segment) for segment in segments]
    if sum(path.stat().st_size for path in paths) > MAX_CHUNK_BYTES:
        return False
    data = paths[0].read_bytes()
    return len(data) < _HEADER.size or _HEADER.unpack_from(data)[2] == 0


def _newest_block(
    directory: Path, segments: Sequence[_Segment] = ()
) -> tuple[Position | None, int]:
    """Return the position of the last complete block, and the number of events up to its end."""
    for segment in reversed(segments or _segments(directory)):
        data = memoryview(_path(directory, segment).read_bytes())
        offset = 0
        found = None
        while offset + _HEADER.size <= len(data):
            size, checksum, before, count = _HEADER.unpack_from(data, offset)
            end = offset + _HEADER.size + size
            if not size or zlib.crc32(data[end - size : end]) != checksum:
                break
            found = (Position(*segment, offset), before + count)
            offset = end
        if found is not None:
            return found
    return None, 0
