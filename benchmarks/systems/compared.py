"""The systems and configurations that the latency and throughput benchmarks compare."""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Final, NamedTuple

from benchmarks.measuring.harness import Sampler, Samples, Table, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.measuring.versions import BASELINE, run_on
from benchmarks.protocol import floor
from benchmarks.systems import etcd, ours, syncobj
from paxos_engine import TraceLevel

BATCH: Final = 256
"""The maximum number of commands in an instance when batching is on."""

ADVISED_BATCH: Final = 32
CHECKED_BATCHING: Final = f"ours, --batch {ADVISED_BATCH}"
"""The row with all checks and the batch that the manual advises."""

UNCHECKED: Final = "ours, --trace counters"
"""The row that differs from the default only in that it records and checks nothing."""

BARE: Final = {"trace_level": TraceLevel.COUNTERS, "threads": "one"}
"""Options that match the references: no trace, no safety checks, and one thread."""

REFERENCES: Final = (
    "floor",
    "floor, coalesced",
    *syncobj.SETTINGS,
    syncobj.PROCESSES,
    syncobj.BATCHING_PROCESSES,
    etcd.NAME,
    BASELINE,
)
NOTES: Final = {
    "ours": "ours: the default settings, with a full trace and all safety checks",
    CHECKED_BATCHING: f"--batch {ADVISED_BATCH}: otherwise the default settings, with all checks",
    UNCHECKED: "--trace counters: no trace and no checks, otherwise the default settings",
    "ours, bare": "bare: no trace, no checks, and one thread for all nodes",
    "ours, waiting": "waiting: another thread waits for each result, then submits the next command",
    "ours, bare, thrifty": "thrifty: accepts go to a quorum of acceptors first",
    "ours, bare, thrifty, distinguished": "distinguished: votes go only to the proposing leader",
    syncobj.PROCESSES: "processes: one for each replica, with the client inside the leader",
    etcd.NAME: etcd.NOTE,
}


class Case(NamedTuple):
    """A workload and a cluster size. Every reference has as many voters as we have acceptors."""

    outstanding: int
    size: int = 16
    acceptors: int = 5
    durable: bool = False

    def __str__(self) -> str:
        storage = "durable" if self.durable else "in memory"
        return (
            f"{self.outstanding:,} outstanding, {self.size:,} B, {self.acceptors} voters, {storage}"
        )


def samplers(case: Case, scale: Scale, only: Sequence[str] | None) -> dict[str, Sampler]:
    """Return a sampler for each available row in `only`, or for all rows if it is None."""
    tasks = _our_tasks(case, scale) | _reference_tasks(case, scale)
    rows: dict[str, Sampler] = {name: partial(run_isolated, task) for name, task in tasks.items()}
    if scale.baseline:
        rows = {BASELINE: partial(run_on, scale.baseline, tasks["ours"]), **rows}
    return {name: sampler for name, sampler in rows.items() if only is None or name in only}


def _our_tasks(case: Case, scale: Scale) -> dict[str, Sampler]:
    setup = partial(ours.Setup, case.acceptors, case.size, case.durable)

    def load(options: Mapping[str, Any]) -> Sampler:
        return partial(ours.load, case.outstanding, scale.seconds, scale.warm_up, setup(options))

    tasks = {"ours": load({}), "ours, bare": load(BARE)}
    if case.outstanding > 1:
        return tasks | {
            CHECKED_BATCHING: load({"batch": ADVISED_BATCH}),
            "ours, batching": load({"batch": BATCH}),
            "ours, batching, bare": load({"batch": BATCH, **BARE}),
        }
    thrifty = {**BARE, "thrifty": True}
    return tasks | {
        UNCHECKED: load({"trace_level": TraceLevel.COUNTERS}),
        "ours, waiting": partial(ours.wait_for_each, scale.seconds, scale.warm_up, setup({})),
        "ours, bare, thrifty": load(thrifty),
        "ours, bare, thrifty, distinguished": load({**thrifty, "distinguished": True}),
    }


def _reference_tasks(case: Case, scale: Scale) -> dict[str, Sampler]:
    common = (case.outstanding, scale.seconds, scale.warm_up)
    tasks: dict[str, Sampler] = {"floor": partial(floor.run, *common, case.acceptors)}
    if case.outstanding >= floor.COALESCED:
        tasks["floor, coalesced"] = partial(floor.run, *common, case.acceptors, floor.COALESCED)
    if syncobj.is_installed():
        setup = syncobj.Deployment(case.acceptors, case.size, case.durable)
        for name in syncobj.SETTINGS:
            tasks[name] = partial(syncobj.load, *common, name, setup)
        # Batching delays a single command, but raises throughput.
        row, best = (
            (syncobj.PROCESSES, syncobj.PLAIN)
            if case.outstanding == 1
            else (syncobj.BATCHING_PROCESSES, syncobj.BATCHING)
        )
        tasks[row] = partial(syncobj.load, *common, best, setup._replace(processes=True))
    if etcd.is_installed() and case.durable and case.outstanding <= etcd.MAX_OUTSTANDING:
        tasks[etcd.NAME] = partial(etcd.load, *common, case.acceptors, case.size)
    return tasks


def table(case: Case, results: Samples) -> Table:
    """Return the table of one case, with notes on its rows and on missing references."""
    notes = [note for row, note in NOTES.items() if row in results]
    if not syncobj.is_installed():
        notes.append(syncobj.SKIPPED)
    if case.durable and syncobj.PLAIN in results:
        notes.append(syncobj.JOURNAL_NOTE)
    if case.durable and not etcd.is_installed():
        notes.append(etcd.SKIPPED)
    return Table(str(case), make_rows(results, REFERENCES), notes)
