"""Completes the reports of the nodes with what their files in this directory say."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Iterator
from contextlib import suppress

from msgspec.structs import replace

from paxos_engine.distributed.address import is_local
from paxos_engine.distributed.advice import Advice, Nodes, SavedMemory, advise
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.disk_ids import known_disk
from paxos_engine.distributed.node_store import NodeStore, StoredDisk
from paxos_engine.distributed.remains import read_remains
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.wal import next_log_file
from paxos_engine.system_files import without_system_files


def find_advice(spec: ClusterSpec, nodes: Nodes, lost: Collection[str] = ()) -> Advice:
    """Return what helps if the disks of `lost` are unusable too.

    The logs of stopped nodes may be large, so they are read only if the running ones are too few.
    """
    advice = _advise_from_logs(spec, nodes, lost)
    return dataclasses.replace(advice, saved=tuple(_saved_memories(spec, nodes)))


def _saved_memories(spec: ClusterSpec, nodes: Nodes) -> Iterator[SavedMemory]:
    for node in nodes:
        with suppress(StorageError, OSError):  # no node could start from such a file
            if _is_stopped_here(spec, node) and (
                saved := NodeStore(spec, node.name).saved_memory()
            ):
                path, disk = saved
                if is_sound(node.name, disk, nodes):
                    yield SavedMemory(node, path, next_log_file(path.parent))


def _advise_from_logs(spec: ClusterSpec, nodes: Nodes, lost: Collection[str]) -> Advice:
    here = {node.name for node in nodes if _is_stopped_here(spec, node)}
    lost = {*lost, *(name for name in here if NodeStore(spec, name).is_missing)}
    nodes = [replace(node, disk_lost=True) if node.name in lost else node for node in nodes]
    if (advice := advise(spec, nodes)).obstacle is None:
        return advice
    nodes = [_inspected(spec, n, nodes) if n.name in here else n for n in nodes]
    if (advice := advise(spec, nodes)).way_out is None or advice.way_out.kind == "successor":
        return advice
    # Damaged logs, and those that a new disk has set aside, may still save something.
    unread = [n for n in nodes if _is_here(spec, n) and _may_have_remains(spec, n)]
    remains = {n.name: read_remains(spec.id, spec.data_dir(n.name)).has_beginning for n in unread}
    return advise(spec, nodes, remains)


def is_sound(name: str, disk: StoredDisk, nodes: Nodes) -> bool:
    """Return whether a node can start from `disk`, and none of `nodes` would refuse it."""
    known = (known_disk(name, node.seen, node.disks) for node in nodes)
    return disk.sound is not None and not any(table.supersedes(disk.sound) for table in known)


def _is_stopped_here(spec: ClusterSpec, node: NodeStatus) -> bool:
    return node.pid is None and _is_here(spec, node)


def _may_have_remains(spec: ClusterSpec, node: NodeStatus) -> bool:
    is_damaged = node.disk_lost and node.extent is None
    return is_damaged or any(without_system_files(spec.data_dir(node.name).glob("?*log-*")))


def _is_here(spec: ClusterSpec, node: NodeStatus) -> bool:
    """Return whether a leader or acceptor has files in this directory."""
    return (
        node.name not in spec.clients
        and node.directory in (b"", bytes(spec.directory.resolve()))
        and NodeStore(spec, node.name).has_files
        and is_local(spec.nodes[node.name].host)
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
