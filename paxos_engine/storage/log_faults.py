"""Finds out what other programs have done to a WAL file that is open as `descriptor`."""

import os
from pathlib import Path
from typing import Final

from paxos_engine.storage.block_checksums import BlockChecksums
from paxos_engine.storage.disk import LogFault, StorageError
from paxos_engine.storage.wal_format import read_header

_MAX_HEADER_BYTES: Final = 4096


def find_damage(descriptor: int, path: Path, checksums: BlockChecksums) -> LogFault | None:
    """Return how the open file has lost synced records, or why that cannot be told; or None."""
    try:
        if os.fstat(descriptor).st_nlink == 0:
            text = f"its log was deleted, replaced or moved to another volume ({path})"
            return LogFault("lost", text)
        if not checksums.matches(descriptor):
            return LogFault("lost", f"its log was emptied, truncated or overwritten ({path})")
    except OSError as error:
        text = f"its log cannot be checked ({path}: {error.strerror or error})"
        return LogFault("unchecked", text)
    return None


def find_misplacement(descriptor: int, path: Path, newest: Path) -> LogFault | None:
    """Return why a start, which reads `newest`, would not find the open file at `path`; or None."""
    if newest > path:
        return LogFault("displaced", f"a later file hides its log ({newest})")
    try:
        if not os.path.samestat(path.stat(), os.fstat(descriptor)):
            return LogFault("displaced", f"another file is in the place of its log ({path})")
    except OSError as error:
        return LogFault("absent", f"its log is out of reach ({path}: {error.strerror or error})")
    return None


def is_log_of(path: Path, cluster: str, node: str) -> bool:
    """Return whether the file at `path` begins like a WAL of this node."""
    try:
        with path.open("rb") as file:
            header, _ = read_header(file.read(_MAX_HEADER_BYTES), str(path))
    except OSError, StorageError:
        return False
    return (header.cluster, header.node) == (cluster, node)
