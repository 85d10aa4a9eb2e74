"""`Connection.close` ends wherever a signal has come, and Ctrl-C leaves a connection usable."""

from functools import partial
from types import SimpleNamespace
from unittest.mock import DEFAULT, Mock

import pytest

from paxos_engine import connect
from paxos_engine.runtime import deadlock
from tests.distributed.harness import LocalCluster, wait_for
from tests.runtime.driving import WAIT_TIMEOUT
from tests.runtime.interrupting import (
    HANDLER_ERRORS,
    at_each_line,
    interrupt_each_step_of_submit,
    interrupted_at,
    result_in_time,
)


def subscribe_unless_closed(program):
    try:
        program.connection.subscribe(id).close()
    except RuntimeError as error:
        if "the connection is closed" not in str(error):
            raise


CALLS = {
    "submit": lambda it: it.futures.append(it.connection.submit("incr n")),
    "subscribe": subscribe_unless_closed,
    "get": lambda it: it.subscription.get(0.001),
    "close": lambda it: it.connection.close(),
}


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    folder = tmp_path_factory.mktemp("interrupted") / "cluster"
    with LocalCluster(folder, on_thread=True, leaders=1, acceptors=1):
        yield folder


@pytest.fixture(autouse=True)
def _quick_polls(monkeypatch):
    monkeypatch.setattr(deadlock, "POLL_SECONDS", 0.005)


def call_and_close(directory, call, interruption):
    """Make a call in the context `interruption(connection)`. Every command must get its outcome."""
    with connect(directory) as connection:
        program = SimpleNamespace(connection=connection, futures=[])
        program.subscription = connection.subscribe()
        with interruption(connection):
            call(program)
    assert all(future.done() for future in program.futures)


@pytest.mark.slow
@pytest.mark.parametrize("name", CALLS)
def test_close_ends_at_every_line_of_a_call(name, directory):
    places = {}
    call_and_close(directory, CALLS[name], lambda connection: at_each_line(places.setdefault))
    assert places
    for place in places:

        def interruption(connection, place=place):
            return interrupted_at(place, connection.close)

        result_in_time(call_and_close, directory, CALLS[name], interruption)


def test_close_ends_while_its_caller_holds_up_the_commands_and_all_subscriptions(directory):
    commands = []
    with connect(directory) as connection:
        read = connection.subscribe()
        connection.subscribe(commands.append)
        last = connection.submit("set k v").result(WAIT_TIMEOUT).instance

        def close_with_the_locks():
            with connection._submitter._lock, read._changed, connection._fetch_loop._lock:
                connection.close()

        result_in_time(close_with_the_locks)
        wait_for(lambda: commands and commands[-1].instance >= last)


def test_close_ends_inside_submit_even_if_no_thread_can_be_seen(directory, monkeypatch):
    monkeypatch.setattr(deadlock, "_blocked_place", lambda thread_id: None)  # as under gevent
    connection = connect(directory)

    def close_with_the_lock():
        with connection._submitter._lock:
            future = connection.submit("incr n")
            connection.close()
        return future

    wait_for(result_in_time(close_with_the_lock).done)


def test_commands_are_answered_after_ctrl_c_inside_submit(directory, caplog):
    with connect(directory) as connection:
        interrupt_each_step_of_submit(connection.submit, connection)
    assert "unanswered" not in caplog.text


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("error", HANDLER_ERRORS, ids=repr)
@pytest.mark.parametrize("method", ["submit", "submit_then"])
def test_a_signal_handlers_error_reaches_the_program(directory, method, error):
    with connect(directory) as connection:
        submit = getattr(connection, method)
        if method == "submit_then":
            submit = partial(submit, told=id)
        interrupt_each_step_of_submit(submit, connection, error)


def test_a_closed_wake_up_socket_does_not_hide_a_signal_handlers_error(directory, monkeypatch):
    connection = connect(directory)
    connection.close()
    monkeypatch.setattr(connection._submitter, "_enqueue", Mock(side_effect=TimeoutError))
    with pytest.raises(TimeoutError):
        connection.submit("incr n")


def test_ctrl_c_does_not_leave_a_queued_command_without_a_wake_up(directory, monkeypatch):
    with connect(directory) as connection:
        wake = Mock(wraps=connection._submitter._wake, side_effect=[KeyboardInterrupt, DEFAULT])
        with monkeypatch.context() as patch:
            patch.setattr(connection._submitter, "_wake", wake)
            with pytest.raises(KeyboardInterrupt):
                connection.submit("incr n")
        assert wake.call_count == 2
