"""A call that would do nothing, hang, or miss its aim raises an error that says what to do."""

import asyncio
import logging
import queue
import re
import subprocess
import sys
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from functools import partial, partialmethod

import pytest

from paxos_engine import (
    Cluster,
    ClusterConfig,
    ConfigError,
    FaultPlan,
    StateMachine,
    Store,
    Subscription,
    TraceLevel,
    connect,
    read_past,
)
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.faults.profiles import PROFILES
from paxos_engine.runtime import waits
from paxos_tui.errorlog import deferred_log
from tests.distributed.harness import LocalCluster
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, submit_all, until
from tests.runtime.fake_violations import choose_twice
from tests.runtime.mistakes import Total


@pytest.fixture
def unstarted():
    cluster = Cluster()
    yield cluster
    cluster.stop()


async def next_item(subscription):
    await asyncio.wait_for(anext(subscription), 0.001)


@pytest.mark.real_time
@pytest.mark.parametrize(
    "wait",
    [
        lambda cluster: cluster.submit("x").result(WAIT_TIMEOUT),
        lambda cluster: cluster.submit("x").exception(WAIT_TIMEOUT),
        lambda cluster: cluster.subscribe().get(WAIT_TIMEOUT),
        lambda cluster: cluster.status("L1"),
        lambda cluster: Store(cluster).get("x"),
    ],
)
def test_relying_on_a_cluster_that_was_not_started_is_refused(unstarted, wait, monkeypatch):
    monkeypatch.setattr(waits, "START_SECONDS", 0.0)
    with pytest.raises(RuntimeError, match="has not been started"):
        wait(unstarted)


@pytest.mark.real_time
def test_another_thread_may_start_the_cluster_while_its_maker_waits(unstarted, monkeypatch):
    monkeypatch.setattr(waits, "START_SECONDS", WAIT_TIMEOUT)
    starter = threading.Timer(0.05, unstarted.start)
    starter.start()
    assert unstarted.submit("incr n").result(WAIT_TIMEOUT).result == "1"
    starter.join()


@pytest.mark.real_time
async def test_a_task_that_waits_long_for_the_start_is_logged(unstarted, caplog, monkeypatch):
    monkeypatch.setattr(waits, "REMINDER_SECONDS", 0.0)
    with pytest.raises(TimeoutError):
        await next_item(unstarted.subscribe())
    until(lambda: "has not been started" in caplog.text)


@pytest.mark.real_time
def test_a_reader_thread_may_begin_before_the_start(unstarted, caplog, monkeypatch):
    monkeypatch.setattr(waits, "REMINDER_SECONDS", WAIT_TIMEOUT)
    history = unstarted.subscribe()
    with ThreadPoolExecutor(1) as reader:
        assert reader.submit(history.get, 0.001).result() is None
        reader.submit(unstarted.status, "L1").result()
        first = reader.submit(history.get, WAIT_TIMEOUT)
        unstarted.start().submit("x")
    assert first.result().value == "x"
    assert caplog.messages == []


@pytest.mark.real_time
def test_a_command_that_waits_unseen_for_the_start_is_logged_once(unstarted, caplog, monkeypatch):
    monkeypatch.setattr(waits, "REMINDER_SECONDS", 0.0)
    unstarted.submit_then("x", lambda outcome: None)
    unstarted.submit("y")
    until(lambda: caplog.messages)
    unstarted.stop()
    (message, at_stop) = caplog.messages
    assert re.match(r".*/tests/.*\.py:\d+: .* has not been started", message)
    assert at_stop.startswith("the cluster stops with 2 unanswered commands")


@pytest.mark.real_time
def test_submitting_and_subscribing_before_the_start_is_no_mistake(unstarted, caplog, monkeypatch):
    monkeypatch.setattr(waits, "REMINDER_SECONDS", WAIT_TIMEOUT)
    seen = []
    unstarted.subscribe(seen.append)
    future = unstarted.submit("incr n")
    with unstarted:
        assert future.result(WAIT_TIMEOUT).result == "1"
    assert [item.value for item in seen] == ["incr n"]
    assert caplog.messages == []
    assert "paxos-reminder" not in [thread.name for thread in threading.enumerate()]


def wait_for_a_new_disk(cluster):
    cluster.wipe("A1")
    cluster.pause("A2")
    cluster.pause("A3")  # so the admission cannot be quicker than the wait
    try:
        cluster.new_disk("A1").result(WAIT_TIMEOUT)
    finally:
        cluster.recover("A2")
        cluster.recover("A3")


def in_callback(client, call):
    """Return what `call` returns in the callback of a command, or raise what it raises there."""
    outcome = Future()

    def told(reply):
        try:
            outcome.set_result(call())
        except Exception as error:
            outcome.set_exception(error)

    client.submit_then("x", told)
    return outcome.result(WAIT_TIMEOUT)


@pytest.mark.real_time
@pytest.mark.parametrize("threads", ["one", "each"])
@pytest.mark.parametrize(
    "wait",
    [
        lambda cluster: cluster.submit("y").result(WAIT_TIMEOUT),
        lambda cluster: cluster.submit("y").exception(WAIT_TIMEOUT),
        lambda cluster: cluster.subscribe(from_instance=100).get(WAIT_TIMEOUT),
        lambda cluster: Store(cluster).incr("n"),
        wait_for_a_new_disk,
    ],
)
def test_a_callback_may_not_wait(wait, threads):
    with Cluster(ClusterConfig(threads=threads)) as cluster:
        with pytest.raises(RuntimeError, match="a callback cannot wait"):
            in_callback(cluster, lambda: wait(cluster))
        assert cluster.submit("incr n").result(WAIT_TIMEOUT).result == "1"


@pytest.mark.real_time
def test_a_callback_may_read_what_needs_no_wait():
    with Cluster() as cluster:
        history = cluster.subscribe()
        answered = cluster.submit("first")
        answered.result(WAIT_TIMEOUT)
        assert in_callback(cluster, history.get).value == "first"
        assert in_callback(cluster, answered.result).result == "ordered"


@pytest.mark.real_time
def test_a_subscriber_may_wait_for_an_answer():
    counts = queue.Queue()
    with Cluster() as cluster:
        store = Store(cluster)
        cluster.subscribe(lambda item: item.value == "x" and counts.put(store.incr("n")))
        cluster.submit("x")
        assert counts.get(timeout=WAIT_TIMEOUT) == 1


async def restore_later(self, snapshot):
    pass


class AsyncHandler:
    """A callback that is async, although it is no coroutine function."""

    async def __call__(self, item):
        pass


@pytest.mark.parametrize(
    ("methods", "problem"),
    [
        ({"snapshot": b""}, r"no method snapshot: write def snapshot\(self\)"),
        ({"restore": None}, "no method restore"),
        ({"restore": StateMachine.restore}, "no method restore"),
        ({"restore": lambda self: None}, r"other parameters: write def restore\(self, snapshot\)"),
        ({"restore": restore_later}, "an async method restore"),
    ],
)
def test_a_machine_that_cannot_take_snapshots_is_refused(methods, problem):
    with pytest.raises(ConfigError, match=f"Mine has .*{problem}"):
        Cluster(ClusterConfig(machine=type("Mine", (Total,), methods)))


def typed_restore(self, snapshot: pytest.fail("an annotation has run"), version=1):
    pass


class TypedRestorer:
    """A method that is an object."""

    __call__ = typed_restore


@pytest.mark.parametrize(
    "restore",
    [
        typed_restore,
        partialmethod(typed_restore, version=2),
        staticmethod(partial(typed_restore, None)),
        TypedRestorer(),
    ],
)
def test_the_annotations_of_a_machine_are_not_evaluated(restore):
    members = {"restore": restore, "__annotate__": lambda _: pytest.fail("an annotation has run")}
    with new_cluster(ClusterConfig(machine=type("Mine", (Total,), members))) as cluster:
        assert cluster.submit("4").result().result == "4"


def test_leaders_do_not_share_one_machine(tmp_path):
    mine = Total()
    with pytest.raises(ConfigError, match="would share one Total"):
        Cluster(ClusterConfig(machine=lambda: mine, record=tmp_path / "run.jsonl"))
    assert list(tmp_path.iterdir()) == []
    with new_cluster(ClusterConfig(leaders=1, machine=lambda: mine)) as cluster:
        assert cluster.submit("2").result().result == str(mine.total) == "2"


def test_the_check_makes_no_machine_of_its_own():
    machines = [Total(), Total()]
    with new_cluster(ClusterConfig(machine=iter(machines).__next__)) as cluster:
        cluster.submit("2").result()
        until(lambda: [machine.total for machine in machines] == [2, 2])


@pytest.mark.parametrize(
    ("call", "problem"),
    [
        (lambda c: c.faults.partition([{"l1", "A1"}]), "no node 'l1':"),
        (lambda c: c.faults.partition([{"L1"}, ["A6", "A7"]]), "no node 'A6' or 'A7'"),
        (lambda c: c.faults.cut("L1", "A9"), "no node 'A9'.*choose from A1"),
        (lambda c: c.faults.set_link("C2", "L1", PROFILES["lossy"]), "no node 'C2'"),
        (lambda c: c.faults.set_disk_delay(1, ["a1"]), "no node 'a1'"),
    ],
)
def test_a_fault_for_a_node_that_does_not_exist_changes_nothing(call, problem):
    with new_cluster() as cluster:
        with pytest.raises(ValueError, match=problem):
            call(cluster)
        assert cluster.faults.describe() == "calm"


@pytest.mark.parametrize(
    ("call", "error", "problem"),
    [
        (lambda c: c.faults.set_disk_delay(1, "A1"), TypeError, r"write \['A1'\]"),
        (lambda c: c.submit_then("x", None), TypeError, "told is None"),
        (lambda c: c.submit_then("x", AsyncHandler()), TypeError, "told is async"),
        (lambda c: c.subscribe("now"), TypeError, "callback is 'now'"),
        (lambda c: c.subscribe(restore_later), TypeError, "callback is async"),
        (lambda c: c.subscribe(from_instance=1.5), TypeError, "give a whole number"),
        (lambda c: c.subscribe(print).get(0), RuntimeError, "has a callback"),
        (lambda c: (c.stop(), c.subscribe()), RuntimeError, "the cluster has stopped"),
        (lambda c: setattr(c, "faults", FaultPlan()), AttributeError, "keep their own plan"),
        (lambda c: c.forgets("A1", "powercut"), ValueError, "no crash 'powercut'"),
    ],
)
def test_a_call_that_would_miss_its_aim_is_refused(call, error, problem):
    with new_cluster() as cluster, pytest.raises(error, match=problem):
        call(cluster)


@pytest.mark.real_time
def test_an_async_callback_of_a_future_is_refused(unstarted):
    with pytest.raises(TypeError, match="callback is async"):
        unstarted.submit("x").add_done_callback(next_item)


def test_faults_of_nodes_that_exist_take_effect():
    with new_cluster() as cluster:
        cluster.faults.partition([{"L1", "C1"}])
        cluster.faults.set_disk_delay(1, iter(["A5"]))
        assert cluster.faults.describe() == "calm, C1,L1, disk of A5 1 s slow"


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"allow_empty_disk": "false"}, "allow_empty_disk is the text 'false': give True or False"),
        ({"accept_damaged_tail": b"0"}, "give True or False"),
        ({"data_dir": ""}, "data_dir is empty"),
        ({"record": "x", "seed": None}, "x would be unreadable"),
        ({"record": "x", "command": ["run"]}, "x would be unreadable"),
    ],
)
def test_an_option_that_would_not_work_as_meant_is_refused(options, problem):
    with pytest.raises(ConfigError, match=problem):
        ClusterConfig(**options)
    with pytest.raises(ConfigError, match=problem):
        replace(ClusterConfig(), **options)


@pytest.mark.parametrize(
    ("field", "value", "advice"),
    [
        ("trace_level", "nonsense", "choose one of everything, protocol, counters"),
        ("trace_level", None, "choose one of"),
        ("machine", Total(), "give the class itself"),
        ("written_off", "L1", "give a tuple of names"),
        ("written_off", None, "give a tuple of names"),
        ("heartbeat_every", "0.1", "give seconds"),
        ("base_port", "7000", "give a whole number"),
    ],
)
def test_an_option_that_could_never_run_is_refused_by_name(field, value, advice):
    with pytest.raises(ConfigError, match=f"^{field} is .*{advice}"):
        ClusterConfig(**{field: value})


def test_other_objects_than_expected_are_refused_by_name():
    with pytest.raises(TypeError, match="give one such as ClusterConfig"):
        Cluster({"leaders": 3})
    with pytest.raises(TypeError, match="give a LinkFaults"):
        FaultPlan().set_everywhere({"loss": 0.1})


@pytest.mark.parametrize("level", TraceLevel)
def test_the_trace_level_may_be_text(level):
    assert ClusterConfig(trace_level=level.value).trace_level is level


def test_options_in_other_forms_take_effect(tmp_path):
    assert ClusterConfig(written_off=iter(["L1"])).written_off == ("L1",)
    with new_cluster(ClusterConfig(thrifty=1, record=tmp_path / "run.jsonl")) as cluster:
        cluster.submit("x").result()
    assert read_past(tmp_path / "run.jsonl").newest


def test_a_with_block_closes_its_subscription():
    with new_cluster() as cluster:
        with cluster.subscribe() as history:
            submit_all(cluster, ["x", "y"])
            assert history.get(0).value == "x"
        assert list(history) == []


def test_a_violation_is_logged_once_with_its_explanation(caplog):
    class Shared(Total):
        values = []  # noqa: RUF012 - the mistake

        def apply(self, value):
            self.values.append(value)
            return str(len(self.values))

    with new_cluster(ClusterConfig(machine=Shared)) as cluster:
        cluster.submit("a").exception()
        until(lambda: cluster.failures)
    assert cluster.explanation
    logged = ("paxos_engine.safety", logging.ERROR, "\n".join(cluster.explanation))
    (failure,) = (record for record in caplog.record_tuples if record != logged)
    assert "got other results" in failure[2]
    assert caplog.record_tuples.count(logged) == 1


def test_the_console_and_run_do_not_repeat_a_violation(capsys):
    with deferred_log(), new_cluster() as cluster:
        choose_twice(cluster)
    assert cluster.violation is not None
    assert capsys.readouterr().err == ""


RANDOM_MACHINE = """
import uuid
from paxos_engine import Cluster, ClusterConfig

class Orders:
    def apply(self, value): return uuid.uuid4().hex
    def snapshot(self): return b""
    def restore(self, snapshot): pass

with Cluster(ClusterConfig(machine=Orders)) as cluster:
    while cluster.violation is None:
        cluster.submit("tea").exception(60)
print(*cluster.explanation, sep="\\n")
"""


@pytest.mark.slow
@pytest.mark.real_time
def test_a_program_without_logging_shows_a_violation():
    command = [sys.executable, "-c", RANDOM_MACHINE]
    done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=120)
    assert done.stdout.startswith("Violated")
    assert done.stderr.count(done.stdout) == 1


def test_a_cluster_of_processes_refuses_the_same_machines(tmp_path, monkeypatch):
    monkeypatch.setattr(Total, "snapshot", lambda self, file: None)
    monkeypatch.setattr(sys, "path", sys.path.copy())
    spec = plan_cluster(tmp_path, machine="tests.runtime.mistakes:Total")
    with pytest.raises(ConfigError, match="Total has a method snapshot with other parameters"):
        spec.make_first_machine(spec.load_machine())


@pytest.mark.slow
@pytest.mark.real_time
def test_a_connection_names_the_same_mistakes(tmp_path):
    sizes = {"leaders": 1, "acceptors": 1, "clients": 1}
    with LocalCluster(tmp_path / "demo", on_thread=True, **sizes):
        with connect(tmp_path / "demo") as connection, connection.subscribe() as history:
            assert isinstance(history, Subscription)
            with pytest.raises(RuntimeError, match="a callback cannot wait"):
                in_callback(connection, lambda: connection.submit("y").result(WAIT_TIMEOUT))
            assert history.get(WAIT_TIMEOUT).value == "x"
            with pytest.raises(RuntimeError, match="a callback cannot wait"):
                in_callback(connection, lambda: Store(connection).incr("n"))
            assert Store(connection).incr("n") == 1
            with pytest.raises(TypeError, match="callback is async"):
                connection.subscribe(next_item)
            with pytest.raises(TypeError, match="told is None"):
                connection.submit_then("z", None)
        with pytest.raises(RuntimeError, match="the connection is closed"):
            connection.subscribe()
