"""The files of one node: its WAL, and the state beside it that reveals a lost or outdated WAL."""

import contextlib
import errno
import os
import secrets
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from paxos_engine.distributed.disk_ids import DISK_ID_BYTES, KnownDisk, known_disk
from paxos_engine.distributed.extent import Extent, extent_of
from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec, describe_difference
from paxos_engine.roles.effects import DisksRecord, Record
from paxos_engine.roles.new_disks.disks import FIRST_DISK, DiskTable, disk_of, merge_tables
from paxos_engine.roles.new_disks.rejoin import first_record
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.storage.datadir import aside_path, disk_record, set_logs_aside
from paxos_engine.storage.device import (
    Device,
    SystemDevice,
    lock_directory,
    make_directory,
    unlock_directory,
    write_atomically,
)
from paxos_engine.storage.disk import DamagedLog, Disk, InUse, StorageError
from paxos_engine.storage.high_water import NAME as REACHED
from paxos_engine.storage.high_water import HighWaterMarks
from paxos_engine.storage.memory import MemoryDisk
from paxos_engine.storage.saved_memory import newest_saved_file
from paxos_engine.storage.tightening import tighten_own_files
from paxos_engine.storage.wal import DurableDisk, log_files, unpack_records
from paxos_engine.storage.wal_format import read_log
from paxos_engine.system.private_files import FOLDER_MODE
from paxos_engine.system.system_files import without_system_files

INCARNATION_STRIDE: Final = 1_000_001
"""A node that has lost its count of starts continues at a multiple of this, above any it had.

It is odd, so that the low bits, from which message ids are made, differ too.
"""

_READ_ATTEMPTS: Final = 5
"""How often `inspect_running` reads the files, if they change meanwhile."""

_NUMBERED: Final = " (with replaced disks, which need version 0.3.0)"
"""Follows the cluster's id in a node.json with disk numbers that 0.3.0 to 1.6.9 wrote."""


class NodeState(msgspec.Struct, omit_defaults=True):
    """The contents of node.json.

    Args:
        identity: `ClusterSpec.identity` when the disk was created.
        incarnation: how often the node has been started; see also `INCARNATION_STRIDE`.
        seen: the ids of its own disk and of all that it has heard of, by node. Only `replace` may
            give these nodes another disk.
        disks: the numbers of those disks. They include the table in the WAL.
        superseded_by: the number of another disk of this node that a peer has shown, if any.
        is_new: whether the node's events have yet to show its new disk.
    """

    identity: dict[str, str]
    incarnation: int = 0
    seen: dict[str, bytes] = {}
    disks: DiskTable = ()
    superseded_by: int = 0
    is_new: bool = False


@dataclass(frozen=True, slots=True)
class StoredDisk:
    """What a node's own files say of its disk.

    Args:
        number: the highest disk number that they show for the node.
        sound: the disk, if the node could start from it.
        is_joining: whether that disk waits to be admitted.
        extent: how much of the history the log holds, if it can be read.
    """

    number: int
    sound: KnownDisk | None = None
    is_joining: bool = False
    extent: Extent | None = None


class _Wal(NamedTuple):
    """A summary of a WAL: what it says of its disk, its mark, and its part of the history."""

    record: DisksRecord
    mark: int
    extent: Extent


class LostDisk(DamagedLog):
    """The nodes `names` cannot start from their disks. What helps depends on the other nodes."""

    def __init__(self, message: str, *names: str) -> None:
        super().__init__(message)
        self.names = names


class MissingDisk(LostDisk):
    """A node's files are gone. It can start as soon as they are back."""


@contextlib.contextmanager
def storage_errors(path: Path | str) -> Iterator[None]:
    """Turn an OSError into a one-line StorageError about `path`."""
    try:
        yield
    except OSError as error:
        raise StorageError(f"{path} cannot be used: {error.strerror or error}") from error


def is_disk_error(error: BaseException) -> bool:
    """Return whether a call to a node's file system has failed, whatever its files hold."""
    if not isinstance(error, StorageError) or isinstance(error, InUse | DamagedLog):
        return False
    cause = error.__cause__
    return cause is not None and (isinstance(cause, OSError) or is_disk_error(cause))


@contextlib.contextmanager
def _suppress_damage() -> Iterator[None]:
    """Suppress the errors of a damaged file or device, but not those of a wrong setup."""
    try:
        yield
    except DamagedLog:
        pass
    except (StorageError, OSError) as error:
        if getattr(error.__cause__ or error, "errno", None) != errno.EIO:
            raise


class NodeStore:
    """One node's files. As a context manager, it locks them against a second supervisor.

    Every method may raise StorageError. `device` replaces the system calls.
    """

    def __init__(self, spec: ClusterSpec, name: str, device: Device | None = None) -> None:
        self.name = name
        self.note = ""  # any anomaly found by `open_disk`
        self._spec = spec
        self._data_anchor = AnchoredPath(spec.data_dir(name))
        self._state_anchor = AnchoredPath(spec.state_dir(name))
        self._device = device or SystemDevice()
        self._resources = contextlib.ExitStack()

    def __enter__(self) -> NodeStore:
        self._make_private(self._state_dir)
        try:
            lock = lock_directory(self._state_dir, self.name)
        except InUse as error:
            raise InUse(
                f"{self.name} of {self._spec.directory} is already running: wait if that"
                " paxos-tui up is starting or stopping, or else stop it first"
            ) from error
        self._resources.callback(unlock_directory, lock)
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def renew_lock(self) -> None:
        """Take the lock again, whose file may have been lost with the disk."""
        self.close()
        self.__enter__()

    def check_readable(self) -> None:
        """Raise StorageError unless the state can be read and the logs listed, if they exist."""
        self.read_state()
        _ = self.has_wal

    def close(self) -> None:
        """Close the disk and release the lock."""
        self._resources.close()

    @property
    def has_wal(self) -> bool:
        """Whether the node's directory holds a WAL."""
        with storage_errors(self._data_dir):
            try:
                os.listdir(self._data_dir)  # newer versions of pathlib hide I/O errors
            except FileNotFoundError, NotADirectoryError:
                return False
            return bool(log_files(self._data_dir))

    @property
    def is_missing(self) -> bool:
        """Whether a leader or acceptor lacks its WAL or its state. One it cannot list counts."""
        with contextlib.suppress(StorageError, OSError):
            if self.name in self._spec.clients or (self.has_wal and self._state_file.exists()):
                return False
        return True

    @property
    def has_lost_wal(self) -> bool:
        """Whether the WAL of a leader or acceptor is gone, even while the node writes it."""
        with contextlib.suppress(StorageError, OSError):
            # One listing can miss both the old file and the one that replaces it.
            return self.name not in self._spec.clients and not any(self.has_wal for _ in range(2))
        return False

    @property
    def has_files(self) -> bool:
        """Whether the node has its WAL or its state in this directory."""
        with contextlib.suppress(StorageError, OSError):
            return self.has_wal or self._state_file.exists()
        return False

    def read_state(self) -> NodeState | None:
        """Return the node's state, or None if it has none; refuse that of another cluster."""
        if (state := self.read_any_state()) is None:
            return None
        if "id" in state.identity:
            state.identity["id"] = state.identity["id"].removesuffix(_NUMBERED)
        if difference := describe_difference(self._spec.identity, state.identity):
            raise StorageError(
                f"{self._spec.directory / CLUSTER_FILE} differs from the disk of {self.name}"
                f" ({difference}): undo that edit, then give init --from the new value"
            )
        return state

    def read_any_state(self) -> NodeState | None:
        """Return the node's state as it is stored, even if the cluster file says otherwise."""
        with storage_errors(self._state_file):
            try:
                return msgspec.json.decode(self._state_file.read_bytes(), type=NodeState)
            except FileNotFoundError:
                return None
            except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
                raise LostDisk(f"{self._state_file} is damaged", self.name) from error

    def require_state(self) -> NodeState:
        """Return the node's state. Only a client may begin with a new one."""
        if (state := self.read_state()) is None and self.name not in self._spec.clients:
            raise self.missing_disk()
        return state or NodeState(self._spec.identity)

    def make_data_dir(self) -> None:
        """Create the directory of the WAL, in which a state machine may keep files too."""
        self._make_private(self._data_dir)

    def create(self, records: Sequence[Record] = ()) -> None:
        """Create the WAL with `records` in it, and then the state. Clients have no WAL."""
        state = NodeState(self._spec.identity)
        if self.name not in self._spec.clients:
            state.seen[self.name] = secrets.token_bytes(DISK_ID_BYTES)
            self._make_private(self._data_dir)
            with storage_errors(self._data_dir):
                disk = DurableDisk(self._data_dir, self._spec.id, self.name, create=True)
            with contextlib.closing(disk):
                if disk.mark and disk.records() != list(records):
                    raise StorageError(
                        f"{self._data_dir} already holds records: put back the very"
                        f" {self._state_file} that belongs to them, never an older copy"
                    )
                if not disk.mark:
                    disk.append(records)
                    disk.sync()
        self._write_state(state)

    def repair_client(self) -> None:
        """Give a client that has run before a new state, if its own is missing or damaged."""
        if self._readable_state() is None:
            stride = int(time.time())  # it has no disk number to count from
            self._make_private(self._state_dir)
            self._set_state_aside(FIRST_DISK)
            self._write_state(NodeState(self._spec.identity, stride * INCARNATION_STRIDE))

    def next_incarnation(self) -> int:
        """Count a start of the node durably, so that its message ids do not repeat."""
        self._make_private(self._spec.events_dir(self.name))
        state = self.require_state()
        state.incarnation += 1
        self._write_state(state)
        return state.incarnation

    def remember_disks(self, ids: Mapping[str, bytes], numbers: DiskTable = ()) -> None:
        """Store the disks that the node has heard of; see `NodeState`."""
        self._update_state(seen=dict(ids), disks=numbers)

    def mark_superseded(self, number: int) -> None:
        """Make sure that this disk never starts again, also where it reaches no peer."""
        self._update_state(superseded_by=number)

    def mark_announced(self) -> None:
        """Note that the node's events show its new disk."""
        self._update_state(is_new=False)

    def open_disk(self, *, accept_damaged_tail: bool = False, device: Device | None = None) -> Disk:
        """Open the WAL until `close`; refuse one that is missing, replaced or has lost records."""
        tighten_own_files(self._data_dir, self._state_dir)
        if self.name in self._spec.clients:
            return MemoryDisk()
        if not self.has_wal:
            raise self.missing_disk()
        state = self.require_state()
        with storage_errors(self._data_dir):
            if state.superseded_by or disk_of(state.disks, self.name) > FIRST_DISK:
                # Only read at first: opening an old copy would remove a newer log beside it.
                self.check_number(state, self._read_wal(accept_damaged_tail).record.disks)
            marks = HighWaterMarks(self._state_dir, [self.name])
            self._resources.callback(marks.close)
            disk = DurableDisk(
                self._data_dir,
                self._spec.id,
                self.name,
                min_mark=marks.get(self.name),
                accept_damaged_tail=accept_damaged_tail,
                device=device,
                on_synced=partial(marks.update, self.name),
                on_copied=partial(marks.update_copy, self.name),
            )
            self._resources.callback(disk.close)
            marks.update(self.name, disk.mark)
        self.note = disk.notice
        return disk

    def check_number(self, state: NodeState, table: DiskTable) -> None:
        """Raise DamagedLog unless the WAL with this `table` is from the node's present disk."""
        found = disk_of(table, self.name)
        expected = disk_of(state.disks, self.name)
        if state.superseded_by:
            raise self.superseded_disk("the cluster", state.superseded_by)
        if found != expected:
            raise DamagedLog(
                f"{self._data_dir} is from disk {found} of {self.name}, and {self._state_dir} from"
                f" disk {expected}"
            )

    def inspect(self) -> StoredDisk:
        """Judge the node's disk without changing it. Files of another cluster raise an error."""
        return self._inspect(accept_damaged_tail=False)

    def inspect_running(self) -> StoredDisk:
        """Like `inspect`, while the node may write. InUse if no read gives a verdict."""
        for _ in range(_READ_ATTEMPTS):
            before = self.file_versions()
            try:
                # The last batch may be half written. The high-water mark reveals a real loss.
                disk = self._inspect(accept_damaged_tail=True)
            except StorageError:
                if self.file_versions() == before:
                    raise
            else:
                if disk.sound or self.file_versions() == before:
                    return disk
        raise InUse(f"{self.name} still runs and writes to its disk: leave it out")

    def saved_memory(self) -> tuple[Path, StoredDisk] | None:
        """Return the file and the disk that the node saved when it last ran, if it needs them."""
        with storage_errors(self._data_dir):
            if (path := newest_saved_file(self._data_dir)) is None:
                return None
            # Each start that gets as far as voting writes the mark.
            if (self._state_dir / REACHED).stat().st_mtime_ns > path.stat().st_mtime_ns:
                return None
            wal = self._read_file(path)
        # Without a mark, nothing shows that the file has every vote. A follower's may well be 0.
        expected = self._high_water_mark()
        if expected is None or wal.mark < expected or self.inspect().sound:
            return None
        state = self.require_state()
        self.check_number(state, wal.record.disks)
        own = known_disk(self.name, state.seen, state.disks)
        number = disk_of(state.disks, self.name)
        return path, StoredDisk(number, own, wal.record.is_joining, wal.extent)

    def file_versions(self) -> dict[Path, tuple[int, int]]:
        """Return the size and modification time of each of the node's files that can be seen."""
        versions = {}
        for directory in (self._data_dir, self._state_dir):
            with contextlib.suppress(OSError):
                for path in without_system_files(directory.iterdir()):
                    stat = path.stat()
                    versions[path] = (stat.st_size, stat.st_mtime_ns)
        return versions

    def _inspect(self, *, accept_damaged_tail: bool) -> StoredDisk:
        state = self._readable_state()
        wal = None
        # Before the log, which is written first: a later mark could be ahead of what was read.
        expected = self._high_water_mark() or 0
        with storage_errors(self._data_dir), _suppress_damage():
            wal = self._read_wal(accept_damaged_tail) if self.has_wal else None
        table = merge_tables(state.disks if state else (), wal.record.disks if wal else ())
        number = max(disk_of(table, self.name), state.superseded_by if state else 0)
        if state is not None and wal is not None and wal.mark >= expected:
            with contextlib.suppress(DamagedLog):
                self.check_number(state, wal.record.disks)
                own = known_disk(self.name, state.seen, table)
                return StoredDisk(number, own, wal.record.is_joining, wal.extent)
        return StoredDisk(number, extent=wal.extent if wal else None)

    def replace_disk(self, number: int) -> None:
        """Set the present log aside, and create disk `number`, which waits to be admitted.

        The number is stored first. From then on the old log is refused, and another attempt takes
        a higher number. The new log appears with its first record, or not at all.
        """
        self._make_private(self._state_dir)
        self._make_private(self._data_dir)
        with storage_errors(self._data_dir), contextlib.ExitStack() as resources:
            lock = lock_directory(self._data_dir, self.name)  # a node may outlive its supervisor
            try:
                mark = self._high_water_mark() or 0
                self._reserve_number(number)
                set_logs_aside(self._data_dir, number, self._device)
                tighten_own_files(self._data_dir, self._state_dir)
            finally:
                unlock_directory(lock)
            marks = HighWaterMarks(self._state_dir, [self.name])
            resources.callback(marks.close)
            marks.reset(self.name)
            disk = DurableDisk(
                self._data_dir, self._spec.id, self.name, blank_at=mark, device=self._device
            )
            resources.callback(disk.close)
            disk.renew([first_record(self.name, number)])

    def missing_disk(self) -> LostDisk:
        """Return the error for a node that once had a disk and has none now."""
        missing = self._state_file if self.has_wal else self._data_dir
        return MissingDisk(f"the disk of {self.name} is missing ({missing})", self.name)

    def superseded_disk(self, witness: str, number: int) -> LostDisk:
        """Return the error that `witness` knows the node with another disk, of this `number`."""
        which = f" (disk {number})" if number > FIRST_DISK else ""
        return LostDisk(
            f"{witness} knows {self.name} with another disk{which}, whose promises this one lacks;"
            " use that disk unless it is gone",
            self.name,
        )

    @property
    def _data_dir(self) -> Path:
        return self._data_anchor.path

    @property
    def _state_dir(self) -> Path:
        return self._state_anchor.path

    @property
    def _state_file(self) -> Path:
        return self._state_dir / "node.json"

    def _reserve_number(self, number: int) -> None:
        old = self._readable_state()
        if old is None:
            self._set_state_aside(number)
        state = NodeState(self._spec.identity, (number - 1) * INCARNATION_STRIDE, is_new=True)
        if old is not None:
            state.seen = old.seen
            state.disks = old.disks
            # Without a gap in the count, an attached console knows that it has missed no events.
            is_latest = disk_of(old.disks, self.name) == number - 1 and not old.superseded_by
            if is_latest or old.incarnation > state.incarnation:
                state.incarnation = old.incarnation
        state.seen[self.name] = secrets.token_bytes(DISK_ID_BYTES)
        state.disks = merge_tables(state.disks, ((self.name, number),))
        self._write_state(state)

    def _set_state_aside(self, number: int) -> None:
        with storage_errors(self._state_file):
            if self._state_file.exists():
                self._device.rename(self._state_file, aside_path(self._state_file, number))

    def _readable_state(self) -> NodeState | None:
        with _suppress_damage():
            return self.read_state()
        return None

    def _read_wal(self, accept_damaged_tail: bool = False) -> _Wal:
        return self._read_file(log_files(self._data_dir)[-1], accept_damaged_tail)

    def _read_file(self, path: Path, accept_damaged_tail: bool = False) -> _Wal:
        log = read_log(path.read_bytes(), str(path), accept_damaged_tail=accept_damaged_tail)
        header = log.header
        if (header.cluster, header.node) != (self._spec.id, self.name):
            raise StorageError(
                f"{path} belongs to {header.node} of cluster {header.cluster}: move it away"
            )
        records = unpack_records(log.bodies, path)
        mark = header.mark + len(records) - header.checkpoint
        return _Wal(disk_record(records), mark, extent_of(records))

    def _high_water_mark(self) -> int | None:
        """Return how many records the node has synced, or None if that is unknown."""
        with storage_errors(self._state_dir):
            if not (self._state_dir / REACHED).exists():
                return None
            with contextlib.closing(HighWaterMarks(self._state_dir, [self.name])) as marks:
                return marks.get(self.name)

    def _update_state(self, **changes: object) -> None:
        self._write_state(msgspec.structs.replace(self.require_state(), **changes))

    def _make_private(self, directory: Path) -> None:
        """Create a directory that other users cannot read, since values are stored in clear."""
        with storage_errors(directory):
            if not directory.is_dir():
                with contextlib.suppress(FileExistsError):  # supervisors share the parent
                    make_directory(directory.parent, self._device, FOLDER_MODE)
                directory.mkdir(mode=FOLDER_MODE, exist_ok=True)
                self._device.sync_directory(directory.parent)

    def _write_state(self, state: NodeState) -> None:
        with storage_errors(self._state_file):
            write_atomically(self._state_file, msgspec.json.encode(state), self._device)
