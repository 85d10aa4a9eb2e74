"""How much room a node's data directory takes, has left, and needs."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterable
from pathlib import Path

from paxos_engine.storage.wal import PREALLOCATE_BYTES, log_files, temp_files


def disk_use(directory: Path) -> tuple[int | None, int | None]:
    """Return the bytes in `directory`, and those free beside it; None if it cannot be read."""
    try:
        return _total_size(directory.iterdir()), shutil.disk_usage(directory).free
    except OSError:
        return None, None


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
