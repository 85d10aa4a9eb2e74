"""A callback that runs before `subscribe` has returned can stop its cluster, like any other."""

import subprocess
import sys
import threading
import time
import weakref
from contextlib import contextmanager

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runtime import leader_logs, lifecycle
from paxos_engine.runtime.subscription import Subscription
from tests.runtime.driving import WAIT_TIMEOUT, until
from tests.runtime.interrupting import at_each_line, result_in_time, stop_as_subscribe_begins
from tests.skips import needs_gevent

pytestmark = [pytest.mark.real_time, pytest.mark.filterwarnings("error::RuntimeWarning")]

HISTORY = ["set a 1", "quit", "set b 2"]
HEAD_START_SECONDS = 0.02

RESTART_UNDER_GEVENT = """
import sys
from gevent import monkey
monkey.patch_all(time=sys.argv[2] == "True")
from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runtime import lifecycle

lifecycle.STOP_WAIT_SECONDS = 3600  # a wait that blocks the other greenlets must fail the test

def on_command(command):
    if command.value == "quit":
        cluster.stop()
    print(command.value)

config = ClusterConfig(1, 1, data_dir=sys.argv[1])
with Cluster(config) as cluster:
    for value in sys.argv[3:]:
        cluster.submit(value).result()
cluster = Cluster(config).start()
cluster.submit("again").result()
cluster.subscribe(on_command)
cluster.stop()
Cluster(config).start()  # the directory is free, and the exit stops this one
"""


class Subscriber:
    """Stops its cluster at `quit`, and then once more."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.values = []
        self.is_stopping = threading.Event()
        self.has_returned = threading.Event()

    def __call__(self, command):
        if command.value == "quit":
            self.is_stopping.set()
            self.cluster.stop()
            self.cluster.stop()
            self.has_returned.set()
        self.values.append(command.value)


@contextmanager
def cluster_with_history():
    with Cluster(ClusterConfig(1, 1, election_timeout=0.1, heartbeat_every=0.02)) as cluster:
        for value in HISTORY:
            cluster.submit(value).result(WAIT_TIMEOUT)
        yield cluster


def after_callback_start(monkeypatch, hook):
    """Call `hook()` inside `subscribe`, once the callback's thread runs; list the subscriptions."""
    started = []
    start_callback = Subscription._start_callback

    def start_and_call(subscription, callback):
        start_callback(subscription, callback)
        if callback is not None:
            started.append(subscription)
            hook()

    monkeypatch.setattr(Subscription, "_start_callback", start_and_call)
    return started


@pytest.fixture
def waiting_threads(monkeypatch):
    """The names of the threads whose `stop` has waited for the cluster."""
    names = set()
    join = lifecycle.join_unless_deadlocked

    def note_and_join(*args):
        names.add(threading.current_thread().name)
        return join(*args)

    monkeypatch.setattr(lifecycle, "join_unless_deadlocked", note_and_join)
    return names


@pytest.fixture
def _endless_patience(monkeypatch):
    monkeypatch.setattr(lifecycle, "STOP_WAIT_SECONDS", WAIT_TIMEOUT)


@pytest.mark.usefixtures("_endless_patience")
def test_stop_returns_and_the_remaining_commands_follow(monkeypatch, waiting_threads):
    def fall_behind():
        assert subscriber.is_stopping.wait(WAIT_TIMEOUT)
        subscriber.has_returned.wait(10 * HEAD_START_SECONDS)

    after_callback_start(monkeypatch, fall_behind)
    with cluster_with_history() as cluster:
        subscriber = Subscriber(cluster)
        cluster.subscribe(subscriber)
        result_in_time(subscriber.has_returned.wait)
    assert subscriber.values == HISTORY
    assert "paxos-subscription" not in waiting_threads


@pytest.mark.usefixtures("_endless_patience")
def test_the_callback_may_overtake_subscribe_at_every_line(waiting_threads):
    def fall_behind(place):
        module, _ = place
        if module == leader_logs.__name__:
            time.sleep(HEAD_START_SECONDS)

    with cluster_with_history() as cluster:
        subscriber = Subscriber(cluster)
        with at_each_line(fall_behind):
            cluster.subscribe(subscriber)
        result_in_time(subscriber.has_returned.wait)
    assert subscriber.values == HISTORY
    assert "paxos-subscription" not in waiting_threads


def test_stop_returns_although_subscribe_waits_for_it(monkeypatch, waiting_threads):
    def wait_for_the_end():
        result_in_time(subscriber.has_returned.wait)
        cluster.stop()

    monkeypatch.setattr(lifecycle, "STOP_WAIT_SECONDS", HEAD_START_SECONDS)
    after_callback_start(monkeypatch, wait_for_the_end)
    with cluster_with_history() as cluster:
        subscriber = Subscriber(cluster)
        with pytest.raises(RuntimeError, match="the cluster has stopped"):
            cluster.subscribe(subscriber)
    assert "paxos-subscription" not in waiting_threads


@pytest.mark.usefixtures("_endless_patience")
def test_no_other_thread_waits_for_subscribe_and_a_late_subscriber_is_refused(monkeypatch):
    with cluster_with_history() as cluster:
        after_callback_start(monkeypatch, lambda: result_in_time(cluster.stop))
        with pytest.raises(RuntimeError, match="the cluster has stopped"):
            cluster.subscribe(id)


@pytest.mark.usefixtures("_endless_patience")
def test_stop_does_not_wait_for_subscribe_once_the_cluster_is_stopping(monkeypatch):
    after_callback_start(monkeypatch, lambda: result_in_time(subscriber.has_returned.wait))
    with cluster_with_history() as cluster:
        subscriber = Subscriber(cluster)
        stop_as_subscribe_begins(monkeypatch, cluster)
        with pytest.raises(RuntimeError, match="the cluster has stopped"):
            cluster.subscribe(subscriber)


@pytest.mark.usefixtures("_endless_patience")
def test_a_signal_handlers_stop_ends_the_wait_and_the_remaining_commands_follow(monkeypatch):
    def stop_in_handler(subscription, instance):
        assert subscriber.is_stopping.wait(WAIT_TIMEOUT)
        time.sleep(HEAD_START_SECONDS)
        cluster.stop()

    with cluster_with_history() as cluster:
        subscriber = Subscriber(cluster)
        monkeypatch.setattr(Subscription, "_set_present", stop_in_handler)  # it is registered then
        with pytest.raises(RuntimeError, match="the cluster has stopped"):
            result_in_time(cluster.subscribe, subscriber)
    assert subscriber.values == HISTORY


@pytest.mark.usefixtures("_endless_patience")
def test_ctrl_c_inside_subscribe_does_not_hold_up_the_stop(monkeypatch):
    def interrupt():
        assert subscriber.is_stopping.wait(WAIT_TIMEOUT)
        raise KeyboardInterrupt

    started = after_callback_start(monkeypatch, interrupt)
    with cluster_with_history() as cluster:
        subscriber = Subscriber(cluster)
        with pytest.raises(KeyboardInterrupt):
            cluster.subscribe(subscriber)
        result_in_time(subscriber.has_returned.wait)
    started[0].close()  # the cluster does not know it, so its thread would stay


def test_subscribe_keeps_no_hold_on_a_closed_subscription():
    with cluster_with_history() as cluster:
        with cluster.subscribe(id) as subscription:
            reference = weakref.ref(subscription)
        del subscription
        until(lambda: reference() is None)


@pytest.mark.slow
@needs_gevent
@pytest.mark.parametrize("patches_time", [True, False])
def test_a_restarted_program_stops_at_a_stored_command_under_gevent(patches_time, tmp_path):
    arguments = [tmp_path / "data", str(patches_time), *HISTORY]
    command = [sys.executable, "-c", RESTART_UNDER_GEVENT, *arguments]
    done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_TIMEOUT, check=True)
    assert done.stdout.splitlines() == [*HISTORY, "again"]
    assert done.stderr == ""
