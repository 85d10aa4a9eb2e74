"""Heartbeats are still sent and received under heavy load."""

from collections import deque

import pytest

from paxos_engine import ClusterConfig, TraceLevel
from tests.runtime.driving import (
    WAIT_TIMEOUT,
    new_cluster,
    primaries,
    until,
)
from tests.virtual_time import VirtualTime

EVERY = 0.05
BEATS = 5
BURST = 3_000


@pytest.mark.slow
@pytest.mark.parametrize(("threads", "size"), [("one", 16), ("each", 8_000)])
def test_follower_receives_heartbeats_during_a_burst_of_commands(
    threads: str, size: int, virtual_time: VirtualTime
) -> None:
    """It would take over from a primary that is only busy."""
    config = ClusterConfig(
        heartbeat_every=EVERY,
        threads=threads,
        trace_level=TraceLevel.PROTOCOL,
    )
    with new_cluster(config) as cluster:
        until(lambda: primaries(cluster) == ["L2"])
        # Given a row of commands that gets no shorter, however fast they are answered,
        waiting = deque(cluster.submit("v" * size) for _ in range(500 // (1 + size // 1_000)))
        reader = cluster.trace.reader()
        answered = 0
        received = 0
        while received < BEATS and answered < BURST:
            assert waiting.popleft().result(WAIT_TIMEOUT).result == "ordered"
            waiting.append(cluster.submit("v" * size))
            answered += 1
            # and a heartbeat that falls due at every hundredth,
            virtual_time.now += EVERY / 100
            received += [(e.node, e.event.name) for e in reader.drain()].count(("L1", "heartbeat"))
        # then L1 hears of L2 while the burst goes on, and not only behind it.
        assert received >= BEATS
