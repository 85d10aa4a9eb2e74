"""An empty disk in place of a lost one must never count towards a quorum."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from paxos_engine import connect
from paxos_engine.distributed.disk_ids import DiskIds, split_header
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.wire.fields import WireError
from tests.distributed.commands import mistake
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

MEMBERS = ("L1", "L2", "A1")


def node(name: str, disk: str = "old") -> DiskIds:
    return DiskIds(name, MEMBERS, {name: f"{name} {disk:5}".encode()})


def send(sender: str, ids: DiskIds, to: DiskIds) -> None:
    header, datagram = split_header(ids.header + b"datagram")
    assert datagram == b"datagram"
    to.check(sender, header)


def test_an_acceptor_refuses_a_replaced_leader_that_it_knows_only_through_the_primary() -> None:
    primary, acceptor = node("L2"), node("A1")
    send("L1", node("L1"), primary)
    send("L2", primary, acceptor)
    replaced = node("L1", "new")
    send("A1", node("A1", "new"), replaced)
    with pytest.raises(WireError, match="L1 had another disk"):
        send("L1", replaced, acceptor)
    assert not acceptor.disputed_by
    send("L1", node("L1"), acceptor)  # the old disk may come back


def test_clients_do_not_spread_ids() -> None:
    client, leader = DiskIds("C1", MEMBERS, {}), node("L2")
    send("L1", node("L1", "new"), client)
    send("C1", client, leader)
    assert (client.known, [*leader.known]) == ({}, ["L2"])


@pytest.mark.soak
def test_a_disk_that_was_created_while_the_peers_were_down(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1)
    with cluster, connect(cluster.directory, TIMEOUT) as program:
        program.submit("incr n").result(TIMEOUT)
        wait_for(lambda: "A1" in cluster.status("L1").seen)
    shutil.rmtree(cluster.spec.data_dir("A1"))
    shutil.rmtree(cluster.spec.state_dir("A1"))
    with NodeStore(cluster.spec, "A1") as store:
        preflight.prepare_disks(cluster.spec, [store], seen=set(), new=True)

    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    assert "A1 with another disk" in mistake("init", tmp_path / "new", "--from", cluster.directory)

    other = LocalCluster(cluster.directory)
    try:
        other.start("A1")
        cluster.start("L1")
        assert other.process.wait(TIMEOUT) == 2
        assert "L1 knows A1 with another disk" in other.log_file.read_text()
        assert not cluster.status("L1").leading
    finally:
        other.stop()
        cluster.stop()
