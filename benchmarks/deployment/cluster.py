"""Nodes as processes: latency, throughput, memory and takeover, with three durable voters.

The references are our cluster in one process, PySyncObj as processes, and etcd.
"""

import os
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from typing import Final

import psutil  # type: ignore[import-untyped]

from benchmarks.measuring.driver import OnReply, Window, closed_loop
from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.protocol import takeover
from benchmarks.systems import etcd, ours, processes, syncobj
from benchmarks.systems.compared import BATCH
from benchmarks.systems.deployed import Deployed
from paxos_engine.distributed.spec import Options

type Deploy = Callable[[], AbstractContextManager[Deployed]]

OURS: Final = "ours, processes"
BATCHING: Final = "ours, processes, batching"
ONE_PROCESS: Final = "ours, one process"
REFERENCES: Final = (ONE_PROCESS, syncobj.PROCESSES, etcd.NAME)

VOTERS: Final = 3
OUTSTANDING: Final = 256
DURABLE: Final = ours.Setup(VOTERS, durable=True)

LATENCY: Final = "a single command"
THROUGHPUT: Final = f"{OUTSTANDING} outstanding"
MEMORY: Final = "resident memory of the largest process of each kind"
TAKEOVER: Final = "from SIGKILL of the primary to the next answer"
TOTAL: Final = "all together"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables for latency, throughput, memory and takeover."""
    notes = [
        "CPU: of all processes, the caller included",
        "ours: both record every event, and the one process also checks them",
        syncobj.JOURNAL_NOTE if syncobj.is_installed() else syncobj.SKIPPED,
        etcd.NOTE if etcd.is_installed() else etcd.SKIPPED,
    ]
    for title, outstanding in ((LATENCY, 1), (THROUGHPUT, OUTSTANDING)):
        samplers = {
            name: partial(run_isolated, load, deploy, outstanding, scale)
            for name, deploy in _systems(outstanding).items()
        }
        rows = make_rows(interleave(samplers, scale.rounds, progress), REFERENCES)
        yield Table(title, rows, notes)
    yield _memory_table(scale, progress)
    yield _takeover_table(scale, progress)


def load(deploy: Deploy, outstanding: int, scale: Scale) -> Sample:
    """Return the rate, the latencies and the CPU time per command in a closed loop."""
    with deploy() as system:
        commands = 0

        def submit(done: OnReply) -> None:
            nonlocal commands
            commands += 1
            system.submit(done)

        before = _cpu_seconds(system)
        window = Window(scale.warm_up, 2 * scale.seconds, outstanding)
        closed_loop(submit, outstanding, window)
        figures = window.figures() | {"CPU us": (_cpu_seconds(system) - before) / commands * 1e6}
    main = "p50 us" if outstanding == 1 else "commands/s"
    return {main: figures[main], **figures}


def memory(deploy: Deploy, early: int, late: int) -> dict[str, Sample]:
    """Return the memory of each kind of node after `early` and after `late` commands."""
    readings = []
    with deploy() as system:
        for commands in (early, late - early):
            closed_loop(system.submit, OUTSTANDING, ours.CommandLimit(commands - OUTSTANDING))
            sizes = {
                kind: [psutil.Process(pid).memory_info().rss / 1e6 for pid in pids]
                for kind, pids in system.pids.items()
            }
            largest = {kind: max(samples) for kind, samples in sizes.items()}
            readings.append(largest | {TOTAL: sum(map(sum, sizes.values()))})
    first, last = readings
    return {
        kind: {"MB, early": first[kind], "MB, late": size, "late/early": size / first[kind]}
        for kind, size in last.items()
    }


def _memory_table(scale: Scale, progress: Progress) -> Table:
    # Our acceptors and clients grow by 15 MB or so before they level off, by 90,000 commands.
    early = 9 * scale.commands
    late = 18 * scale.commands
    table = Table(MEMORY, notes=[f"early: after {early:,} commands; late: after {late:,}"])
    table.notes.append("our one process and PySyncObj's leader also hold the benchmark itself")
    table.notes.append("a total counts shared pages once for each process")
    for name, deploy in _systems(OUTSTANDING).items():
        if name != BATCHING:
            progress(f"memory of {name}")
            for kind, sample in run_isolated(memory, deploy, early, late).items():
                table.rows += make_rows({kind: [sample]}, case=name)
    return table


def _takeover_table(scale: Scale, progress: Progress) -> Table:
    tasks: dict[str, Sampler] = {
        OURS: processes.takeover,
        ONE_PROCESS: _one_process_takeover,
    }
    if syncobj.is_installed():
        tasks[syncobj.PROCESSES] = partial(syncobj.takeover, VOTERS)
    if etcd.is_installed():
        tasks[etcd.NAME] = partial(etcd.takeover, VOTERS)
    samplers = {name: partial(run_isolated, task) for name, task in tasks.items()}
    note = (
        "each system has its default timeouts, which decide the result; in one process the primary"
        " is failed, not killed"
    )
    rows = make_rows(interleave(samplers, scale.rounds, progress), REFERENCES)
    return Table(TAKEOVER, rows, [note])


def _systems(outstanding: int) -> dict[str, Deploy]:
    systems: dict[str, Deploy] = {
        OURS: partial(processes.deploy, Options()),
        ONE_PROCESS: _one_process,
    }
    if outstanding > 1:
        systems[BATCHING] = partial(processes.deploy, Options(batch=BATCH))
    if syncobj.is_installed():
        best = syncobj.PLAIN if outstanding == 1 else syncobj.BATCHING
        deployment = syncobj.Deployment(VOTERS, durable=True, processes=True)
        systems[syncobj.PROCESSES] = partial(syncobj.deploy, best, deployment)
    if etcd.is_installed():
        systems[etcd.NAME] = partial(etcd.deploy, outstanding, VOTERS, DURABLE.size)
    return systems


@contextmanager
def _one_process() -> Iterator[Deployed]:
    with ours.running(DURABLE) as cluster:
        yield Deployed(ours.submitter(cluster, ours.value_of(DURABLE.size)), {TOTAL: [os.getpid()]})


def _one_process_takeover() -> Sample:
    figures = takeover.takeovers(1, setup=DURABLE)
    return {"ms": figures["ms"], **figures}


def _cpu_seconds(system: Deployed) -> float:
    times = [psutil.Process(pid).cpu_times() for pid in {os.getpid()}.union(*system.pids.values())]
    return float(sum(time.user + time.system for time in times))
