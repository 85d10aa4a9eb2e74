"""`stop`, `close` and the end of a block wait for commands, and log those that they give up."""

import asyncio
import atexit
import gc
import itertools
import random
import sys
import threading
import weakref
from contextlib import ExitStack, suppress
from functools import partial
from types import SimpleNamespace

import pytest

from paxos_engine import Cluster, ClusterConfig, NotSent, OutcomeUnknown, connect
from paxos_engine.distributed.client.connection import Connection
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.runtime import endings, lifecycle, submissions
from paxos_engine.runtime.endings import NOTICE_SECONDS, Ending
from tests.distributed.harness import LocalCluster
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, until
from tests.runtime.interrupting import result_in_time

pytestmark = pytest.mark.real_time

FOR_EVER = 1e6

LONG_PATIENCE = WAIT_TIMEOUT
"""Outlasts `result_in_time`. It has an end, because the block of a failing test waits too."""


def end(client, **options):
    return client.stop(**options) if isinstance(client, Cluster) else client.close(**options)


def small_cluster(acceptors=1, **options):
    timing = {"election_timeout": 0.1, "heartbeat_every": 0.02}
    return Cluster(ClusterConfig(leaders=1, acceptors=acceptors, **timing, **options))


@pytest.fixture(autouse=True)
def _no_notice(monkeypatch):
    monkeypatch.setattr(endings, "NOTICE_SECONDS", FOR_EVER)


@pytest.fixture
def _patient(monkeypatch):
    monkeypatch.setattr(submissions, "PATIENCE_SECONDS", LONG_PATIENCE)


@pytest.fixture(params=["cluster", "connection"])
def silent(request, tmp_path, monkeypatch):
    """Return a function of the patience that makes a client which gets no answers."""

    def make(patience):
        if request.param == "connection":
            return Connection(plan_cluster(tmp_path), ClusterKey.generate(), patience)
        monkeypatch.setattr(submissions, "PATIENCE_SECONDS", patience)
        cluster = small_cluster()
        cluster.faults.partition([{"C1"}])
        return cluster.start()

    return make


@pytest.mark.usefixtures("_patient")
@pytest.mark.parametrize("how", ["block", "stop", "sys.exit"])
def test_a_normal_end_waits_for_every_command(how, caplog):
    with suppress(SystemExit), small_cluster() as it:
        futures = [it.submit("incr n") for _ in range(300)]
        if how == "stop":
            it.stop()
            assert futures[-1].done()
        elif how == "sys.exit":
            sys.exit(1)
    assert [future.result(0).result for future in futures] == [str(n) for n in range(1, 301)]
    assert caplog.messages == []


@pytest.mark.usefixtures("_patient")
def test_a_stop_refuses_new_commands_while_it_waits():
    cluster = small_cluster()
    late = []
    cluster.submit_then("incr n", lambda _: cluster.stop() or late.append(cluster.submit("incr n")))
    others = [cluster.submit("incr n") for _ in range(2000)]
    cluster.start()
    assert others[-1].result(WAIT_TIMEOUT).result == "2001"
    cluster.stop()
    assert isinstance(late[0].exception(0), NotSent)


def test_the_wait_lasts_while_answers_come_and_ends_after_a_silence(monkeypatch):
    now = 0.0
    monkeypatch.setattr(endings, "time", SimpleNamespace(monotonic=lambda: now))
    ending = Ending(endings.PATIENCE_SECONDS)
    ending.submitted = 100
    for _ in ending.waiting():
        now += 1
        if now <= 40 and now % 4 == 0:
            ending.ended += 1
    assert now == 45


def test_after_a_silence_nobody_waits_again_until_an_outcome_comes(monkeypatch):
    monkeypatch.setattr(endings, "time", SimpleNamespace(monotonic=itertools.count().__next__))
    ending = Ending(endings.PATIENCE_SECONDS)
    ending.submitted = 2
    assert list(ending.waiting())
    ending.submitted += 1  # by an `atexit` handler
    assert not list(ending.waiting())
    ending.ended += 1
    assert list(ending.waiting())


def test_the_wait_leaves_out_later_commands():
    ending = Ending(FOR_EVER)
    ending.submitted = 3
    for _ in ending.waiting():
        ending.submitted += 1
        ending.ended += 1
    assert ending.ended == 3


@pytest.mark.usefixtures("_patient")
def test_a_long_wait_for_answers_is_not_reported_as_a_stall(monkeypatch, caplog):
    cluster = small_cluster().start()
    ending = cluster._parts.submissions.ending
    rounds = iter(range(3))

    def join(thread, timeout=None):
        ending.decided += 1
        return next(rounds, None) is None and thread.join() is None

    monkeypatch.setattr(lifecycle, "join_unless_deadlocked", join)
    cluster.stop()
    assert caplog.messages == []


@pytest.mark.usefixtures("_patient")
@pytest.mark.parametrize("down", [["A1", "A2"], ["L1"]])
@pytest.mark.parametrize("fault", ["crash", "fail", "pause"])
def test_a_cluster_with_too_few_nodes_does_not_wait(fault, down, caplog):
    cluster = small_cluster(acceptors=3).start()
    for name in down:
        getattr(cluster, fault)(name)
    future = cluster.submit("incr n")
    result_in_time(cluster.stop)
    assert isinstance(future.exception(0), OutcomeUnknown)
    (message,) = caplog.messages
    assert message.startswith("the cluster stops with 1 unanswered command (")


@pytest.mark.usefixtures("_patient")
def test_a_cluster_with_a_minority_down_waits():
    with small_cluster(acceptors=3) as cluster:
        cluster.crash("A1")
        future = cluster.submit("incr n")
    assert future.result(0).result == "1"


@pytest.mark.usefixtures("_patient")
def test_a_cluster_without_a_primary_needs_the_quorum_of_phase_one():
    cluster = small_cluster(acceptors=3, phase1=3, phase2=1)
    cluster.fail("A1")
    future = cluster.start().submit("incr n")
    result_in_time(cluster.stop)
    assert isinstance(future.exception(0), OutcomeUnknown)


@pytest.mark.usefixtures("_patient")
@pytest.mark.parametrize("remedy", [None, "recover", "write_off"])
def test_a_cluster_with_a_full_log_waits_only_once_it_can_compact(remedy, caplog):
    with Cluster(ClusterConfig(acceptors=1, retain=10, snapshot_every=10, batch=1)) as cluster:
        cluster.fail("L1")
        while not caplog.messages:
            future = cluster.submit("incr n")
            until(lambda future=future: future.done() or caplog.messages)
        future = cluster.submit("incr n")
        if remedy:
            getattr(cluster, remedy)("L1")
        result_in_time(cluster.stop)
    assert isinstance(future.exception(0), OutcomeUnknown) == (remedy is None)


@pytest.mark.slow
@pytest.mark.usefixtures("_patient")
@pytest.mark.parametrize("is_back", [False, True])
def test_a_cluster_waits_only_if_a_leader_with_the_history_is_up(is_back, caplog):
    with Cluster(ClusterConfig(leaders=3, acceptors=1, snapshot_every=10)) as cluster:
        cluster.crash("L1")
        for _ in range(50):
            cluster.submit("incr n").result(WAIT_TIMEOUT)
        until(lambda: cluster._parts.running["A1"].role.compacted)
        cluster.crash("L2")
        cluster.crash("L3")
        cluster.recover("L1")
        future = cluster.submit("incr n")
        until(lambda: caplog.messages)
        if is_back:
            cluster.recover("L2")
        result_in_time(cluster.stop)
    assert isinstance(future.exception(0), OutcomeUnknown) != is_back


def test_a_block_gives_up_and_logs_the_commands_that_were_not_cancelled(silent, caplog):
    with silent(0.3) as client:
        client.submit("a")
        client.submit_then("b", lambda outcome: None)
        count = 2 if client.submit("c").cancel() else 3
    (message,) = caplog.messages
    assert message.startswith(f"the with block ends with {count} unanswered commands")


@pytest.fixture(scope="module")
def processes(tmp_path_factory):
    directory = tmp_path_factory.mktemp("unanswered") / "demo"
    with LocalCluster(directory, leaders=1, acceptors=1, clients=1):
        yield directory


@pytest.fixture(params=["cluster", pytest.param("connection", marks=pytest.mark.slow)])
def healthy(request, _patient):
    """Return a client that gets answers, and has not had one yet."""
    if request.param == "connection":
        return connect(request.getfixturevalue("processes"), LONG_PATIENCE)
    return small_cluster().start()


def burst(client):
    return [client.submit("set k v") for _ in range(300)]


def are_answered(futures):
    return [future.result(0).result for future in futures] == ["ok"] * 300


@pytest.mark.parametrize("kind", [ValueError, KeyboardInterrupt, asyncio.CancelledError])
def test_a_block_that_raises_waits_and_keeps_its_exception(healthy, kind, caplog):
    error = kind()
    with pytest.raises(kind) as raised, healthy:  # noqa: PT012
        futures = burst(healthy)
        raise error
    assert are_answered(futures)
    assert raised.value is error
    assert caplog.messages == []


def test_a_break_out_of_a_generator_waits_for_its_block(healthy):
    def batches():
        with healthy:
            while True:
                yield burst(healthy)

    futures = []
    for batch in batches():
        futures += batch
        break
    assert are_answered(futures)


def test_an_end_in_a_handler_of_ctrl_c_waits(healthy):
    futures = burst(healthy)
    with suppress(KeyboardInterrupt), ExitStack() as stack:
        stack.callback(end, healthy)
        raise KeyboardInterrupt
    assert are_answered(futures)


def test_submit_returns_while_an_exception_is_its_own_context(healthy):
    def submit_in_handler():
        try:
            raise OSError
        except OSError as error:
            error.__context__ = error
            return healthy.submit("set k v")

    assert result_in_time(submit_in_handler).result(WAIT_TIMEOUT).result == "ok"
    end(healthy)


def test_a_block_that_raises_in_an_outage_gives_up_after_its_patience(silent, caplog):
    with suppress(ValueError), silent(0.3) as client:
        future = client.submit("a")
        raise ValueError
    assert isinstance(future.exception(0), OutcomeUnknown)
    (message,) = caplog.messages
    assert message.startswith("the with block ends with 1 unanswered command (")


def test_a_handler_in_the_block_can_skip_the_wait(silent):
    client = silent(LONG_PATIENCE)
    future = client.submit("a")

    def interrupt():
        with suppress(KeyboardInterrupt), client:
            try:
                raise KeyboardInterrupt
            except BaseException:
                end(client, wait=False)
                raise

    result_in_time(interrupt)
    assert isinstance(future.exception(0), OutcomeUnknown)


@pytest.mark.parametrize("error", [KeyboardInterrupt, SystemExit, TimeoutError])
def test_of_all_that_can_interrupt_a_wait_only_ctrl_c_gives_it_up(error):
    ending = Ending(FOR_EVER)
    with pytest.raises(error), ending.until_interrupted():
        raise error
    assert ending.may_wait == (error is not KeyboardInterrupt)


def test_a_wait_of_two_seconds_is_logged_once(monkeypatch, caplog):
    now = 0.0
    monkeypatch.setattr(endings, "time", SimpleNamespace(monotonic=lambda: now))
    monkeypatch.setattr(endings, "NOTICE_SECONDS", NOTICE_SECONDS)
    ending = Ending(600)
    ending.begin("the cluster stops", wait=True)
    for _ in range(2):
        ending.submitted += 10
        for _ in ending.waiting():
            now += 0.5
            ending.ended += 1
    assert caplog.messages == [
        "the cluster stops, but still waits for 6 unanswered commands, until 600 s pass without an"
        " answer (Ctrl-C gives them up)"
    ]


def test_wait_false_also_ends_the_wait_of_another_thread(silent, caplog):
    client = silent(LONG_PATIENCE)
    client.submit("a")
    waiter = threading.Thread(target=end, args=[client], daemon=True)
    waiter.start()
    until(lambda: client.submit("b").done())  # it is refused
    result_in_time(lambda: end(client, wait=False))
    result_in_time(waiter.join)
    (message,) = caplog.messages
    assert "unanswered command" in message


def test_the_exit_frees_a_cluster_without_unregistering_its_handler(monkeypatch):
    cluster = new_cluster()
    handlers = []
    unregistered = []
    monkeypatch.setattr(atexit, "register", lambda *call: handlers.append(partial(*call)))
    monkeypatch.setattr(atexit, "unregister", unregistered.append)
    cluster.start().stop()
    freed = weakref.ref(cluster._parts.lifecycle)
    del cluster
    gc.collect()
    assert (len(handlers), freed(), unregistered) == (1, None, [])


def compare_log_with_futures(open_client, caplog):
    rng = random.Random(0)
    for _ in range(10):
        caplog.clear()
        with open_client() as client:
            futures = [client.submit("incr n") for _ in range(rng.choice([1, 10, 300]))]
            if rng.random() < 0.5:
                rng.choice(futures).result(WAIT_TIMEOUT)
            end(client, wait=False)
        errors = [error for future in futures if (error := future.exception(0))]
        unsent = sum(isinstance(error, NotSent) for error in errors)
        counts = f"(never sent: {unsent}, outcome unknown: {len(errors) - unsent})"
        assert [counts in message for message in caplog.messages] == ([True] if errors else [])


@pytest.mark.slow
def test_the_numbers_are_those_of_the_futures(processes, caplog):
    compare_log_with_futures(Cluster, caplog)
    compare_log_with_futures(lambda: connect(processes), caplog)
