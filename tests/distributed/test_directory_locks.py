"""Logs that another process still writes are neither inherited nor set aside."""

from contextlib import closing

import pytest

from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.init.successor import create_successor
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.storage.disk import InUse
from paxos_engine.storage.wal import DurableDisk, log_files
from tests.storage.data_dirs import open_dir

pytestmark = pytest.mark.usefixtures("no_syncs", "short_logs")


def test_a_data_directory_in_use_gets_no_successor(tmp_path):
    with closing(open_dir(tmp_path / "old")), pytest.raises(InUse, match="stop its cluster first"):
        create_successor(tmp_path / "new", tmp_path / "old")
    assert not (tmp_path / "old/retired").exists()


def test_the_disk_of_a_node_that_outlives_its_supervisor_is_not_replaced(tmp_path):
    spec = plan_cluster(tmp_path)
    directory = spec.data_dir("A1")
    with NodeStore(spec, "A1") as store:
        store.create()
        logs = log_files(directory)
        with closing(DurableDisk(directory, spec.id, "A1")), pytest.raises(InUse):
            store.replace_disk(2)
    assert log_files(directory) == logs
