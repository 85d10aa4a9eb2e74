"""A `Cluster` warns once when only absent leaders have the compacted history."""

import re

import pytest

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster, submit_all, until

EVERY = 10


def small_cluster(leaders=3, **config):
    return new_cluster(ClusterConfig(leaders, acceptors=3, snapshot_every=EVERY, **config))


def leave_behind(cluster, *names):
    """Crash these leaders, and let the acceptors compact what they miss."""
    for name in names:
        cluster.crash(name)
    submit_all(cluster, ["incr n"] * 3 * EVERY)
    cluster.runner.sleep(1)


def waiting_command(cluster):
    future = cluster.submit("incr n")
    cluster.runner.sleep(5)
    assert not future.done()
    return future


def named(caplog):
    return [re.findall(r"for (L\d)", text) for text in caplog.messages if "call recover" in text]


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("stop", ["crash", "fail", "pause"])
def test_each_outage_gets_one_warning_and_either_remedy_works(stop, caplog):
    with small_cluster() as cluster:
        for remedy, other in (("L2", "L3"), ("L3", "L2")):
            caplog.clear()
            leave_behind(cluster, "L1")
            getattr(cluster, stop)("L2")
            getattr(cluster, stop)("L3")
            cluster.recover("L1")
            waiting = waiting_command(cluster)
            cluster.recover(remedy)
            waiting.result()
            cluster.recover(other)
            assert caplog.messages == [
                "commands wait, because no leader that is up has the compacted history: call"
                " recover for L2 or for L3"
            ]


def test_an_outage_ends_even_while_the_leader_that_waited_is_down(caplog):
    with small_cluster() as cluster:
        leave_behind(cluster, "L1")
        for _ in range(2):
            cluster.crash("L2")
            cluster.crash("L3")
            cluster.recover("L1")
            waiting = waiting_command(cluster)
            cluster.crash("L1")
            cluster.recover("L2")
            waiting.result()
        assert named(caplog) == [["L2", "L3"]] * 2


@pytest.mark.parametrize("returning", [["L1"], ["L1", "L2"]], ids=" ".join)
def test_leaders_that_are_behind_are_not_named_and_share_one_warning(returning, caplog):
    with small_cluster(leaders=5) as cluster:
        leave_behind(cluster, "L1", "L2")
        for name in ("L3", "L4", "L5"):
            cluster.crash(name)
        for name in returning:
            cluster.recover(name)
        waiting_command(cluster)
        assert named(caplog) == [["L3", "L4", "L5"]]


@pytest.mark.parametrize("allow_empty_disk", [False, True])
def test_a_wiped_leader_is_not_named(allow_empty_disk, caplog):
    with small_cluster(allow_empty_disk=allow_empty_disk) as cluster:
        leave_behind(cluster, "L1")
        cluster.wipe("L2")
        cluster.crash("L3")
        cluster.recover("L1")
        waiting_command(cluster)
        assert named(caplog) == [["L3"]]


def test_a_leader_is_not_named_in_the_middle_of_its_wipe_or_breakdown(caplog):
    with small_cluster(leaders=4) as cluster:
        leave_behind(cluster, "L1")
        cluster._parts.running["L2"].crash("wipe")
        cluster.fail("L3")
        cluster._parts.running["L3"].status = "broken"
        cluster.crash("L4")
        cluster.recover("L1")
        waiting_command(cluster)
        assert named(caplog) == [["L4"]]


def test_nobody_is_named_if_the_history_is_lost(caplog):
    with small_cluster(allow_empty_disk=True) as cluster:
        leave_behind(cluster, "L1")
        cluster.wipe("L2")
        cluster.wipe("L3")
        cluster.recover("L1")
        until(lambda: cluster.failures)
        assert not named(caplog)


def test_a_partition_gets_no_warning(caplog):
    with small_cluster() as cluster:
        leave_behind(cluster, "L1")
        cluster.faults.partition([{"L2"}])
        cluster.crash("L3")
        cluster.recover("L1")
        waiting_command(cluster)
        assert not caplog.messages


def test_a_history_that_is_up_but_not_yet_synced_gets_no_warning(caplog):
    with small_cluster(leaders=5) as cluster:
        cluster.faults.set_disk_delay(60, ["L2"])
        leave_behind(cluster, "L1")
        cluster.faults.partition([{"L2"}])
        for name in ("L3", "L4", "L5"):
            cluster.crash(name)
        cluster.recover("L1")
        waiting_command(cluster)
        assert not caplog.messages


def test_a_joining_leader_gets_no_warning(caplog):
    with small_cluster() as cluster:
        leave_behind(cluster, "L1")
        cluster.wipe("L1")
        cluster.crash("L2")
        cluster.crash("L3")
        cluster.new_disk("L1")
        waiting_command(cluster)
        assert not caplog.messages
