"""With small socket buffers the client's window shrinks to fit, and no command is lost.

The kernel counts the datagrams that it drops from each full socket. Without retransmissions there
should be none. But after a process stall all timers fire at once, and a descheduled thread does not
read; datagrams dropped then are retransmitted.
"""

import sys
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.wire import pump
from tests.runtime.driving import WAIT_TIMEOUT, converged_history, new_cluster, until
from tests.virtual_time import VirtualTime

DEFAULT_BUFFER_BYTES = 106_496
"""The buffer request that yields the kernel's default size, which is always granted."""

DROPS_COLUMN = -1
ADDRESS_COLUMN = 1

SIZES = {16: 1_000, 1_024: 200, 16_384: 60, 58_000: 20}
"""Value size in bytes -> number of commands submitted at once."""

WORST_CASE_SIZES = {4_200: 100, 8_100: 100}
"""Like `SIZES`, for the sizes that use the most buffer space as separate datagrams."""


@pytest.fixture(autouse=True)
def _small_buffers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pump, "RECEIVE_BUFFER", DEFAULT_BUFFER_BYTES)


def dropped(cluster: Cluster) -> int:
    """Return how many datagrams the kernel dropped from the cluster's full sockets."""
    sockets = {f"0100007F:{port:04X}" for port in cluster.ports.values()}
    lines = Path("/proc/net/udp").read_text(encoding="ascii").splitlines()[1:]
    rows = [line.split() for line in lines]
    return sum(int(row[DROPS_COLUMN]) for row in rows if row[ADDRESS_COLUMN] in sockets)


@pytest.mark.slow
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="the kernel's count of drops")
@pytest.mark.parametrize(
    ("options", "sizes"),
    [({}, SIZES), ({"coalesce_bytes": 0}, WORST_CASE_SIZES), ({"batch": 64}, {16_384: 150})],
)
def test_commands_in_flight_fit_the_buffers_at_any_size(
    options: dict[str, int], sizes: dict[int, int]
) -> None:
    config = ClusterConfig(threads="one", pipeline=10_000, election_timeout=0.5, **options)
    with new_cluster(config) as cluster:
        cluster.submit("first").result(WAIT_TIMEOUT)
        for size, count in sizes.items():
            futures = [cluster.submit("v" * size) for _ in range(count)]
            assert {future.result(WAIT_TIMEOUT).result for future in futures} == {"ordered"}
        assert dropped(cluster) == 0
        assert cluster.violation is None


@pytest.mark.slow
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="the kernel's count of drops")
@pytest.mark.parametrize("snapshot_every", [21, 1000], ids=["snapshot", "log"])
def test_what_a_leader_fetches_fits_its_buffer(snapshot_every: int) -> None:
    config = ClusterConfig(leaders=3, acceptors=3, threads="one", snapshot_every=snapshot_every)
    with new_cluster(config) as cluster:
        cluster.fail("L1")
        for key in range(20):
            last = cluster.submit(f"set k{key} {'v' * 50_000}").result(WAIT_TIMEOUT).instance
        until(lambda: cluster.kept("L2") == cluster.kept("L3") == last % snapshot_every)
        cluster.recover("L1")
        until(lambda: cluster.applied("L1") == cluster.applied("L3"))
        assert dropped(cluster) == 0


@pytest.mark.slow
@pytest.mark.parametrize("threads", ["one", "each"])
def test_datagrams_dropped_after_a_stall_are_retransmitted(
    threads: str, virtual_time: VirtualTime
) -> None:
    values = [f"{number:08100}" for number in range(150)]
    config = ClusterConfig(threads=threads, coalesce_bytes=0, pipeline=10_000)
    with new_cluster(config) as cluster:
        cluster.submit("first").result(WAIT_TIMEOUT)
        futures = [cluster.submit(value) for value in values]
        for answered in (30, 60, 90):
            futures[answered].result(WAIT_TIMEOUT)
            virtual_time.now += 0.5
        assert {future.result(WAIT_TIMEOUT).result for future in futures} == {"ordered"}
        assert {value for _, value in converged_history(cluster)} >= {*values, "first"}
        assert cluster.violation is None
