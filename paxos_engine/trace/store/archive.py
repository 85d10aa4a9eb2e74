"""Keeps the newest entries of a trace in temporary files, for looking back."""

import logging
import pickle
import threading
import zlib
from array import array
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from typing import Final

from paxos_engine.roles.events import Entry, Skipped
from paxos_engine.trace.hub import seq_after
from paxos_engine.trace.store.block_store import BlockStore

BLOCK_ENTRIES: Final = 500
"""Entries that are compressed together. A key may have to wait for one block."""

_log = logging.getLogger(__name__)


class EntryArchive:
    """A bounded store that one thread appends to while others read it.

    Args:
        max_bytes: the compressed size from which the oldest entries are dropped.
    """

    def __init__(self, max_bytes: int) -> None:
        self.error = ""  # why entries are missing, other than by the limit
        self.complete_from = 0  # no entry from this `seq` on was dropped or lost
        self._max_bytes = max_bytes
        self._blocks = BlockStore(max_bytes)
        self._firsts = array("q")  # of each block that is still there: the `seq` it begins with
        self._newest: list[Entry] = []
        self._lock = threading.Lock()

    @property
    def oldest(self) -> int:
        """The `seq` before which all entries were dropped."""
        with self._lock:
            return self._firsts[0] if self._firsts else self.complete_from

    def extend(self, entries: Sequence[Entry]) -> None:
        """Append the next entries of the trace."""
        with self._lock:
            self._newest += entries
            while len(self._newest) >= BLOCK_ENTRIES:
                block = self._newest[:BLOCK_ENTRIES]
                del self._newest[:BLOCK_ENTRIES]
                if not self._write(block):
                    self.complete_from = seq_after(block[-1])

    def _write(self, entries: list[Entry]) -> bool:
        """Store one block, at the expense of the oldest; return whether that has worked."""
        data = zlib.compress(pickle.dumps(entries, pickle.HIGHEST_PROTOCOL), level=1)
        if len(data) > self._max_bytes:
            return False
        self._firsts.append(entries[0].seq)
        oldest = self._blocks.first
        try:
            self._blocks.append(data)
        except OSError as error:
            self._report("written", error)
            return False
        finally:
            del self._firsts[: self._blocks.first - oldest]
        if self._blocks.first > oldest:
            self.complete_from = max(self.complete_from, self._firsts[0])
            self.error = "the disk is full" if self._blocks.is_disk_full else ""
        return True

    def entries(self, first: int, last: int) -> Iterator[Entry]:
        """Yield the entries numbered `first` to `last`, with a `Skipped` for dropped ones."""
        for block in self._blocks_around(first):
            if _is_gapless(block, first, last):  # nearly all are, and need no test for each entry
                yield from block
                first = seq_after(block[-1])
                continue
            for entry in block:
                if (dropped := min(entry.seq, last + 1) - first) > 0:
                    yield Entry(first, entry.t, "trace", Skipped(dropped))
                if entry.seq > last:
                    return
                if entry.seq >= first:
                    yield entry
                    first = seq_after(entry)

    def _blocks_around(self, first: int) -> Iterator[list[Entry]]:
        """Yield the stored blocks, beginning with the one that has entry `first`."""
        with self._lock:
            passed = max(0, bisect_right(self._firsts, first) - 1)
            numbers = range(self._blocks.first + passed, len(self._blocks))
            newest = self._newest.copy()
        for number in numbers:
            yield self._read(number)
        yield newest

    def _read(self, number: int) -> list[Entry]:
        """Return the entries of a block; none if it was dropped or lost."""
        with self._lock:
            try:
                data = self._blocks.read(number)
            except LookupError:
                return []
            except OSError as error:
                self._report("read", error)
                return []
        # The file has no name, and is our own.
        entries: list[Entry] = pickle.loads(zlib.decompress(data))
        return entries

    def _report(self, operation: str, error: OSError) -> None:
        if not self.error:
            _log.warning("the past is incomplete: its temporary file failed", exc_info=error)
        self.error = f"the temporary file could not be {operation}: {error.strerror or error}"


def _is_gapless(block: list[Entry], first: int, last: int) -> bool:
    """Return whether `block` is numbered consecutively from `first`, and ends by `last`."""
    end = first + len(block) - 1
    return first <= end <= last and (block[0].seq, block[-1].seq) == (first, end)
