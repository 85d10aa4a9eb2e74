"""Large states in a cluster of processes: the pause for a snapshot, and the peak memory."""

import re
import resource
import time
from functools import partial
from itertools import pairwise
from typing import Final

from benchmarks.measuring import machine
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours, processes
from paxos_engine import Connection
from paxos_engine.distributed.spec import ClusterSpec, Options

TITLE: Final = "snapshots of the key-value store, with nodes as processes"
PAUSE: Final = "pause ms"
TAKEOVERS: Final = "takeovers"
PEAK: Final = "peak/state"

MEGABYTES: Final = (5, 50)
VALUE_BYTES: Final = 50_000
SNAPSHOTS: Final = 3
SNAPSHOT_EVERY: Final = 1100
GROUP: Final = 25


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the pause, the takeovers and the peak memory for each size of the state."""
    samplers = {
        f"{size} MB": partial(run_isolated, snapshots, size)
        for size in ((1,) if scale.is_quick else MEGABYTES)
    }
    notes = [
        f"pause: the longest wait for a group of {GROUP} commands, across {SNAPSHOTS} snapshots",
        "peak: resident memory of the largest process, with the interpreter and the state itself",
    ]
    return [Table(TITLE, make_rows(interleave(samplers, scale.rounds, progress)), notes)]


def snapshots(megabytes: int) -> Sample:
    """Fill the store, and submit small commands until several snapshots have been taken."""
    options = Options(snapshot_every=SNAPSHOT_EVERY)
    with processes.running(options) as (spec, connection, _):
        fill(connection, megabytes)
        earlier = len(primaries(spec))
        latencies = []
        instance = 0
        while instance < (SNAPSHOTS + 0.5) * SNAPSHOT_EVERY:
            start = time.perf_counter()
            instance = submit_all(connection, ["incr n"] * GROUP)
            latencies.append(time.perf_counter() - start)
        takeovers = count_takeovers(spec, earlier)
    peak = machine.max_rss(resource.RUSAGE_CHILDREN) / 1e6
    return {
        PAUSE: max(latencies) * 1e3,
        TAKEOVERS: takeovers,
        "peak MB": peak,
        PEAK: peak / megabytes,
    }


def fill(connection: Connection, megabytes: int) -> None:
    """Put that many megabytes of values into the store."""
    keys = range(megabytes * 10**6 // VALUE_BYTES)
    for first in keys[::GROUP]:
        group = keys[first : first + GROUP]
        submit_all(connection, [f"set k{key} {'x' * VALUE_BYTES}" for key in group])


def submit_all(connection: Connection, commands: list[str]) -> int:
    """Submit the commands at once, and return the last instance of their replies."""
    futures = list(map(connection.submit, commands))
    return max(future.result(ours.TIMEOUT).instance for future in futures)


def primaries(spec: ClusterSpec) -> list[str]:
    """Return each primary that the log of `up` has named so far."""
    log = spec.directory.with_name(processes.LOG_NAME).read_text(encoding="utf-8")
    return re.findall(r"(\w+) is the primary", log)


def count_takeovers(spec: ClusterSpec, earlier: int) -> int:
    """Return how often the primary has changed since the log named `earlier` of them."""
    return sum(old != new for old, new in pairwise(primaries(spec)[max(0, earlier - 1) :]))
