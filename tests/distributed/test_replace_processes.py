"""`paxos-tui replace` on real processes, while a program stays connected."""

import json
import shutil
from pathlib import Path

import pytest

from paxos_engine import StorageError, connect
from paxos_engine.distributed.address import Address
from paxos_engine.distributed.init.create import free_ports
from paxos_engine.distributed.supervisor import preflight, replace
from paxos_engine.distributed.supervisor.supervisor import Supervisor
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for


def lose(cluster: LocalCluster, name: str) -> None:
    cluster.control(name, "kill")
    shutil.rmtree(cluster.spec.data_dir(name))
    shutil.rmtree(cluster.spec.state_dir(name))


def wait_until_admitted(cluster: LocalCluster, name: str) -> None:
    wait_for(lambda: cluster.status(name).takes_part)


def shown(cluster: LocalCluster, name: str) -> dict[str, object]:
    nodes = json.loads(run("status", cluster.directory, "--json").output)["nodes"]
    return next(node for node in nodes if node["name"] == name)


def machine(cluster: LocalCluster, name: str, *, on_thread: bool = False) -> LocalCluster:
    """Return another directory of the cluster, with only its two files."""
    directory = cluster.directory.with_name(name)
    directory.mkdir()
    for path in cluster.directory.glob("cluster.*"):
        shutil.copy(path, directory)
    return LocalCluster(directory, on_thread=on_thread)


def test_a_running_supervisor_starts_its_nodes_with_new_disks(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c", leaders=2, acceptors=3, clients=1, on_thread=True)
    with cluster, connect(cluster.directory, TIMEOUT) as program:
        assert program.submit("incr n").result(TIMEOUT).result == "1"
        assert "looks intact, and it still runs" in mistake("replace", cluster.directory, "A1")
        (follower,) = {"L1", "L2"} - {cluster.wait_until_ready()}
        away = cluster.spec.data_dir("A1").rename(tmp_path / "away")
        diskless = cluster.status("A1")  # its process has not noticed
        assert (diskless.status, diskless.disk_lost, diskless.extent) == ("up", True, None)
        away.rename(cluster.spec.data_dir("A1"))
        lose(cluster, follower)
        lose(cluster, "A1")
        output = run("replace", cluster.directory, "a1").output
        assert "A1 has a new disk (disk 2), and has been started" in output
        wait_for(lambda: cluster.status("A1").joining)
        assert program.submit("incr n").result(TIMEOUT).result == "2"
        # Until the primary has reconnected to the new process, that is what A1 waits for.
        wait_for(lambda: "a connection" not in shown(cluster, "A1")["reason"])
        waiting = shown(cluster, "A1")
        assert (waiting["status"], waiting["disk"], waiting["starts"]) == ("joining", 2, 1)
        assert f"waits for a snapshot of {follower}" in waiting["reason"]

        assert (
            "A1 has a new disk already" in run("replace", cluster.directory, "A1", follower).output
        )
        wait_until_admitted(cluster, "A1")
        wait_until_admitted(cluster, follower)
        assert cluster.status(follower).applied >= 2
        cluster.control("A2", "kill")  # every quorum now needs the new disk
        assert program.submit("incr n").result(TIMEOUT).result == "3"


@pytest.mark.slow
def test_a_machine_that_comes_back_with_the_old_disk_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(replace, "POLL_SECONDS", 1.0)
    monkeypatch.setattr("paxos_engine.distributed.supervisor.supervisor.LINGER_SECONDS", 0.0)
    rest = LocalCluster(tmp_path / "c", leaders=1, acceptors=3, clients=1, on_thread=True)
    old = machine(rest, "old")
    new = machine(rest, "new", on_thread=True)
    try:
        old.start("A1")
        rest.start("L1", "A2", "A3", "C1")
        with connect(rest.directory, TIMEOUT) as program:
            program.submit("incr n").result(TIMEOUT)
            assert "A1 still runs at" in mistake("replace", new.directory, "A1")
            old.stop()
            moved = machine(rest, "moved").directory / "cluster.toml"
            address = Address("127.0.0.1", free_ports(3))
            moved.write_text(moved.read_text().replace(str(rest.spec.nodes["A1"]), str(address)))
            assert "different cluster.toml (A1:" in mistake("replace", moved, "A1")
            assert "Next, start A1" in run("replace", new.directory, "A1").output
            assert "leave out --new" in mistake("up", new.directory, "A1", "--new")
            new.start("A1")
            wait_until_admitted(new, "A1")
            new.stop()

            copy = LocalCluster(Path(shutil.copytree(old.directory, tmp_path / "copy")))
            assert "A1 with another disk (disk 2)" in mistake("up", old.directory, "A1")
            # Where the peers do not answer the supervisor, the first datagram stops the node.
            monkeypatch.setattr(preflight, "PEER_TIMEOUT", 0.0)
            for witness in ("L1", "the cluster"):
                with pytest.raises(StorageError, match=f"{witness} knows A1 with another disk"):
                    Supervisor(copy.spec, copy.key, ["A1"]).run(lambda: None)

            assert "A1 has a new disk (disk 3)" in run("replace", old.directory, "A1").output
            old.start("A1")
            wait_until_admitted(old, "A1")
            rest.control("A2", "kill")
            assert program.submit("incr n").result(TIMEOUT).result == "2"
    finally:
        for process in (old, new, rest):
            process.stop()
