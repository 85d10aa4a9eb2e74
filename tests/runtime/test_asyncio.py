"""A `Cluster` in an asyncio program."""

import asyncio

import pytest

from paxos_engine import Cluster, ClusterConfig, ClusterFailed
from tests.async_programs import check_awaiting
from tests.runtime.driving import WAIT_TIMEOUT

pytestmark = pytest.mark.real_time

SMALLEST = ClusterConfig(leaders=1, acceptors=1)


async def test_tasks_await_commands_and_subscriptions() -> None:
    with Cluster(SMALLEST) as cluster:
        await check_awaiting(cluster, threads=0)
        rest = cluster.subscribe(from_instance="now")
        waiting = asyncio.ensure_future(anext(rest, "ended"))
        await asyncio.sleep(0.01)
    assert await asyncio.wait_for(waiting, WAIT_TIMEOUT) == "ended"


async def test_cancelling_a_task_cancels_its_command_only_if_that_is_not_sent() -> None:
    cluster = Cluster(SMALLEST)
    unsent = cluster.submit("incr n")
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(asyncio.wrap_future(unsent), 0.01)
    assert unsent.cancelled()
    with cluster:
        cluster.pause("A1")
        sent = cluster.submit("incr n")
        while not sent.running():
            await asyncio.sleep(0.001)
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(asyncio.wrap_future(sent), 0.01)
        assert not sent.cancelled()
        cluster.recover("A1")
        assert (await asyncio.wrap_future(sent)).result == "1"


async def test_a_waiting_task_learns_that_the_cluster_has_failed() -> None:
    with Cluster(SMALLEST) as cluster:
        waiting = asyncio.ensure_future(anext(cluster.subscribe()))
        await asyncio.sleep(0.01)
        cluster.crash("A1", "wipe")
        with pytest.raises(ClusterFailed):
            await asyncio.wait_for(waiting, WAIT_TIMEOUT)
