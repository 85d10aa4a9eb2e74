"""Raises the limit of open files, 256 on macOS, to what a cluster needs."""

import contextlib
import errno
import os
import resource
from typing import Final

from paxos_engine.runtime.config import ClusterConfig

FILES_PER_NODE: Final = 1
"""The socket of a node."""

FILES_PER_DISK: Final = 4
"""A node's WAL, its lock file, and during a compaction its directory and the next WAL."""

FILES_PER_THREAD: Final = 3
"""A selector and the socket pair that wakes it."""

SPARE_FILES: Final = 24
"""The recording, the journal, and files that are open only briefly."""

_MAX_DESCRIPTOR: Final = 2**31 - 1


def files_needed(config: ClusterConfig) -> int:
    """Return the maximum number of file descriptors that a cluster uses."""
    nodes = config.leaders + config.acceptors + 1  # the client
    threads = nodes if config.has_thread_each else 1
    disks = nodes if config.data_dir is not None else 0
    return (
        nodes * FILES_PER_NODE + threads * FILES_PER_THREAD + disks * FILES_PER_DISK + SPARE_FILES
    )


def raise_file_limit(wanted: int) -> int:
    """Raise the limit towards `wanted`, as far as the system allows; return the limit."""
    limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if limit == resource.RLIM_INFINITY:
        return _MAX_DESCRIPTOR
    if hard_limit != resource.RLIM_INFINITY:
        wanted = min(wanted, hard_limit)
    if limit < wanted:
        with contextlib.suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard_limit))
            return wanted
    return min(limit, _MAX_DESCRIPTOR)


def allow_open_files(more: int) -> None:
    """Raise the limit so that this process can open `more` files.

    Raises:
        OSError: the limit cannot be raised that far.
    """
    limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    needed = len(os.listdir("/dev/fd")) + more
    if limit == resource.RLIM_INFINITY or needed <= limit:
        return
    try:
        resource.setrlimit(resource.RLIMIT_NOFILE, (needed, hard_limit))
    except (OSError, ValueError) as error:
        raise OSError(
            errno.EMFILE,
            f"{needed:,} open files are needed, but only {limit:,} are allowed: raise the limit"
            " (ulimit -n) or start fewer nodes",
        ) from error
