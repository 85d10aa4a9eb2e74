"""Failover time: from the primary's failure until the next command is answered.

The unit is the heartbeat interval, which limits how fast a failure can be detected. The primary
fails at a random time between two heartbeats.
"""

import random
import statistics
import time
from functools import partial
from typing import Final

from benchmarks.measuring.harness import Progress, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from paxos_engine import Cluster, ClusterConfig
from paxos_engine.roles.events import HeartbeatHeard

TIMEOUT: Final = 60.0

FAILURES: Final = 5
"""Failovers per sample."""

OUTSTANDING: Final = 16
"""Commands in flight when the primary fails, in the loaded case."""


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the failover times, idle and under load."""
    failures = 1 if scale.is_quick else FAILURES
    samplers: dict[str, Sampler] = {
        "idle": partial(run_isolated, takeovers, failures),
        f"{OUTSTANDING} outstanding": partial(run_isolated, takeovers, failures, OUTSTANDING),
    }
    table = Table("from the primary's failure to the next answered command")
    table.rows = make_rows(interleave(samplers, scale.rounds, progress))
    timing = ClusterConfig()
    table.notes = [
        f"each sample is the median of {failures} failures; a heartbeat every"
        f" {timing.heartbeat_every} s, suspected after {timing.election_timeout} s of silence,"
        " or longer if heartbeats are irregular"
    ]
    return [table]


def takeovers(
    failures: int, outstanding: int = 0, setup: ours.Setup | None = None
) -> dict[str, float]:
    """Let primaries fail in turn; return the median time until a command is answered again."""
    with ours.running(setup or ours.Setup()) as cluster:
        elapsed = [_takeover(cluster, outstanding) for _ in range(failures)]
        median = statistics.median(elapsed)
        intervals = median / cluster.config.heartbeat_every
        return ours.checked(cluster, {"heartbeat intervals": intervals, "ms": median * 1e3})


def _takeover(cluster: Cluster, outstanding: int) -> float:
    primary = only_primary(cluster)
    time.sleep(random.random() * cluster.config.heartbeat_every)
    in_flight = [cluster.submit("before") for _ in range(outstanding)]
    start = time.perf_counter()
    cluster.fail(primary)
    cluster.submit("after").result(TIMEOUT)
    elapsed = time.perf_counter() - start
    for future in in_flight:
        future.result(TIMEOUT)
    cluster.recover(primary)
    return elapsed


def only_primary(cluster: Cluster) -> str:
    """Wait until only one leader sends heartbeats, and return its name."""
    end = time.monotonic() + TIMEOUT
    while time.monotonic() < end:
        reader = cluster.trace.reader()
        time.sleep(3 * cluster.config.heartbeat_every)
        events = [entry.event for entry in reader.drain()]
        reader.close()
        senders = {event.from_ for event in events if isinstance(event, HeartbeatHeard)}
        if len(senders) == 1:
            return senders.pop()
    raise RuntimeError(f"no single primary within {TIMEOUT:.0f} seconds")
