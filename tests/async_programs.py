"""What an asyncio program may expect of both a `Cluster` and a `Connection`."""

import asyncio
import threading

from paxos_engine import Cluster, Connection

TIMEOUT = 30.0


async def check_awaiting(cluster: Cluster | Connection, threads: int) -> None:
    """Await commands and subscriptions, which may together start `threads` threads."""
    async with asyncio.timeout(TIMEOUT):
        await _check_many_readers(cluster, threads)
        await _check_that_cancelling_loses_nothing(cluster)
        await _check_that_a_backlog_lets_other_tasks_run(cluster)


async def _check_many_readers(cluster: Cluster | Connection, threads: int) -> None:
    async def read(subscription) -> list[object]:
        return [item async for item in subscription]

    before = set(threading.enumerate())
    subscriptions = [cluster.subscribe(from_instance="now") for _ in range(4)]
    firsts = [asyncio.ensure_future(anext(subscription)) for subscription in subscriptions]
    reply = await asyncio.wrap_future(cluster.submit("x"))
    assert await asyncio.gather(*firsts) == [(reply.instance, "x")] * 4
    readers = [asyncio.create_task(read(subscription)) for subscription in subscriptions]
    await asyncio.sleep(0.01)
    assert len(set(threading.enumerate()) - before) == threads
    for opened in subscriptions:
        opened.close()
    assert await asyncio.gather(*readers) == [[]] * 4


async def _check_that_cancelling_loses_nothing(cluster: Cluster | Connection) -> None:
    subscription = cluster.subscribe(from_instance="now")
    iterator = aiter(subscription)
    for steps in range(6):  # cancel after each step that a reader takes
        for arrives_first in (True, False):
            reader = asyncio.ensure_future(anext(iterator))
            for _ in range(0 if arrives_first else 3):
                await asyncio.sleep(0)
            reply = cluster.submit("y").result(TIMEOUT)  # blocks, so the reader takes no step
            for _ in range(steps):
                await asyncio.sleep(0)
            reader.cancel()
            await asyncio.wait([reader])
            item = await anext(iterator) if reader.cancelled() else reader.result()
            assert item == (reply.instance, "y")
    subscription.close()


async def _check_that_a_backlog_lets_other_tasks_run(cluster: Cluster | Connection) -> None:
    subscription = cluster.subscribe(from_instance="now")
    await asyncio.gather(*(asyncio.wrap_future(cluster.submit("z")) for _ in range(3)))
    for _ in range(3):
        other = asyncio.Event()
        asyncio.get_running_loop().call_soon(other.set)
        await anext(subscription)
        assert other.is_set()
    subscription.close()
