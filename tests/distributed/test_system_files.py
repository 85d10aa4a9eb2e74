"""What a system puts into a node's folders is not taken for the node's data."""

from pathlib import Path

from paxos_engine.distributed.disk_use import disk_use
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.remains import Remains, read_remains


def test_a_volume_with_only_the_files_of_its_system_is_empty(tmp_path: Path) -> None:
    spec = plan_cluster(tmp_path)
    folder = spec.data_dir("A1")
    (folder / "lost+found").mkdir(parents=True)
    for name in (".DS_Store", "._log-00000001"):
        (folder / name).write_text("attributes")
    assert disk_use(folder).used == 0
    assert read_remains(spec.id, folder) == Remains()
    assert NodeStore(spec, "A1").file_versions() == {}
