"""Values are stored in clear, so other users cannot read a node's files."""

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.init.successor import create_successor
from paxos_engine.distributed.node_store import NodeStore
from tests.file_modes import mode_of, usual_umask

pytestmark = pytest.mark.usefixtures("no_syncs", "short_logs")


@pytest.fixture
def spec(tmp_path):
    return plan_cluster(tmp_path)


def shared_folders(directory):
    return [path for path in directory.rglob("*") if path.is_dir() and mode_of(path) != 0o700]


@usual_umask()
def test_a_new_node_has_private_directories(spec):
    with NodeStore(spec, "A1") as store:
        store.create()
        store.next_incarnation()
    assert mode_of(spec.data_dir("A1")) == 0o700
    assert mode_of(spec.state_dir("A1")) == 0o700
    assert mode_of(spec.events_dir("A1")) == 0o700
    assert shared_folders(spec.directory) == []


def test_the_directory_for_a_state_machine_is_private(spec):
    NodeStore(spec, "L1").make_data_dir()
    assert mode_of(spec.data_dir("L1")) == 0o700


def test_a_new_disk_has_private_directories(spec):
    NodeStore(spec, "A1").replace_disk(2)
    assert mode_of(spec.data_dir("A1")) == 0o700
    assert mode_of(spec.state_dir("A1")) == 0o700


def test_a_repaired_client_has_a_private_directory(spec):
    NodeStore(spec, "C1").repair_client()
    assert mode_of(spec.state_dir("C1")) == 0o700


def files_in(*folders):
    return [path for folder in folders for path in folder.rglob("*") if path.is_file()]


@usual_umask()
def test_the_log_is_private_on_a_volume_that_the_user_has_mounted(spec):
    spec.data_dir("A1").mkdir(parents=True)
    with NodeStore(spec, "A1") as store:
        store.create()
    assert set(map(mode_of, files_in(spec.data_dir("A1")))) == {0o600}
    assert mode_of(spec.data_dir("A1")) == 0o755


@pytest.mark.parametrize("use", [NodeStore.open_disk, lambda store: store.replace_disk(2)])
def test_the_files_of_an_earlier_version_are_tightened(spec, use):
    folders = (spec.data_dir("A1"), spec.state_dir("A1"))
    with NodeStore(spec, "A1") as store:
        store.create()
        for path in files_in(*folders):
            path.chmod(0o644)
        use(store)
    assert set(map(mode_of, files_in(*folders))) == {0o600}


def test_the_files_of_a_client_are_tightened_too(spec):
    with NodeStore(spec, "C1") as store:
        (lock := spec.state_dir("C1") / "lock").chmod(0o644)
        store.open_disk()
    assert mode_of(lock) == 0o600


@usual_umask()
def test_other_users_can_still_read_the_cluster_file(spec):
    write_cluster(spec)
    assert mode_of(spec.directory / "cluster.toml") == 0o644


@pytest.mark.real_time
@usual_umask()
def test_the_logs_of_a_successor_and_of_its_predecessor_are_private(tmp_path):
    with Cluster(ClusterConfig(1, 1, data_dir=tmp_path / "old")) as cluster:
        cluster.submit("set password hunter2").result(60)
    for path in files_in(tmp_path):
        path.chmod(0o644)
    create_successor(tmp_path / "new", tmp_path / "old", leaders=1, acceptors=1, clients=1)
    assert [mode_of(path) for path in tmp_path.rglob("log-*")] == [0o600] * 4
    assert mode_of(tmp_path / "new/cluster.toml") == 0o644
    assert shared_folders(tmp_path / "new") == []
