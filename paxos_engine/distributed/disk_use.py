"""How much room a node's data directory takes, has left, and needs."""

import contextlib
import shutil
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from paxos_engine.storage.wal import PREALLOCATE_BYTES, log_files, temp_files
from paxos_engine.system.system_files import without_system_files


class DiskUse(NamedTuple):
    """The bytes in a data directory, in its log and free beside it, and its device number."""

    used: int | None = None
    log: int | None = None
    free: int | None = None
    volume: int | None = None


def disk_use(directory: Path) -> DiskUse:
    """Measure `directory`. Every field is None if it cannot be read."""
    try:
        return DiskUse(
            used=_total_size(without_system_files(directory.iterdir())),
            log=_total_size(log_files(directory)[-1:]),
            free=shutil.disk_usage(directory).free,
            volume=directory.stat().st_dev,
        )
    except OSError:
        return DiskUse()


def room_to_go_on(log_bytes: int) -> int:
    """Return the free bytes that a running node should have.

    A snapshot, a compaction and a start after a crash each write about as much as the log holds.
    Twice that leaves time to act while the log grows.
    """
    return 2 * (log_bytes + PREALLOCATE_BYTES)


def room_to_start(directory: Path, *, is_sealed: bool) -> int:
    """Return the free bytes that a node needs to start. A log that is not sealed is copied."""
    if is_sealed:
        return PREALLOCATE_BYTES
    copy = _total_size(log_files(directory)[-1:]) - _total_size(temp_files(directory))
    return max(copy, 0) + PREALLOCATE_BYTES


def _total_size(paths: Iterable[Path]) -> int:
    total = 0
    for path in paths:
        with contextlib.suppress(OSError):  # the node may just have compacted its log
            total += path.stat().st_size
    return total
