"""A connection inside a program that forks, runs on gevent, or never closes it."""

import gc
import pickle
import subprocess
import sys
import threading

import pytest

from paxos_engine import Cluster, ConfigError, Connection, Store, connect
from paxos_engine.distributed.client import connection as connection_module
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from tests.distributed import applications
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.skips import needs_gevent

FORK_WARNING = "a subscription from before the fork calls back only in the parent\n"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    directory = tmp_path_factory.mktemp("applications") / "c"
    with LocalCluster(directory, on_thread=True, leaders=1, acceptors=1, clients=1) as running:
        yield running


def run(cluster, steps):
    """Return the exit code and the errors. Python itself warns of any fork with threads."""
    python = [sys.executable, "-P", "-W", "ignore"]
    command = [*python, applications.__file__, cluster.directory, *steps.split()]
    done = subprocess.run(command, capture_output=True, text=True, timeout=2 * TIMEOUT, check=False)
    return done.returncode, done.stderr


@pytest.mark.slow
def test_a_fork_gets_its_own_connection_and_none_of_the_parents_commands(cluster):
    assert run(cluster, "fork") == (0, FORK_WARNING)


@pytest.mark.slow
def test_a_connection_and_a_store_go_to_worker_processes(cluster):
    assert run(cluster, "workers") == (0, "")


def pickled_elsewhere(connection):
    """Return a pickle as it would come from another process."""
    data = pickle.dumps(connection)
    connection_module._by_identity.clear()
    return data


def test_a_pickle_holds_no_key_and_its_copies_are_one_connection(cluster):
    with connect(cluster.directory, TIMEOUT) as original:
        assert pickle.loads(pickle.dumps(original)) is original
        data = pickled_elsewhere(original)
    assert cluster.key.secret not in data
    assert cluster.key.public not in data
    Store(pickle.loads(data)).set("from", "a copy")
    gc.collect()
    with pickle.loads(data) as copy:
        assert copy._submitter.last_instance > 0
    with pickle.loads(data) as after_close:
        assert Store(after_close).get("from") == "a copy"


def test_the_copy_of_a_closed_connection_is_closed(cluster):
    with connect(cluster.directory, TIMEOUT) as original:
        pass
    with pytest.raises(RuntimeError, match="closed"):
        pickle.loads(pickled_elsewhere(original)).subscribe()


def test_a_missing_key_fails_the_first_use_and_not_the_unpickling(tmp_path):
    with Connection(plan_cluster(tmp_path), None) as original:
        copy = pickle.loads(pickled_elsewhere(original))
    with pytest.raises(ConfigError, match=r"cluster\.key"):
        copy.submit("x")


def test_a_cluster_says_how_to_share_one():
    with pytest.raises(TypeError, match=r"paxos-tui up DIR.*connect\(DIR\)"):
        pickle.dumps(Store(Cluster()))


@pytest.mark.slow
def test_an_exit_warns_of_commands_that_were_never_sent(cluster):
    assert "(never sent: 2, outcome unknown: 0)" in run(cluster, "exit_early")[1]


@pytest.mark.slow
@needs_gevent
@pytest.mark.parametrize("steps", ["patch share", "patch fork", "fork_and_patch"])
def test_a_connection_works_under_gevent(cluster, steps):
    assert run(cluster, steps) == (0, FORK_WARNING if "fork" in steps else "")


@pytest.mark.slow
@pytest.mark.parametrize("steps", ["watch", pytest.param("patch watch", marks=needs_gevent)])
def test_a_watch_stays_with_the_parent_of_a_fork_and_lets_it_exit(cluster, steps):
    assert run(cluster, steps) == (0, "")


@pytest.mark.slow
@needs_gevent
def test_a_connection_from_before_the_patching_keeps_working(cluster):
    code, errors = run(cluster, "patch_after_connecting")
    assert code == 0, errors  # gevent makes the end of any older thread print a KeyError


@pytest.mark.slow
@needs_gevent
def test_patching_that_would_freeze_the_process_is_refused(cluster):
    assert "use gevent's patch_all()" in run(cluster, "patch_without_select connect")[1]


@pytest.mark.slow
def test_a_dropped_connection_ends_after_its_commands_and_subscriptions(cluster):
    before = set(threading.enumerate())
    connection = connect(cluster.directory, TIMEOUT)
    subscription = connection.subscribe(from_instance="now")
    threads = set(threading.enumerate()) - before
    links = [link.rpc for link in connection._submitter._links]
    monitored = connection._monitor._clients
    cluster.control("A1", "pause")
    future = connection.submit("dropped")
    del connection
    wait_for(lambda: monitored)
    cluster.control("A1", "recover")
    assert subscription.get(TIMEOUT) == (future.result(TIMEOUT).instance, "dropped")
    subscription.close()
    wait_for(lambda: all(rpc.socket.closed for rpc in (*links, *monitored.values())))
    wait_for(lambda: not any(t.is_alive() for t in threads if t.name.startswith("paxos-")))


@pytest.mark.slow
def test_the_error_names_the_port_that_was_tried(tmp_path):
    spec = plan_cluster(tmp_path / "c")
    write_cluster(spec)
    with pytest.raises(ConnectionError, match=f"C1 at 127.0.0.1:{spec.nodes['C1'].port + 2}"):
        connect(spec.directory, timeout=0.05)
