"""Real gaps in a running cluster."""

import asyncio

import pytest

from paxos_engine import Cluster, ClusterConfig, TraceLevel
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP
from paxos_engine.runtime.gap_maker import GapError, make_gap
from tests.runtime.driving import new_cluster

OPTIONS = [
    {},
    {"leaders": 1},
    {"acceptors": 1},
    {"acceptors": 2},
    {"leaders": 5, "acceptors": 15},
    {"mode": "classic", "threads": "each"},
    {"thrifty": True, "distinguished": True},
    {"batch": 8},
    {"batch": 1024},
    {"pipeline": 2},
    {"leaders": 1, "acceptors": 1},
    {"election": "port"},
    {"trace_level": TraceLevel.PROTOCOL},
    {"data_dir": True},
    {"profile": "hostile"},
    pytest.param({"threads": "each"}, marks=pytest.mark.real_time),
    {"phase1": 4, "phase2": 2},
    {"phase1": 1, "phase2": 5},
    {"phase1": 2, "phase2": 4},
    {"phase1": 2, "phase2": 4, "thrifty": True},
    {"phase1": 2, "phase2": 4, "mode": "classic"},
]


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("options", OPTIONS, ids=str)
async def test_empty_gap_gets_a_no_op_and_gap_with_a_vote_gets_its_value(options, tmp_path):
    if "data_dir" in options:
        options = {"data_dir": tmp_path}
    with new_cluster(ClusterConfig(**options)) as cluster:
        reader = cluster.trace.reader()
        faults = cluster.faults.to_dict()
        empty = (await make_gap(cluster)).filled
        found = (await make_gap(cluster, found=True)).filled
        assert cluster.faults.to_dict() == faults
        assert not any(map(cluster.is_failed, cluster.nodes))
        cluster.submit("afterwards").result(30)
    assert (empty.outcome, empty.value) == ("no-op", NOOP)
    assert (found.outcome, found.value.value) == ("found", "X")
    chosen = [e.event.instance for e in reader.drain() if isinstance(e.event, ev.ValueChosen)]
    assert max(chosen[: chosen.index(empty.instance)]) > empty.instance
    assert cluster.violation is None
    assert not cluster.failures


async def test_make_gap_preserves_existing_faults_and_failed_nodes():
    with new_cluster() as cluster:
        cluster.fail("A1")
        cluster.fail("L1")
        cluster.faults.set_profile("lossy")
        cluster.faults.set_link("A2", "L2", LinkFaults(delay=0.01))
        cluster.faults.partition([["A2", "A3"]])
        cluster.faults.cut("L2", "A4")
        cluster.faults.set_disk_delay(0.2)
        cluster.faults.set_disk_delay(0.1, ["A5"])
        before = cluster.faults.to_dict()
        filled = (await make_gap(cluster, found=True)).filled
        assert filled.outcome == "found"
        assert cluster.faults.to_dict() == before
        assert [*filter(cluster.is_failed, cluster.nodes)] == ["L1", "A1"]


async def test_make_gap_waits_for_a_backlog_as_long_as_it_shrinks(monkeypatch):
    with new_cluster(ClusterConfig(leaders=1, acceptors=1)) as cluster:
        # It falls by one a second, and is short enough only after twice the longest wait.
        backlog = property(lambda _: 0 if cluster.now > 30 else 1_000 - int(cluster.now))
        monkeypatch.setattr(Cluster, "unanswered", backlog)
        await make_gap(cluster)
        assert cluster.now > 30


async def test_cancelling_recovers_the_primary_and_heals_the_network():
    with new_cluster() as cluster:
        making = asyncio.create_task(make_gap(cluster, found=True))
        while not cluster.faults.is_partitioned or not any(map(cluster.is_failed, cluster.leaders)):
            assert not making.done()
            await asyncio.sleep(0.01)
        making.cancel()
        with pytest.raises(asyncio.CancelledError):
            await making
        assert not cluster.faults.is_partitioned
        assert not any(map(cluster.is_failed, cluster.nodes))


@pytest.mark.parametrize(
    ("options", "down", "reason"),
    [
        ({"pipeline": 1}, [], "a pipeline of 1 leaves no gaps"),
        ({"trace_level": TraceLevel.COUNTERS}, [], "trace level counters"),
        ({}, ["L1", "L2"], "needs a leader"),
        ({}, ["A1", "A2", "A3"], "2 up, 3 needed"),
    ],
)
async def test_an_impossible_gap_is_refused_with_the_reason(options, down, reason):
    with new_cluster(ClusterConfig(**options)) as cluster:
        for node in down:
            cluster.fail(node)
        with pytest.raises(GapError, match=reason):
            await make_gap(cluster)
        assert cluster.unanswered == 0


@pytest.mark.parametrize(
    ("gives_up", "reason"), [(False, r" after \d+ s: no leader took over"), (True, ": ")]
)
async def test_a_gap_that_stays_open_is_not_denied(gives_up, reason):
    def end_the_quorum(entry):
        if isinstance(entry.event, ev.Failed) and entry.node in cluster.leaders:
            for name in cluster.acceptors[:3]:
                cluster.fail(name)

    with new_cluster(ClusterConfig()) as cluster, cluster.trace.hooked(end_the_quorum):
        making = asyncio.ensure_future(make_gap(cluster))
        while not cluster.is_failed("A3"):
            await asyncio.sleep(0.1)
        if gives_up:
            cluster.give_up()
        with pytest.raises(GapError, match=f"^gave up on the gap{reason}"):
            await making
