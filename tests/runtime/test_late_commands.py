"""Which commands of daemon threads the waits of the exit count."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from paxos_engine.runtime import endings, late_commands
from paxos_engine.runtime.endings import Ending
from paxos_engine.runtime.late_commands import is_daemon_at_exit

pytestmark = pytest.mark.real_time


@pytest.fixture
def ending(monkeypatch):
    """Return an ending with 10 commands from before the exit. Other threads are daemons."""
    test_thread = threading.current_thread()
    monkeypatch.setattr(
        endings, "is_daemon_at_exit", lambda: threading.current_thread() is not test_thread
    )
    ending = Ending(1e6)
    submit(ending, 10)
    return ending


@pytest.fixture
def daemons():
    """Return two functions, each of which runs a call on a thread that exists already."""
    with ThreadPoolExecutor(1) as first, ThreadPoolExecutor(1) as second:
        for pool in (first, second):
            pool.submit(int).result()
        yield [lambda *call, pool=pool: pool.submit(*call).result() for pool in (first, second)]


def submit(ending, count):
    for _ in range(count):
        ending.enqueue([], "x")


def on_new_thread(*call):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(*call).result()


def settle(ending, busy_daemon, *, is_last):
    """Answer one command in each step, while the daemon submits another; return the last one."""

    def await_answers():
        for _ in ending.waiting():
            busy_daemon(submit, ending, 1)
            ending.note_decided()
            ending.note_ended()

    ending.settle(await_answers, list, is_last=is_last)
    return ending.ended


@pytest.mark.parametrize(
    ("is_last", "grace", "awaited"), [(False, 1e6, 10), (True, 1e6, 30), (True, 0, 10)]
)
def test_a_busy_daemon_counts_only_in_the_last_wait_and_for_a_while(
    ending, daemons, monkeypatch, is_last, grace, awaited
):
    monkeypatch.setattr(late_commands, "GRACE_SECONDS", grace)
    busy, _ = daemons
    busy(submit, ending, 20)
    assert settle(ending, busy, is_last=is_last) == awaited


@pytest.mark.parametrize("who", ["handler", "flushed worker", "new flushed worker"])
def test_commands_behind_those_of_a_busy_daemon_count(ending, daemons, who, caplog):
    busy, worker = daemons
    busy(submit, ending, 20)
    if who == "handler":
        submit(ending, 5)
    else:
        (worker if who == "flushed worker" else on_new_thread)(submit, ending, 5)
    busy(submit, ending, 20)
    assert settle(ending, busy, is_last=False) == 35
    assert caplog.messages == []


@pytest.mark.parametrize("is_last", [False, True])
def test_a_flushed_worker_that_goes_on_with_a_heartbeat_loses_nothing(
    ending, daemons, monkeypatch, is_last
):
    monkeypatch.setattr(late_commands, "GRACE_SECONDS", 0)
    worker, _ = daemons
    worker(submit, ending, 1000)

    def now_and_then(*call):
        if ending.ended % 100 == 0:
            worker(*call)

    assert settle(ending, now_and_then, is_last=is_last) == 1010


def test_a_new_thread_for_each_command_is_one_busy_daemon(ending):
    for _ in range(20):
        on_new_thread(submit, ending, 1)
    assert settle(ending, on_new_thread, is_last=False) == 11  # the first was there already


def test_only_the_callbacks_of_earlier_commands_submit_commands_that_count(ending, daemons):
    busy, replier = daemons

    def reply_and_submit():
        ending.note_decided()
        ending.enqueue([], "x")
        ending.note_ended()

    busy(submit, ending, 20)
    for _ in range(15):
        replier(reply_and_submit)
    assert settle(ending, replier, is_last=False) == 40


@pytest.mark.parametrize("is_daemon", [False, True])
@pytest.mark.parametrize("others", [[], ["a worker"]])
@pytest.mark.parametrize("has_main_ended", [False, True])
def test_the_exit_begins_when_no_thread_holds_it_up(monkeypatch, has_main_ended, others, is_daemon):
    found = []
    thread = threading.Thread(target=lambda: found.append(is_daemon_at_exit()), daemon=is_daemon)
    monkeypatch.setattr(late_commands, "threads_before_exit", lambda: others)
    monkeypatch.setattr(threading, "_SHUTTING_DOWN", has_main_ended)
    thread.start()
    thread.join()
    assert found == [has_main_ended and is_daemon and not others]
