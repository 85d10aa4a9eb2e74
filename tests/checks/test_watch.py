"""`SafetyWatch`: the checker thread of a running cluster."""

import threading

import pytest

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.checks.watch import CHUNK, MIN_SLICE, SafetyWatch
from paxos_engine.roles.events import Entry, Failed, Header, Violation
from paxos_engine.trace.hub import Trace
from tests.checks.histories import QUORUMS, History, cmd, n

HEADER = Header(QUORUMS.acceptors, ("L1", "L2"), (2, 2), "multi", 0, {})


def watched(history: History) -> tuple[SafetyWatch, list[Violation]]:
    reported: list[Violation] = []
    trace = Trace(HEADER, lambda: 0.0)
    watch = SafetyWatch(trace.reader(), SafetyChecker(QUORUMS), reported.append)
    watch.start()
    for entry in history.entries:
        trace.publish(entry.node, entry.event)
    watch.stop()
    return watch, reported


def test_everything_published_before_the_stop_is_looked_at() -> None:
    history = History().lead(n(1))
    for instance in range(1, 201):
        value = cmd("x", instance)
        history.submit(value).propose("L1", n(1), instance, value).choose(instance, value)
    watch, reported = watched(history)
    assert (watch.agreed, watch.backlog, watch.unchecked, reported) == (200, 0, "", [])
    assert watch.events == 1 + len(history.entries), "the header, and everything after it"
    assert watch.explanation == []


def test_a_violation_is_told_once_with_its_evidence() -> None:
    lower = History().promise("A1", n(2)).promise("A1", n(1)).promise("A1", n(1))
    watch, reported = watched(lower)
    assert [violation.evidence for violation in reported] == [(1, 3)]
    assert watch.explanation[2:] == [
        "Here, A1 promised 1.L1 for #1 and later, although it had promised 2.L1.",
        "Event 1, 0.000 s: A1 promises 2.L1 for every instance from 1 on, and reports nothing",
        "Event 3, 0.000 s: A1 promises 1.L1 for every instance from 1 on, and reports nothing",
    ]


def test_a_watch_that_ended_leaves_no_thread_and_may_be_stopped_again() -> None:
    before = set(threading.enumerate())
    watch, _ = watched(History())
    watch.stop()
    assert set(threading.enumerate()) <= before


class FailingChecker(SafetyChecker):
    """A checker with a defect that shows at the second entry."""

    def observe(self, entry: Entry) -> Violation | None:
        """Raise on every entry after the first."""
        if self.events:
            raise LookupError("a defect of ours")
        return super().observe(entry)


def test_a_crashed_checker_reports_incomplete_checking_and_blocks_nothing() -> None:
    trace = Trace(HEADER, lambda: 0.0)
    watch = SafetyWatch(trace.reader(), FailingChecker(QUORUMS), lambda violation: None)
    watch.start()
    for _ in range(100):
        trace.publish("A1", Failed())
    watch.stop()
    assert watch.unchecked == "the checker stopped: LookupError: a defect of ours"
    assert watch.backlog == 0


def with_backlog(size, checker=SafetyChecker, entries=()):
    """Return a watch that has not started, and its reports; the header counts towards `size`."""
    reported = []
    trace = Trace(HEADER, lambda: 0.0)
    watch = SafetyWatch(trace.reader(), checker(QUORUMS), reported.append)
    for entry in entries:
        trace.publish(entry.node, entry.event)
    trace.publish("A3", *[Failed()] * (size - watch.backlog))
    return watch, reported


@pytest.mark.parametrize(
    ("backlog", "checked"), [(MIN_SLICE - 1, 0), (MIN_SLICE, MIN_SLICE), (CHUNK + 1, CHUNK)]
)
def test_a_slice_has_a_smallest_and_a_largest_size(backlog, checked) -> None:
    watch, _ = with_backlog(backlog)
    watch.check_slice()
    assert (watch.events, watch.backlog) == (checked, backlog - checked)


def test_a_violation_in_a_slice_is_reported_by_the_checker_thread() -> None:
    lower = History().promise("A1", n(2)).promise("A1", n(1))
    watch, reported = with_backlog(MIN_SLICE, entries=lower.entries)
    watch.check_slice()
    assert (watch.backlog, reported) == (0, [])
    watch.start()
    watch.stop()
    assert [violation.evidence for violation in reported] == [(1, 3)]


def test_an_exception_in_a_slice_counts_at_once_and_the_checker_thread_logs_it(caplog) -> None:
    watch, _ = with_backlog(MIN_SLICE, FailingChecker)
    watch.check_slice()
    assert watch.unchecked == "the checker stopped: LookupError: a defect of ours"
    watch.start()
    watch.stop()
    assert [record.threadName for record in caplog.records] == ["paxos-watch"]


def test_a_slice_takes_no_entries_that_a_follower_needs() -> None:
    watch, _ = with_backlog(MIN_SLICE)
    followed = []
    watch.on_checked = followed.extend
    watch.check_slice()
    assert not followed
    watch.start()
    watch.stop()
    assert len(followed) == MIN_SLICE


def test_a_slice_neither_waits_for_the_checker_thread_nor_overtakes_it() -> None:
    watch, _ = with_backlog(CHUNK + MIN_SLICE)
    backlogs = []

    def interrupt():
        watch.check_slice()
        backlogs.append(watch.backlog)

    watch.yield_cpu = interrupt
    watch.start()
    watch.stop()
    assert backlogs[0] == MIN_SLICE
    assert watch.events == CHUNK + MIN_SLICE
