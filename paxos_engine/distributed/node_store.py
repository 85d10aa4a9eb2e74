"""The files of one node: its WAL, and the state beside it that reveals a lost or outdated WAL."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

import msgspec

from paxos_engine.distributed.disk_ids import DISK_ID_BYTES
from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec, describe_difference
from paxos_engine.roles.effects import Record
from paxos_engine.storage.device import (
    Device,
    SystemDevice,
    lock_directory,
    make_directory,
    unlock_directory,
    write_atomically,
)
from paxos_engine.storage.disk import DamagedLog, Disk, InUse, StorageError
from paxos_engine.storage.high_water import HighWaterMarks, stale_log_message
from paxos_engine.storage.memory import MemoryDisk
from paxos_engine.storage.wal import DurableDisk, log_files


class NodeState(msgspec.Struct):
    """The contents of node.json.

    Args:
        identity: `ClusterSpec.identity` when the disk was created.
        incarnation: how often the node has been started.
        seen: the ids of its own disk and of all that it has heard of, by node. These nodes must not
            get a new, empty disk.
    """

    identity: dict[str, str]
    incarnation: int = 0
    seen: dict[str, bytes] = {}


@contextlib.contextmanager
def storage_errors(path: Path) -> Iterator[None]:
    """Turn an OSError into a one-line StorageError about `path`."""
    try:
        yield
    except OSError as error:
        raise StorageError(f"{path} cannot be used: {error.strerror or error}") from error


class NodeStore:
    """One node's files. As a context manager, it locks them against a second supervisor.

    Every method may raise StorageError.
    """

    def __init__(self, spec: ClusterSpec, name: str) -> None:
        self.name = name
        self.note = ""  # any anomaly found by `open_disk`
        self._spec = spec
        self._data_dir, self._state_dir = spec.data_dir(name), spec.state_dir(name)
        self._state_file = self._state_dir / "node.json"
        self._device = SystemDevice()
        self._resources = contextlib.ExitStack()

    def __enter__(self) -> NodeStore:
        self._make_private(self._state_dir)
        try:
            lock = lock_directory(self._state_dir, self.name)
        except InUse as error:
            raise InUse(
                f"{self.name} of {self._spec.directory} is already running: stop that"
                " paxos-tui up first"
            ) from error
        self._resources.callback(unlock_directory, lock)
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the disk and release the lock."""
        self._resources.close()

    @property
    def has_wal(self) -> bool:
        """Whether the node's directory holds a WAL."""
        with storage_errors(self._data_dir):
            return self._data_dir.is_dir() and bool(log_files(self._data_dir))

    def read_state(self) -> NodeState | None:
        """Return the node's state, or None if it has none; refuse that of another cluster."""
        with storage_errors(self._state_file):
            try:
                state = msgspec.json.decode(self._state_file.read_bytes(), type=NodeState)
            except FileNotFoundError:
                return None
            except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
                raise DamagedLog(f"{self._state_file} is damaged: restore it") from error
        if difference := describe_difference(self._spec.identity, state.identity):
            raise StorageError(
                f"{self._spec.directory / CLUSTER_FILE} differs from the disk of {self.name}"
                f" ({difference}): restore the file; only init --from can change this"
            )
        return state

    def create(self, records: Sequence[Record] = ()) -> None:
        """Create the WAL with `records` in it, and then the state. Clients have no WAL."""
        state = NodeState(self._spec.identity)
        if self.name not in self._spec.clients:
            state.seen[self.name] = secrets.token_bytes(DISK_ID_BYTES)
            self._make_private(self._data_dir)
            with storage_errors(self._data_dir):
                disk = DurableDisk(self._data_dir, self._spec.id, self.name, create=True)
            with contextlib.closing(disk):
                if disk.mark and disk.records() != [*records]:
                    raise StorageError(
                        f"{self._data_dir} already holds records: restore {self._state_file}"
                    )
                if not disk.mark:
                    disk.append(records)
                    disk.sync()
        self._write_state(state)

    def next_incarnation(self) -> int:
        """Count a start of the node durably, so that its message ids do not repeat."""
        self._make_private(self._spec.events_dir(self.name))
        state = self.read_state() or NodeState(self._spec.identity)
        state.incarnation += 1
        self._write_state(state)
        return state.incarnation

    def remember_disks(self, disks: Mapping[str, bytes]) -> dict[str, bytes]:
        """Add `disks` to `NodeState.seen`, and return all that it holds."""
        state = self.read_state() or NodeState(self._spec.identity)
        seen = {**disks, **state.seen}
        if seen != state.seen:
            self._write_state(msgspec.structs.replace(state, seen=seen))
        return seen

    def open_disk(self, *, accept_damaged_tail: bool = False, device: Device | None = None) -> Disk:
        """Open the WAL until `close`; refuse one that is missing or has lost records."""
        if self.name in self._spec.clients:
            return MemoryDisk()
        if not self.has_wal:
            raise self.missing_disk()
        with storage_errors(self._data_dir):
            marks = HighWaterMarks(self._state_dir, [self.name])
            self._resources.callback(marks.close)
            expected = marks.get(self.name) or 0
            disk = DurableDisk(
                self._data_dir,
                self._spec.id,
                self.name,
                accept_damaged_tail=accept_damaged_tail,
                device=device,
                on_synced=partial(marks.update, self.name),
            )
        self._resources.callback(disk.close)
        if disk.mark < expected and not disk.accepts_loss:
            raise DamagedLog(stale_log_message(str(self._data_dir), self.name, disk.mark, expected))
        marks.update(self.name, disk.mark)
        self.note = disk.notice
        return disk

    def missing_disk(self) -> StorageError:
        """Return the error for a node that once had a disk and has none now."""
        missing = self._state_file if self.has_wal else self._data_dir
        return StorageError(
            f"the disk of {self.name} is missing ({missing}), and an empty one would forget its"
            " promises: put it back, start the other nodes by name, or run paxos-tui init NEW"
            f" --from {self._spec.directory}"
        )

    def _make_private(self, directory: Path) -> None:
        """Create a directory that other users cannot read, since values are stored in clear."""
        with storage_errors(directory):
            if not directory.is_dir():
                with contextlib.suppress(FileExistsError):  # supervisors share the parent
                    make_directory(directory.parent, self._device)
                directory.mkdir(mode=0o700, exist_ok=True)
                self._device.sync_directory(directory.parent)

    def _write_state(self, state: NodeState) -> None:
        with storage_errors(self._state_file):
            write_atomically(self._state_file, msgspec.json.encode(state), self._device)
