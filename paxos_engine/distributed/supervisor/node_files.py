"""What a supervisor does with one node's files. None of it makes the supervisor's loop wait."""

import logging
import math
from collections.abc import Callable
from concurrent.futures import Future, wait
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from paxos_engine.distributed.control import NodeStatus, ReadEvents
from paxos_engine.distributed.disk_use import disk_use, room_to_start
from paxos_engine.distributed.disk_worker import DiskWorker
from paxos_engine.distributed.events.eventlog import EventChunk, read_events, record_exit
from paxos_engine.distributed.node_store import NodeState, NodeStore, storage_errors
from paxos_engine.distributed.rpc import RpcError
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.storage.disk import DamagedLog, StorageError

_log = logging.getLogger(__name__)


class NodeFiles:
    """One node's files. The private methods run on the thread of a `DiskWorker`.

    Args:
        spec: the cluster.
        store: the node's files, which are locked unless there is a `preflight`.
        on_idle: wakes the loop; see `DiskWorker`.
    """

    def __init__(
        self,
        spec: ClusterSpec,
        store: NodeStore,
        on_idle: Callable[[], None] = lambda: None,
    ) -> None:
        self.name = store.name
        self.disk = DiskWorker(on_idle)
        self.events = DiskWorker(on_idle)  # they may be on another volume
        self.last_state = NodeState(spec.identity)
        # The checks before the first start, if the disk hung or failed when `up` made them.
        self.preflight: Callable[[], None] | None = None
        self._spec = spec
        self._store = store
        self._data_dir = spec.data_dir(self.name)
        self._state_dir = spec.state_dir(self.name)
        self._events_dir = spec.events_dir(self.name)
        self._has_started = False
        self._files_seen: dict[Path, tuple[int, int]] = {}
        self._files_tried: dict[Path, tuple[int, int]] = {}

    def probe(self) -> None:
        """Find out whether the disk answers, unless another call is about to."""
        if not self.disk.busy_seconds:
            self.disk.probe(self._spec, self.name)

    def complete(self, status: NodeStatus) -> Future[NodeStatus]:
        """Add the disks that the node knows of, and the use of its own, to `status`."""
        measured = self.disk.submit(self._data_dir, partial(self._with_use, status))
        return self.disk.submit(self._state_dir, lambda: self._with_state(measured.result()))

    def count_start(self) -> Future[int]:
        """Prepare a start, and give the number of the new incarnation."""
        self.disk.probe(self._spec, self.name)
        exit_recorded = self.events.submit(self._events_dir, lambda: None)
        self.disk.submit(self._events_dir, lambda: wait([exit_recorded]))
        is_long = self.preflight is not None
        return self.disk.submit(self._state_dir, self._count_start, is_long=is_long)

    def check_room(self, *, is_sealed: bool) -> Future[None]:
        """Fail with RpcError if the node would lack room to start, or its disk fails."""
        return self.disk.submit(self._data_dir, partial(self._check_room, is_sealed=is_sealed))

    def replace_disk(self, number: int) -> Future[None]:
        """Give the node a new disk, or fail with RpcError."""
        return self.disk.submit(self._data_dir, partial(self._replace_disk, number), is_long=True)

    def look_for_disk(self) -> Future[bool]:
        """Tell whether a missing disk is back and sound, and unchanged since the last look."""
        self.disk.probe(self._spec, self.name)
        return self.disk.submit(self._data_dir, self._is_disk_back, is_long=True)

    def read_events(self, request: ReadEvents) -> Future[EventChunk]:
        """Read the event files, or fail with RpcError for an invalid position."""
        return self.events.submit(self._events_dir, partial(self._read_events, request))

    def record_exit(self, reason: str, incarnation: int) -> None:
        """Add the end of a process to its events."""
        record = partial(record_exit, self._events_dir, reason, incarnation)
        self.events.submit(self._events_dir, record)

    def begin_close(self) -> None:
        """Release the lock after all other calls."""
        self.disk.submit(self._events_dir, self.events.join)
        self.disk.submit(self._state_dir, self._store.close)

    def _with_use(self, status: NodeStatus) -> NodeStatus:
        use = disk_use(self._data_dir)
        return replace(
            status, disk_bytes=use.used, log_bytes=use.log, free_bytes=use.free, volume=use.volume
        )

    def _with_state(self, status: NodeStatus) -> NodeStatus:
        if status.pid is None and self._store.is_missing:
            status = replace(status, disk_lost=True)
        elif status.is_running and self._store.has_lost_wal:
            status = replace(status, disk_lost=True, extent=None)  # it writes to a deleted file
        try:
            self.last_state = self._store.require_state()
        except StorageError as error:
            is_lost = status.disk_lost or isinstance(error, DamagedLog)
            return replace(status, reason=status.reason or str(error), disk_lost=is_lost)
        return replace(status, seen=self.last_state.seen, disks=self.last_state.disks)

    def _count_start(self) -> int:
        if self.preflight is not None:
            self._store.renew_lock()
            self.preflight()
            self.preflight = None
        if self._has_started and self.name in self._spec.clients:
            self._store.repair_client()
        incarnation = self._store.next_incarnation()
        self._has_started = True
        return incarnation

    def _check_room(self, *, is_sealed: bool) -> None:
        try:
            with storage_errors(self._data_dir):
                needed = room_to_start(self._data_dir, is_sealed=is_sealed)
        except StorageError as error:
            raise RpcError(f"{self.name} could not start, because {error}") from error
        if (free := disk_use(self._data_dir).free) is not None and free < needed:
            raise RpcError(
                f"{self.name} needs {math.ceil(needed / 1e6):,} MB of free space to start, and"
                f" {self._data_dir} has {free // 10**6:,}: make room first"
            )

    def _replace_disk(self, number: int) -> None:
        try:
            if number <= (had := self._store.inspect().number):
                raise RpcError(f"{self.name} has had disk {had} already: repeat the command")
            self._store.renew_lock()
            self._store.replace_disk(number)
        except (StorageError, OSError) as error:
            raise RpcError(str(error)) from error
        _log.info("%s has a new disk (disk %d), on request", self.name, number)

    def _is_disk_back(self) -> bool:
        previous = self._files_seen
        self._files_seen = self._store.file_versions()
        if self._files_seen != previous or self._files_seen == self._files_tried:
            return False
        self._files_tried = self._files_seen
        try:
            if self._store.inspect().sound is None:
                return False
            self._store.renew_lock()
        except (StorageError, OSError) as error:
            _log.warning("%s stays down: %s", self.name, error)
            return False
        self._files_tried = {}
        return True

    def _read_events(self, request: ReadEvents) -> EventChunk:
        try:
            return read_events(self._events_dir, request.position, newest=request.newest)
        except (ValueError, OverflowError) as error:
            raise RpcError(f"the events of {self.name} cannot be read: {error}") from error
