"""Commands that a with block or a program leaves unanswered are logged, and not awaited."""

import atexit
import random
import subprocess
import sys
import weakref
from functools import partial
from types import SimpleNamespace

import pytest

from paxos_engine import Cluster, NotSent, connect
from paxos_engine.distributed.client.connection import Connection
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.runtime.lifecycle import Lifecycle
from tests.distributed.harness import LocalCluster
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster


@pytest.fixture(params=["cluster", pytest.param("connection", marks=pytest.mark.real_time)])
def silent(request, tmp_path):
    """Return a cluster whose clock stands still, or a connection to nodes that do not run."""
    if request.param == "cluster":
        return new_cluster()
    return Connection(plan_cluster(tmp_path), ClusterKey.generate(), WAIT_TIMEOUT)


def test_a_block_logs_the_commands_that_were_not_cancelled(silent, caplog):
    with silent:
        silent.submit("a")
        silent.submit_then("b", lambda outcome: None)
        assert silent.submit("c").cancel()
    (message,) = caplog.messages
    assert message.startswith("the with block ends with 2 unanswered commands")
    assert "call result()" in message


@pytest.mark.parametrize("code", [0, 1])
def test_a_block_that_sys_exit_ends_logs_them_too(silent, code, caplog):
    silent.submit("a")
    with pytest.raises(SystemExit, match=str(code)), silent:
        sys.exit(code)
    (message,) = caplog.messages
    assert message.startswith("the with block ends with 1 unanswered command")


def test_a_block_that_raises_logs_nothing(silent, caplog):
    with pytest.raises(TimeoutError), silent:
        silent.submit("a").result(0)
    assert caplog.messages == []


def test_a_program_that_stops_on_purpose_is_not_told(silent, caplog):
    stop = silent.stop if isinstance(silent, Cluster) else silent.close
    with silent:
        silent.submit("a")
        stop()
    assert caplog.messages == []


def test_the_exit_frees_a_cluster_without_unregistering_its_handler(monkeypatch):
    handlers = []
    unregistered = []
    monkeypatch.setattr(atexit, "register", lambda *call: handlers.append(partial(*call)))
    monkeypatch.setattr(atexit, "unregister", unregistered.append)
    calls = []
    histories = SimpleNamespace(in_callback=False, join=lambda: None, wait_for_subscribe=id)
    lifecycle = Lifecycle(lambda: None, lambda: calls.append("end"), [], histories)
    lifecycle.start()
    lifecycle = weakref.ref(lifecycle)
    (handler,) = handlers
    handler()
    assert calls == ["end"]
    assert lifecycle() is None
    assert unregistered == []


def compare_log_with_futures(open_client, caplog):
    rng = random.Random(0)
    for _ in range(10):
        caplog.clear()
        with open_client() as client:
            futures = [client.submit("incr n") for _ in range(rng.choice([1, 10, 300]))]
            if rng.random() < 0.5:
                rng.choice(futures).result(WAIT_TIMEOUT)
        errors = [error for future in futures if (error := future.exception(0))]
        unsent = sum(isinstance(error, NotSent) for error in errors)
        counts = f"(never sent: {unsent}, outcome unknown: {len(errors) - unsent})"
        assert [counts in message for message in caplog.messages] == ([True] if errors else [])


@pytest.mark.slow
@pytest.mark.real_time
def test_the_numbers_are_those_of_the_futures(tmp_path, caplog):
    compare_log_with_futures(Cluster, caplog)
    with LocalCluster(tmp_path / "demo", leaders=1, acceptors=1, clients=1):
        compare_log_with_futures(lambda: connect(tmp_path / "demo"), caplog)


FORGETFUL = """
from paxos_engine import Cluster, ClusterConfig
cluster = Cluster(ClusterConfig(acceptors=1)){start}
cluster.faults.partition([{{"C1"}}])
for _ in range(100):
    cluster.submit("incr n")
"""


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("start", [".start()", ""])
def test_an_exit_logs_one_line_and_keeps_its_code(start):
    command = [sys.executable, "-W", "error", "-c", FORGETFUL.format(start=start)]
    done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=120)
    (line,) = done.stderr.splitlines()
    assert line.startswith("the program exits with 100 unanswered commands")
