"""Drives a running `Cluster`, and waits for what it does."""

from __future__ import annotations

import time
from collections.abc import Callable

from paxos_engine import (
    Cluster,
)
from paxos_engine.roles.leader import LeaderState, PaxosLeader
from tests.runtime.clock import Clock

WAIT_TIMEOUT = 60.0

LONG_ELECTION_TIMEOUT = 600.0
"""An election timeout, in seconds, that never expires even on a busy machine."""


def until(holds: Callable[[], object]) -> None:
    """Poll until `holds()` is true; fail after `WAIT_TIMEOUT` seconds."""
    end = time.monotonic() + WAIT_TIMEOUT
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.01)


def primaries(cluster: Cluster) -> list[str]:
    """Return the leaders that are up and believe that they lead."""
    roles = [cluster._running[name].role for name in cluster.leaders]
    return [
        role.name
        for role in roles
        if isinstance(role, PaxosLeader)
        and role.state is LeaderState.PRIMARY
        and not cluster.is_failed(role.name)
    ]


def elect_l2(cluster: Cluster, clock: Clock) -> None:
    """Advance the clock to L2's first election; L1's timeout is a third longer."""
    elections = [cluster._running[name].role.election for name in cluster.leaders]  # type: ignore[attr-defined]
    until(lambda: all(election.suspect_at for election in elections))
    clock.ahead += 0.55 * cluster.config.election_timeout
    cluster._running["L2"].on_post()
    until(lambda: primaries(cluster))


def submit_all(cluster: Cluster, values: list[str]) -> list[int]:
    """Submit values and return their instances."""
    futures = [cluster.submit(value) for value in values]
    return [future.result(WAIT_TIMEOUT).instance for future in futures]


def converged_history(cluster: Cluster) -> list[tuple[int, str | bytes | None]]:
    """Wait until both leaders have the same history, and return it."""
    until(lambda: cluster.history("L1") == cluster.history("L2"))
    return cluster.history("L1")
