"""`status` and programs learn why a cluster with enough running nodes cannot choose."""

import json
import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace as changed

from paxos_engine import ClusterFailed, connect
from paxos_engine.distributed.control import NodeStatus, SetFaults
from paxos_engine.distributed.dead_ends import lost_history, stuck_phase_one
from paxos_engine.distributed.extent import Extent
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.spec import Options
from paxos_engine.distributed.status import assess
from paxos_engine.faults.plan import FaultPlan
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

FAST = {"heartbeat_every": 0.05, "election_timeout": 0.3}

MACHINE = """
import pathlib, sys
class Counter:
    n = 0
    def apply(self, value): self.n += 1; return str(self.n)
    def snapshot(self): return str(self.n).encode()
    def restore(self, data):  # the file stands for a long transfer
        if "L1" in sys.argv and pathlib.Path(__file__).with_name("hold").exists():
            raise ValueError("not yet")
        self.n = int(data)
"""


def status(cluster: LocalCluster) -> dict:
    found = json.loads(run("status", cluster.directory, "--json", "--timeout", "0.5").output)
    return found | {node["name"]: node for node in found["nodes"]}


def stall_disk(cluster: LocalCluster, name: str) -> None:
    """Keep a node from syncing. It reads this order before any later message."""
    plan = FaultPlan()
    plan.set_disk_delay(2 * TIMEOUT, [name])
    cluster.request(name, SetFaults(plan.to_dict(), lease=600))


@pytest.mark.parametrize(
    ("changes", "is_stuck"),
    [
        ({}, True),
        ({"A2": {"status": "crashed", "disk_lost": True}}, True),
        ({"A2": {"status": "unreachable"}}, False),
        ({"L1": {"promises_needed": 0}}, False),
        ({"L1": {"status": "crashed", "promises_needed": 0}}, True),
        ({"L1": {"status": "unreachable"}}, False),
        ({"L1": {"status": "unreachable"}, "L2": {"unreachable": ("L1",)}}, True),
    ],
)
def test_a_phase_one_is_stuck_only_if_no_silent_node_can_help(changes: dict, is_stuck) -> None:
    spec = plan_cluster(Path("c"), acceptors=5, phase1=4, phase2=2, base_port=7400)
    nodes = {name: NodeStatus(name, "up", joining=name == "A1") for name in spec.nodes}
    nodes |= {name: NodeStatus(name, "up", promises_needed=4) for name in spec.leaders}
    nodes["A2"] = NodeStatus("A2", "broken")
    nodes |= {name: changed(nodes[name], **fields) for name, fields in changes.items()}
    reason = "no leader can complete phase 1, which needs 4 of 5 acceptors: A1 A2 cannot promise"
    assert stuck_phase_one(spec, [*nodes.values()]) == reason * is_stuck
    assert (assess(spec, [*nodes.values()]).reason == reason) == is_stuck


@pytest.mark.parametrize(
    ("applied", "other", "is_lost"),
    [(3, {"disk_lost": True}, True), (4, {"disk_lost": True}, False), (3, {}, False)],
)
def test_the_history_is_lost_with_the_last_disk_that_had_it(applied, other, is_lost) -> None:
    spec = plan_cluster(Path("c"), base_port=7400)
    nodes = [NodeStatus(name, "up", extent=Extent(compacted=4)) for name in spec.acceptors]
    nodes += [NodeStatus("L1", "up", applied=applied), NodeStatus("L2", "crashed", **other)]
    assert bool(lost_history(spec, nodes)) == is_lost
    assert ("history" in assess(spec, nodes).reason) == (applied < 4)


@pytest.mark.slow
def test_a_takeover_that_lacks_disks_fails_the_commands(tmp_path: Path) -> None:
    sizes = {"leaders": 1, "acceptors": 2, "clients": 1, "phase1": 2, "phase2": 1}
    cluster = LocalCluster(tmp_path / "c", options=Options(**FAST), on_thread=True, **sizes)
    with cluster, connect(cluster.directory, TIMEOUT) as program:
        cluster.control("A1", "kill")
        shutil.rmtree(cluster.spec.data_dir("A1"))
        assert program.submit("incr n").result(TIMEOUT).result == "1"
        wait_for(lambda: cluster.status("A2").extent == Extent(has_first_vote=True))
        wait_for(lambda: cluster.status("L1").extent == Extent(chosen=2))
        stall_disk(cluster, "L1")
        assert program.submit("incr n").result(TIMEOUT).result == "2"
        assert wait_for(lambda: (n := cluster.status("L1")).applied == 3 and n).extent.chosen == 2
        cluster.request("L1", SetFaults(FaultPlan().to_dict()))
        cluster.control("L1", "kill")
        cluster.control("L1", "recover")
        with pytest.raises(ClusterFailed, match="no leader can complete phase 1"):
            program.submit("incr n").result(TIMEOUT)
        found = status(cluster)
        assert found["reason"].endswith("needs 2 of 2 acceptors: A1 cannot promise")
        assert "--accept-loss" in found["advice"]


@pytest.mark.slow
def test_status_warns_of_an_acceptor_that_is_connected_but_silent(tmp_path: Path) -> None:
    with LocalCluster(tmp_path / "c", on_thread=True, leaders=1, clients=1) as cluster:
        stall_disk(cluster, "A2")
        assert run("submit", cluster.directory, "incr n").exit_code == 0

        def warnings() -> list[tuple[str, ...]]:
            return [(risk["kind"], *risk["nodes"]) for risk in status(cluster)["warnings"]]

        wait_for(lambda: warnings() == [("no_contact", "L1")])


@pytest.mark.slow
def test_an_admission_that_lacks_disks_fails_the_commands(tmp_path: Path) -> None:
    sizes = {"leaders": 1, "acceptors": 5, "clients": 1, "phase1": 4, "phase2": 2}
    cluster = LocalCluster(tmp_path / "c", options=Options(**FAST), on_thread=True, **sizes)
    with cluster, connect(cluster.directory, TIMEOUT) as program:
        cluster.control("A1", "kill")
        shutil.rmtree(cluster.spec.data_dir("A1"))
        stall_disk(cluster, "A2")  # it answers heartbeats, but its promise never leaves
        assert run("replace", cluster.directory, "A1").exception is None
        wait_for(lambda: cluster.status("L1").promises_needed == 4)
        cluster.control("A2", "kill")
        shutil.rmtree(cluster.spec.data_dir("A2"))
        with pytest.raises(ClusterFailed, match="needs 4 of 5 acceptors: A1 A2 cannot promise"):
            program.submit("incr n").result(TIMEOUT)
        assert status(cluster)["reason"].startswith("no leader can complete phase 1")


@pytest.mark.slow
@pytest.mark.parametrize("fate", ["a new disk", "written off"])
def test_the_only_leader_with_the_history_is_missed_and_kept(tmp_path: Path, fate: str) -> None:
    directory = tmp_path / "c"
    directory.mkdir()
    (directory / "counter.py").write_text(MACHINE)
    options = Options(snapshot_every=5, written_off=("L1",) * (fate == "written off"), **FAST)
    sizes = {"acceptors": 1, "clients": 1}
    cluster = LocalCluster(
        directory, machine="counter:Counter", options=options, on_thread=True, **sizes
    )
    with cluster, connect(directory, TIMEOUT) as program:
        if fate == "written off":
            cluster.control("L1", "kill")
            cluster.wait_until_ready()
        for _ in range(12):
            program.submit("one more").result(TIMEOUT)
        wait_for(lambda: cluster.status("A1").extent.compacted == 10)
        (directory / "hold").touch()
        if fate == "a new disk":
            cluster.control("L1", "kill")
            shutil.rmtree(cluster.spec.data_dir("L1"))
            assert run("replace", directory, "L1").exception is None
        cluster.control("L1", "recover")
        wait_for(lambda: "not yet" in cluster.status("L1").refusal)
        cluster.control("L2", "kill")

        found = status(cluster)
        assert found["reason"] == "no leader that is up has the history; it needs L2"
        assert found["L1"]["status"] == ("joining" if fate == "a new disk" else "up")
        assert found["L1"]["lagging"]
        assert found["L1"]["reason"].startswith("lacks the history")

        away = cluster.spec.data_dir("L2").rename(tmp_path / "away")
        assert "put back the very disk of L2 (never" in mistake("replace", directory, "L2")
        with pytest.raises(ClusterFailed):
            program.submit("one more").result(TIMEOUT)

        away.rename(cluster.spec.data_dir("L2"))
        (directory / "hold").unlink()
        cluster.control("L2", "recover")
        wait_for(lambda: (node := cluster.status("L1")).takes_part and node.extent.chosen >= 10)
        assert int(program.submit("one more").result(TIMEOUT).result) > 12
