"""CPU time, file size and memory to write, read and check a trace.

A real cluster is recorded once. The trace is rewritten plain, as gzip and as zstd, and each file is
read in a new process to isolate its memory use. The reference parses the same lines with the json
module. Checking a tenth of the trace shows whether memory grows with its length.
"""

import itertools
import json
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring.driver import closed_loop
from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.machine import peak_rss
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from paxos_engine import Cluster, read_trace, relax_collector
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.trace.recording.recorder import TraceWriter

OUTSTANDING: Final = 64
VALUE: Final = 16
BLOCK: Final = 2_000
SUFFIXES: Final = (".jsonl", ".gz", ".zst")
MIB: Final = 2**20
PARSE: Final = "parse .jsonl with json alone"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables of writing and of reading."""
    with tempfile.TemporaryDirectory(dir=Path.cwd()) as name:
        directory = Path(name)
        progress(f"recording {scale.events:,} events")
        run_isolated(record, directory / "source.jsonl", scale.events)
        run_isolated(
            rewrite, directory / "source.jsonl", directory / "tenth.jsonl", scale.events // 10
        )
        written = interleave(_writing(directory, scale.events), scale.rounds, progress)
        yield Table(f"{scale.events:,} events written", make_rows(written, ["write .jsonl"]))
        read = interleave(_reading(directory), scale.rounds, progress)
    yield Table(f"{scale.events:,} events read", make_rows(read, [PARSE]))


def _writing(directory: Path, events: int) -> dict[str, Sampler]:
    source = directory / "source.jsonl"
    return {
        f"write {suffix}": partial(
            run_isolated, rewrite, source, directory / f"trace{suffix}", events
        )
        for suffix in SUFFIXES
    }


def _reading(directory: Path) -> dict[str, Sampler]:
    plain = directory / "trace.jsonl"
    samplers: dict[str, Sampler] = {PARSE: partial(run_isolated, time_reader, parse, plain)}
    for suffix in SUFFIXES:
        samplers[f"read {suffix}"] = partial(
            run_isolated, time_reader, read, directory / f"trace{suffix}"
        )
    samplers["check a tenth"] = partial(run_isolated, time_reader, check, directory / "tenth.jsonl")
    samplers["check"] = partial(run_isolated, time_reader, check, plain)
    return samplers


class EventLimit:
    """A collector that runs until `events` entries are checked, or the checker stops."""

    def __init__(self, cluster: Cluster, events: int) -> None:
        self._cluster = cluster
        self._events = events

    def wants_more(self) -> bool:
        """Return whether to submit another command."""
        cluster = self._cluster
        stopped = cluster.violation is not None or bool(cluster.why_unchecked)
        return not stopped and cluster.checked_events < self._events

    def on_reply(self, seconds: float) -> None:
        """Ignore the latency."""


def record(path: Path, events: int) -> None:
    """Write an uncompressed recording of exactly `events` entries, including the header.

    Raises:
        RuntimeError: an invariant was violated, or too few entries were recorded.
    """
    with ours.running(ours.Setup(options={"record": path})) as cluster:
        # The number of entries per command depends on coalescing, so count them at the checker
        # and truncate the excess afterwards.
        closed_loop(
            ours.submitter(cluster, ours.value_of(VALUE)), OUTSTANDING, EventLimit(cluster, events)
        )
        ours.checked(cluster, {})
    with path.open("r+b") as file:
        lines = sum(1 for _ in itertools.islice(iter(file.readline, b""), events))
        file.truncate(file.tell())
    if lines < events:
        raise RuntimeError(f"{lines:,} of {events:,} events were recorded")


def rewrite(source: Path, to: Path, events: int) -> Sample:
    """Copy the first `events` entries of a trace, and time only the writing."""
    writer = TraceWriter(to)
    seconds = 0.0
    count = 0
    entries = itertools.islice(read_trace(source), events)
    while block := list(itertools.islice(entries, BLOCK)):
        start = time.process_time()
        writer.write(block)
        seconds += time.process_time() - start
        count += len(block)
    writer.close()
    return {"CPU us an event": seconds / count * 1e6, "bytes an event": to.stat().st_size / count}


def time_reader(reader: Callable[[Path], int], path: Path) -> Sample:
    """Return the CPU time and memory of `reader`, with the GC tuned as in `paxos-tui`."""
    relax_collector()
    before = peak_rss()
    start = time.process_time()
    count = reader(path)
    seconds = time.process_time() - start
    return {"CPU us an event": seconds / count * 1e6, "MiB": (peak_rss() - before) / MIB}


def parse(path: Path) -> int:
    """Parse each line with the json module, and return the number of events."""
    with path.open("rb") as file:
        return sum("event" in json.loads(line) for line in file)


def read(path: Path) -> int:
    """Read every entry."""
    return sum(1 for _ in read_trace(path))


def check(path: Path) -> int:
    """Read every entry and check it."""
    recording = read_trace(path)
    checker = SafetyChecker.of(recording.header)
    count = 0
    for entry in recording:
        checker.observe(entry)
        count += 1
    if checker.violation is not None:
        raise RuntimeError(f"an invariant was violated: {checker.violation.text}")
    return count
