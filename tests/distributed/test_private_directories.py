"""Values are stored in clear, so other users cannot enter a node's directories."""

import stat

import pytest

from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.node_store import NodeStore

pytestmark = pytest.mark.usefixtures("no_syncs", "short_logs")


@pytest.fixture
def spec(tmp_path):
    return plan_cluster(tmp_path)


def mode_of(path):
    return stat.S_IMODE(path.stat().st_mode)


def test_a_new_node_has_private_directories(spec):
    with NodeStore(spec, "A1") as store:
        store.create()
        store.next_incarnation()
    assert mode_of(spec.data_dir("A1")) == 0o700
    assert mode_of(spec.state_dir("A1")) == 0o700
    assert mode_of(spec.events_dir("A1")) == 0o700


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
