"""`paxos-tui run`: submits commands with some nodes failed, and compares the histories.

This is the demo of Robinson's toy Paxos, without a console.
"""

import contextlib
import json
import random
import resource
import statistics
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from dataclasses import asdict, dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

import click
from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn

from paxos_engine import Cluster, OutcomeUnknown, Reply, why_waiting
from paxos_engine.runner import THREADS, Runner
from paxos_engine.trace.value_text import text_of
from paxos_tui.commands.shared.files import STANDARD_OUTPUT
from paxos_tui.commands.shared.workloads import Workload, opaque
from paxos_tui.errorlog import deferred_log
from paxos_tui.live_cluster import stop_at_once
from paxos_tui.output import EXIT_BROKEN_PIPE
from paxos_tui.text import chosen_count_text, counted, invariant_count_text, visible
from paxos_tui.wrapping import fit

TAIL = 5
"""Instances of each history that are printed, unless all are asked for."""

MAX_HISTORY = 100_000
"""Maximum instances of each history in a report; the newest are kept."""

MAX_MISSING_NAMED = 10

MAX_IN_FLIGHT = 4_096
"""Maximum number of commands in flight."""

MAX_LATENCY_SAMPLES = 100_000
"""Of a longer run, the percentiles come from a random sample of all commands."""

STALL_SECONDS = 3.0
"""Seconds without any reply after which the cause is printed."""

History = list[tuple[int, str | bytes | None]]


@dataclass(frozen=True, slots=True)
class ResourceUsage:
    """The resident memory and WAL size after `commands` commands."""

    commands: int
    memory_mib: float
    disk_mib: float | None

    def __str__(self) -> str:
        disk = "" if self.disk_mib is None else f", {self.disk_mib} MiB on disk"
        return f"{self.memory_mib} MiB of memory{disk}"


@dataclass(slots=True)
class RunReport:
    """The result of a run."""

    commands: int
    chosen: int
    missing: list[str]
    agree: bool
    agreed_instances: int
    events: int
    level: str
    rules: int
    unchecked: str
    violation: str
    explanation: list[str]
    recording_error: str
    profile: str
    failed: list[str]
    seconds: float
    commits_per_second: float
    latency_ms: dict[str, float]
    states: dict[str, str]
    growth: list[ResourceUsage]
    broken: dict[str, str]
    waiting: str
    counters: dict[str, dict[str, int]]
    histories: dict[str, History] = field(default_factory=dict)
    failures: tuple[str, ...] = ()

    @property
    def latency_note(self) -> str:
        """A note on how latency was measured; most of it is queueing behind other commands."""
        at_once = min(self.commands, MAX_IN_FLIGHT)
        return (
            f"from submission to answer, {at_once:,} submitted at once"
            if at_once > 1
            else ("from submission to answer")
        )

    @property
    def good(self) -> bool:
        """Whether every command is chosen, all histories agree and nothing went wrong."""
        return self.agree and not (
            self.missing or self.violation or self.recording_error or self.failures
        )

    def print(self, *, as_json: bool, full: bool) -> None:
        """Print the report as text or JSON."""
        if as_json:
            click.echo(json.dumps(self.as_data()))
            return
        for line in fit(self._lines(full=full)):
            click.echo(line)

    def _lines(self, *, full: bool) -> Iterator[str]:
        for leader, history in self.histories.items():
            shown = history if full else history[-TAIL:]
            reached = f"up to instance {history[-1][0]:,}" if history else "nothing"
            yield f"{leader}: {reached}"
            if len(shown) < len(history):
                yield "  ..."
            elif len(history) == MAX_HISTORY:
                yield f"  ... (a report has only the last {MAX_HISTORY:,} instances)"
            for instance, value in shown:
                yield f"  {instance:>6}  {'no-op' if value is None else repr(value)}"
        yield f"commands chosen   {self.chosen} of {self.commands}"
        yield f"histories agree   {'yes' if self.agree else 'NO'}"
        yield from self._safety_lines()
        for leader, state in self.states.items():
            yield f"state of {leader}       {state}"
        for size in self.growth:
            yield f"after {size.commands:<11,} {size}"
        yield f"commits a second  {self.commits_per_second:.0f}"
        if self.latency_ms:
            latency = ", ".join(f"{name} {ms:.1f} ms" for name, ms in self.latency_ms.items())
            yield f"latency           {latency}"
            yield f"                  {self.latency_note}"
        for node, reason in self.broken.items():
            yield f"{node} broken{' ' * (11 - len(node))}{reason}"
        yield from self._problem_lines()

    def _safety_lines(self) -> Iterator[str]:
        """Yield the summary of the safety check, or the node counters if there was none."""
        if self.unchecked:
            yield f"safety            not checked ({self.unchecked})"
            for node, counts in self.counters.items():
                text = ", ".join(f"{name} {count:,}" for name, count in counts.items())
                yield f"counted in {node}     {text}"
            return
        yield f"instances checked {chosen_count_text(self.agreed_instances)}"
        events = counted(self.events, "event")
        yield f"safety            {invariant_count_text(self.rules)} checked over {events}"

    def _problem_lines(self) -> Iterator[str]:
        """Yield lines on missing commands, recording errors and violations."""
        if self.missing:
            named = self.missing[:MAX_MISSING_NAMED]
            further = self.commands - self.chosen - len(named)
            more = f" and {further:,} more" if further > 0 else ""
            yield f"missing           {', '.join(named)}{more}"
        if self.recording_error:
            yield f"NOT RECORDED      {self.recording_error}"
        for failure in self.failures:
            yield f"FAILED            {visible(failure, full=True)}"
        if self.waiting:
            yield f"why they wait     {self.waiting}"
        if self.violation:
            yield f"VIOLATION         {self.violation}"
            yield from self.explanation

    def as_data(self) -> dict[str, Any]:
        """Return the report as JSON-serialisable data; bytes become escaped text."""
        data = asdict(self)
        data["good"] = self.good
        data["histories"] = {
            leader: [[at, value and text_of(value)] for at, value in history]
            for leader, history in self.histories.items()
        }
        return data


@deferred_log()
def run_demo(
    cluster: Cluster,
    commands: int,
    failing: list[str],
    timeout: float,
    workload: Workload = opaque,
) -> RunReport:
    """Submit `commands` commands with the nodes of `failing` failed, and compare histories.

    Args:
        cluster: an unstarted cluster.
        commands: the number of commands.
        failing: nodes to fail before the first command.
        timeout: seconds without any reply after which the remaining commands count as missing.
        workload: generates the value of each command.
    """
    _start(cluster, failing)
    began = cluster.now
    tracker = _CommandTracker(cluster.runner)
    growth: list[ResourceUsage] = []
    sample_points = [part for part in (commands // 10, commands // 2) if part]
    with _progress(commands, tracker) as emit:
        stalls = _StallReporter(cluster, emit)
        for number in range(1, commands + 1):
            # Limiting the commands in flight bounds memory, however long the run is.
            if not tracker.wait_below(MAX_IN_FLIGHT, timeout, stalls.report):
                break
            _exit_if_reader_has_left(cluster)
            tracker.add(workload(number), cluster)
            if sample_points and tracker.answered >= sample_points[0]:
                growth.append(_resource_usage(sample_points.pop(0), cluster.config.data_dir))
        tracker.wait_below(1, timeout, stalls.report)
    growth.append(_resource_usage(tracker.answered, cluster.config.data_dir))
    seconds = cluster.now - began
    missing = tracker.missing(commands, workload)
    waiting = why_waiting(cluster) if missing and cluster.unanswered else ""
    up = [name for name in cluster.leaders if not cluster.is_failed(name)]
    reached = _wait_for_convergence(cluster, up, cluster.now + timeout)
    histories = {name: _history(cluster, name, reached[name][0]) for name in up}
    # The checker lags the replies slightly; stopping the cluster lets it finish.
    stop_at_once(cluster)
    _exit_if_reader_has_left(cluster)
    return RunReport(
        commands=commands,
        chosen=tracker.answered,
        missing=missing,
        agree=len(set(reached.values())) <= 1,
        agreed_instances=cluster.agreed,
        events=cluster.checked_events,
        level=cluster.config.trace_level.value,
        rules=len(cluster.checked_rules),
        unchecked=cluster.why_unchecked,
        violation=cluster.violation.text if cluster.violation else "",
        explanation=cluster.explanation,
        recording_error=cluster.recording_error,
        profile=cluster.faults.profile,
        failed=failing,
        seconds=round(seconds, 3),
        commits_per_second=round(tracker.answered / seconds, 1),
        latency_ms=percentiles(tracker.latencies),
        states={name: state for name, (_, state) in reached.items()},
        growth=growth,
        broken={name: why for name in cluster.nodes if (why := cluster.why_down(name))},
        waiting=waiting,
        counters=cluster.counters,
        histories=histories,
        failures=cluster.failures,
    )


def _start(cluster: Cluster, failing: list[str]) -> None:
    cluster.start()
    _report_existing_history(cluster)
    for node in failing:
        cluster.fail(node)


def _exit_if_reader_has_left(cluster: Cluster) -> None:
    """End like any other writer into a pipe, once the reader of `--record -` has closed it."""
    if not cluster.recording_error or cluster.config.record != STANDARD_OUTPUT:
        return
    if STANDARD_OUTPUT.is_fifo():
        sys.exit(EXIT_BROKEN_PIPE)


def _report_existing_history(cluster: Cluster) -> None:
    """Print a note to standard error if the data directory already holds a history."""
    found = max(cluster.applied(name)[0] for name in cluster.leaders)
    if cluster.config.data_dir is not None and found:
        text = f"{cluster.config.data_dir} holds a history up to instance {found:,}"
        click.echo(f"{text}: continuing from there", err=True)


class _CommandTracker:
    """Tracks the commands in flight, the replies and their latencies."""

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self.answered = 0
        self.latencies: list[float] = []
        self._sampler = random.Random(0)
        self._submitted = 0
        self._in_flight: dict[Future[Reply], str] = {}
        self._unknown: list[str] = []
        self._lock = threading.Lock()
        self._ended = threading.Event()  # a command has ended since `wait_below` looked

    def add(self, value: str, cluster: Cluster) -> None:
        """Submit `value` and track its reply."""
        since = self._runner.clock()
        future = cluster.submit(value)
        self._submitted += 1
        with self._lock:
            self._in_flight[future] = value

        def note(done: Future[Reply]) -> None:
            with self._lock:
                value = self._in_flight.pop(done)
                if not isinstance(done.exception(), OutcomeUnknown):
                    self.answered += 1
                    self._sample_latency(self._runner.clock() - since)
                else:
                    self._unknown.append(value)
                self._ended.set()

        future.add_done_callback(note)

    def _sample_latency(self, seconds: float) -> None:
        """Keep a latency by reservoir sampling, so that late commands count as much as early."""
        if len(self.latencies) < MAX_LATENCY_SAMPLES:
            self.latencies.append(seconds)
        elif (index := self._sampler.randrange(self.answered)) < MAX_LATENCY_SAMPLES:
            self.latencies[index] = seconds

    def wait_below(self, limit: int, timeout: float, on_stall: Callable[[], None]) -> bool:
        """Block until fewer than `limit` commands are in flight.

        Args:
            limit: the exclusive upper bound.
            timeout: seconds without any reply after which to give up.
            on_stall: called after every `STALL_SECONDS` without a reply.

        Returns:
            False on timeout.
        """
        waited = 0.0
        while waited < timeout:
            slice_ = min(STALL_SECONDS, timeout - waited)
            with self._lock:
                if len(self._in_flight) < limit:
                    return True
                self._ended.clear()
            self._runner.wait(self._ended, slice_)
            waited = 0.0 if self._ended.is_set() else waited + slice_
            if 0 < waited < timeout:
                on_stall()
        return len(self._in_flight) < limit

    def missing(self, commands: int, workload: Workload) -> list[str]:
        """Return the values without an answer, those never submitted included."""
        with self._lock:
            never = range(self._submitted + 1, commands + 1)
            return [*self._unknown, *self._in_flight.values(), *map(workload, never)]


class _StallReporter:
    """Reports why commands are stalled, each time that the reason changes.

    Args:
        cluster: the cluster to diagnose.
        emit: prints a line.
    """

    def __init__(self, cluster: Cluster, emit: Callable[[str], None]) -> None:
        self._cluster = cluster
        self._emit = emit
        self._last_reason = ""

    def report(self) -> None:
        """Print the current reason, unless it was the last one printed."""
        _exit_if_reader_has_left(self._cluster)
        reason = why_waiting(self._cluster) or f"no answer for {STALL_SECONDS:g} s"
        if reason != self._last_reason:
            self._last_reason = reason
            self._emit(f"waiting: {reason}")


def _resource_usage(commands: int, data_dir: Path | None) -> ResourceUsage:
    sizes: list[float] = []
    if data_dir is not None:  # on another thread, because a disk may hang
        THREADS.call("paxos-size", lambda: sizes.append(_log_megabytes(data_dir)), STALL_SECONDS)
    return ResourceUsage(commands, round(_resident_bytes() / 2**20, 1), sizes[0] if sizes else None)


def _log_megabytes(data_dir: Path) -> float:
    written = 0
    for path in data_dir.glob("*/log-*"):
        with contextlib.suppress(FileNotFoundError):  # compaction has replaced the file
            written += path.stat().st_size
    return round(written / 2**20, 1)


def _resident_bytes() -> int:
    """Return the process's current RSS, or its peak RSS if /proc is unavailable."""
    try:
        pages = int(Path("/proc/self/statm").read_text(encoding="ascii").split()[1])
    except OSError:
        peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        return peak if sys.platform == "darwin" else peak * 1024
    return pages * resource.getpagesize()


def percentiles(seconds: list[float]) -> dict[str, float]:
    """Return the 50th, 90th and 99th percentile in milliseconds, empty without any value."""
    if len(seconds) < 2:
        return {f"p{p}": round(s * 1000, 2) for s in seconds for p in (50, 90, 99)}
    cuts = statistics.quantiles(seconds, n=100, method="inclusive")
    return {f"p{p}": round(cuts[p - 1] * 1000, 2) for p in (50, 90, 99)}


@contextlib.contextmanager
def _progress(commands: int, tracker: _CommandTracker) -> Iterator[Callable[[str], None]]:
    """Show a progress bar on a terminal; yield a function that prints a line above it."""
    if not sys.stderr.isatty():
        yield partial(click.echo, err=True)
        return
    columns = (TextColumn("chosen"), BarColumn(), MofNCompleteColumn(), TimeElapsedColumn())
    with Progress(*columns, console=Console(stderr=True), transient=True) as progress:
        task = progress.add_task("chosen", total=commands)
        over = threading.Event()

        def follow() -> None:
            while not over.wait(0.1):
                progress.update(task, completed=tracker.answered)

        thread = threading.Thread(target=follow, name="paxos-progress", daemon=True)
        thread.start()
        try:
            yield partial(progress.console.print, markup=False, highlight=False, soft_wrap=True)
        finally:
            over.set()
            thread.join()
            progress.update(task, completed=tracker.answered)


def _history(cluster: Cluster, leader: str, up_to: int) -> History:
    """Return a leader's history up to `up_to`; a retried command may extend it at any time."""
    return [row for row in cluster.history(leader) if row[0] <= up_to][-MAX_HISTORY:]


def _wait_for_convergence(
    cluster: Cluster, leaders: list[str], end: float
) -> dict[str, tuple[int, str]]:
    """Wait until the leaders agree or `end` passes; return their (applied index, hash)."""
    while True:
        reached = {name: cluster.applied(name) for name in leaders}
        if len(set(reached.values())) <= 1 or cluster.now > end:
            return reached
        cluster.runner.sleep(0.02)
