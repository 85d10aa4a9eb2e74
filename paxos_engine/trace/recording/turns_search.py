"""Finds the lines where a recording's inputs may begin, without reading the events in between.

A real cluster writes `turns` lines as it runs. A simulated run and a saved past have them last.
"""

from collections.abc import Iterator
from itertools import filterfalse, islice
from typing import Final

from paxos_engine.roles.events import TurnsTaken
from paxos_engine.trace.recording.files import (
    GZIP_MAGIC,
    ZSTD_MAGIC,
    ZSTD_STARTS,
    DamagedFile,
    file_lines,
)
from paxos_engine.trace.recording.json_codec import TraceFormatError, from_line
from paxos_engine.trace.recording.pinned_file import PinnedFile

HEAD_LINES: Final = 2_000
"""The first `turns` line of a real cluster is usually among this many."""

PRECISION_BYTES: Final = 4 << 10
"""The binary search ends at a range of this size."""

MAX_BLOCK_DISTANCE: Final = 1 << 20
"""How many bytes are searched for the start of the next compressed block."""


def head_and_tail(file: PinnedFile) -> Iterator[bytes]:
    """Yield the first `HEAD_LINES` lines, then those from shortly before the final `turns` lines.

    The tail may begin within a line, or overlap the head. A file that can be read only from its
    start, such as one gzip block, yields all its lines.

    Raises:
        DamagedFile, OSError: as for `file_lines`.
    """
    for number, line in enumerate(file_lines(file), 1):
        yield line
        if number == HEAD_LINES and (offset := _tail_offset(file)):
            yield from file_lines(file, offset)
            return


def parse_turns(line: bytes) -> tuple[int, TurnsTaken] | None:
    """Return the `seq` and the event of a well-formed `turns` line, and None for any other."""
    if b'"turns"' not in line:
        return None
    try:
        entry = from_line(line)
    except TraceFormatError:
        return None
    return (entry.seq, entry.event) if isinstance(entry.event, TurnsTaken) else None


def _tail_offset(file: PinnedFile) -> int:
    """Bisect for a seek point before the final `turns` lines. In doubt, return an earlier one."""
    magic = file.reader(0)(len(ZSTD_MAGIC))
    if magic in ZSTD_STARTS:
        magic = ZSTD_MAGIC
    is_compressed = magic.startswith((GZIP_MAGIC, ZSTD_MAGIC))
    low = 0
    high = file.size
    while high - low > PRECISION_BYTES:
        middle = (low + high) // 2
        offset = _find_block(file, magic, middle, high) if is_compressed else middle
        if offset is not None and _precedes_tail(file, offset):
            low = offset
        else:
            high = middle
    return low


def _find_block(file: PinnedFile, magic: bytes, start: int, end: int) -> int | None:
    """Return the first offset of `magic` between `start` and `end`, or None if none is near."""
    data = file.reader(start)(min(end - start, MAX_BLOCK_DISTANCE))
    return start + data.index(magic) if magic in data else None


def _precedes_tail(file: PinnedFile, offset: int) -> bool:
    """Return whether the first of the final `turns` lines is sure to begin after `offset`."""
    lines = filterfalse(bytes.isspace, file_lines(file, offset))
    try:
        # The first line may be a part of the inputs, and the second the violation after them.
        line = next(islice(lines, 2, None), b"")
        event = from_line(line).event
    except DamagedFile, TraceFormatError:
        return False
    is_later_inputs = isinstance(event, TurnsTaken) and event.setting is None
    return not is_later_inputs
