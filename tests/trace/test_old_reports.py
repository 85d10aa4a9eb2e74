"""The long promises of a takeover do not stay in the checkpoints for ever."""

import io
import pickle
from types import FunctionType

import pytest

from paxos_engine import ClusterConfig, ClusterView, Ladder, SafetyChecker
from paxos_engine.roles.events import Dropped
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.trace import old_reports
from paxos_engine.trace.view import takeovers
from tests.runtime.driving import new_cluster, submit_all
from tests.virtual_time import current_runner

BACKLOG = 20
SNAPSHOT_EVERY = 40


class ReportCounter(pickle.Pickler):
    """Counts the reported votes that a value refers to."""

    count = 0

    def persistent_id(self, obj):
        self.count += type(obj) is AcceptedReport
        return 0 if isinstance(obj, FunctionType | type) else None


def count_reports(value) -> int:
    counter = ReportCounter(io.BytesIO())
    counter.dump(value)
    return counter.count


def run_with_long_promises():
    """Return the entries of a run in which L1 takes over with a backlog, and gives way again."""
    cluster = new_cluster(ClusterConfig(snapshot_every=SNAPSHOT_EVERY))
    reader = cluster.trace.reader()
    sleep = current_runner().sleep
    with cluster:
        submit_all(cluster, ["first"])
        cluster.fail("L1")
        sleep(1)
        submit_all(cluster, ["missed"] * BACKLOG)
        for primary, other in (("L2", "L1"), ("L1", "L2")):
            cluster.fail(primary)
            cluster.recover(other)
            sleep(1)
            submit_all(cluster, ["takeover"])
        cluster.recover("L1")
        sleep(1)
        for _ in range(10):
            submit_all(cluster, ["later"] * 10)
            sleep(0.2)
    return reader.drain()


def viewed(entries):
    view = ClusterView()
    view.apply_all(entries)
    return view.takeovers


def laddered(entries):
    ladder = Ladder()
    ladder.apply_all(entries)
    return ladder.copy()._reasons


def checked(entries):
    checker = SafetyChecker.of(entries[0].event)
    for entry in entries:
        assert checker.observe(entry) is None
    return list(checker.recent)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("kept_of", [viewed, laddered, checked])
def test_reports_stay_until_their_instances_are_compacted(kept_of, monkeypatch) -> None:
    monkeypatch.setattr(old_reports, "SWEEP_INSTANCES", SNAPSHOT_EVERY // 2)
    monkeypatch.setattr(takeovers, "OLD_AFTER_EVENTS", 100)
    monkeypatch.setattr(takeovers, "MAX_OLD_REPORTS", BACKLOG)
    entries = run_with_long_promises()
    compaction = next(entry.seq for entry in entries if isinstance(entry.event, Dropped))
    assert count_reports(kept_of(entries[:compaction])) >= 3 * BACKLOG
    assert count_reports(kept_of(entries)) < BACKLOG


def test_a_recent_takeover_keeps_its_reports_after_a_compaction(monkeypatch) -> None:
    monkeypatch.setattr(takeovers, "MAX_OLD_REPORTS", BACKLOG)
    assert count_reports(viewed(run_with_long_promises())) >= 3 * BACKLOG
