"""CPU time per command by thread, and the effect of process settings.

All nodes share the GIL, so a command costs the sum over all threads plus their wake-ups. Measure a
setting (CPU affinity, switch interval, GC threshold, socket buffers) here before adopting it.
"""

import os
import sys
import threading
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from benchmarks.measuring import machine
from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from benchmarks.systems.compared import BATCH
from paxos_engine import TraceLevel
from paxos_engine.wire import pump

OUTSTANDING: Final = (1, 64, 1_024)
WARM_UP: Final = 300
"""Commands that run first, so that one-time initialisation is not measured."""

SERIAL_DIVISOR: Final = 4
"""The command count is divided by this when only one command is outstanding."""

DEFAULT_BUFFER: Final = 106_496
"""The SO_RCVBUF value that gives Linux's default receive buffer."""


def use_default_buffers() -> None:
    """Give new sockets the kernel's default receive buffer."""
    pump.RECEIVE_BUFFER = DEFAULT_BUFFER  # type: ignore[misc]


def use_one_core() -> None:
    """Pin this process to a core, which only Linux allows."""
    if sys.platform == "linux":
        os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})


SETTINGS: Final[Mapping[str, Callable[[], None]]] = {
    "unchanged": lambda: None,
    **({"one core": use_one_core} if sys.platform == "linux" else {}),
    "switch interval 1 ms": lambda: sys.setswitchinterval(0.001),
    "switch interval 0.2 ms": lambda: sys.setswitchinterval(0.0002),
    "default socket buffers": use_default_buffers,
}
"""The process settings to compare. Python's default switch interval is 5 ms."""

ALL: Final = "all threads"
WALL: Final = "wall time"

EACH: Final = {"threads": "each"}
COUNTERS: Final = {**EACH, "trace_level": TraceLevel.COUNTERS}

PLAIN: Final = "counters only"
BATCHING: Final = "batching, counters only"
SETUPS: Final = {
    PLAIN: ours.Setup(options=COUNTERS),
    BATCHING: ours.Setup(options={"batch": BATCH, **COUNTERS}),
    "everything": ours.Setup(options=EACH),
}
"""Every node has a thread of its own here, so that each can be seen by itself."""


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables of threads and of settings."""
    yield _threads(scale, progress)
    yield _settings(scale, progress)


def _threads(scale: Scale, progress: Progress) -> Table:
    table = Table("CPU us a command, by thread")
    if not has_thread_times():
        table.notes.append("skipped: this system does not report the time of each thread")
        return table
    for outstanding in OUTSTANDING:
        for name, setup in SETUPS.items():
            progress(f"{outstanding:,} outstanding, {name}")
            commands = max(
                outstanding, scale.commands // (SERIAL_DIVISOR if outstanding == 1 else 1)
            )
            samples = [
                run_isolated(cpu_per_command, commands, outstanding, setup)
                for _ in range(scale.rounds)
            ]
            rows = {
                thread: [{"CPU us": sample[thread]} for sample in samples] for thread in samples[0]
            }
            table.rows += make_rows(rows, [ALL], f"{outstanding:,} out, {name}")
    table.notes.append(f"{WALL}: the interval between replies")
    table.notes.append("wall time above the sum of all threads is wake-up latency")
    return table


def cpu_per_command(commands: int, outstanding: int, setup: ours.Setup) -> dict[str, float]:
    """Return the CPU microseconds per command of each thread."""
    with ours.running(setup) as cluster:
        ours.submit_all(cluster, WARM_UP, outstanding)
        before = cpu_of_threads()
        seconds = ours.submit_all(cluster, commands, outstanding)
        after = cpu_of_threads()
        ours.checked(cluster, {})
    per_thread = {name: (ns - before.get(name, 0)) / commands / 1e3 for name, ns in after.items()}
    acceptors = sum(us for name, us in per_thread.items() if name in cluster.acceptors)
    shown = {"all acceptors": acceptors}
    shown |= {name: us for name, us in per_thread.items() if name not in cluster.acceptors}
    return {ALL: sum(per_thread.values()), **shown, WALL: seconds / commands * 1e6}


def has_thread_times() -> bool:
    """Return whether `cpu_of_threads` works on this system."""
    return (machine.PROC / "self/schedstat").exists()


def cpu_of_threads() -> dict[str, int]:
    """Return the CPU time of each thread of this process so far, in nanoseconds, by its name."""
    spent = {}
    for thread in threading.enumerate():
        stat = machine.PROC / f"self/task/{thread.native_id}/schedstat"
        spent[thread.name.removeprefix("paxos-")] = int(stat.read_text(encoding="ascii").split()[0])
    return spent


def _settings(scale: Scale, progress: Progress) -> Table:
    table = Table("process settings, counters only")
    for outstanding, variant in ((1, PLAIN), (64, PLAIN), (1_024, PLAIN), (1_024, BATCHING)):
        common = (outstanding, scale.seconds, scale.warm_up)
        setup = SETUPS[variant]
        samplers: dict[str, Sampler] = {
            name: partial(run_isolated, load_with, name, *common, setup) for name in SETTINGS
        }
        samplers["default GC threshold"] = partial(
            run_isolated, ours.load, *common, replace(setup, relax_gc=False)
        )
        one = {**setup.options, "threads": "one"}
        samplers["one thread for all nodes"] = partial(
            run_isolated, ours.load, *common, replace(setup, options=one)
        )
        case = f"{outstanding:,} out, {variant}"

        def case_progress(step: str, case: str = case) -> None:
            progress(f"{case}, {step}")

        results = interleave(samplers, scale.rounds, case_progress)
        table.rows += make_rows(results, [next(iter(SETTINGS))], case)
    table.notes.append("the last row: the cluster option --threads one")
    table.notes.append("one core: fine for a process alone; two of them would share that core")
    return table


def load_with(
    name: str, outstanding: int, seconds: float, warm_up: float, setup: ours.Setup
) -> Sample:
    """Apply the process setting `name`, then return throughput and latencies."""
    SETTINGS[name]()
    return ours.load(outstanding, seconds, warm_up, setup)
