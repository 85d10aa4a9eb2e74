"""Standard output as the target of a backup, which must get the backup and nothing else."""

import io
import os
import stat
from typing import IO, Any

from paxos_engine.distributed.node_store import storage_errors
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.disk import StorageError


class OutputStream:
    """Checks where `stdout` leads. `is_shared` says that messages would end up in the backup.

    Raises:
        StorageError: what is written there could not be restored.
    """

    def __init__(self, stdout: IO[Any], stderr: IO[Any]) -> None:
        self._stdout = stdout
        target = _stat(stdout)
        messages = _stat(stderr)
        self.is_shared = bool(target and messages and os.path.samestat(target, messages))
        self._is_file = target is not None and stat.S_ISREG(target.st_mode)
        if target is None:
            return
        if os.path.samestat(target, os.stat(os.devnull)):  # it stands in for a closed one, too
            raise StorageError(f"standard output is closed or {os.devnull}: give a file name")
        if self._is_file and target.st_size:
            raise StorageError(
                "standard output is a file that is not empty, as after >> or a message of nohup:"
                " give a file name instead of -"
            )
        if self.is_shared and not self._is_file:  # a pipe does not show what else it has got
            raise StorageError(
                "standard error goes into the backup too, and would damage it: leave out 2>&1, or"
                " give a file name"
            )

    def finish(self, size: int) -> None:
        """Sync a file; StorageError unless it holds just the `size` bytes of the backup."""
        if not self._is_file:
            return
        descriptor = self._stdout.fileno()
        with storage_errors("standard output"):
            SystemDevice().sync(descriptor)
            if os.fstat(descriptor).st_size != size:
                raise StorageError(
                    "something else wrote to standard output, and damaged the backup: give a file"
                    " name instead of -"
                )


def _stat(stream: IO[Any]) -> os.stat_result | None:
    try:
        return os.fstat(stream.fileno())
    except io.UnsupportedOperation:  # a stream in memory
        return None
