"""`paxos-tui explore`: simulates many runs, reports on them, and saves the failing ones."""

from __future__ import annotations

import contextlib
import json
import shlex
import signal
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import BrokenExecutor, wait
from functools import partial
from pathlib import Path
from typing import Final

import click
from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn

from paxos_engine import RecorderError, Rules, relax_collector
from paxos_engine.simulation import (
    BREAKS_OFF,
    LIVENESS,
    CampaignBroken,
    Players,
    SchedulerError,
    Shrunk,
    Stuck,
    Tally,
    dask_players,
    local_players,
    play_campaign,
    play_seeds,
    player_here,
    processors,
    record_run,
    record_small,
    record_stuck,
    shrunken_plan,
    smallest_of,
)
from paxos_tui.commands.explore_report import Asked, Report, Saved
from paxos_tui.commands.explore_text import lines
from paxos_tui.signals import handle_signals

MOST_SAVED: Final = 8
"""Maximum failing runs saved: one per violated rule, the most frequent rules first."""

LOOK_AFTER: Final = 0.1
"""Interval between checks for a stop signal."""


class NothingToShrink(ValueError):
    """The run to shrink does not fail, or cannot be run to completion."""


class Stop:
    """A campaign's stop predicate; `number` is the signal received, or 0."""

    number = 0

    def __call__(self) -> bool:
        """Return whether a signal has been received."""
        return self.number != 0


def explore(asked: Asked, jobs: int, scheduler: str, save: Path) -> Report:
    """Run a campaign and save one run for each kind of failure.

    Args:
        request: the seeds and rules to run.
        jobs: the number of local worker processes.
        scheduler: the address of a Dask scheduler to use instead, or "".
        save: the directory that failing runs are saved in.

    Raises:
        SchedulerError: the scheduler cannot be used.
    """
    report = Report(asked, Tally())
    if asked.runs == 1 and not scheduler:
        with player_here() as players:  # in this process, so Ctrl-C interrupts it directly
            _play(report, players, save, Stop())
        return report
    making = (
        dask_players(scheduler)
        if scheduler
        else local_players(min(jobs, asked.runs), relax_collector)
    )
    with making as players, _stopping() as stop:
        _play(report, players, save, stop)
        report.signal = stop.number
    return report


def _play(report: Report, players: Players, save: Path, stop: Stop) -> None:
    """Run the campaign of `report.request`, and store the results in `report`."""
    asked, report.players = report.asked, players.words
    began = time.monotonic()
    try:
        with _progress(asked.runs) as show:
            report.tally = play_campaign(
                asked.seeds, players.executor, players.workers, asked.rules, show, stop
            )
        report.seconds = time.monotonic() - began
        for saved in _save_failures(report, players, save, stop):
            report.saved.append(saved)
    except CampaignBroken as error:
        report.tally, report.broken = error.tally, str(error)
        report.seconds = time.monotonic() - began
    except (OSError, BrokenExecutor) as error:
        report.broken = f"not every failure could be saved in {save}: {error}"


def explore_one(asked: Asked, file: Path) -> Report:
    """Simulate one run and write its trace, whether or not it fails.

    Args:
        asked: which run.
        file: for the trace.

    Raises:
        OSError: the trace cannot be written.
    """
    began = time.monotonic()
    command = asked.command(asked.seed)
    tally = record_run(asked.seed, file, asked.rules, command)
    return Report(asked, tally, time.monotonic() - began, recorded=str(file))


def explore_shrunk(asked: Asked, file: Path | None, save: Path) -> Report:
    """Simulate one failing run, shrink it and write the shrunk trace.

    Args:
        request: the seed and rules to run.
        file: the trace file; None for a file in `save` that is named after the run.
        save: the default directory for the trace.

    Raises:
        NothingToShrink: the run does not fail, or cannot be run to completion.
        OSError: the trace cannot be written.
    """
    began = time.monotonic()
    tally = play_seeds(asked.seeds, asked.rules)
    broken = next(iter(tally.failures), "")
    small = make_small(broken, [asked.seed], asked.rules)[1] if broken else None
    if small is None:
        raise NothingToShrink(
            f"the run of seed {asked.seed} {'cannot be played' if broken else 'does not fail'}"
        )
    saved = _save(asked, asked.seed, broken, file or save / file_name(asked, asked.seed), small)
    return Report(asked, tally, time.monotonic() - began, saved=[saved])


# --- saving ----------------------------------------------------------------------------------


def file_name(asked: Asked, seed: int) -> str:
    """Return the name for the trace of a failing run."""
    rule = f"-{asked.rule}" if asked.rule else ""
    return f"failure-seed{seed}{rule}.jsonl.gz"


def _save_failures(
    report: Report, players: Players, directory: Path, stop: Stop
) -> Iterator[Saved]:
    """Shrink if possible, save and yield one run for each kind of failure."""
    asked = report.asked
    for broken, failures in report.tally.sorted_failures()[:MOST_SAVED]:
        seeds = [seed for _, seed in failures.shortest]
        shrinking = players.executor.submit(make_small, broken, seeds, asked.rules)
        while not (stop() or wait([shrinking], timeout=LOOK_AFTER).done):
            pass
        if stop():
            return
        seed, small = shrinking.result()
        yield _save(asked, seed, broken, directory / file_name(asked, seed), small)


def make_small(
    broken: str, seeds: Sequence[int], rules: Rules
) -> tuple[int, Shrunk | Stuck | None]:
    """Shrink failing runs; return the seed of the smallest and its shrunk form.

    The form is a list of steps for a safety violation, a fault plan for a run that does not
    complete, or None if shrinking fails.

    Args:
        broken: the rule that the runs violate.
        seeds: the seeds of the runs, shortest run first.
        rules: the classes that implement the roles.
    """
    if broken in (LIVENESS, BREAKS_OFF):
        return seeds[0], shrunken_plan(seeds[0], rules)
    return smallest_of(seeds, rules) or (seeds[0], None)


def _save(asked: Asked, seed: int, broken: str, path: Path, small: Shrunk | Stuck | None) -> Saved:
    """Write the trace of `shrunk_run` to `path`, or of the full run if that is None."""
    command = asked.command(seed, shrunk=small is not None)
    again = f"{command} --record {shlex.quote(path.name)}"
    saved = partial(Saved, broken, seed, str(path), again)
    match small:
        case None:
            record_run(seed, path, asked.rules, command)
            return saved()
        case Stuck():
            record_stuck(small, path, command)
            return saved(small.size)
        case _:
            record_small(small, path, command)
            return saved(small.size, small.deliveries, small.between_servers)


# --- signals and progress --------------------------------------------------------------------


@contextlib.contextmanager
def _stopping() -> Iterator[Stop]:
    """Record the first SIGINT, SIGTERM or SIGHUP; a second one ends the program at once."""
    stop = Stop()

    def note(number: int) -> None:
        stop.number = number
        handlers.close()

    with contextlib.ExitStack() as handlers:
        handlers.enter_context(handle_signals(note, signal.SIGINT, signal.SIGTERM, signal.SIGHUP))
        yield stop


@contextlib.contextmanager
def _progress(runs: int) -> Iterator[Callable[[Tally], None]]:
    """Show a progress bar on a terminal; yield a callback that updates it."""
    if not sys.stderr.isatty():
        yield lambda tally: None
        return
    columns = (
        TextColumn("runs"),
        BarColumn(),
        MofNCompleteColumn(),
        TextColumn("{task.fields[speed]:.0f}/s, {task.fields[failed]} failed"),
        TimeElapsedColumn(),
    )
    began = time.monotonic()
    with Progress(*columns, console=Console(stderr=True), transient=True) as progress:
        task = progress.add_task("runs", total=runs, speed=0.0, failed=0)

        def show(tally: Tally) -> None:
            speed = tally.runs / max(time.monotonic() - began, LOOK_AFTER)
            progress.update(task, completed=tally.runs, speed=speed, failed=tally.failed)

        yield show


# --- the command -----------------------------------------------------------------------------


def explore_command(
    *,
    runs: int,
    seed: int,
    rule: str,
    jobs: int | None,
    scheduler: str,
    record: Path | None,
    shrunk: bool,
    save: Path,
    as_json: bool,
) -> int:
    """Run `paxos-tui explore`; return the exit code.

    Raises:
        click.ClickException: it cannot be done; the text is one line.
    """
    if runs != 1 and (record or shrunk):
        option = "--record" if record else "--shrunk"
        raise click.UsageError(f"{option} is about a single run: add --runs 1")
    asked = Asked(runs, seed, rule)
    try:
        if record is None:
            save.mkdir(parents=True, exist_ok=True)
        if shrunk:
            report = explore_shrunk(asked, record, save)
        elif record:
            report = explore_one(asked, record)
        else:
            report = explore(asked, jobs or processors(), scheduler, save)
    except RecorderError as error:
        raise click.ClickException(str(error)) from error
    except OSError as error:
        text = f"cannot write {error.filename or record or save}: {error.strerror or error}"
        raise click.ClickException(text) from error
    except (NothingToShrink, SchedulerError) as error:
        raise click.ClickException(str(error)) from error
    for line in [json.dumps(report.as_data())] if as_json else lines(report):
        click.echo(line)
    return report.exit_code
