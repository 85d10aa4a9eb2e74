"""Stores histories with characters whose `repr` depends on the Python; see `write.py`."""

import shutil
from dataclasses import replace
from pathlib import Path

from paxos_engine import Cluster, ClusterConfig, Lab, connect
from tests.distributed.harness import LocalCluster, wait_for

NEW = "\U0001fa77"
"""Python 3.11 escapes it, and 3.15 does not."""

ORDINARY = "\U0001f44d"
"""No Python escapes it."""

SHOP = "tests.released.new_characters:Shop"
COUNTED = 10


class Shop:
    """A machine that a test can edit, by changing `price`."""

    price = 10

    def __init__(self):
        self.total = 0

    def apply(self, value):
        if value == "buy":
            self.total += self.price
            return f"paid {self.price}"
        return str(self.total) if value == "total" else "noted"

    def snapshot(self):
        return str(self.total).encode()

    def restore(self, snapshot):
        self.total = int(snapshot)


def write_new_characters(directory: Path) -> None:
    """Write data directories, a cluster directory, a recording and a branch into `directory`."""
    directory.mkdir()
    for name, character in (("shop-new", NEW), ("shop-ordinary", ORDINARY)):
        with Cluster(ClusterConfig(acceptors=3, data_dir=directory / name, machine=Shop)) as shop:
            _submit(shop, "buy", f"thanks {character}", "buy")
    for name, machine in (("shop-behind", {"machine": Shop}), ("store-behind", {})):
        _leave_a_leader_behind(ClusterConfig(acceptors=3, data_dir=directory / name, **machine))
    nodes = directory / "nodes"
    with LocalCluster(nodes, machine=SHOP), connect(nodes) as connection:
        for value in ("buy", f"thanks {NEW}", "buy"):
            connection.submit(value).result(60)
    shutil.rmtree(nodes / "events")  # they name paths of this machine
    recording = directory / "run.jsonl"
    _record_snapshots(recording)
    lab = Lab.from_recording(recording)
    for move in ("submit Z at L2", "run-on"):
        lab.do(move)
    lab.save(directory / "branch.toml")


def _submit(cluster: Cluster, *values: str, leaders: tuple[str, ...] = ("L1", "L2")) -> None:
    for value in values:
        last = cluster.submit(value).result(60).instance
    wait_for(lambda: all(cluster.applied(leader)[0] >= last for leader in leaders))


def _leave_a_leader_behind(config: ClusterConfig) -> None:
    """Let the snapshot of L1 cover the new character, which L2 has yet to apply."""
    with Cluster(replace(config, snapshot_every=8)) as cluster:
        _submit(cluster, "set a 1")
        cluster.fail("L2")
        _submit(cluster, f"set note {NEW}", *["incr n", "buy"] * COUNTED, leaders=("L1",))


def _record_snapshots(recording: Path) -> None:
    """Record every event that has a state hash, after the new character."""
    with Cluster(ClusterConfig(acceptors=3, record=recording, snapshot_every=2)) as cluster:
        _submit(cluster, f"set note {NEW}", "set a 1", "set b 2", "set c 3")
        for node in ("A1", "L1"):  # the first compacts the history, so L1 needs a snapshot
            cluster.crash(node, "wipe")
            cluster.new_disk(node).result(60)
            wait_for(lambda: not cluster.kept("L2"))
        cluster.crash("L2")
        cluster.recover("L2")
        _submit(cluster, "set d 4")
