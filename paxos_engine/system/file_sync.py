"""Syncs the files that a user saves. Unlike a node's disk, they may do without fsync."""

import errno
import os
from pathlib import Path


def sync_if_supported(path: Path) -> None:
    """Fsync a file unless its file system cannot; raise OSError for any other failure."""
    with path.open("r+b") as file:
        try:
            os.fsync(file.fileno())
        except OSError as error:
            if error.errno not in (errno.EINVAL, errno.ENOSYS, errno.ENOTSUP, errno.EOPNOTSUPP):
                raise
