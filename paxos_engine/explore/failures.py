"""Shrinks the failing runs of a campaign, and saves them as recordings."""

import shlex
from collections.abc import Sequence
from concurrent.futures import wait
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from paxos_engine.explore.request import CampaignRequest
from paxos_engine.simulation.campaign import BREAKS_OFF, LIVENESS, POLL_SECONDS
from paxos_engine.simulation.executors import Players
from paxos_engine.simulation.record_failures import (
    record_run,
    record_small,
    record_stuck,
    smallest_of,
)
from paxos_engine.simulation.shrink.liveness import Stuck, shrink_stuck
from paxos_engine.simulation.shrink.safety import Shrunk


class StopSignal:
    """A campaign's stop predicate; `number` is the signal received, or 0."""

    number = 0

    def __call__(self) -> bool:
        """Return whether a signal has been received."""
        return self.number != 0


@dataclass(frozen=True, slots=True)
class SavedFailure:
    """A failing run that was written to a file.

    Args:
        broken: the violated rule.
        seed: the run's seed.
        file: the path of the trace.
        command: the command line that reproduces the file byte for byte.
        size: a description of the size after shrinking; empty if the run was not shrunk.
        deliveries: messages delivered in the shrunk run; None if only its fault plan was
            shrunk, or nothing.
        between_servers: the number of those deliveries that involve no client.
    """

    broken: str
    seed: int
    file: str
    command: str
    size: str = ""
    deliveries: int | None = None
    between_servers: int | None = None


def file_name(request: CampaignRequest, seed: int) -> str:
    """Return the name for the trace of a failing run."""
    rule = f"-{Path(request.rule).stem}" if request.rule else ""
    disks = "-new-disks" if request.new_disks else ""
    pages = "-small-pages" if request.small_pages else ""
    liveness = "-liveness" if request.liveness else ""
    return f"failure-seed{seed}{rule}{disks}{pages}{liveness}.jsonl.gz"


def shrink_on(
    workers: Players, stop: StopSignal, request: CampaignRequest, broken: str, seeds: Sequence[int]
) -> tuple[int, Shrunk | Stuck | None] | None:
    """Run `shrink_failure` on a worker; return None if a signal comes first."""
    shrinking = workers.executor.submit(shrink_failure, request, broken, seeds)
    while not (stop() or wait([shrinking], timeout=POLL_SECONDS).done):
        pass
    return None if stop() else shrinking.result()


def shrink_failure(
    request: CampaignRequest, broken: str, seeds: Sequence[int]
) -> tuple[int, Shrunk | Stuck | None]:
    """Shrink failing runs; return the seed of the smallest and its shrunk form.

    The form is a list of steps for a safety violation, a fault plan for a run that does not
    complete, or None if shrinking fails.

    Args:
        request: the campaign.
        broken: the rule that the runs violate.
        seeds: the seeds of the runs, shortest run first.
    """
    if broken not in (LIVENESS, BREAKS_OFF):
        return smallest_of(map(request.plan, seeds)) or (seeds[0], None)
    try:
        return seeds[0], shrink_stuck(request.plan(seeds[0]))
    except Exception:  # the original run has already reported the error
        return seeds[0], None


def save_failure(
    request: CampaignRequest, seed: int, broken: str, path: Path, shrunk_run: Shrunk | Stuck | None
) -> SavedFailure:
    """Write the trace of `shrunk_run` to `path`, or of the full run if that is None."""
    command = request.command(seed, shrunk=shrunk_run is not None)
    again = f"{command} --record {shlex.quote(path.name)}"
    saved = partial(SavedFailure, broken, seed, str(path), again)
    match shrunk_run:
        case None:
            record_run(seed, path, request.rules, command, *request.plan_options[1:])
            return saved()
        case Stuck():
            record_stuck(shrunk_run, path, command)
            return saved(shrunk_run.size)
        case _:
            record_small(shrunk_run, path, command)
            return saved(shrunk_run.size, shrunk_run.deliveries, shrunk_run.between_servers)
