"""The high-water mark of each node's WAL, stored outside the node's directory.

A WAL that was restored from an older copy, or truncated exactly between two batches, looks intact.
If it ends below its high-water mark, the node may have lost votes.

The file has a 16-byte slot per node. It is written after each WAL sync but fsynced only
occasionally, so after a power cut it may lag, but is never ahead.
"""

import contextlib
import os
import struct
from collections.abc import Sequence
from pathlib import Path
from typing import Final
from zlib import crc32

from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.system.private_files import FILE_MODE

NAME: Final = "reached"

SYNC_EVERY: Final = 1_000
"""A node's records between two fsyncs of this file; the maximum lag after a power cut."""

_SLOT: Final = struct.Struct("<QII")  # records, their checksum, 0


def describe_shortfall(location: str, node: str, found: int, expected: int) -> str:
    """Say how far a WAL ends below its high-water mark."""
    return f"{location} holds {found:,} records of {node}, and {expected:,} were on disk"


def stale_log_message(location: str, node: str, found: int, expected: int) -> str:
    """Return the error message for a WAL that ends below its high-water mark."""
    return (
        f"{describe_shortfall(location, node, found, expected)}:"
        " it was put back from an older copy, or lost its end."
        " It may have voted or led with what is missing, so it does"
        " neither; put back the very log that it wrote last"
    )


class HighWaterMarks:
    """The file with the high-water marks of one cluster.

    Args:
        directory: the data directory.
        nodes: all nodes, in an order that never changes.
    """

    def __init__(self, directory: Path, nodes: Sequence[str]) -> None:
        self._slots = {name: index for index, name in enumerate(nodes)}
        flags = os.O_RDWR | os.O_CREAT | os.O_CLOEXEC
        self._anchor = AnchoredPath(directory / NAME)
        self._file = os.open(self._anchor.path, flags, FILE_MODE)
        self._synced = dict.fromkeys(nodes, 0)

    def get(self, node: str) -> int | None:
        """Return the node's high-water mark, in records; None if it is unknown."""
        return self._read(self._file, node)

    def _read(self, descriptor: int, node: str) -> int | None:
        data = os.pread(descriptor, _SLOT.size, self._slots[node] * _SLOT.size)
        if len(data) < _SLOT.size:
            return None  # a directory of an earlier version
        records, checksum, _ = _SLOT.unpack(data)
        return records if checksum == _checksum(records) else None

    def update(self, node: str, records: int) -> None:
        """Set the node's high-water mark to `records` durable records.

        Only the node's own thread calls this. Write errors are ignored: the WAL is authoritative,
        and this file may lag.
        """
        slot = _SLOT.pack(records, _checksum(records), 0)
        with contextlib.suppress(OSError):
            os.pwrite(self._file, slot, self._slots[node] * _SLOT.size)
            if records >= self._synced[node] + SYNC_EVERY:
                self._synced[node] = records
                os.fsync(self._file)

    def update_copy(self, node: str, records: int) -> None:
        """Raise the node's mark in the file that has this one's path now, if there is one.

        An older copy of a log is then refused, even if this file was copied along with it.
        """
        slot = _SLOT.pack(records, _checksum(records), 0)
        with contextlib.suppress(OSError), self._anchor.path.open("r+b", buffering=0) as file:
            if (self._read(file.fileno(), node) or 0) < records:
                os.pwrite(file.fileno(), slot, self._slots[node] * _SLOT.size)
                os.fsync(file.fileno())

    def reset(self, node: str) -> None:
        """Set the node's mark to 0 durably, before it gets a new log. Raises OSError."""
        os.pwrite(self._file, _SLOT.pack(0, _checksum(0), 0), self._slots[node] * _SLOT.size)
        os.fsync(self._file)
        self._synced[node] = 0

    def close(self) -> None:
        """Fsync and close the file; idempotent."""
        descriptor = self._file
        self._file = -1
        if descriptor >= 0:
            with contextlib.suppress(OSError):
                os.fsync(descriptor)
            os.close(descriptor)


def _checksum(records: int) -> int:
    return crc32(records.to_bytes(8, "little"))
