"""On real processes, commands are refused while the leaders differ, and at no other time."""

import json
import os
import re
import shlex
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from paxos_engine import ClusterFailed, NotSent, connect
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.spec import Options
from tests.distributed.commands import mistake, run, run_process
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.machines import start_machines

pytestmark = pytest.mark.slow

TILL = """
class Till:
    total = 0
    def apply(self, value):
        self.total += {price} * (value == "sell")
        return str(self.total)
    def snapshot(self): return str(self.total).encode()
    def restore(self, data): self.total = int(data)
"""


def set_price(directory, price):
    directory.mkdir(exist_ok=True)
    (directory / "shop.py").write_text(TILL.format(price=price), encoding="utf-8")


def answer(cluster, value):
    with connect(cluster.directory, TIMEOUT) as connection:
        return connection.submit(value).result(TIMEOUT).result


def assert_refused(cluster):
    with pytest.raises(ClusterFailed, match="L1 and L2 at instance") as refusal:
        answer(cluster, "sell")
    assert isinstance(refusal.value, NotSent)


@pytest.fixture
def hosts(tmp_path):
    """Three of `up`. The primary L2 has sold once for 5, and L1 has counted 700."""
    set_price(tmp_path / "operator", 5)
    options = {"machine": "shop:Till", "acceptors": 1, "clients": 1}
    options["options"] = Options(snapshot_every=1)
    with ExitStack() as stack:
        hosts = start_machines(tmp_path, stack, "L1", "L2", "A1 C1", **options)
        first, second, rest = hosts
        set_price(first.directory, 700)
        first.stop()
        wait_for(lambda: second.status("L2").leading)
        first.up()
        wait_for(lambda: run("status", rest.directory, "--strict").exit_code == 0)
        assert answer(rest, "sell") == "5"
        wait_for(lambda: rest.status("C1").difference)
        yield hosts


def test_neither_a_new_client_node_nor_a_takeover_gives_an_answer(hosts):
    first, second, rest = hosts
    assert_refused(rest)
    with connect(rest.directory, TIMEOUT) as connection:
        rest.control("C1", "kill")
        wait_for(lambda: not connection._submitter._current.ready)
        waiting = connection.submit("sell")
        rest.control("C1", "recover")
        assert isinstance(waiting.exception(TIMEOUT), ClusterFailed)
    second.stop()
    wait_for(lambda: first.status("L1").leading)
    assert_refused(rest)
    status = run("status", rest.directory)
    assert (status.exit_code, "The cluster can choose" in status.stdout) == (1, False)
    assert "C1 refused commands, because the leaders" in rest.log_file.read_text()


@pytest.mark.parametrize("takeover", [False, True])
def test_the_printed_steps_end_the_refusal(hosts, tmp_path, takeover):
    first, second, rest = hosts
    if takeover:
        second.stop()
        wait_for(lambda: first.status("L1").leading)
        second.up()
        rest.wait_until_applied(2)
    assert "looks intact" in mistake("replace", first.directory, "L1")
    advice = json.loads(run("status", rest.directory, "--json").stdout)["advice"]
    advice = advice.replace("DIR", str(first.directory)).replace("NAME", "L1")
    set_price(first.directory, 5)
    Path(re.search(r"move (\S+) away", advice)[1]).rename(tmp_path / "away")
    os.kill(first.status("L1").pid, signal.SIGTERM)
    wait_for(lambda: not first.status("L1").is_running)
    assert_refused(rest)
    assert run(*shlex.split(re.search(r"paxos-tui (replace [^;]+)", advice)[1])).exit_code == 0
    wait_for(lambda: run("status", rest.directory, "--strict").exit_code == 0)
    assert answer(rest, "sell") == "10"
    second.stop()
    assert answer(rest, "total") == "10"


def test_a_command_under_way_is_answered_and_a_subscription_goes_on(tmp_path):
    cluster = LocalCluster(tmp_path / "c", machine="shop:Till", acceptors=1, clients=1)
    set_price(cluster.directory, "__import__('os').getpid()")
    with cluster, connect(cluster.directory, TIMEOUT) as connection:
        subscription = connection.subscribe()
        (follower,) = {"L1", "L2"} - {cluster.wait_until_ready()}
        cluster.control(follower, "pause")
        connection.submit("sell").result(TIMEOUT)
        cluster.control("A1", "pause")
        under_way = connection.submit("total")
        wait_for(under_way.running)
        cluster.control(follower, "recover")
        wait_for(lambda: cluster.status("C1").difference)
        cluster.control("A1", "recover")
        assert under_way.exception(TIMEOUT) is None
        assert_refused(cluster)
        assert [subscription.get(TIMEOUT).value for _ in range(2)] == ["sell", "total"]


def test_a_backup_meanwhile_has_the_state_of_the_primary(hosts, tmp_path):
    first, _, rest = hosts
    wait_for(lambda: first.status("L1").kept == 0)
    taken = run("backup", rest.directory, tmp_path / "backup")
    assert (taken.exit_code, "that of L2" in taken.stdout) == (0, True)
    set_price(new := tmp_path / "new", 5)
    made = run_process("init", new, "--from", tmp_path / "backup", "--machine", "shop:Till")
    assert made.returncode == 0, made.stderr
    with LocalCluster(new) as restored:
        assert answer(restored, "total") == "5"


@pytest.mark.parametrize("flags", [[], ["--without-quorum"]])
def test_a_backup_says_whose_state_it_takes_after_a_takeover(hosts, tmp_path, flags):
    first, second, rest = hosts
    second.stop()
    wait_for(lambda: first.status("L1").leading)
    taken = run("backup", rest.directory, tmp_path / "backup", "--json", *flags)
    assert json.loads(taken.stdout)["state_of"] == "L1"


OTHER_HASH = """
from paxos_engine.roles.history import log
log.PREHASH_LENGTH = 1
"""


def test_leaders_of_the_store_that_differ_stop_commands_too(tmp_path, monkeypatch):
    (tmp_path / "sitecustomize.py").write_text(OTHER_HASH)
    with ExitStack() as stack:
        first, rest = start_machines(tmp_path, stack, "L1", "L2 A1 C1", acceptors=1, clients=1)
        first.stop()
        monkeypatch.setenv("PYTHONPATH", str(tmp_path))
        first.up()
        assert answer(rest, "incr n") == "1"
        rest.wait_until_applied(2)
        wait_for(lambda: rest.status("C1").difference)
        assert_refused(rest)


@contextmanager
def selling(cluster):
    """Sell without a pause, and yield the results. Any refusal fails the test."""
    results = []
    stopping = threading.Event()

    def sell():
        with connect(cluster.directory, TIMEOUT) as connection:
            while not stopping.is_set():
                results.append(connection.submit("sell").result(TIMEOUT).result)

    with ThreadPoolExecutor(1) as pool:
        seller = pool.submit(sell)
        try:
            yield results
        finally:
            stopping.set()
            seller.result()


def test_healthy_leaders_are_never_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    set_price(tmp_path / "c", 1)
    options = Options(snapshot_every=50)
    cluster = LocalCluster(tmp_path / "c", machine="shop:Till", leaders=3, options=options)
    with cluster, selling(cluster) as results:
        assert run("restart", cluster.directory, "all").exit_code == 0
        cluster.control("L1", "kill")
        behind = len(results)
        wait_for(lambda: len(results) > behind + 300)
        cluster.control("L1", "recover")
        cluster.wait_until_applied(len(results))
        cluster.control("L2", "kill")
        cluster.spec.data_dir("L2").rename(tmp_path / "away")
        assert run("replace", cluster.directory, "L2").exit_code == 0
        wait_for(lambda: cluster.status("L2").takes_part)
        cluster.wait_until_applied(len(results))
    assert run_process("init", tmp_path / "new", "--from", cluster.directory).returncode == 0
    with LocalCluster(tmp_path / "new") as successor, selling(successor) as later:
        wait_for(lambda: len(later) > 300)
    assert results + later == [str(n + 1) for n in range(len(results + later))]
    assert "different results" not in cluster.log_file.read_text()
