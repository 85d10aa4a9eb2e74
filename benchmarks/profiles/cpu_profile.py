"""A sampling CPU profile by package, followed by the memory and import profiles.

All nodes run on the main thread, where a SIGPROF handler records the stack at each kernel tick. A
sampling thread would be biased towards system calls, which release the GIL. cProfile would slow
down Python code but not system calls.
"""

import queue
import signal
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from types import FrameType
from typing import Final
from unittest.mock import patch

from benchmarks.measuring.driver import closed_loop
from benchmarks.measuring.harness import (
    Progress,
    Row,
    Sample,
    Sampler,
    Table,
    interleave,
    make_rows,
)
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.profiles import import_profile, memory_profile
from benchmarks.profiles.parts import Location, part_at
from benchmarks.protocol import simulator
from benchmarks.systems import ours
from benchmarks.systems.compared import BARE, BATCH
from paxos_engine.runner import THREADS, Worker
from paxos_engine.runtime.loop import NodeLoop

DURATION_FACTOR: Final = 4
"""A profile runs this many times longer than other samples, to get about 1,000 ticks of 4 ms."""

WARM_UP: Final = 300
"""Commands that run first, so that one-time initialisation is not measured."""

MIN_REPLIES: Final = 200
"""Enough commands to span several ticks on any machine."""

TICK: Final = 0.001
"""The requested sampling interval in CPU seconds; the kernel rounds it up to its own tick."""

CASES: Final = {
    "bare, 1 out": (1, ours.Setup(options=BARE)),
    "bare, 256 out": (256, ours.Setup(options=BARE)),
    "bare, batching, 1,024 out": (1_024, ours.Setup(options={"batch": BATCH, **BARE})),
}

SHARE = "% of the time"
SPENT = "us a command"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the CPU, memory and import profiles."""
    yield cpu(scale, progress)
    yield memory_profile.table(scale, progress)
    yield import_profile.table(scale, progress)


def cpu(scale: Scale, progress: Progress) -> Table:
    """Return the table of CPU time."""
    seconds = DURATION_FACTOR * scale.seconds
    commands = simulator.COMMANDS // (10 if scale.is_quick else 1)
    samplers: dict[str, Sampler] = {
        case: partial(run_isolated, profile_cluster, outstanding, seconds, setup)
        for case, (outstanding, setup) in CASES.items()
    }
    for case, checks in (("simulator, checks off", False), ("simulator, checks on", True)):
        samplers[case] = partial(run_isolated, simulated, commands, checks=checks)
    table = Table("CPU time by part of the program")
    for case, samples in interleave(samplers, scale.rounds, progress).items():
        table.rows += rows(case, samples)
    table.notes = [
        "bare: one thread for all nodes, no trace and no checks; simulator: includes setup",
        "one sample per kernel tick, usually 250 per CPU second; sampling adds a few % overall",
        "with 1,000 samples, a share of 10 % is accurate to about one point",
        "time in libraries and in garbage collection is attributed to the caller",
    ]
    return table


def rows(case: str, samples: Sequence[Sample]) -> list[Row]:
    """Return a row for each part, largest first, from samples of microseconds per command."""
    parts = dict.fromkeys(part for sample in samples for part in sample)
    results: dict[str, list[Sample]] = {part: [] for part in parts}
    for sample in samples:
        total = sum(sample.values())
        for part in parts:
            spent = sample.get(part, 0.0)
            results[part].append({SHARE: 100 * spent / total, SPENT: spent})
    found = make_rows(results, case=case)
    return sorted(found, key=lambda row: -row.figures[SHARE].spread.median)


def profile_cluster(outstanding: int, seconds: float, setup: ours.Setup) -> Sample:
    """Return the CPU time of a command by part, in microseconds, in a closed loop."""
    profiler = StackSampler()
    start_thread = THREADS.start
    loops: queue.SimpleQueue[NodeLoop] = queue.SimpleQueue()
    has_ended = threading.Event()

    def start(worker: Worker) -> Callable[[], object]:
        """Leave the nodes to the main thread, the only one that handles signals."""
        if not isinstance(worker, NodeLoop):
            return start_thread(worker)
        loops.put(worker)
        return has_ended.wait

    with ThreadPoolExecutor(1) as other, patch.object(THREADS, "start", start):
        spent = other.submit(_load, profiler, outstanding, seconds, setup)
        try:
            loops.get(timeout=ours.TIMEOUT).run()
        finally:
            has_ended.set()
        return apportion(profiler.parts(), spent.result())


def _load(profiler: StackSampler, outstanding: int, seconds: float, setup: ours.Setup) -> float:
    """Profile a cluster under load; return the CPU microseconds per command."""
    with ours.running(setup) as cluster:
        ours.submit_all(cluster, WARM_UP + outstanding, outstanding)
        limit = TimeLimit(seconds)
        before = time.process_time()
        with profiler.sampling():
            closed_loop(ours.submitter(cluster, ours.value_of(16)), outstanding, limit)
        spent = time.process_time() - before
        ours.checked(cluster, {})
        return spent / limit.answers * 1e6


def simulated(commands: int, *, checks: bool) -> Sample:
    """Return the CPU time of a command by part, in microseconds, in the simulator."""
    simulator.simulated(commands // 10, checks=checks)
    profiler = StackSampler()
    with profiler.sampling():
        figures = simulator.simulated(commands, checks=checks)
    return apportion(profiler.parts(), figures[SPENT])


def apportion(counts: Mapping[str, int], total: float) -> Sample:
    """Split `total` in proportion to `counts`."""
    samples = sum(counts.values())
    return {part: total * count / samples for part, count in counts.items()}


class TimeLimit:
    """A collector that runs for at least `seconds` and at least `MIN_REPLIES` replies."""

    def __init__(self, seconds: float) -> None:
        self._end = time.perf_counter() + seconds
        self.answers = 0

    def wants_more(self) -> bool:
        """Return whether more time or more replies are needed."""
        return self.answers < MIN_REPLIES or time.perf_counter() < self._end

    def on_reply(self, seconds: float) -> None:
        """Count an answer."""
        self.answers += 1


class StackSampler:
    """Samples the main thread's stack on SIGPROF. Create it on the main thread."""

    def __init__(self) -> None:
        self._stacks: Counter[tuple[Location, ...]] = Counter()
        signal.signal(signal.SIGPROF, self._sample)

    @contextmanager
    def sampling(self) -> Iterator[None]:
        """Sample while the context is open. Any thread may enter it."""
        signal.setitimer(signal.ITIMER_PROF, TICK, TICK)
        try:
            yield
        finally:
            signal.setitimer(signal.ITIMER_PROF, 0)

    def parts(self) -> Counter[str]:
        """Return the number of samples in each part; raise RuntimeError if there are none."""
        if not self._stacks:
            raise RuntimeError("the run was too short to profile")
        parts: Counter[str] = Counter()
        for stack, count in self._stacks.items():
            parts[part_at(stack)] += count
        return parts

    def _sample(self, number: int, frame: FrameType | None) -> None:
        stack: list[Location] = []
        while frame is not None:
            # Some instructions have no line number, such as a function's prologue.
            stack.append((frame.f_code.co_filename, frame.f_lineno or 0))
            frame = frame.f_back
        self._stacks[tuple(stack)] += 1
