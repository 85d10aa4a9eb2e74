"""The console's event loop polls rarely while busy, so that it keeps the GIL."""

import asyncio
import selectors
import socket
from collections.abc import Iterator

import pytest

from paxos_tui.console.loop import POLL_INTERVAL, ThrottledLoop, ThrottledSelector
from tests.tui.clock import Clock


@pytest.fixture
def selector(clock: Clock) -> Iterator[ThrottledSelector]:
    """A selector with a readable socket."""
    ours, theirs = socket.socketpair()
    with ours, theirs, ThrottledSelector(clock) as selector:
        selector.register(ours, selectors.EVENT_READ)
        theirs.send(b"key")
        yield selector


def test_a_busy_loop_polls_for_input_only_periodically(
    selector: ThrottledSelector, clock: Clock
) -> None:
    assert selector.select(0)
    assert not selector.select(0)
    clock.now += POLL_INTERVAL / 2
    assert not selector.select(0)
    clock.now += POLL_INTERVAL
    assert selector.select(0)


@pytest.mark.parametrize("timeout", [None, 1.0])
def test_an_idle_loop_polls_at_once(selector: ThrottledSelector, timeout: float | None) -> None:
    assert selector.select(0)
    assert selector.select(timeout)


def test_work_that_never_ends_does_not_keep_input_out() -> None:
    async def until_heard() -> bytes:
        loop = asyncio.get_running_loop()
        ours, theirs = socket.socketpair()
        with ours, theirs:
            ours.setblocking(False)
            received = loop.create_task(loop.sock_recv(ours, 3))
            theirs.send(b"key")
            while not received.done():
                await asyncio.sleep(0)
            return received.result()

    with asyncio.Runner(loop_factory=ThrottledLoop) as runner:
        assert runner.run(asyncio.wait_for(until_heard(), 60)) == b"key"


def test_an_idle_callback_runs_after_a_chain_of_callbacks_and_before_a_timer() -> None:
    order: list[object] = []
    loop = ThrottledLoop()

    def chain(left: int) -> None:
        order.append(left)
        if left:
            loop.call_soon(chain, left - 1)

    loop.call_later(3600, order.append, "timer")
    loop.call_when_idle(lambda: order.append("idle"))
    loop.call_when_idle(loop.stop)
    loop.call_soon(chain, 2)
    loop.run_forever()
    loop.close()
    assert order == [2, 1, 0, "idle"]
