"""An empty disk in place of a lost one must never count towards a quorum."""

import contextlib
import random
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
    primary = node("L2")
    acceptor = node("A1")
    send("L1", node("L1"), primary)
    send("L2", primary, acceptor)
    empty = node("L1", "new")
    send("A1", node("A1", "new"), empty)
    with pytest.raises(WireError, match="L1 had another disk"):
        send("L1", empty, acceptor)
    assert not acceptor.disputed_by
    send("L1", node("L1"), acceptor)  # the old disk may come back


def replaced(name: str, number: int, disk: str = "new") -> DiskIds:
    return DiskIds(name, MEMBERS, node(name, disk).known, ((name, number),))


def test_a_higher_number_replaces_a_known_id_and_a_lower_one_is_refused() -> None:
    primary = node("L1")
    follower = node("L2")
    old = node("A1")
    send("A1", old, primary)
    send("L1", primary, follower)
    new = replaced("A1", 2)
    send("L1", primary, new)
    send("A1", new, primary)
    send("L2", follower, primary)  # it still knows the old disk
    send("L1", primary, follower)
    assert (follower.numbers, follower.known["A1"]) == ((("A1", 2),), new.known["A1"])
    with pytest.raises(WireError, match="disk 1 of A1 has been replaced"):
        send("A1", old, follower)
    with pytest.raises(WireError, match="L2 knows A1 with another disk"):
        send("L2", follower, old)
    assert (old.superseded_by, new.superseded_by) == (2, 0)


def test_a_number_that_was_given_twice_stops_both_disks_until_a_higher_one_comes() -> None:
    one = node("L1")
    other = node("L2")
    twins = replaced("A1", 2, "one"), replaced("A1", 2, "other")
    send("A1", twins[0], one)
    send("A1", twins[1], other)
    send("L2", other, one)
    for twin in twins:
        with pytest.raises(WireError, match="A1 had another disk"):
            send("A1", twin, one)
        with pytest.raises(WireError, match="L1 knows A1 with another disk"):
            send("L1", one, twin)
    send("A1", third := replaced("A1", 3), one)
    send("L1", one, third)


def test_the_header_changes_its_format_only_once_a_disk_is_replaced() -> None:
    ids = node("L1")
    assert ids.header == b"\x03L1 old  " + bytes(16)
    ids.include((("A1", 4),))
    with pytest.raises(WireError, match="L1 knows A1 with another disk"):
        send("L1", ids, replaced("A1", 3))


def test_any_frame_is_split_and_checked_without_a_crash() -> None:
    rng = random.Random(1)
    for _ in range(500):
        start = rng.choice([b"", b"\xff"]) + bytes([rng.randrange(6)])
        header, datagram = split_header(start + rng.randbytes(rng.randrange(80)))
        ids = replaced("L1", 2)
        if datagram:  # a frame without one is refused earlier
            with contextlib.suppress(WireError):
                ids.check("L2", header)
        assert ids.known["L1"] == b"L1 new  "
        assert split_header(ids.header + b"x") == (ids.header, b"x")


def test_clients_do_not_spread_ids() -> None:
    client = DiskIds("C1", MEMBERS, {})
    leader = node("L2")
    send("L1", node("L1", "new"), client)
    send("C1", client, leader)
    assert (client.known, [*leader.known]) == ({}, ["L2"])


@pytest.mark.slow
def test_a_disk_that_was_created_while_the_peers_were_down(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, on_thread=True)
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
