"""Commands that root runs leave files that the service's user can open."""

import os
import shutil
from pathlib import Path

import pytest

from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.ownership import Owner, handing_over
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.distributed.supervisor.supervisor import Supervisor
from tests.distributed.commands import mistake, run
from tests.distributed.disks import votes
from tests.distributed.harness import LocalCluster, wait_for

pytestmark = [
    pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away"),
    pytest.mark.usefixtures("no_syncs"),
]

USER = Owner(4321, 4322)


def owners(directory: Path) -> set[Owner]:
    paths = (directory, *directory.rglob("*"))
    return {Owner(path.lstat().st_uid, path.lstat().st_gid) for path in paths}


@pytest.fixture
def cluster(tmp_path: Path) -> Path:
    """The user's cluster, in which two acceptors have disks."""
    write_cluster(spec := plan_cluster(tmp_path / "c", clients=1))
    for name in ("A2", "A3"):
        with NodeStore(spec, name) as store:
            store.create(votes())
    for path in (spec.directory, *spec.directory.rglob("*")):
        os.chown(path, *USER)
    return spec.directory


def test_replace_whether_it_refuses_or_not(cluster: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    answers = []
    monkeypatch.setattr(StatusPoller, "poll", lambda self, timeout: answers)
    mistake("replace", cluster, "L1")
    assert owners(cluster) == {USER}
    answers += [NodeStatus(name, "up", directory=b"/there") for name in ("L2", "A2", "A3")]
    (cluster / "data/A1").mkdir()  # a fresh mount point is root's
    assert "A1 has a new disk" in run("replace", cluster, "L1", "A1", "C1").output
    assert owners(cluster) == {USER}


def test_a_successor_and_the_cluster_that_it_retires(
    cluster: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    assert "is retired" in run("init", tmp_path / "a/new", "--from", cluster).output
    assert owners(cluster) == owners(tmp_path / "a") == {USER}
    assert tmp_path.stat().st_uid == 0


def test_the_first_init_and_up(cluster: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(StatusPoller, "poll", lambda self, timeout: [])
    monkeypatch.setattr(Supervisor, "_start_children", lambda self: False)
    shutil.rmtree(cluster)
    cluster.mkdir()
    os.chown(cluster, *USER)
    run("init", cluster)
    assert owners(cluster) == {USER}
    run("up", cluster, "--new")
    assert (cluster / "data/A1").is_dir()
    assert owners(cluster) == {USER}


@pytest.mark.slow
def test_up_does_not_wait_for_its_end_which_a_kill_may_prevent(tmp_path: Path) -> None:
    (directory := tmp_path / "c").mkdir()
    os.chown(directory, *USER)
    cluster = LocalCluster(directory, leaders=1, acceptors=1, clients=1)
    with cluster:
        pass  # at their first contact, the nodes replace their state once more
    with cluster:
        states = [cluster.spec.state_dir(name) / "node.json" for name in cluster.spec.nodes]
        wait_for(lambda: {path.stat().st_uid for path in states} == {USER.uid})


def test_links_do_not_give_away_what_is_roots(cluster: Path, tmp_path: Path) -> None:
    private = tmp_path / "private"
    moved = tmp_path / "moved"
    for directory in (private, moved):
        directory.mkdir()
        (directory / "file").touch()
    os.chown(moved, *USER)
    (private / "linked").touch()
    (cluster / "data/hard").hardlink_to(private / "linked")
    for name, target in (("A1", moved), ("L1", private), ("L2", private / "file")):
        (cluster / "data" / name).symlink_to(target)
    (cluster / "notes").touch()
    with handing_over(cluster, USER):
        pass
    assert owners(moved) == {USER}
    assert owners(private) == owners(cluster / "notes") == {Owner(0, 0)}


def test_a_key_that_root_shares_with_a_group_stays_roots(cluster: Path) -> None:
    key = cluster / "cluster.key"
    os.chown(key, 0, USER.gid)
    key.chmod(0o640)
    with handing_over(cluster, USER):
        pass
    assert key.stat().st_uid == 0
