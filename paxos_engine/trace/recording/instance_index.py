"""An index from instances to byte ranges of a recording, to load old instances on demand.

A view keeps only recent instances in memory. The recorder indexes the recording by blocks of
instances, and a block is read into a `Matrix` when it is requested.
"""

import contextlib
from collections import OrderedDict
from pathlib import Path
from typing import Final

from paxos_engine.roles.events import (
    AcceptedValue,
    Applied,
    Crashed,
    Entry,
    Header,
    Learned,
    Proposed,
    Synced,
)
from paxos_engine.trace.decisions import PROCESS_CRASH
from paxos_engine.trace.recording.json_codec import TraceFormatError, event_marker, from_line
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.store.packed import Shared
from paxos_engine.trace.view.matrix import NO_INSTANCE, Matrix

INSTANCES_PER_BLOCK: Final = 256
"""Instances that are read back together."""

MAX_REGION_BYTES: Final = 8 << 20
"""Maximum bytes read for one block.

A vote that comes minutes later is omitted, to avoid reading everything in between.
"""

READ_AHEAD_BYTES: Final = 64 << 10
"""Bytes read past a block's last line, to include the syncs that cover its votes."""

MAX_CACHED_BLOCKS: Final = 16

_EVENT_MARKERS: Final = tuple(
    event_marker(kind) for kind in (AcceptedValue, Proposed, Learned, Synced, Applied, Crashed)
)


class InstanceIndex(Shared):
    """Maps blocks of instances to byte ranges of a recording, and caches loaded blocks.

    One thread may add while another reads: each range is a tuple that is replaced atomically.

    Args:
        path: the uncompressed recording.
        header: the trace header, for the node names and the quorum.
    """

    def __init__(self, path: Path, header: Header) -> None:
        self._path = path
        self._file: PinnedFile | None = None
        self._header = header
        self._regions: dict[int, tuple[int, int]] = {}
        self._truncated: set[int] = set()  # blocks with events outside their region
        self._cache: OrderedDict[int, tuple[tuple[int, int], Matrix]] = OrderedDict()

    def open(self) -> None:
        """Open the recording, once it exists. A pipe cannot be read back and is ignored."""
        if self._path.is_file():
            with contextlib.suppress(OSError):  # the file may be write-only
                self._file = PinnedFile(self._path)

    def add(self, entry: Entry, start: int, end: int) -> None:
        """Record that the line of `entry` spans the byte offsets `start` to `end`."""
        match entry.event:
            case AcceptedValue(instance=instance) | Proposed(instance=instance):
                pass
            case Learned(instance=instance, source="votes" | "decision"):
                pass
            case _:
                return
        block = instance // INSTANCES_PER_BLOCK
        first, _ = self._regions.get(block, (start, end))
        if end - first <= MAX_REGION_BYTES:
            self._regions[block] = (first, end)
        else:
            self._truncated.add(block)

    def block_of(self, instance: int) -> Matrix | None:
        """Return the matrix of the block that contains `instance`, or None if unavailable."""
        block = instance // INSTANCES_PER_BLOCK
        region = self._regions.get(block)
        if region is None or self._file is None:
            return None
        cached = self._cache.get(block)
        if cached is None or cached[0] != region:
            try:
                cached = (region, self._load_block(self._file, block, region))
                self._cache[block] = cached
            except OSError:  # behave as if there were no recording
                return None
        self._cache.move_to_end(block)
        if len(self._cache) > MAX_CACHED_BLOCKS:
            self._cache.popitem(last=False)
        if block in self._truncated:
            cached[1].complete_from = NO_INSTANCE
        return cached[1]

    def _load_block(self, file: PinnedFile, block: int, region: tuple[int, int]) -> Matrix:
        start, end = region
        data = file.reader(start)(end - start + READ_AHEAD_BYTES)
        if len(data) < end - start:
            raise OSError("the recording is truncated, or not flushed yet")
        *lines, _ = data.split(b"\n")  # the read may end in the middle of a line
        is_damaged = not lines or not all(line.startswith(b'{"seq"') for line in lines)
        matrix = Matrix()
        header = self._header
        matrix.begin((*header.leaders, *header.acceptors), header.quorum[1])
        for line in lines:
            if any(marker in line for marker in _EVENT_MARKERS):
                try:
                    entry = from_line(line)
                except TraceFormatError:
                    is_damaged = True
                    continue
                _apply_entry(matrix, entry, block)
        # The sync that makes a vote count may come after the region.
        if is_damaged or any(matrix.unsynced(name) for name in header.acceptors):
            matrix.complete_from = NO_INSTANCE
        return matrix


def _apply_entry(matrix: Matrix, entry: Entry, block: int) -> None:
    match entry.event:
        case Synced(mark=mark):
            matrix.synced(entry.node, mark)
        case Crashed(kind=kind) if kind != PROCESS_CRASH and matrix.rows(entry.node):
            matrix.forget_unsynced(entry.node)
        case AcceptedValue(instance=instance) as vote if instance // INSTANCES_PER_BLOCK == block:
            matrix.accepted(entry.node, vote)
        case Proposed(instance=instance) as proposed if instance // INSTANCES_PER_BLOCK == block:
            matrix.proposed(entry.node, proposed)
        case Learned(instance=instance) as learned if instance // INSTANCES_PER_BLOCK == block:
            matrix.learned(entry.node, learned)
        case Applied(instance=instance) as applied if instance // INSTANCES_PER_BLOCK == block:
            matrix.applied(applied)
