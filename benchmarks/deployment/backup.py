"""A backup of a large state, while commands keep coming."""

import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Final

import psutil  # type: ignore[import-untyped]

from benchmarks.deployment import fetch, large_state
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours, processes
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.spec import Options
from paxos_engine.distributed.status import cluster_status

TITLE: Final = "a backup under load, with nodes as processes"
SECONDS: Final = "s"
MEMORY: Final = "peak/snapshot's"

MEGABYTES: Final = 50
SAMPLE_SECONDS: Final = 0.005


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the time for a backup, and what it costs the leaders."""
    size = 1 if scale.is_quick else MEGABYTES
    samplers = {f"{size} MB": partial(run_isolated, back_up, size)}
    notes = [
        "s: of `paxos-tui backup`, with the start of the interpreter; restore: of `init --from`",
        f"load: one group of {large_state.GROUP} commands after another; waits are for a group",
        "peak: the highest memory of a leader meanwhile, divided by that of two snapshots before",
    ]
    return [Table(TITLE, make_rows(interleave(samplers, scale.rounds, progress)), notes)]


def back_up(megabytes: int) -> Sample:
    """Fill the store, let the leaders take two snapshots, and back it up under load."""
    with processes.running(Options()) as (spec, connection, _), ThreadPoolExecutor(2) as pool:
        status = cluster_status(spec, load_key(spec.directory), ours.TIMEOUT)
        leaders = [psutil.Process(node.pid) for node in status.nodes if node.name in spec.leaders]
        large_state.fill(connection, megabytes)

        def take_snapshots() -> None:
            last = 2 * spec.options.snapshot_every
            while large_state.submit_all(connection, ["incr n"] * 250) < last:
                pass
            fetch.load(connection, fetch.after(2 * fetch.BEFORE_SECONDS))  # the leaders write it

        def peak_until(is_over: Callable[[], bool]) -> int:
            peak = 0
            while not peak or not is_over():
                peak = max(peak, *(leader.memory_info().rss for leader in leaders))
                time.sleep(SAMPLE_SECONDS)
            return peak

        snapshots = pool.submit(take_snapshots)
        before = peak_until(snapshots.done)
        snapshots.result()
        earlier = len(large_state.primaries(spec))
        file = spec.directory.with_name("backup")
        backup = pool.submit(_timed, "backup", spec.directory, file)
        peak = pool.submit(peak_until, backup.done)
        waits = fetch.load(connection, backup.done)
        return {
            SECONDS: backup.result(),
            "longest wait ms": max(waits) * 1e3,
            large_state.TAKEOVERS: large_state.count_takeovers(spec, earlier),
            MEMORY: peak.result() / before,
            "file MB": file.stat().st_size / 1e6,
            "restore s": _timed("init", file.with_name("restored"), "--from", file),
        }


def _timed(*arguments: object) -> float:
    start = time.perf_counter()
    command = [sys.executable, "-m", "paxos_tui", *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(done.stderr.strip())
    return time.perf_counter() - start
