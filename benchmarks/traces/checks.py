"""CPU time of each safety check per event, on the trace of a real cluster.

A check that depends on others is timed together with them, and their cost is then subtracted.
"""

import gc
import tempfile
import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final

from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.traces.trace import record
from paxos_engine import Entry, Header, SafetyChecker, read_trace
from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import InvariantCheck
from paxos_engine.checks.invariants import all_checks
from paxos_engine.roles.events import ALL_EVENTS, Sent
from paxos_engine.roles.messages import KINDS
from paxos_engine.roles.quorum import Quorums

BARE: Final = "bare loop"
DISPATCH_ONLY: Final = "dispatch only"
ALL: Final = "all together"

DEPENDENCIES: dict[str, tuple[type[InvariantCheck], ...]] = {
    "PromiseReportCheck": (AcceptorTracker,),
    "WriteAheadCheck": (AcceptorTracker,),
    "RestartCheck": (AcceptorTracker,),
    "LearnerCheck": (AcceptorTracker, AgreementChecker),
    "ValidityCheck": (AcceptorTracker, AgreementChecker),
    "ReplyOnceCheck": (AgreementChecker,),
    "UniqueProposalCheck": (AgreementChecker,),
    "ChosenValueCheck": (AcceptorTracker, AgreementChecker),
}
"""For each check, the checks that must observe an entry before it does."""

Observe = Callable[[Entry], object]


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the cost of each check, measured in a new process."""
    progress(f"all checks over {scale.events:,} events, {scale.rounds} rounds")
    return [run_isolated(table, scale.events, scale.rounds)]


def table(events: int, rounds: int) -> Table:
    """Record a trace and time every check over it."""
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory) / "trace.jsonl"
        record(path, events)
        entries = list(read_trace(path))
    gc.freeze()  # exclude the entries from garbage collection
    header = entries[0].event
    assert isinstance(header, Header)
    results = interleave(samplers(header, entries), rounds)
    references = {name: results[name] for name in (BARE, DISPATCH_ONLY)}
    references |= {name: own_cost(results, name) for name in check_names(header)}
    references[ALL] = results[ALL]
    notes = ["the time of a check excludes dispatch and the checks that it depends on"]
    return Table(f"each check over {len(entries):,} events", make_rows(references, [BARE]), notes)


def time_pass(entries: Sequence[Entry], make: Callable[[], Observe]) -> Sample:
    """Return the CPU time per event of one pass over `entries`."""
    observe = make()
    gc.collect()
    start = time.process_time()
    for entry in entries:
        observe(entry)
    return {"us an event": (time.process_time() - start) / len(entries) * 1e6}


def dispatch(checks: Sequence[InvariantCheck]) -> Observe:
    """Return an observer that dispatches entries by type, as `SafetyChecker` does."""
    watching: dict[type[Any], list[Observe]] = {kind: [] for kind in (*ALL_EVENTS, *KINDS)}
    for check in checks:
        for kind in check.watches:
            for watched in KINDS if kind is Sent else (kind,):
                watching[watched].append(check.observe)

    def observe(entry: Entry) -> None:
        event = entry.event
        kind = type(event.body) if isinstance(event, Sent) else type(event)
        for observer in watching[kind]:
            observer(entry)

    return observe


def select_checks(quorums: Quorums, wanted: Sequence[str]) -> list[InvariantCheck]:
    """Return new checks of these names, in the order in which they must observe."""
    every = all_checks(quorums, AgreementChecker(quorums))
    return [check for check in every if type(check).__name__ in wanted]


def samplers(header: Header, entries: Sequence[Entry]) -> dict[str, Sampler]:
    """Return samplers for the references, and for each check with its dependencies."""
    quorums = Quorums(header.acceptors, *header.quorum)
    factories: dict[str, Callable[[], Observe]] = {
        BARE: lambda: lambda entry: None,
        DISPATCH_ONLY: lambda: dispatch(()),
        ALL: lambda: SafetyChecker(quorums).observe,
    }
    groups = [dependencies_of(name) for name in DEPENDENCIES]
    groups += [(*dependencies_of(name), name) for name in check_names(header)]
    for group in groups:
        factories[" ".join(group)] = lambda group=group: dispatch(select_checks(quorums, group))  # type: ignore[misc]
    return {name: partial(time_pass, entries, make) for name, make in factories.items()}


def dependencies_of(name: str) -> tuple[str, ...]:
    """Return the names of the checks that the check `name` depends on."""
    return tuple(kind.__name__ for kind in DEPENDENCIES.get(name, ()))


def own_cost(results: dict[str, list[Sample]], name: str) -> list[Sample]:
    """Return a check's samples, minus the cost of dispatch and of its dependencies."""
    dependencies = " ".join(dependencies_of(name))
    together = results[f"{dependencies} {name}".strip()]
    return [
        {unit: max(0.0, total[unit] - without[unit]) for unit in total}
        for total, without in zip(together, results[dependencies or DISPATCH_ONLY], strict=True)
    ]


def check_names(header: Header) -> list[str]:
    """Return the names of all checks."""
    quorums = Quorums(header.acceptors, *header.quorum)
    return [type(check).__name__ for check in all_checks(quorums, AgreementChecker(quorums))]
