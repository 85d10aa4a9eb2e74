"""The registry of benchmarks."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from benchmarks.browser import serve, site
from benchmarks.deployment import backup, cluster, fetch, large_state
from benchmarks.disk import bit_rot, storage
from benchmarks.grading import grade
from benchmarks.measuring.harness import Progress, Table
from benchmarks.measuring.scale import Scale
from benchmarks.profiles import cpu_profile, threads
from benchmarks.protocol import (
    burst,
    congestion,
    floor,
    growth,
    latency,
    loss,
    recovery,
    simulator,
    store,
    takeover,
    throughput,
)
from benchmarks.traces import checks, far_jumps, lab, past, recordings, replay, trace
from benchmarks.ui import console, console_memory, sizes
from paxos_engine import OutcomeUnknown


@dataclass(frozen=True, slots=True)
class Benchmark:
    """A benchmark's line in `--list`, and the function that runs it."""

    description: str
    measure: Callable[[Scale, Progress], Iterable[Table]]


FAILED: Final = "could not be measured"
"""The title of the table that reports a benchmark's failure."""

BENCHMARKS: Final[dict[str, Benchmark]] = {
    "floor": Benchmark("a command's message pattern, with no protocol", floor.measure),
    "latency": Benchmark("a single command, against PySyncObj and etcd", latency.measure),
    "throughput": Benchmark("many commands outstanding, against PySyncObj", throughput.measure),
    "burst": Benchmark("100,000 commands at once, against a closed loop", burst.measure),
    "store": Benchmark("Store against submit, listing keys, and a watch", store.measure),
    "threads": Benchmark("CPU time by thread, and process settings", threads.measure),
    "profile": Benchmark("CPU, memory and imports, by part of the program", cpu_profile.measure),
    "takeover": Benchmark("from the primary's failure to the next answer", takeover.measure),
    "cluster": Benchmark("nodes as processes, against PySyncObj and etcd", cluster.measure),
    "state": Benchmark("pause and memory of snapshots at 5 and 50 MB", large_state.measure),
    "fetch": Benchmark("a leader with a new disk fetches 50 MB under load", fetch.measure),
    "backup": Benchmark("a backup of 50 MB under load, and its restore", backup.measure),
    "loss": Benchmark("answers over a bad network, on a virtual clock", loss.measure),
    "congestion": Benchmark("a burst on narrow links, on a virtual clock", congestion.measure),
    "recovery": Benchmark("restart, catch-up and snapshot", recovery.measure),
    "simulator": Benchmark("against a bare heap loop, checks off and on", simulator.measure),
    "recordings": Benchmark("check, explain and --ladder on 20,000 commands", recordings.measure),
    "checks": Benchmark("each safety check, per event", checks.measure),
    "trace": Benchmark("writing, reading and checking a trace", trace.measure),
    "past": Benchmark("the cost of recording a run, and of seeking back", past.measure),
    "lab": Benchmark("entering the lab, a move, and an undo", lab.measure),
    "grade": Benchmark("finding a bug in a user's Paxos, and passing one", grade.measure),
    "serve": Benchmark("sixty visitors in the browser: memory, key to screen", serve.measure),
    "site": Benchmark("the static site: size, start, keys, 30 minutes of load", site.measure),
    "replay": Benchmark("opening, indexing and seeking a trace", replay.measure),
    "preview": Benchmark("far jumps in a recording of 30,000 commands", far_jumps.measure),
    "growth": Benchmark("time and memory per command as the history grows", growth.measure),
    "storage": Benchmark("the log against bare writes, SQLite and LMDB", storage.measure),
    "rot": Benchmark("detection of flipped bits in the log", bit_rot.measure),
    "console": Benchmark("first paint, key to paint, CPU, against a bare app", console.measure),
    "jumps": Benchmark("the console's far jumps, with CPU and memory", console.measure_jumps),
    "sizes": Benchmark("the console's waits and CPU, by the size of the terminal", sizes.measure),
    "uptime": Benchmark("a console for 30 minutes, and looking back", console_memory.measure),
    "heavy": Benchmark("memory at 200/s, attach, replay and lab", console_memory.measure_heavy),
}


def run(name: str, scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield a benchmark's tables. A failure becomes a last table, so that the run continues."""
    try:
        yield from BENCHMARKS[name].measure(scale, progress)
    except (RuntimeError, OSError, OutcomeUnknown) as error:
        yield Table(FAILED, notes=[f"{type(error).__name__}: {error}"])
