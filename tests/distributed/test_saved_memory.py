"""The advice names the memory that a node has saved, but only if the node may start from it."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from paxos_engine.distributed.advice_text import advice_line
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.local_disks import find_advice
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import ClusterSpec, load_spec
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.storage.disk import DamagedLog
from tests.distributed.commands import mistake, run
from tests.distributed.disks import votes
from tests.storage import tampering


@pytest.fixture
def spec(tmp_path: Path) -> ClusterSpec:
    assert run("init", tmp_path / "my cluster").exit_code == 0
    spec = load_spec(tmp_path / "my cluster")
    for name in spec.nodes:
        with NodeStore(spec, name) as store:
            store.create()
    return spec


def lose_log(spec: ClusterSpec, name: str = "A1") -> Path:
    with NodeStore(spec, name) as store:
        disk = store.open_disk()
        disk.append(votes())
        disk.sync()
        tampering.delete(spec.data_dir(name))
        disk.verify()
        return disk.save_aside(votes())


def advice(spec: ClusterSpec, *reports: NodeStatus) -> str:
    nodes = {name: NodeStatus(name, "unreachable") for name in spec.nodes}
    nodes.update({node.name: node for node in reports})
    return advice_line(spec, find_advice(spec, list(nodes.values())))


@pytest.mark.real_time
def test_up_names_the_renaming_first(spec, monkeypatch) -> None:
    monkeypatch.setattr(preflight, "PEER_TIMEOUT", 0.0)
    for name in spec.acceptors:
        lose_log(spec, name)
    (spec.data_dir("A2") / "log-00000003").touch()  # it must not hide the renamed file
    first_step = mistake("up", spec.directory).partition(";")[0]
    subprocess.run(re.search("mv .*", first_step)[0], shell=True, check=True)
    for name in spec.acceptors:
        with NodeStore(spec, name) as store:
            assert store.open_disk().records() == votes()


def test_the_file_of_a_node_that_had_synced_nothing_is_named(spec) -> None:
    with NodeStore(spec, "A1") as store:
        disk = store.open_disk()
        disk.append(votes())
        tampering.empty(spec.data_dir("A1"))
        disk.verify()
        saved = disk.save_aside(votes())
    assert str(saved) in advice(spec)


def test_sealing_a_moved_log_does_not_make_the_saved_file_look_stale(spec, tmp_path) -> None:
    with NodeStore(spec, "A1") as store:
        disk = store.open_disk()
        disk.append(votes())
        disk.sync()
        disk.append(votes())
        (log,) = tampering.logs_in(spec.data_dir("A1"))
        log.rename(tmp_path / "elsewhere")
        disk.verify()
        saved = disk.save_aside(votes())
        # Otherwise the next write could fall into the same tick of the file system's clock.
        os.utime(spec.state_dir("A1") / "reached", (1, 1))
        os.utime(saved, (2, 2))
    assert str(saved) in advice(spec)


def test_a_node_that_up_still_has_is_restarted(spec) -> None:
    lose_log(spec)
    assert "; then run paxos-tui restart" in advice(spec, NodeStatus("A1", "broken"))


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "change", ["voted", "started", "replaced", "superseded", "no mark", "cut", "foreign"]
)
def test_a_stale_or_damaged_file_is_not_named(spec, change: str) -> None:
    saved = lose_log(spec)
    assert saved.name in advice(spec)
    data = saved.read_bytes()
    with NodeStore(spec, "A1") as store:
        match change:
            case "voted":
                saved.rename(saved.with_name("log-00000002"))
                disk = store.open_disk()
                disk.append(votes())
                disk.sync()
            case "replaced":
                store.replace_disk(2)
            case "superseded":
                store.mark_superseded(2)
            case "no mark":
                (spec.state_dir("A1") / "reached").write_bytes(b"")
            case "cut":
                data = data[:-20]
            case "foreign":
                data = lose_log(spec, "A2").read_bytes()
    for log in saved.parent.glob("log-*"):
        log.unlink()
    saved.write_bytes(data)
    if change == "started":
        os.utime(saved, (0, 0))
    assert str(saved) not in advice(spec)


def test_a_file_is_not_named_if_a_peer_knows_a_newer_disk(spec) -> None:
    saved = lose_log(spec)
    peer = NodeStatus("L1", "up", pid=1, seen={"A1": b"other"}, disks=(("A1", 2),))
    assert saved.name not in advice(spec, peer)


def test_a_refused_start_does_not_take_the_name_of_the_saved_file(spec) -> None:
    with NodeStore(spec, "A1") as store:
        disk = store.open_disk()
        disk.append(votes())
        disk.sync()
        (log,) = tampering.logs_in(spec.data_dir("A1"))
        older_copy = log.read_bytes()
    lose_log(spec)
    log.write_bytes(older_copy)
    with NodeStore(spec, "A1") as store, pytest.raises(DamagedLog, match="older copy"):
        store.open_disk()
    assert tampering.logs_in(log.parent) == [log]
