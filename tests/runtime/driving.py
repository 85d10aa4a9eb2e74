"""Makes and drives a `Cluster`: on the virtual clock, unless the test is marked `real_time`."""

import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from paxos_engine import Cluster, ClusterConfig, Reply
from paxos_engine.journal.past import MAX_WRITER_LAG
from paxos_engine.roles.leader import LeaderState, PaxosLeader
from tests.virtual_time import VirtualTime, current_runner

WAIT_TIMEOUT = 60.0


def new_cluster(config: ClusterConfig | None = None) -> Cluster:
    """Return a cluster on the test's clock. It has not started yet."""
    runner = current_runner()
    return _VirtualCluster(config, runner) if isinstance(runner, VirtualTime) else Cluster(config)


class _VirtualCluster(Cluster):
    """A cluster that runs while its caller waits for a future or for the journal."""

    def __init__(self, config: ClusterConfig | None, runner: VirtualTime) -> None:
        super().__init__(config, runner=runner)
        if (past := self.past) is not None:
            past.wait_for = lambda seq: runner.run_until(
                lambda: past.header is not None and past.newest >= seq, MAX_WRITER_LAG
            )

    def submit(self, value: str | bytes) -> Future[Reply]:
        return self._running_while_awaited(super().submit(value))

    def new_disk(self, node: str) -> Future[None]:
        return self._running_while_awaited(super().new_disk(node))

    def _running_while_awaited(self, future: Future[Any]) -> Future[Any]:
        future.__class__ = _VirtualFuture  # no wrapper: callbacks get this very object
        future.clock = self.runner
        return future


class _VirtualFuture(Future[Any]):
    clock: VirtualTime

    def result(self, timeout: float = WAIT_TIMEOUT) -> Any:
        self.clock.run_until(self.done, timeout)
        return super().result(0)

    def exception(self, timeout: float = WAIT_TIMEOUT) -> BaseException | None:
        self.clock.run_until(self.done, timeout)
        return super().exception(0)


def until(holds: Callable[[], object]) -> None:
    """Wait until `holds()` is true; fail after `WAIT_TIMEOUT` seconds on the test's clock."""
    if isinstance(runner := current_runner(), VirtualTime):
        assert runner.run_until(holds, WAIT_TIMEOUT)
        return
    end = time.monotonic() + WAIT_TIMEOUT
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.01)


def primaries(cluster: Cluster) -> list[str]:
    """Return the leaders that are up and believe that they lead."""
    roles = [cluster._parts.running[name].role for name in cluster.leaders]
    return [
        role.name
        for role in roles
        if isinstance(role, PaxosLeader)
        and role.state is LeaderState.PRIMARY
        and not cluster.is_failed(role.name)
    ]


def submit_all(cluster: Cluster, values: list[str]) -> list[int]:
    """Submit values and return their instances."""
    futures = [cluster.submit(value) for value in values]
    return [future.result(WAIT_TIMEOUT).instance for future in futures]


def converged_history(cluster: Cluster) -> list[tuple[int, str | bytes | None]]:
    """Wait until both leaders have the same history, and return it."""
    until(lambda: cluster.history("L1") == cluster.history("L2"))
    return cluster.history("L1")
