"""A leader returns to a backlog, whose rewrite the acceptors defer."""

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.journal.replay_node import ReplayDisk
from paxos_engine.roles.events import Crashed
from paxos_engine.runtime import assembly
from paxos_engine.storage.disk import DiskFailure
from paxos_engine.storage.memory import MemoryDisk
from paxos_engine.storage.wal import DurableDisk
from tests.journal.journaled_runs import JOURNAL_BYTES, first_difference, starts
from tests.runtime.driving import new_cluster, submit_all, until
from tests.runtime.replacing import assert_sound, incr

EVERY = 5
BACKLOG = 200


@pytest.fixture(params=["memory", "data_dir"])
def storage(request, tmp_path):
    return {"data_dir": tmp_path / "data"} if request.param == "data_dir" else {}


@pytest.fixture
def rewritten(monkeypatch):
    """The number of records in each rewrite of any disk."""
    counts = []
    for kind in (MemoryDisk, DurableDisk):

        def replace(disk, records, original=kind.replace):
            counts.append(len(records))
            original(disk, records)

        monkeypatch.setattr(kind, "replace", replace)
    return counts


def small_cluster(**options):
    return new_cluster(ClusterConfig(acceptors=3, snapshot_every=EVERY, **options))


def build_backlog(cluster):
    """Crash L1, and choose values that it will need many heartbeats to fetch."""
    assert incr(cluster) == 1
    cluster.crash("L1")
    submit_all(cluster, ["set k " + "x" * 4000] * BACKLOG)
    cluster.runner.turn_seconds = 0.05


def acceptor(cluster, name="A1"):
    return cluster._parts.running[name]


def is_deferring(cluster, name="A1"):
    running = acceptor(cluster, name)
    return running.role.compacted and running.disk.held > running.role.votes + 2 * EVERY


def await_short_logs(cluster):
    until(lambda: cluster.applied("L1") == cluster.applied("L2"))
    until(lambda: all(acceptor(cluster, it).disk.held <= 2 * EVERY for it in cluster.acceptors))


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("remedy", ["recover", "new_disk"])
def test_a_catch_up_rewrites_at_most_twice_the_backlog(remedy, storage, rewritten):
    with small_cluster(**storage) as cluster:
        build_backlog(cluster)
        if remedy == "new_disk":
            cluster.wipe("L1")
        getattr(cluster, remedy)("L1")
        until(lambda: is_deferring(cluster))
        await_short_logs(cluster)
        assert sum(rewritten) <= 2 * BACKLOG * len(cluster.acceptors)
        assert_sound(cluster)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("kind", ["crash", "power cut"])
def test_all_nodes_restart_while_a_rewrite_is_deferred(kind, storage):
    with small_cluster(**storage) as cluster:
        build_backlog(cluster)
        cluster.recover("L1")
        until(lambda: is_deferring(cluster))
        for name in (*cluster.leaders, *cluster.acceptors):
            cluster.crash(name, kind)
            cluster.recover(name)
        assert incr(cluster) == 2
        await_short_logs(cluster)
        assert_sound(cluster)


def test_an_acceptor_is_admitted_while_a_rewrite_is_deferred():
    with small_cluster() as cluster:
        build_backlog(cluster)
        cluster.recover("L1")
        until(lambda: is_deferring(cluster))
        cluster.wipe("A2")
        cluster.new_disk("A2").result()
        await_short_logs(cluster)
        assert incr(cluster) == 2
        assert_sound(cluster)


@pytest.mark.parametrize("defers", [True, False], ids=["now", "as up to 1.6.3"])
def test_a_catch_up_with_a_wipe_and_a_failed_rewrite_replays(defers, storage, monkeypatch):
    def fail(records):
        raise DiskFailure("no space left")

    if not defers:
        monkeypatch.setattr(assembly, "should_defer_rewrite", lambda *args: False)
    cluster = small_cluster(past_bytes=JOURNAL_BYTES, **storage)
    reader = cluster.trace.reader()
    with cluster:
        build_backlog(cluster)
        acceptor(cluster, "A2").disk.replace = fail
        cluster.recover("L1")
        until(lambda: acceptor(cluster).role.compacted > 2 * EVERY)
        assert bool(is_deferring(cluster)) == defers
        cluster.wipe("A1")  # its event counts the records on the disk
        until(lambda: cluster.status("A2") == "broken")
        cluster.runner.sleep(0.2)
    entries = reader.drain()
    crashes = {entry.event.kind for entry in entries if isinstance(entry.event, Crashed)}
    assert crashes == {"crash", "wipe", "disk: no space left"}
    assert first_difference(entries, cluster.past, starts(cluster.past)[0]) == ""


def test_a_replay_takes_one_result_for_a_rewrite_whether_it_was_deferred_or_not():
    disk = ReplayDisk("disk")
    disk.load_results([1, 0, 0.5], "")
    assert disk.defers_rewrite(None, disk)
    assert not disk.defers_rewrite(None, disk)
    disk.replace([])
    assert disk.delay() == 0.5
