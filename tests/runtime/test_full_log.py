"""A `Cluster` warns once when its log is full and too few leaders are up to compact it."""

import re
import time

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles.effects import Effects
from paxos_engine.runtime.writeoffs import WriteOffs
from paxos_tui.errorlog import deferred_log
from tests.runtime.driving import new_cluster, primaries, submit_all, until

RETAIN = 10


def small_cluster(**config):
    return new_cluster(ClusterConfig(acceptors=3, retain=RETAIN, snapshot_every=RETAIN, **config))


def fill(cluster):
    """Submit commands until one waits, and return its future."""
    for _ in range(3 * RETAIN):
        future = cluster.submit("incr n")
        if not cluster.runner.run_until(future.done, 3):
            return future
    pytest.fail("no command waits")


def named(warning):
    return re.findall(r"for (L\d)", warning)


@pytest.mark.parametrize("stop", ["fail", "pause", "crash"])
def test_each_outage_gets_one_warning(stop, caplog):
    with small_cluster() as cluster:
        for _ in range(2):
            submit_all(cluster, ["before"])
            caplog.clear()
            getattr(cluster, stop)("L1")
            waiting = fill(cluster)
            cluster.recover("L1")
            waiting.result()
            assert caplog.messages == [
                "new commands wait, because the log of L2 is full (retain) and too few leaders"
                " are up to compact it: call recover for L1, or write_off for any that cannot"
                " return"
            ]


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("remedy", ["write_off", "recover"])
@pytest.mark.parametrize(("leaders", "down"), [(3, 2), (2, 1), (4, 2), (5, 3)])
def test_the_remedy_works(leaders, down, remedy, caplog):
    with small_cluster(leaders=leaders) as cluster:
        for name in cluster.leaders[:down]:
            cluster.fail(name)
        waiting = fill(cluster)
        (warning,) = caplog.messages
        assert named(warning) == list(cluster.leaders[:down])
        for name in named(warning):
            getattr(cluster, remedy)(name)
            cluster.runner.sleep(0.5)
        waiting.result()
        submit_all(cluster, ["incr n"] * 3 * RETAIN)
    assert caplog.messages == [warning]


def test_a_leader_that_is_written_off_is_not_named(caplog):
    with small_cluster(leaders=3) as cluster:
        cluster.fail("L1")
        cluster.write_off("L1")
        cluster.fail("L2")
        fill(cluster)
        assert list(map(named, caplog.messages)) == [["L2"]]


def test_a_leader_that_goes_down_after_the_warning_gets_another(caplog):
    with small_cluster() as cluster:
        cluster.fail("L1")
        fill(cluster)
        cluster.fail("L2")
        cluster.recover("L1")
        until(lambda: len(caplog.messages) == 2)
        assert list(map(named, caplog.messages)) == [["L1"], ["L2"]]


def test_a_broken_leader_is_named_too(caplog):
    with small_cluster() as cluster:
        until(lambda: primaries(cluster))
        cluster._parts.running["L1"].post(lambda now: 1 / 0)
        waiting = fill(cluster)
        assert named(caplog.messages[-1]) == ["L1"]
        cluster.write_off("L1")
        waiting.result()


@pytest.mark.parametrize(("leaders", "down"), [(2, ()), (3, ("L1",))])
def test_a_log_that_is_full_while_enough_leaders_are_up_gets_no_warning(leaders, down, caplog):
    with small_cluster(leaders=leaders) as cluster:
        for name in down:
            cluster.fail(name)
        submit_all(cluster, ["before"])
        (primary,) = primaries(cluster)
        cluster.faults.partition([set(cluster.leaders) - {primary}])
        fill(cluster)
        assert cluster.kept(primary) > RETAIN
        assert not caplog.messages


def test_a_primary_that_is_going_down_does_not_name_itself(caplog):
    def fail_during_its_turn(now):
        cluster.fail("L2")
        return Effects()

    with small_cluster() as cluster:
        submit_all(cluster, ["before"])
        cluster.faults.partition([{"L1"}])
        fill(cluster)
        cluster._parts.running["L2"].post(fail_during_its_turn)
        until(lambda: cluster.is_failed("L2"))
        assert cluster.kept("L2") > RETAIN
        assert not caplog.messages


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("change", ["wipe", "recover"])
def test_no_warning_comes_between_a_change_of_status_and_of_the_write_off(
    change, caplog, monkeypatch
):
    change_write_offs = WriteOffs._change

    def slowly(*args):
        time.sleep(0.3)  # the primary has turns meanwhile
        change_write_offs(*args)
        time.sleep(0.3)

    with small_cluster(leaders=4) as cluster:
        submit_all(cluster, ["before"])
        (primary,) = primaries(cluster)
        changed, down, cut_off = sorted(set(cluster.leaders) - {primary})
        if change == "recover":
            cluster.fail(changed)
            cluster.write_off(changed)
        cluster.fail(down)
        cluster.faults.partition([{cut_off}])
        for _ in range(3 * RETAIN):
            cluster.submit("incr n")
        until(lambda: cluster.kept(primary) > RETAIN)
        monkeypatch.setattr(WriteOffs, "_change", slowly)
        getattr(cluster, change)(changed)
        assert not caplog.messages


def test_an_outage_that_does_not_fill_the_log_gets_no_warning(caplog):
    with small_cluster() as cluster:
        cluster.fail("L1")
        submit_all(cluster, ["incr n"] * (RETAIN - 1))
        cluster.runner.sleep(3)
        assert cluster.kept("L2") == RETAIN
    assert not caplog.messages


def test_the_console_and_its_reports_print_no_warning(caplog, capsys):
    with deferred_log(), small_cluster() as cluster:
        cluster.fail("L1")
        waiting = fill(cluster)
        cluster.recover("L1")
        waiting.result()
    assert list(map(named, caplog.messages)) == [["L1"]]
    assert capsys.readouterr() == ("", "")


def test_a_followers_full_log_gets_no_warning_while_the_primary_has_room(caplog):
    with small_cluster(leaders=4) as cluster:
        submit_all(cluster, ["before"])
        (primary,) = primaries(cluster)
        follower, *absent = sorted(set(cluster.leaders) - {primary})
        for name in absent:
            cluster.fail(name)
        waiting = fill(cluster)
        cluster.faults.partition([{follower}])
        for name in absent:
            cluster.recover(name)
        waiting.result()
        caplog.clear()
        for name in absent:
            cluster.fail(name)
        cluster.runner.sleep(3)
        assert cluster.kept(primary) <= RETAIN < cluster.kept(follower)
        assert not caplog.messages
