"""Reads a cluster of processes from outside: its view, its disks and its processes."""

from collections.abc import Callable
from pathlib import Path

import psutil

from paxos_engine import (
    ClusterView,
)
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import load_spec


def follow(cluster: AttachedCluster) -> Callable[[], ClusterView]:
    """Start `cluster`, and return a function that brings its view up to date."""
    reader = cluster.trace.reader()
    view = cluster.new_view()
    cluster.start()

    def latest() -> ClusterView:
        view.apply_all(reader.drain())
        return view

    return latest


def stored(directory: Path, key: str = "n") -> int:
    """Return the value of `key` in a leader that starts from its disk."""
    spec = load_spec(directory)
    with NodeStore(spec, "L1") as store:
        disk = store.open_disk()
        leader = spec.protocol.make("L1", 1)
        leader.restore(disk.records(), disk.mark)
    return int(leader.log.machine.apply(f"get {key}").result)


def has_ended(process: psutil.Process) -> bool:
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True
