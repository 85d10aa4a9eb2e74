"""A cluster starts and stops once, also from callbacks, and leaks no resources."""

import gc
import subprocess
import sys
import threading
from collections.abc import Callable
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig, OutcomeUnknown
from paxos_engine.roles.history.machine import KeyValueStore
from tests.runtime.driving import WAIT_TIMEOUT, until

pytestmark = pytest.mark.real_time

ConfigFactory = Callable[..., ClusterConfig]


@pytest.fixture
def small(tmp_path: Path) -> ConfigFactory:
    """Return a factory for the configuration of a small, durable cluster."""

    def config(**options: object) -> ClusterConfig:
        return ClusterConfig(leaders=1, acceptors=1, data_dir=tmp_path / "data", **options)  # type: ignore[arg-type]

    return config


def threads_of_clusters() -> list[str]:
    return [thread.name for thread in threading.enumerate() if thread.name.startswith("paxos-")]


def when_answered(cluster: Cluster, call: Callable[[object], None]) -> None:
    cluster.submit("x").add_done_callback(call)


def with_submit_then(cluster: Cluster, call: Callable[[object], None]) -> None:
    cluster.submit_then("x", call)


def when_chosen(cluster: Cluster, call: Callable[[object], None]) -> None:
    cluster.subscribe(call)
    cluster.submit("x")


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("threads", ["one", "each"])
@pytest.mark.parametrize("calling", [when_answered, with_submit_then, when_chosen])
def test_a_callback_may_stop_the_cluster(
    small: ConfigFactory, calling: Callable[[Cluster, Callable[[object], None]], None], threads: str
) -> None:
    returned = threading.Event()
    cluster = Cluster(small(threads=threads)).start()

    def stop(outcome: object) -> None:
        cluster.stop()
        returned.set()

    calling(cluster, stop)
    assert returned.wait(WAIT_TIMEOUT)
    cluster.stop()
    assert isinstance(cluster.submit("late").exception(0), OutcomeUnknown)
    with Cluster(small()) as again:  # its directory is free
        again.submit("y").result(WAIT_TIMEOUT)
    until(lambda: not threads_of_clusters())


def test_a_subscriber_may_stop_a_cluster_that_is_being_stopped(small: ConfigFactory) -> None:
    called = threading.Event()
    stopping = threading.Event()
    cluster = Cluster(small()).start()

    def stop(command: object) -> None:
        called.set()
        assert stopping.wait(WAIT_TIMEOUT)
        cluster.stop()

    when_chosen(cluster, stop)
    assert called.wait(WAIT_TIMEOUT)
    stopping.set()
    cluster.stop()
    until(lambda: not threads_of_clusters())


@pytest.mark.parametrize("was_started", [True, False])
def test_a_stopped_cluster_cannot_be_started_again(was_started: bool) -> None:
    cluster = Cluster()
    if was_started:
        cluster.start()
    cluster.stop()
    with pytest.raises(RuntimeError, match="cannot be started again: make a new one"):
        cluster.start()
    assert not threads_of_clusters()


def test_starting_a_running_cluster_changes_nothing() -> None:
    with Cluster().start() as cluster:
        assert cluster.start() is cluster
        assert cluster.submit("x").result(WAIT_TIMEOUT)


def test_failed_start_releases_threads_and_the_data_directory(
    small: ConfigFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(runner: object) -> None:
        raise RuntimeError("can't start new thread")

    cluster = Cluster(small(threads="each"))
    monkeypatch.setattr(cluster._parts.loops[-1], "start", fail)
    with pytest.raises(RuntimeError, match="new thread"):
        cluster.start()
    assert not threads_of_clusters()
    Cluster(small()).stop()


def test_failed_constructor_releases_the_data_directory(
    small: ConfigFactory, tmp_path: Path
) -> None:
    def machine() -> KeyValueStore:
        raise KeyError("a bug of the caller")

    with pytest.raises(KeyError, match="a bug"):
        Cluster(small(machine=machine, record=tmp_path / "trace.jsonl"))
    Cluster(small()).stop()


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:unclosed:ResourceWarning")  # as Python says of any socket
def test_garbage_collected_cluster_releases_its_data_directory(small: ConfigFactory) -> None:
    Cluster(small())
    gc.collect()
    Cluster(small()).stop()


@pytest.mark.parametrize("mistake", [KeyError("a bug of the caller"), SystemExit("a bug, too")])
def test_an_exception_in_a_callback_is_logged_and_the_cluster_continues(
    mistake: BaseException, caplog: pytest.LogCaptureFixture
) -> None:
    received: list[object] = []

    def hear(said: object) -> None:
        received.append(said)
        raise mistake

    with Cluster() as cluster:
        cluster.subscribe(hear)
        cluster.submit_then("a", hear)
        cluster.submit("b").add_done_callback(hear)
        until(lambda: len(received) == 4)
        assert cluster.submit("c").result(WAIT_TIMEOUT)
        until(lambda: len(received) == 5)
    assert str(mistake) in caplog.text


FORKING = """
import os, sys
from paxos_engine import Cluster, ClusterConfig

config = ClusterConfig(leaders=1, acceptors=1, data_dir=sys.argv[1])
unused, cluster = Cluster(), Cluster(config).start()
done, fork_is_done = os.pipe()
hold, release = os.pipe()
if os.fork() == 0:
    os.close(release)
    for call in (lambda: cluster.submit("incr n"), cluster.subscribe, unused.start):
        try:
            call()
        except RuntimeError as error:
            print(error, flush=True)
    cluster.stop()
    os.write(fork_is_done, b"x")
    os.read(hold, 1)
    sys.exit()
os.read(done, 1)
cluster.submit("incr n").result(60)
cluster.stop()
with Cluster(config) as again:
    print(again.submit("incr n").result(60).result)
os.close(release)
os.wait()
"""


@pytest.mark.slow
def test_a_forked_process_cannot_use_the_cluster_and_does_no_harm_to_it(
    tmp_path: Path,
) -> None:
    command = [sys.executable, "-W", "ignore", "-c", FORKING, str(tmp_path / "data")]
    done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=WAIT_TIMEOUT)
    *refusals, result = done.stdout.splitlines()
    assert len(refusals) == 3
    assert all(
        "from which this one was forked: make a new cluster here" in line for line in refusals
    )
    assert result == "2"
