"""Campaigns: run many seeds in parallel and aggregate the results.

Runs execute on a `concurrent.futures.Executor`, such as a process pool or a Dask cluster.
Aggregation is independent of order, so the same seeds give the same tally for any workers and batch
sizes.
"""

import gc
import itertools
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import (
    FIRST_COMPLETED,
    BrokenExecutor,
    CancelledError,
    Executor,
    Future,
    wait,
)
from dataclasses import dataclass, field
from typing import Any, Final

from paxos_engine.checks.linearizability import OtherMachine
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.quorum import Quorums
from paxos_engine.simulation.coverage import Coverage
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import RunResult, run_plan
from paxos_engine.simulation.variant_errors import describe_error

SEEDS_PER_TASK: Final = 8
"""Maximum seeds per executor task: under a second of work, so a campaign can stop promptly."""

SEEDS_KEPT: Final = 10
"""Number of seeds kept per kind of failure; the smallest win."""

SHORTEST_KEPT: Final = 4
"""Number of shortest runs kept per kind of failure."""

POLL_SECONDS: Final = 0.1
"""Maximum time between calls of `stop`, even if no task has finished."""

LIVENESS: Final = "every command ends chosen, applied and answered"
"""The failure name for a run that does not complete after all faults are healed."""

BREAKS_OFF: Final = "no run breaks off"
"""The failure name for an unexpected exception, in a role or in the simulator."""

OWN_MACHINE: Final = (
    "runs with a state machine of your own cannot be judged, because the simulated clients expect"
    " the answers of the key-value store"
)

stopping = threading.Event()
"""Set in a worker process to keep it from starting another run."""


@dataclass(slots=True)
class Failures:
    """A summary of all runs with one kind of failure.

    Args:
        count: the number of runs.
        seeds: their smallest seeds, ascending.
        text: a one-line description of the failure of the first seed.
        shortest: the runs with the fewest steps, as (steps, seed); these shrink best.
    """

    count: int = 0
    seeds: list[int] = field(default_factory=list)
    text: str = ""
    shortest: list[tuple[int, int]] = field(default_factory=list)

    def add(self, other: Failures) -> None:
        """Merge `other` into this summary."""
        if other.seeds and (not self.seeds or other.seeds[0] < self.seeds[0]):
            self.text = other.text
        self.count += other.count
        self.seeds = sorted({*self.seeds, *other.seeds})[:SEEDS_KEPT]
        self.shortest = sorted({*self.shortest, *other.shortest})[:SHORTEST_KEPT]


@dataclass(slots=True)
class Tally:
    """The aggregated results of many runs.

    Args:
        runs: the number of runs.
        events: their total number of trace events.
        milliseconds: their total virtual time; an integer, as float sums depend on order.
        coverage: their combined coverage.
        failures: the failed runs, by the name of the violated property.
        leads: the warnings: the runs in which a variant departs from a built-in rule, by its name.
    """

    runs: int = 0
    events: int = 0
    milliseconds: int = 0
    coverage: Coverage = field(default_factory=Coverage)
    failures: dict[str, Failures] = field(default_factory=dict)
    leads: dict[str, Failures] = field(default_factory=dict)

    @property
    def failed(self) -> int:
        """The number of failed runs."""
        return sum(failures.count for failures in self.failures.values())

    def take(self, outcome: RunResult) -> None:
        """Add the result of one run."""
        self.runs += 1
        self.events += outcome.entries
        self.milliseconds += round(outcome.seconds * 1000)
        self.coverage.add(outcome.coverage)
        steps = len(outcome.steps)
        for warning in outcome.leads:
            this_run = Failures(1, [outcome.seed], warning.text)
            self.leads.setdefault(warning.rule, Failures()).add(this_run)
        if outcome.violation is not None:
            self._add_failure(outcome.violation.rule, outcome.seed, outcome.violation.text, steps)
        elif outcome.stuck:
            broken = BREAKS_OFF if outcome.broke else LIVENESS
            self._add_failure(broken, outcome.seed, outcome.stuck, steps)

    def broke(self, seed: int, error: Exception, rules: Rules = RIGHT) -> None:
        """Add a run that was aborted by an exception."""
        self.runs += 1
        text = describe_error(rules, error) if isinstance(rules, Variant) else format_error(error)
        self._add_failure(BREAKS_OFF, seed, text, 0)

    def add(self, other: Tally) -> None:
        """Add the results of other runs."""
        self.runs += other.runs
        self.events += other.events
        self.milliseconds += other.milliseconds
        self.coverage.add(other.coverage)
        for broken, failures in other.failures.items():
            self.failures.setdefault(broken, Failures()).add(failures)
        for rule, runs in other.leads.items():
            self.leads.setdefault(rule, Failures()).add(runs)

    def sorted_failures(self) -> list[tuple[str, Failures]]:
        """Return the failures, the most frequent first."""
        return sorted(self.failures.items(), key=lambda item: (-item[1].count, item[0]))

    def as_data(self) -> dict[str, Any]:
        """Return the tally as JSON-serialisable data."""
        return {
            "runs": self.runs,
            "events": self.events,
            "virtual_seconds": self.milliseconds / 1000,
            "failed": self.failed,
            "failures": [
                {"broken": broken, "runs": f.count, "seeds": f.seeds, "text": f.text}
                for broken, f in self.sorted_failures()
            ],
            "coverage": self.coverage.as_data(),
        }

    def _add_failure(self, broken: str, seed: int, text: str, steps: int) -> None:
        failure = Failures(1, [seed], " ".join(text.split()), [(steps, seed)])
        self.failures.setdefault(broken, Failures()).add(failure)


class CampaignBroken(Exception):
    """The executor has failed; `tally` has the results so far."""

    def __init__(self, text: str, tally: Tally) -> None:
        super().__init__(text)
        self.tally = tally


def format_error(error: BaseException) -> str:
    """Return an exception as one line."""
    return f"{type(error).__name__}: {' '.join(str(error).split()) or 'without a word'}"


def play_seeds(
    seeds: range,
    rules: Rules = RIGHT,
    quorums: Quorums | None = None,
    new_disks: bool = False,
    small_pages: bool = False,
    liveness: bool = False,
) -> Tally:
    """Simulate `seeds` one after another; this is the task that executors run.

    Args:
        seeds: the seeds from which plans are generated.
        rules: the classes that implement the roles.
        quorums: the acceptors and quorum sizes; by default, each seed has its own majorities.
        new_disks: whether disks are lost and replaced in every run.
        small_pages: whether promises are split into small pages.
        liveness: whether to test progress under lasting faults, takeovers and bursts.

    Raises:
        ValueError: `rules` has a state machine that answers unlike the key-value store.
    """
    _refuse_mistakes(rules, quorums)
    tally = Tally()
    for seed in seeds:
        if stopping.is_set():
            break
        try:
            outcome = run_plan(
                generate_plan(seed, rules, quorums, new_disks, small_pages, liveness)
            )
        except Exception as error:  # a bug in the simulator is a finding too
            if isinstance(error, OtherMachine) and rules.machine is not RIGHT.machine:
                raise ValueError(f"{OWN_MACHINE}: {error}") from None
            tally.broke(seed, error, rules)
        else:
            tally.take(outcome)
        gc.collect(0)  # a run is cyclic garbage, which is cheapest to free while it is in the cache
    return tally


def play_campaign(
    seeds: range,
    executor: Executor,
    workers: int,
    rules: Rules = RIGHT,
    watch: Callable[[Tally], None] = lambda tally: None,
    stop: Callable[[], bool] = lambda: False,
    quorums: Quorums | None = None,
    new_disks: bool = False,
    small_pages: bool = False,
    liveness: bool = False,
) -> Tally:
    """Simulate `seeds` on an executor, and return the aggregated results.

    Args:
        seeds: a range with step 1.
        executor: runs the batches of seeds.
        workers: the executor's parallelism; twice as many tasks are kept in flight.
        rules: the classes that implement the roles.
        watch: called with the tally so far, after each batch and periodically.
        stop: polled periodically; once it returns True, no more tasks start and the tally of
            the completed runs is returned.
        quorums: see `play_seeds`.
        new_disks: see `play_seeds`.
        small_pages: see `play_seeds`.
        liveness: see `play_seeds`.

    Raises:
        CampaignBroken: the executor failed.
    """
    _refuse_mistakes(rules, quorums)
    if workers < 1:
        raise ValueError(f"workers is {workers}: give 1 or more")
    tally = Tally()
    batches = seed_batches(seeds)
    in_flight: set[Future[Tally]] = set()
    try:
        while not stop():
            capacity = 2 * workers - len(in_flight)
            for batch in itertools.islice(batches, capacity):
                in_flight.add(
                    executor.submit(
                        play_seeds, batch, rules, quorums, new_disks, small_pages, liveness
                    )
                )
            if not in_flight:
                break
            done, in_flight = wait(in_flight, timeout=POLL_SECONDS, return_when=FIRST_COMPLETED)
            # Add the successful batches before a failed one raises.
            for future in sorted(done, key=_has_failed):
                tally.add(future.result())
            watch(tally)
    except (BrokenExecutor, CancelledError) as error:
        raise CampaignBroken("a worker died or was cancelled", tally) from error
    except Exception as error:  # an executor error: failed runs do not raise
        raise CampaignBroken(format_error(error), tally) from error
    for future in in_flight:
        future.cancel()
    return tally


def _refuse_mistakes(rules: object, quorums: object) -> None:
    """Raise TypeError for arguments with which every run fails, as if it had found a bug."""
    if not isinstance(rules, Rules):
        raise TypeError(f"rules is {rules!r:.40}: give Rules, such as WRONG_RULES[name].rules")
    if not isinstance(quorums, Quorums | None):
        raise TypeError(f"quorums is {quorums!r:.40}: give ClusterConfig(...).shape.quorums")


def _has_failed(future: Future[Tally]) -> bool:
    return future.cancelled() or future.exception() is not None


def seed_batches(seeds: range) -> Iterator[range]:
    """Split `seeds` into batches that shrink towards the end, to avoid stragglers."""
    while seeds:
        size = max(1, min(SEEDS_PER_TASK, len(seeds) // SEEDS_PER_TASK))
        yield seeds[:size]
        seeds = seeds[size:]
