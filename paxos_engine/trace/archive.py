"""Keeps the newest entries of a merged trace in memory, compressed, for looking back."""

from __future__ import annotations

import threading
import zlib
from collections import deque
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from paxos_engine.roles.events import Entry, Skipped
from paxos_engine.trace.hub import seq_after
from paxos_engine.trace.msgpack_codec import decode_events, encode_events

MAX_BYTES: Final = 64 * 1024 * 1024

BLOCK_ENTRIES: Final = 1_000


class _Block(NamedTuple):
    first: int
    end: int  # the `seq` after the block
    data: bytes

    def entries(self) -> Iterator[Entry]:
        seq = self.first
        for timed in decode_events(zlib.decompress(self.data)):
            yield (entry := Entry(seq, *timed))
            seq = seq_after(entry)


class EntryArchive:
    """A bounded store that one thread appends to while others read it.

    Args:
        max_bytes: the compressed size from which the oldest entries are dropped.
    """

    def __init__(self, max_bytes: int = MAX_BYTES) -> None:
        self._free_bytes = max_bytes
        self._blocks: deque[_Block] = deque()
        self._newest: list[Entry] = []
        self._lock = threading.Lock()

    def extend(self, entries: Sequence[Entry]) -> None:
        """Append the next entries of the trace."""
        with self._lock:
            self._newest += entries
            if len(self._newest) < BLOCK_ENTRIES:
                return
            full, self._newest = self._newest, []
            data = zlib.compress(encode_events([(e.t, e.node, e.event) for e in full]), level=1)
            self._blocks.append(_Block(full[0].seq, seq_after(full[-1]), data))
            self._free_bytes -= len(data)
            while self._free_bytes < 0:
                self._free_bytes += len(self._blocks.popleft().data)

    def entries(self, first: int, last: int) -> Iterator[Entry]:
        """Yield the entries numbered `first` to `last`, with a `Skipped` for dropped ones."""
        with self._lock:
            parts = [block.entries() for block in self._blocks if block.end > first]
            parts.append(iter(self._newest.copy()))
        for entry in (entry for part in parts for entry in part):
            if (dropped := min(entry.seq, last + 1) - first) > 0:
                yield Entry(first, entry.t, "trace", Skipped(dropped))
            if entry.seq > last:
                return
            if entry.seq >= first:
                yield entry
                first = seq_after(entry)
