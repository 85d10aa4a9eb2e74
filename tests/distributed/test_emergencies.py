"""On real processes, the printed commands are typed as they are, and save what they promise."""

import json
import re
import shlex
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from paxos_engine import connect
from paxos_engine.distributed.control import GetStatus, Lease, Restart
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.rpc import RpcError
from paxos_engine.distributed.spec import Options
from paxos_engine.distributed.supervisor import restart
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.inspection import stored
from tests.distributed.machines import start_machines

OPTIONS = Options(heartbeat_every=0.05, election_timeout=0.3, snapshot_every=10, retain=40)

SET_ORDER = """
class Machine:
    def apply(self, value): return " ".join(set("abcdefghijklmnop"))
    def snapshot(self): return b""
    def restore(self, data): pass
"""

TILL = """
class Till:
    total = 0
    def apply(self, value):
        self.total += {price} * (value == "incr n")
        return str(self.total)
    def snapshot(self): return str(self.total).encode()
    def restore(self, data): self.total = int(data)
"""


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[LocalCluster]:
    """A cluster that has answered 21 increments, and compacted most of them."""
    monkeypatch.chdir(tmp_path)  # for FILE and NEW
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    sizes = {"acceptors": 1, "clients": 1}
    with LocalCluster(tmp_path / "c", on_thread=True, options=OPTIONS, **sizes) as running:
        count(running, 21)
        wait_for(lambda: running.status("A1").extent.compacted >= 20)
        yield running


def count(cluster: LocalCluster, times: int) -> None:
    with connect(cluster.directory, TIMEOUT) as program:
        for _ in range(times):
            program.submit("incr n").result(TIMEOUT)


def status(cluster: LocalCluster, timeout: float = TIMEOUT) -> dict:
    return json.loads(run("status", cluster.directory, "--json", "--timeout", timeout).stdout)


def kinds(found: dict) -> list[str]:
    return [warning["kind"] for warning in found["warnings"]]


def commands_in(found: dict) -> list[str]:
    return re.findall(r"paxos-tui ([^;]+)", found["advice"])


def type_in(command: str) -> None:
    result = run(*shlex.split(command))
    assert result.exit_code == 0, (result.output, result.exception)


def save_and_restart_up(cluster: LocalCluster, found: dict) -> None:
    (save,) = commands_in(found)
    type_in(save)
    assert found["advice"].endswith("start it again, and do what it prints")
    cluster.stop()
    type_in(mistake("up", cluster.directory).rpartition("paxos-tui ")[2])


@pytest.mark.slow
def test_every_disk_is_deleted_under_a_running_cluster(cluster: LocalCluster) -> None:
    assert kinds(status(cluster)) == []
    shutil.rmtree(cluster.directory / "data")
    found = status(cluster, 0.5)
    assert (found["can_choose"], kinds(found)) == (False, ["disk_lost"])
    save_and_restart_up(cluster, found)
    assert stored(Path("NEW")) == 21


@pytest.mark.slow
def test_every_state_is_deleted_under_a_cluster_that_goes_on(cluster: LocalCluster) -> None:
    shutil.rmtree(cluster.directory / "state")
    found = status(cluster)
    assert (found["can_choose"], kinds(found)) == (True, ["disk_lost"])
    first, *_ = commands_in(found)
    assert first == f"backup {cluster.directory} FILE"
    count(cluster, 2)
    type_in(first)
    cluster.stop()
    type_in("init NEW --from FILE")
    assert stored(Path("NEW")) == 23


@pytest.mark.slow
def test_the_last_copy_is_in_the_memory_of_a_leader_without_a_quorum(cluster) -> None:
    wait_for(lambda: cluster.status("L1").applied == cluster.status("L2").applied >= 22)
    for name in ("A1", "L1"):
        cluster.control(name, "kill")
    for part in ("data", "state"):
        shutil.rmtree(cluster.directory / part)
    save_and_restart_up(cluster, status(cluster, 0.5))
    assert stored(Path("NEW")) == 21


@pytest.mark.slow
def test_a_filling_log_is_announced_and_the_very_disk_brings_all_back(cluster) -> None:
    follower = ({"L1", "L2"} - {cluster.wait_until_ready()}).pop()
    cluster.control(follower, "kill")
    count(cluster, 24)
    wait_for(lambda: kinds(status(cluster)) == ["log_filling", "no_spare"])
    cluster.control(follower, "recover")
    cluster.control("A1", "kill")
    away = cluster.spec.data_dir("A1").rename("unmounted")
    cluster.request("A1", Restart(owner=""))
    wait_for(lambda: cluster.status("A1").status == "broken")
    assert "put back the very disk of A1 (never an older copy" in status(cluster, 0.5)["advice"]
    away.rename(cluster.spec.data_dir("A1"))
    cluster.control("A1", "recover")
    assert run("submit", cluster.directory, "get n").output == "45\n"
    wait_for(lambda: run("status", cluster.directory, "--strict").exit_code == 0)


@pytest.mark.slow
def test_two_restarts_at_once_never_stop_both_leaders(cluster: LocalCluster) -> None:
    steps = []

    def restart_one(name: str) -> None:
        spec = cluster.spec
        key = cluster.key
        with restart.Restarter(spec, key, TIMEOUT, force=False, notify=print) as restarter:
            before = restarter.begin(name)
            steps.append("stops")
            restarter.wait(before)
            steps.append("is back")

    with ThreadPoolExecutor(2) as pool:
        list(pool.map(restart_one, ["L1", "L2"]))
    assert steps == ["stops", "is back"] * 2
    assert cluster.request("L1", GetStatus(Lease("other", 600))).lease_owner == "other"
    with pytest.raises(RpcError, match="another paxos-tui restart"):
        cluster.request("L1", Restart(owner=""))


@pytest.mark.slow
def test_leaders_with_their_own_hash_seeds_reveal_the_order_of_a_set(tmp_path, monkeypatch) -> None:
    (tmp_path / "operator").mkdir()
    (tmp_path / "operator/set_order.py").write_text(SET_ORDER)
    monkeypatch.setenv("PYTHONHASHSEED", "random")
    monkeypatch.syspath_prepend(tmp_path)  # restores the path afterwards
    options = {"machine": "set_order:Machine", "acceptors": 1, "clients": 1, "on_thread": True}
    with ExitStack() as stack:
        first, second = start_machines(tmp_path, stack, "L1 A1 C1", "L2", **options)
        count(first, 1)
        wait_for(lambda: first.status("L1").applied == second.status("L2").applied >= 2)
        assert first.status("L1").earlier_hashes.keys() >= {2}
        assert kinds(status(first, timeout=3)) == ["diverged"]


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "warnings"), [("", ["diverged"]), ("7", [])])
def test_leaders_under_one_up_share_only_a_given_hash_seed(tmp_path, monkeypatch, seed, warnings):
    monkeypatch.setenv("PYTHONHASHSEED", seed)
    cluster = LocalCluster(tmp_path / "c", machine="set_order:Machine", acceptors=1, clients=1)
    (cluster.directory / "set_order.py").write_text(SET_ORDER)
    with cluster:
        count(cluster, 1)
        cluster.wait_until_applied(2)
        assert kinds(status(cluster, timeout=3)) == warnings


@pytest.mark.slow
@pytest.mark.parametrize("is_stored", [False, True], ids=["old sales", "later sales"])
def test_the_way_back_from_a_changed_price_keeps_the_total(tmp_path, monkeypatch, is_stored):
    monkeypatch.chdir(tmp_path)  # for FILE
    cluster = LocalCluster(tmp_path / "c", machine="shop:Till", options=Options(snapshot_every=20))
    module = cluster.directory / "shop.py"
    module.write_text(TILL.format(price=5))
    with cluster:
        count(cluster, 10)
        (leader,) = {"L1", "L2"} - {cluster.wait_until_ready()}
        cluster.wait_until_applied(11)
        module.write_text(TILL.format(price="(5 if self.total < 50 else 70)" if is_stored else 70))
        result = run("restart", cluster.directory, leader)
        assert result.exit_code == (not is_stored)
        count(cluster, 1)
        if is_stored:
            wait_for(lambda: cluster.status(leader).extent.chosen >= 12)
            wait_for(lambda: all(cluster.status(name).refusal for name in cluster.spec.clients))
        module.write_text(TILL.format(price="(2 + 3)"))
        way_back = run("restart", cluster.directory, leader)
        assert way_back.exit_code == is_stored
        if is_stored:
            assert f"move its data/{leader} away" in " ".join(way_back.stderr.split())
            cluster.spec.data_dir(leader).rename("away")
            for command in commands_in(status(cluster, timeout=3)):
                type_in(command)
            wait_for(lambda: cluster.status(leader).takes_part)
        type_in(f"restart {cluster.directory} L1 L2")
        assert run("submit", cluster.directory, "total").output == "55\n"
