"""The warnings about absent leaders never block or break a node, and cost a usual turn nothing."""

import logging
import queue
import subprocess
import sys
import threading
import time
from functools import partialmethod
from types import SimpleNamespace

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.leading.election import Timing
from paxos_engine.runtime import failures, lifecycle
from paxos_engine.runtime.assembly import Assembly
from paxos_engine.runtime.endings import without_unanswered_log
from paxos_engine.runtime.failures import Failures
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, submit_all, until

RETAIN = 20


def small_cluster(**options):
    fast = {"election_timeout": 0.2, "heartbeat_every": 0.02}
    return new_cluster(ClusterConfig(3, 3, retain=RETAIN, snapshot_every=5, **fast, **options))


def fill_log(cluster):
    cluster.crash("L1")
    cluster.crash("L2")
    for _ in range(2 * RETAIN):
        cluster.submit("incr n")
    until(lambda: cluster.kept("L3") > RETAIN)


def hide_history(cluster):
    cluster.crash("L1")
    submit_all(cluster, ["incr n"] * 10)
    until(lambda: all(cluster._parts.running[it].role.compacted for it in cluster.acceptors))
    cluster.crash("L2")
    cluster.crash("L3")
    cluster.recover("L1")
    until(lambda: cluster._parts.running["L1"].role.history_needed)


def end_outage(cluster):
    for name in cluster.leaders:
        cluster.recover(name)
    submit_all(cluster, ["after"])
    assert not cluster.failures


each_outage = pytest.mark.parametrize("begin_outage", [fill_log, hide_history])


@pytest.fixture
def handler():
    """A handler of the engine's log, whose `emit` the test replaces."""
    handler = logging.Handler()
    logging.getLogger("paxos_engine").addHandler(handler)
    yield handler
    logging.getLogger("paxos_engine").removeHandler(handler)


@each_outage
@pytest.mark.real_time
def test_a_handler_that_hangs_and_then_raises_holds_up_nothing(begin_outage, handler, monkeypatch):
    has_begun = threading.Event()
    may_end = threading.Event()
    uncaught = []

    def emit(record):
        has_begun.set()
        may_end.wait(2 * WAIT_TIMEOUT)
        raise FileNotFoundError("app.log")

    handler.emit = emit
    monkeypatch.setattr(threading, "excepthook", uncaught.append)
    with small_cluster() as cluster:
        try:
            begin_outage(cluster)
            assert has_begun.wait(WAIT_TIMEOUT)
            end_outage(cluster)
        finally:
            may_end.set()
        until(lambda: uncaught)
        assert uncaught[0].exc_type is FileNotFoundError
        end_outage(cluster)


@pytest.mark.real_time
def test_stop_waits_for_a_warning_that_is_being_logged(handler, monkeypatch):
    has_begun = threading.Event()
    is_awaited = threading.Event()
    records = []
    await_warnings = Failures.await_warnings

    def emit(record):
        has_begun.set()
        is_awaited.wait(WAIT_TIMEOUT)
        time.sleep(0.2)
        records.append(record)

    def patiently(self):
        is_awaited.set()
        await_warnings(self, WAIT_TIMEOUT)

    handler.emit = emit
    monkeypatch.setattr(Failures, "await_warnings", patiently)
    with small_cluster() as cluster:
        fill_log(cluster)
        assert has_begun.wait(WAIT_TIMEOUT)
    assert records


@pytest.mark.slow
@pytest.mark.real_time
def test_a_handler_may_stop_the_cluster(handler):
    has_stopped = threading.Event()

    def emit(record):
        cluster.stop()
        has_stopped.set()

    handler.emit = emit
    with small_cluster() as cluster:
        fill_log(cluster)
        assert has_stopped.wait(WAIT_TIMEOUT)
    assert not cluster.failures


def stop_in_handler(cluster, handler, begin_outage, then):
    """Let the warning's handler stop the cluster, and return what it then gets from `then()`."""
    outcomes = []
    has_begun = threading.Event()

    def emit(record):
        if record.threadName == "paxos-warning":
            has_begun.wait(WAIT_TIMEOUT)
            cluster.stop()
            outcomes.append(then())

    handler.emit = emit
    begin_outage(cluster)
    has_begun.set()
    until(lambda: outcomes)
    return outcomes[0]


@each_outage
@pytest.mark.real_time
def test_a_handler_that_stops_the_cluster_ends_although_a_callback_logs(
    begin_outage, handler, monkeypatch
):
    def begin(cluster):
        begin_outage(cluster)
        cluster.submit_then("incr n", logging.getLogger("paxos_engine").warning)

    monkeypatch.setattr(lifecycle, "HANDLER_STALL_SECONDS", 2 * WAIT_TIMEOUT)
    with small_cluster() as cluster:
        assert not stop_in_handler(
            cluster, handler, begin, cluster._parts.lifecycle._stopped.is_set
        )
    assert not cluster.unanswered


@pytest.mark.real_time
def test_a_handler_that_stops_the_cluster_ends_although_a_callback_needs_its_own_lock(
    handler, monkeypatch
):
    has_returned = threading.Event()

    def begin(cluster):
        fill_log(cluster)
        cluster.submit_then("incr n", lambda outcome: has_returned.wait(2 * WAIT_TIMEOUT))

    monkeypatch.setattr(lifecycle, "HANDLER_STALL_SECONDS", 0.1)
    with small_cluster() as cluster, pytest.warns(RuntimeWarning, match="stalled"):
        stop_in_handler(cluster, handler, begin, has_returned.set)


@pytest.mark.real_time
def test_a_handler_waits_for_as_long_as_a_subscriber_gets_on(handler, monkeypatch):
    may_take = threading.Semaphore(0)
    taken = queue.Queue()
    join = lifecycle.join_unless_deadlocked

    def take(command):
        taken.put(command)
        may_take.acquire()

    def time_out_after_each_command(thread, timeout):
        may_take.release()
        if taken.get(timeout=WAIT_TIMEOUT).instance < RETAIN // 2:
            return False
        monkeypatch.undo()
        may_take.release(10 * RETAIN)
        return join(thread)

    with small_cluster() as cluster:
        cluster.subscribe(take)
        cluster.submit("first")
        taken.get(timeout=WAIT_TIMEOUT)
        monkeypatch.setattr(lifecycle, "join_unless_deadlocked", time_out_after_each_command)
        has_stopped = cluster._parts.lifecycle._stopped.is_set
        try:
            # That line would need the handler's lock, so `stop` would not wait.
            with without_unanswered_log():
                assert stop_in_handler(cluster, handler, fill_log, has_stopped)
        finally:
            may_take.release(10 * RETAIN)


@pytest.mark.real_time
def test_the_exit_waits_for_the_handlers_after_one_that_has_stopped_the_cluster():
    program = """
import logging, time
from paxos_engine import Cluster, ClusterConfig

stopper, printer = logging.Handler(), logging.Handler()
stopper.emit = lambda record: cluster.stop()
printer.emit = lambda record: (time.sleep(0.1), print(record.getMessage()))
logging.basicConfig(handlers=[stopper, printer])
cluster = Cluster(ClusterConfig(2, 1, retain=10, snapshot_every=5)).start()
cluster.crash("L1")
while not cluster.submit("incr n").exception():
    pass
"""
    command = [sys.executable, "-c", program]
    assert "is full" in subprocess.check_output(command, text=True, timeout=WAIT_TIMEOUT)


@pytest.mark.real_time
def test_a_handler_does_not_wait_for_itself_and_can_reopen_the_directory(
    handler, monkeypatch, tmp_path
):
    def reopen():
        with small_cluster(data_dir=tmp_path) as reopened:
            handler.emit = id
            return reopened.failures

    patiently = partialmethod(Failures.await_warnings, 2 * WAIT_TIMEOUT)
    monkeypatch.setattr(Failures, "await_warnings", patiently)
    monkeypatch.setattr(lifecycle, "HANDLER_STALL_SECONDS", 2 * WAIT_TIMEOUT)
    with small_cluster(data_dir=tmp_path) as cluster:
        assert stop_in_handler(cluster, handler, fill_log, reopen) == ()


def test_all_warnings_share_one_timeout(monkeypatch):
    waits = []
    unfinished = SimpleNamespace(wait=lambda timeout: waits.append(max(0, timeout)))
    monkeypatch.setattr(failures, "time", SimpleNamespace(monotonic=lambda: sum(waits)))
    watched = Failures(ProtocolConfig(), id)
    watched._warnings += [unfinished] * 3
    watched.await_warnings()
    assert waits == [2, 0, 0]


@pytest.mark.real_time
def test_the_warning_comes_before_the_reply_that_fills_the_log(handler, monkeypatch):
    records = []

    def emit(record):
        time.sleep(0.02)
        cluster.recover("A1")  # the node must not keep this waiting
        records.append(record)

    handler.emit = emit
    monkeypatch.setattr(failures, "NODE_WAIT_SECONDS", WAIT_TIMEOUT)
    with small_cluster() as cluster:
        patient = ProtocolConfig(3, 3, retain=RETAIN, timing=Timing(election_timeout=WAIT_TIMEOUT))
        cluster._parts.failures._config = patient
        cluster.crash("L1")
        cluster.crash("L2")
        at_reply = queue.Queue()
        kept = 0
        while kept <= RETAIN:
            cluster.submit_then(
                "incr n", lambda _: at_reply.put((cluster.kept("L3"), len(records)))
            )
            kept, warnings = at_reply.get(timeout=WAIT_TIMEOUT)
        assert warnings == 1


@pytest.mark.parametrize(("election_timeout", "seconds"), [(0.5, 0.05), (0.04, 0.01)])
def test_a_node_waits_for_a_handler_once_and_too_briefly_for_a_takeover(election_timeout, seconds):
    waits = []
    watched = Failures(ProtocolConfig(timing=Timing(0.02, election_timeout)), id)
    watched._local.started = SimpleNamespace(wait=waits.append)
    watched.await_new_warning()
    watched.await_new_warning()
    assert waits == [pytest.approx(seconds)]


@each_outage
def test_without_threads_it_is_logged_too_and_breaks_nothing(begin_outage, handler, monkeypatch):
    records = []

    def emit(record):
        records.append(record)
        raise FileNotFoundError("app.log")

    def call(name, function, timeout):
        raise RuntimeError("can't start new thread")

    handler.emit = emit
    with small_cluster() as cluster:
        monkeypatch.setattr(cluster.runner, "call", call)
        begin_outage(cluster)
        until(lambda: records)
        end_outage(cluster)


@each_outage
@pytest.mark.real_time
def test_stop_returns_while_its_caller_is_inside_recover(begin_outage):
    with small_cluster() as cluster:
        begin_outage(cluster)
        turns = []
        stopping = threading.Thread(target=cluster.stop)
        with cluster._parts.write_offs.lock:  # as if a signal had interrupted `recover`
            for name in cluster.leaders:
                cluster._parts.running[name].after_each = turns.append
            until(lambda: sum(it.status == "up" for it in turns) > 3)
            stopping.start()
            stopping.join(WAIT_TIMEOUT)
            assert not stopping.is_alive()


@each_outage
def test_turns_before_and_after_an_outage_check_nothing(begin_outage, monkeypatch):
    checks = []
    check = Assembly._warn_of_absent_leaders

    def counted(self, leader):
        checks.append(leader.name)
        check(self, leader)

    monkeypatch.setattr(Assembly, "_warn_of_absent_leaders", counted)
    with small_cluster() as cluster:
        submit_all(cluster, ["incr n"] * 10)
        assert not checks
        begin_outage(cluster)
        assert checks
        end_outage(cluster)
        cluster.runner.sleep(1)
        checks.clear()
        submit_all(cluster, ["incr n"] * 10)
        assert not checks
