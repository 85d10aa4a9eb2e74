"""Large states in a cluster of processes: the pause for a snapshot, and the peak memory."""

from __future__ import annotations

import re
import resource
import sys
import time
from functools import partial
from itertools import pairwise
from typing import Final

from benchmarks import ours, processes
from benchmarks.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.isolation import run_isolated
from benchmarks.scale import Scale
from paxos_engine import Connection
from paxos_engine.distributed.spec import Options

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
    keys = megabytes * 10**6 // VALUE_BYTES
    options = Options(snapshot_every=SNAPSHOT_EVERY)
    with processes.running(options) as (spec, connection, _):
        for first in range(0, keys, GROUP):
            group = range(keys)[first : first + GROUP]
            _submit_all(connection, [f"set k{key} {'x' * VALUE_BYTES}" for key in group])
        log = spec.directory.with_name(processes.LOG_NAME)
        earlier = len(_primaries(log.read_text(encoding="utf-8")))
        latencies, instance = [], 0
        while instance < (SNAPSHOTS + 0.5) * SNAPSHOT_EVERY:
            start = time.perf_counter()
            instance = _submit_all(connection, ["incr n"] * GROUP)
            latencies.append(time.perf_counter() - start)
        primaries = _primaries(log.read_text(encoding="utf-8"))[max(0, earlier - 1) :]
    unit = 1 if sys.platform == "darwin" else 1024
    peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * unit / 1e6
    return {
        PAUSE: max(latencies) * 1e3,
        TAKEOVERS: sum(old != new for old, new in pairwise(primaries)),
        "peak MB": peak,
        PEAK: peak / megabytes,
    }


def _submit_all(connection: Connection, commands: list[str]) -> int:
    """Submit the commands at once, and return the last instance of their replies."""
    futures = [*map(connection.submit, commands)]
    return max(future.result(ours.TIMEOUT).instance for future in futures)


def _primaries(log: str) -> list[str]:
    return re.findall(r"(\w+) is the primary", log)
