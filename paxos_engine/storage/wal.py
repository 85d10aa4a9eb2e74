"""A node's write-ahead log (WAL) in a file: append, fsync, compaction and crash recovery."""

from __future__ import annotations

import contextlib
import logging
import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

from paxos_engine.roles.effects import Record
from paxos_engine.storage.device import Device, SystemDevice, lock_directory, unlock_directory
from paxos_engine.storage.disk import BufferedDisk, DamagedLog, DiskFailure, StorageError
from paxos_engine.storage.record_codec import pack_lazily, unpack
from paxos_engine.storage.wal_format import (
    ADVICE,
    Body,
    FileHeader,
    LogContents,
    batch_length,
    read_log,
    stream_batch,
)

_log = logging.getLogger(__name__)

PREALLOCATE_BYTES: Final = 1 << 20
"""Bytes preallocated at a time, so that most fsyncs need not update the file size."""

SEAL: Final = b"sealed"
"""The body of the frame that marks a clean shutdown."""

_LOG_NAME: Final = re.compile(r"log-\d{8}")

_TEMP_NAME: Final = re.compile(r"log-\d{8}\.new")


def log_files(directory: Path) -> list[Path]:
    """Return a node's WAL files, oldest first; copies under other names are ignored."""
    return sorted(path for path in directory.glob("log-*") if _LOG_NAME.fullmatch(path.name))


def temp_files(directory: Path) -> list[Path]:
    """Return the temporary files left by an interrupted WAL creation or compaction."""
    return [path for path in directory.glob("log-*.new") if _TEMP_NAME.fullmatch(path.name)]


def unpack_records(bodies: Iterable[bytes | memoryview], path: Path) -> list[Record]:
    """Decode the frames of the WAL file at `path`. Raises StorageError at an unknown record."""
    try:
        return [unpack(body) for body in bodies if body != SEAL]
    except ValueError as error:
        raise StorageError(f"{path}: {error}; use the program that wrote it") from error


class DurableDisk(BufferedDisk):
    """The WAL of one node, in its own locked directory.

    Args:
        directory: the node's directory, which must exist.
        cluster: the id of the cluster.
        node: the id of the node.
        create: create a WAL if there is none; otherwise an empty directory is an error.
        blank_at: begin as a wiped disk with this mark, in a directory without a WAL.
        accept_damaged_tail: see `read_log`.
        device: replaces the system calls, for fault injection.
        on_synced: called with the new mark after each sync.

    Raises:
        StorageError: the WAL is in use, foreign, of a later version, or missing.
        DamagedLog: the WAL is corrupt; the message names the file and offset.
    """

    kind = "disk"

    def __init__(
        self,
        directory: Path,
        cluster: str,
        node: str,
        *,
        create: bool = False,
        blank_at: int | None = None,
        accept_damaged_tail: bool = False,
        device: Device | None = None,
        on_synced: Callable[[int], None] = lambda mark: None,
    ) -> None:
        super().__init__()
        self.held = 0
        self.bytes = 0
        self.notice = ""  # describes the tail that recovery dropped, if any
        self.accepts_loss = False  # whether the user has accepted the loss of records
        self.directory = directory
        self._cluster = cluster
        self._node = node
        self._device = device or SystemDevice()
        self._on_synced = on_synced
        self._file = -1
        self._number = 0
        self._lock = lock_directory(directory, node)
        try:
            files = log_files(directory)
            if files:
                self._open(files[-1], accept_damaged_tail)
            elif blank_at is not None:
                self.mark, self.wiped = blank_at, True
                self.refusal = f"the disk of {node} was wiped"
            elif create:
                self._create_file([], mark=0)
            else:
                raise StorageError(
                    f"{directory} holds no log, and {node} is known in this cluster: it may"
                    " have voted or led before and forgotten it, so it does neither; put back its"
                    f" very disk (never an older copy), give {node} a new disk, or use the unsafe"
                    " --allow-empty-disk"
                )
        except BaseException:
            self._release()
            raise

    def sync(self) -> int:
        """Write the pending records as one batch and fsync; return the bytes written.

        Raises:
            DiskFailure: this or an earlier write or fsync failed.
        """
        if not self._pending:
            return 0
        count = len(self._pending)
        written = self._write([pack_lazily(record) for record in self._pending])
        self._pending.clear()
        self.mark += count
        self.held += count
        # Only after the fsync: a WAL that ends below its high-water mark is refused.
        self._on_synced(self.mark)
        return written

    def replace(self, records: Sequence[Record]) -> None:
        """Compact the WAL: switch to a new file that holds only the checkpoint `records`.

        The old file is removed only when the new file and its directory entry are durable.
        """
        self.sync()
        assert not self._pending, "the new file stands for every record, so none may be left"
        old = self._path(self._number)
        with self._fail_stop("replace"):
            self._close_file()
            self._create_file([pack_lazily(record) for record in records], self.mark)
            self._device.unlink(old)
            self._device.sync_directory(self.directory)

    def records(self) -> list[Record]:
        """Return the durable records, oldest first, as read from the file.

        Raises:
            DamagedLog: the file does not hold what was synced.
            StorageError: it cannot be read.
        """
        path = self._path(self._number)
        try:
            contents = read_log(path.read_bytes(), str(path))
        except OSError as error:
            raise StorageError(f"{path} cannot be read: {error.strerror or error}") from error
        self._check_unchanged(path, contents)
        return unpack_records(contents.bodies[: self._frames], path)

    def wipe(self) -> None:
        """Delete the WAL, but keep the directory: an empty directory indicates the wipe.

        Raises:
            DiskFailure: it cannot be removed.
        """
        self._pending.clear()
        self.wiped, self.held = True, 0
        self.refusal = f"the disk of {self._node} was wiped"
        self._close_file()
        try:
            for path in log_files(self.directory):
                self._device.unlink(path)
            self._device.sync_directory(self.directory)
        except OSError as error:
            self.refusal = f"wipe failed on {self.directory}: {error.strerror or error}"
            raise DiskFailure(self.refusal) from error

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Start a WAL with `records` after a wipe; the mark continues, so that marks stay unique.

        The file appears with all of them, or not at all.

        Raises:
            DiskFailure: the file could not be created.
        """
        self.refusal = ""
        with self._fail_stop("renewal"):
            self._create_file([pack_lazily(each) for each in records], self.mark + len(records))
        self.wiped = False
        self._on_synced(self.mark)

    def close(self) -> None:
        """Seal the WAL and unlock the directory; idempotent.

        A failure to seal is logged. The next start then treats the tail as after a crash.
        """
        try:
            # A wiped log has an open file if its renewal was cut short.
            if self._file >= 0 and not self.refusal and not self.wiped:
                with self._fail_stop("seal"):
                    self.sync()
                    self._write([SEAL])
                    self._device.truncate(self._file, self._end)
                    self._device.sync(self._file)
        except DiskFailure as error:
            _log.error("a log was not closed cleanly: %s", error, exc_info=error)
        finally:
            self._release()

    def _release(self) -> None:
        self._close_file()
        if self._lock >= 0:
            unlock_directory(self._lock)
            self._lock = -1

    def _close_file(self) -> None:
        descriptor, self._file = self._file, -1
        if descriptor >= 0:
            with contextlib.suppress(OSError):  # fsync has already reported any data loss
                os.close(descriptor)

    # --- the file ------------------------------------------------------------------------

    def _path(self, number: int) -> Path:
        return self.directory / f"log-{number:08}"

    def _open(self, path: Path, accept_damaged_tail: bool) -> None:
        """Recover from the newest WAL file, and remove leftovers of an interrupted compaction."""
        contents = read_log(path.read_bytes(), str(path), accept_damaged_tail=accept_damaged_tail)
        header = contents.header
        if (header.cluster, header.node) != (self._cluster, self._node):
            raise StorageError(
                f"{path} belongs to {header.node} of cluster {header.cluster}, and not to"
                f" {self._node} of {self._cluster}: give the right --data-dir"
            )
        self._number = int(path.name.removeprefix("log-"))
        self.notice, self.accepts_loss = contents.notice(str(path)), contents.corrupt
        if contents.bodies[-1:] == [SEAL] or not contents.bodies:
            self._file = os.open(path, os.O_RDWR | os.O_CLOEXEC)
            # Leftover bytes after the end must not look like a later batch.
            self._device.truncate(self._file, contents.end)
            self._device.sync(self._file)
            self._set_position(contents)
        else:
            # After a failed fsync the page cache can hold pages marked clean that never reached the
            # device. Only rewriting them to a new file makes them durable for certain.
            self._set_position(contents)
            self._create_file([body for body in contents.bodies if body != SEAL], self.mark)
        # Make the newest file's directory entry durable before removing its predecessor.
        self._device.sync_directory(self.directory)
        for old in [*log_files(self.directory)[:-1], *temp_files(self.directory)]:
            self._device.unlink(old)

    def _set_position(self, contents: LogContents) -> None:
        records = sum(body != SEAL for body in contents.bodies)
        self.mark = contents.header.mark + records - contents.header.checkpoint
        self.held = records
        self._frames, self._batches = contents.frames, contents.batches
        self._end = self._reserved = contents.end
        self.bytes = contents.end

    def _check_unchanged(self, path: Path, contents: LogContents) -> None:
        """Raise DamagedLog if the file was modified externally since we wrote it."""
        # A batch whose sync failed may be there as well: it is not durable, and not returned.
        more = contents.frames > self._frames and not self.refusal
        if contents.frames < self._frames or more:
            raise DamagedLog(
                f"{path} has changed while it was in use: its records end at offset"
                f" {contents.end}, and {self._end} bytes were synced, so this node does not vote;"
                f" {ADVICE}"
            )

    def _create_file(self, bodies: Sequence[Body], mark: int) -> None:
        """Create the next WAL file atomically: write a temporary file, fsync, and rename."""
        # With a lower mark, a restart would take the log for an older copy.
        assert mark >= self.mark, f"the mark of {self._node} fell from {self.mark} to {mark}"
        number = self._number + 1
        path = self._path(number)
        temp = path.with_suffix(".new")
        self._file = self._device.create(temp)
        header = FileHeader(self._cluster, self._node, mark, len(bodies)).pack()
        self._write_and_sync(stream_batch(bodies, 0, 1, prefix=header), 0)
        self._device.rename(temp, path)
        self._device.sync_directory(self.directory)
        self._number, self.mark, self.held = number, mark, len(bodies)
        self._frames, self._batches = len(bodies), 1 if bodies else 0
        self._end = self._reserved = self.bytes = len(header) + batch_length(bodies)

    def _write_and_sync(self, pieces: Iterable[bytes | memoryview], offset: int) -> None:
        for piece in pieces:
            self._device.write(self._file, piece, offset)
            offset += len(piece)
        self._device.sync(self._file)

    def _write(self, bodies: Sequence[Body]) -> int:
        length = batch_length(bodies)
        with self._fail_stop("write"):
            self._preallocate(self._end + length)
            self._write_and_sync(stream_batch(bodies, self._frames, self._batches + 1), self._end)
        # Only now: a batch counts once it is synced, and after a failure nothing is written again.
        self._end += length
        self.bytes = self._end
        self._frames += len(bodies)
        self._batches += 1
        return length

    def _preallocate(self, end: int) -> None:
        if end <= self._reserved or not hasattr(os, "posix_fallocate"):
            return
        # Preallocation may fail on a nearly full disk that still has space for the write.
        with contextlib.suppress(OSError):
            os.posix_fallocate(self._file, self._reserved, end + PREALLOCATE_BYTES - self._reserved)
            self._reserved = end + PREALLOCATE_BYTES

    @contextlib.contextmanager
    def _fail_stop(self, operation: str) -> Iterator[None]:
        """Convert an OSError to `DiskFailure`, and refuse all later writes."""
        if self.refusal:
            raise DiskFailure(self.refusal)
        try:
            yield
        except OSError as error:
            self.refusal = (
                f"{operation} failed on {self._path(self._number)}: {error.strerror or error};"
                " this log is not written again until the program is restarted"
            )
            raise DiskFailure(self.refusal) from error
