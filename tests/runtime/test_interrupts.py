"""Ctrl-C or an alarm inside a call reaches the program, whose later commands are answered."""

import threading
from contextlib import suppress
from functools import partial
from unittest.mock import DEFAULT, Mock

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runtime.interrupts import call_interruptibly
from paxos_engine.runtime.waits import ReplyFuture
from tests.runtime.driving import WAIT_TIMEOUT
from tests.runtime.interrupting import (
    HANDLER_ERRORS,
    interrupt_each_step_of_submit,
    is_interrupted,
    result_in_time,
)

pytestmark = pytest.mark.real_time


@pytest.fixture
def cluster():
    with Cluster(ClusterConfig(1, 1, election_timeout=0.1, heartbeat_every=0.02)) as running:
        running.submit("set x 1").result(WAIT_TIMEOUT)
        yield running
    assert not running.failures


def test_ctrl_c_inside_submit(cluster, caplog):
    interrupt_each_step_of_submit(cluster.submit, cluster)
    cluster.stop()
    assert "unanswered" not in caplog.text


def test_ctrl_c_inside_submit_then(cluster):
    interrupt_each_step_of_submit(partial(cluster.submit_then, told=id), cluster)


@pytest.mark.parametrize("error", HANDLER_ERRORS, ids=repr)
@pytest.mark.parametrize("method", ["submit", "submit_then"])
def test_a_signal_handlers_error_reaches_the_program(cluster, method, error):
    submit = cluster.submit if method == "submit" else partial(cluster.submit_then, told=id)

    def submit_to_sleeping_loop(value):
        node_loop._woken = False  # otherwise it may leave out the wake-up
        submit(value)

    [node_loop] = cluster._parts.loops
    interrupt_each_step_of_submit(submit_to_sleeping_loop, cluster, error)


@pytest.mark.parametrize("state", ["full", "reader closed", "writer closed"])
def test_a_full_or_closed_wake_up_socket_raises_nothing(state):
    cluster = Cluster(ClusterConfig(1, 1))  # not started, so that nothing reads the socket
    [node_loop] = cluster._parts.loops
    node_loop._drain_wake_up()
    if state == "full":
        with suppress(BlockingIOError):
            while True:
                node_loop._wake_out.send(b"\0")
    elif state == "reader closed":
        node_loop._wake_in.close()
    else:
        node_loop._wake_out.close()
    try:
        cluster.submit("incr n")
        assert cluster.unanswered == 1
    finally:
        cluster.stop()


def test_ctrl_c_before_the_byte_that_wakes_the_loop_does_not_hold_it_back(monkeypatch):
    cluster = Cluster(ClusterConfig(1, 1))  # not started, so that no timer wakes the loop
    [node_loop] = cluster._parts.loops
    node_loop._drain_wake_up()
    socket = Mock(wraps=node_loop._wake_out)
    socket.send.side_effect = [KeyboardInterrupt, DEFAULT, DEFAULT]
    monkeypatch.setattr(node_loop, "_wake_out", socket)
    try:
        with pytest.raises(KeyboardInterrupt):
            cluster.submit("incr n")
        assert node_loop._wake_in.recv(10) == b"\0"
    finally:
        cluster.stop()


@pytest.mark.parametrize("method", ["result", "exception"])
def test_a_future_can_be_completed_after_ctrl_c_inside_its_wait(method):
    def wait(future):
        with suppress(TimeoutError, RuntimeError):  # the second comes from `Condition.wait`
            getattr(future, method)(0.001)

    for step in range(60):
        future = ReplyFuture(lambda: None)
        was_interrupted = is_interrupted(partial(wait, future), step)
        result_in_time(future.set_result, "reply")
    assert not was_interrupted


@pytest.mark.parametrize("held_before", [0, 1])
def test_only_a_lock_that_the_call_has_taken_is_released(held_before):
    lock = threading.RLock()

    def leave_it_held():
        if not held_before:
            lock.acquire()
        raise KeyboardInterrupt

    if held_before:
        lock.acquire()
    with pytest.raises(KeyboardInterrupt):
        call_interruptibly(lock, leave_it_held)
    assert lock._is_owned() == bool(held_before)
