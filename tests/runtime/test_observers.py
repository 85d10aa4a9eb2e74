"""Observers of a live cluster: the safety checker and lossless trace readers."""

import threading
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig, Entry, read_trace
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.checks.watch import MIN_SLICE, SafetyWatch
from paxos_engine.roles.events import Skipped, Violation
from paxos_engine.trace.hub import TraceReader
from paxos_engine.trace.recording.recorder import TraceWriter
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, until
from tests.runtime.fake_violations import FAR, choose_twice

QUICK = {"election_timeout": 0.5, "heartbeat_every": 0.05}


def test_two_chosen_values_are_reported_with_the_votes_as_evidence() -> None:
    with new_cluster(ClusterConfig(**QUICK)) as cluster:
        assert cluster.submit("x").result(WAIT_TIMEOUT).instance >= 2
        assert cluster.violation is None
        reader = cluster.trace.reader()
        choose_twice(cluster)
        until(lambda: cluster.violation is not None)
    assert cluster.violation is not None
    assert cluster.violation.rule == ONE_VALUE
    assert f"instance {FAR}: C1#7 'one' was chosen under 50.L1" in cluster.violation.text
    entries = reader.drain()
    votes = [e.seq for e in entries if getattr(e.event, "instance", 0) == FAR]
    assert cluster.violation.evidence == tuple(votes)
    assert cluster.explanation[0].startswith(f"Violated: {ONE_VALUE}")
    assert [e.event for e in entries if isinstance(e.event, Violation)] == [cluster.violation]


@pytest.mark.slow
@pytest.mark.real_time
def test_lagging_recorder_blocks_new_commands_but_not_heartbeats(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    disk_is_back = threading.Event()
    write = TraceWriter.write

    def slow(self: TraceWriter, entries: list[Entry]) -> list[int]:
        disk_is_back.wait(WAIT_TIMEOUT)
        return write(self, entries)

    monkeypatch.setattr("paxos_engine.runtime.observers.MAX_BACKLOG", 500)
    monkeypatch.setattr(TraceWriter, "write", slow)
    path = tmp_path / "trace.jsonl"
    with new_cluster(ClusterConfig(record=path, **QUICK)) as cluster:
        screen = cluster.trace.reader()
        try:
            recorder = cluster._parts.observers.recorder
            until(lambda: recorder is not None and recorder.backlog >= 500)
            futures = [cluster.submit(f"v{n}") for n in range(300)]
            names = events_until_heartbeats(screen, 60)
        finally:
            disk_is_back.set()
        assert "submitted" not in names
        assert all(future.result(WAIT_TIMEOUT).instance > 1 for future in futures)
    entries = list(read_trace(path))
    seqs = [entry.seq for entry in entries]
    assert seqs == sorted(seqs)
    assert len({*range(seqs[-1] + 1)} - {*seqs}) <= 1  # the reader that joined drew a number
    assert not any(isinstance(entry.event, Skipped) for entry in entries)


def events_until_heartbeats(reader: TraceReader, beats: int) -> list[str]:
    """Return the names of the events read until `beats` more heartbeats have been sent."""
    reader.drain()
    names: list[str] = []

    def enough_heartbeats() -> bool:
        names.extend(entry.event.name for entry in reader.drain())
        return names.count("heartbeat") >= beats

    until(enough_heartbeats)
    return names


@pytest.fixture
def slices(monkeypatch):
    """Let the checker thread sleep until the end; return the sizes of the checked slices."""
    sizes = []
    check = SafetyWatch._check

    def count(watch, entries):
        sizes.append(len(entries))
        check(watch, entries)

    monkeypatch.setattr("paxos_engine.checks.watch.POLL_SECONDS", 3600)
    monkeypatch.setattr(SafetyWatch, "_check", count)
    return sizes


@pytest.mark.real_time
def test_single_commands_are_checked_in_small_slices_between_the_turns(slices) -> None:
    with new_cluster() as cluster:
        for _ in range(60):
            cluster.submit("x").result(WAIT_TIMEOUT)
    assert max(slices) < 3 * MIN_SLICE
    assert sum(slices) == cluster.trace.next_seq
    assert (cluster.violation, cluster.failures) == (None, ())


@pytest.mark.real_time
def test_a_checker_that_raises_between_the_turns_stops_no_node(slices, monkeypatch) -> None:
    monkeypatch.setattr(SafetyChecker, "observe", lambda checker, entry: 1 / 0)
    with new_cluster() as cluster:
        for _ in range(30):
            cluster.submit("x").result(WAIT_TIMEOUT)
        assert len(slices) > 1
        assert cluster.failures == ("the checker stopped: ZeroDivisionError: division by zero",)
