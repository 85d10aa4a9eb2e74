"""Completes the reports of the nodes with what their files in this directory say."""

import dataclasses
import time
from collections.abc import Callable, Collection
from concurrent.futures import wait
from contextlib import suppress
from functools import partial
from typing import Final

from msgspec.structs import replace

from paxos_engine.distributed.advice import Advice, Nodes, SavedMemory, advise
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.disk_ids import known_disk
from paxos_engine.distributed.disk_worker import LONG_CALL_SECONDS, DiskWorker
from paxos_engine.distributed.node_store import NodeStore, StoredDisk
from paxos_engine.distributed.remains import read_remains
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.wal import next_log_file
from paxos_engine.system.system_files import without_system_files

MIN_READ_SECONDS: Final = 0.1
"""What a read gets after another disk has used up the time."""


def find_advice(spec: ClusterSpec, nodes: Nodes, lost: Collection[str] = ()) -> Advice:
    """Return what helps if the disks of `lost` are unusable too."""
    return LocalDisks(spec).find_advice(nodes, lost, LONG_CALL_SECONDS)


class LocalDisks:
    """Reads each disk on a thread of its own. One that hangs, or is `unread`, stays unknown."""

    def __init__(self, spec: ClusterSpec) -> None:
        self.unread: set[str] = set()  # the nodes whose files were not read in time
        self._spec = spec
        self._workers = {name: DiskWorker() for name in spec.nodes}
        self._probed: set[str] = set()
        self._deadline = 0.0

    def probe(self, nodes: Nodes) -> None:
        """Begin to find out whether the disks answer of which no supervisor tells."""
        for node in nodes:
            if not node.directory and node.name not in self._probed:
                self._probed.add(node.name)
                self._workers[node.name].probe(self._spec, node.name)

    def mark_hanging(self, nodes: Nodes) -> Nodes:
        """Return the reports with what `probe` finds."""
        self.probe(nodes)
        return [
            replace(node, hanging_disk=node.hanging_disk or self._workers[node.name].join())
            for node in nodes
        ]

    def find_advice(self, nodes: Nodes, lost: Collection[str], timeout: float) -> Advice:
        """Return what helps, after reading for at most `timeout` seconds.

        Logs may be large, so they are read only if the running nodes are too few.
        """
        spec = self._spec
        nodes = self.mark_hanging(nodes)
        self._deadline = time.monotonic() + timeout
        stopped = self._select([node for node in nodes if node.pid is None], _is_here)
        advice = self._advise_from_logs(nodes, stopped, lost)
        saved = self._read(stopped, lambda node: _saved_memory(spec, node, nodes))
        return dataclasses.replace(advice, saved=tuple(filter(None, saved.values())))

    def _advise_from_logs(self, nodes: Nodes, stopped: Nodes, lost: Collection[str]) -> Advice:
        spec = self._spec
        lost = {*lost, *(node.name for node in self._select(stopped, _is_missing))}
        reports = {n.name: replace(n, disk_lost=n.disk_lost or n.name in lost) for n in nodes}
        if (advice := advise(spec, list(reports.values()))).obstacle is None:
            return advice
        inspected = self._read(stopped, lambda node: _inspected(spec, reports[node.name], nodes))
        known = list((reports | inspected).values())
        if (advice := advise(spec, known)).way_out is None or advice.way_out.kind == "successor":
            return advice
        # Damaged logs, and those that a new disk has set aside, may still save something.
        searched = self._select(self._select(known, _is_here), _may_have_remains)
        return advise(spec, known, self._read(searched, partial(_has_beginning, spec)))

    def _select(self, nodes: Nodes, holds: Callable[[ClusterSpec, NodeStatus], bool]) -> Nodes:
        found = self._read(nodes, partial(holds, self._spec))
        return [node for node in nodes if found.get(node.name)]

    def _read[T](self, nodes: Nodes, read: Callable[[NodeStatus], T]) -> dict[str, T]:
        """Return the result of `read` for each node whose disk gives it in time."""
        results = {}
        for node in nodes:  # one at a time, because a whole log may be in memory
            if node.hanging_disk or node.name in self.unread:
                continue
            directory = self._spec.data_dir(node.name)
            future = self._workers[node.name].submit(directory, partial(read, node), is_long=True)
            if wait([future], max(self._deadline - time.monotonic(), MIN_READ_SECONDS)).done:
                with suppress(OSError):  # a disk that fails stays unknown
                    results[node.name] = future.result()
            else:
                self.unread.add(node.name)
        return results


def _saved_memory(spec: ClusterSpec, node: NodeStatus, nodes: Nodes) -> SavedMemory | None:
    with suppress(StorageError, OSError):  # no node could start from such a file
        if saved := NodeStore(spec, node.name).saved_memory():
            path, disk = saved
            if is_sound(node.name, disk, nodes):
                return SavedMemory(node, path, next_log_file(path.parent))
    return None


def is_sound(name: str, disk: StoredDisk, nodes: Nodes) -> bool:
    """Return whether a node can start from `disk`, and none of `nodes` would refuse it."""
    known = (known_disk(name, node.seen, node.disks) for node in nodes)
    return disk.sound is not None and not any(table.supersedes(disk.sound) for table in known)


def _is_missing(spec: ClusterSpec, node: NodeStatus) -> bool:
    return NodeStore(spec, node.name).is_missing


def _has_beginning(spec: ClusterSpec, node: NodeStatus) -> bool:
    return read_remains(spec.id, spec.data_dir(node.name)).has_beginning


def _may_have_remains(spec: ClusterSpec, node: NodeStatus) -> bool:
    is_damaged = node.disk_lost and node.extent is None
    return is_damaged or any(without_system_files(spec.data_dir(node.name).glob("?*log-*")))


def _is_here(spec: ClusterSpec, node: NodeStatus) -> bool:
    """Return whether a leader or acceptor has files in this directory."""
    return (
        node.name not in spec.clients
        and node.directory in (b"", bytes(spec.directory.resolve()))
        and NodeStore(spec, node.name).has_files
        and spec.belongs_here(node.name)
    )


def _inspected(spec: ClusterSpec, node: NodeStatus, nodes: Nodes) -> NodeStatus:
    try:
        disk = NodeStore(spec, node.name).inspect()
    except StorageError:  # it stays unknown, and `up` will say why
        return node
    if not node.disk_lost and disk.sound and not is_sound(node.name, disk, nodes):
        return node  # its new disk is in another directory
    lost = node.disk_lost or disk.sound is None
    return replace(node, disk_lost=lost, joining=disk.is_joining, extent=disk.extent)
