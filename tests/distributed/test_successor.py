"""`paxos-tui init NEW --from OLD` keeps every answered command, wherever it is interrupted."""

import itertools
import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig, StorageError, connect
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.init.salvage import read_wal
from paxos_engine.distributed.init.successor import create_successor
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import Options, load_spec
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.storage import high_water
from paxos_engine.storage.datadir import disk_record
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.manifest import read_manifest
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.inspection import stored
from tests.released.stored import each_release_with, extract
from tests.released.write import KEYS, ROUNDS
from tests.tui.command import call

pytestmark = pytest.mark.usefixtures("short_logs")

SMALLEST = {"leaders": 1, "acceptors": 1, "clients": 1}


@pytest.fixture(autouse=True)
def _no_waiting_for_old_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)


def increment(directory: Path, times: int, **options: int) -> Path:
    """Run a one-process cluster on a data directory."""
    with Cluster(ClusterConfig(2, 3, data_dir=directory, **options)) as cluster:
        for _ in range(times):
            cluster.submit("incr n").result(TIMEOUT)
    return directory


def logs(directory: Path) -> dict[Path, bytes]:
    return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("log-*")}


def refusal(new: Path, old: Path, *options: str) -> str:
    code, _, error = call("init", str(new), "--from", str(old), *options)
    assert (code, error.count("\n")) == (2, 1), error
    return error


@pytest.mark.parametrize("options", [(), ("--accept-loss",)])
def test_an_edited_cluster_file_is_not_taken_for_lost_disks(tmp_path: Path, options) -> None:
    old = tmp_path / "old"
    create_successor(old, increment(tmp_path / "first", 1))
    (old / "cluster.toml").write_text(replace(load_spec(old), phase1=3).to_toml())
    error = refusal(tmp_path / "new", old, *options)
    assert (error.count("undo that edit"), "--accept-loss" in error) == (1, False)


@pytest.mark.slow
def test_processes_continue_a_data_directory_and_then_survive_a_lost_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = increment(tmp_path / "first", 25, snapshot_every=10)
    second = tmp_path / "second"
    third = tmp_path / "third"
    create_successor(second, first, leaders=1, acceptors=2, clients=1)
    with LocalCluster(second, on_thread=True), connect(second, TIMEOUT) as connection:
        assert connection.submit("incr n").result(TIMEOUT).result == "26"
        assert "already running" in refusal(third, second)
        with monkeypatch.context() as patch:
            patch.setattr(predecessor, "PROBE_SECONDS", TIMEOUT)
            copy = shutil.copytree(
                second, tmp_path / "copy", ignore=shutil.ignore_patterns("events", "*.new")
            )
            assert "L1 still runs at" in refusal(third, copy)
    shutil.rmtree(second / "data/A1")
    third.mkdir()
    copied = Path(shutil.copy(second / "cluster.key", third))
    assert "is the old key" in refusal(third, second)
    copied.unlink()
    done = call("init", str(third), "--from", str(second), "--acceptors", "1")
    assert (done.returncode, "left out A1" in done.stderr) == (0, True)
    assert load_key(third) != load_key(second)
    assert "is retired" in call("up", str(second)).stderr
    with LocalCluster(third), connect(third, TIMEOUT) as connection:
        assert connection.submit("incr n").result(TIMEOUT).result == "27"


@pytest.mark.slow
@each_release_with("data.tar.xz")
@pytest.mark.parametrize("ending", ["stopped", "killed"])
def test_directories_of_released_versions(tmp_path: Path, release: Path, ending: str) -> None:
    extract(release / "data.tar.xz", tmp_path)
    old = tmp_path / ending
    new = tmp_path / "new"
    for lost in ("L1", "L2", "A1"):
        shutil.rmtree(old / lost)
    before = logs(old)
    create_successor(new, old)
    answered = KEYS * ROUNDS - 1
    if ending == "killed":
        answered = int((release / "answered.json").read_text())
    assert all(stored(new, f"k{key}") > answered - KEYS for key in range(KEYS))
    assert logs(old) == before


def interrupt_at(step: int, patch: pytest.MonkeyPatch) -> None:
    """Make the `step`th change to the file system, and every later one, raise; a write is torn."""
    steps = itertools.count()

    def guard(operation: Callable[..., None]) -> Callable[..., None]:
        def guarded(device: SystemDevice, *arguments: object) -> None:
            if (current := next(steps)) < step:
                return operation(device, *arguments)
            if current == step and operation.__name__ == "write":
                descriptor, data, offset = arguments
                operation(device, descriptor, data[: len(data) // 2], offset)
            raise KeyboardInterrupt

        return guarded

    for name in ("write", "truncate", "sync", "rename", "unlink", "mkdir", "sync_directory"):
        patch.setattr(SystemDevice, name, guard(getattr(SystemDevice, name)))


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["processes", "data directory"])
def test_it_can_be_repeated_after_an_interruption_at_any_step(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kind: str
) -> None:
    for name in ("sync", "sync_directory"):
        monkeypatch.setattr(SystemDevice, name, lambda device, target: None)
    original = increment(tmp_path / "data", 3)
    if kind == "processes":
        original = create_successor(tmp_path / "processes", original, **SMALLEST).spec.directory
    for step in itertools.count():
        old = shutil.copytree(original, tmp_path / f"old{step}")
        new = tmp_path / f"new{step}"
        with monkeypatch.context() as patch:
            interrupt_at(step, patch)
            try:
                create_successor(new, old, **SMALLEST)
                break
            except KeyboardInterrupt:
                pass
        if (new / "cluster.toml").exists():  # never may both be able to start
            assert (old / "retired").exists()
            assert kind == "processes" or read_manifest(old).state == "retired"
        create_successor(new, old, **SMALLEST)
        assert (stored(new), logs(old)) == (3, logs(original)), step
        load_key(new)
    assert step > 40


def test_a_repetition_includes_what_was_answered_in_between(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    old = increment(tmp_path / "old", 1)
    new = tmp_path / "new"
    with monkeypatch.context() as patch:
        interrupt_at(40, patch)
        with pytest.raises(KeyboardInterrupt):
            create_successor(new, old)
    assert stored(create_successor(new, increment(old, 1)).spec.directory) == 2


def test_a_cluster_gets_only_one_successor(tmp_path: Path) -> None:
    old = increment(tmp_path / "old", 1)
    new = tmp_path / "new"
    assert "already holds a cluster" in refusal(old, old)
    assert "holds no cluster" in refusal(new, tmp_path)
    assert "cannot be loaded" in refusal(new, old, "--machine", "no_such_module:Machine")
    create_successor(new, old)
    assert "Nothing was changed" in call("init", str(new), "--from", str(old)).stdout
    assert f"in {new}: use that one" in refusal(tmp_path / "rival", old)
    with pytest.raises(StorageError, match="is retired"):
        increment(old, 1)


def test_an_older_copy_of_a_disk_does_not_count(tmp_path: Path) -> None:
    old = increment(tmp_path / "old", 1)
    new = tmp_path / "new"
    backup = shutil.copytree(old / "A1", tmp_path / "backup")
    increment(old, 5)
    for lost in ("A1", "A2"):
        shutil.rmtree(old / lost)
    backup.rename(old / "A1")
    error = refusal(new, old)
    assert "2 of 3 acceptors" in error
    assert "older copy" in error
    assert not new.exists()
    assert not (old / "retired").exists()


def answer_without_a3(directory: Path, *, admit: bool) -> None:
    """Answer a command that only A1 and A2 have accepted, and then give A1 a new disk."""
    with Cluster(ClusterConfig(2, 3, data_dir=directory, heartbeat_every=0.02)) as cluster:
        cluster.crash("A3")
        cluster.submit("incr n").result(TIMEOUT)
        cluster.crash("A1", "wipe")
        admission = cluster.new_disk("A1")
        node = cluster._parts.running["A1"].node
        wait_for(lambda: node.disk_number == 2)  # its thread writes the disk, unless stopped first
        if admit:
            cluster.recover("A3")
            admission.result(TIMEOUT)


def lose(directory: Path, *nodes: str) -> None:
    for node in nodes:
        shutil.rmtree(directory / node)


def test_a_waiting_disk_does_not_count(tmp_path: Path) -> None:
    old = tmp_path / "old"
    new = tmp_path / "new"
    answer_without_a3(old, admit=False)
    lose(old, "L1", "L2")
    only_vote = (old / "A2").rename(tmp_path / "A2")
    error = refusal(new, old)
    assert "2 of 3 acceptors" in error
    assert "disk 2 of A1 is new, and has not been admitted" in error
    only_vote.rename(old / "A2")
    assert "left out A1: disk 2 of A1 is new" in call("init", str(new), "--from", str(old)).stderr
    assert stored(new) == 1


def test_a_replaced_disk_does_not_count_and_the_floor_is_compacted(tmp_path: Path) -> None:
    old = increment(tmp_path / "old", 1)
    new = tmp_path / "new"
    backup = shutil.copytree(old / "A1", tmp_path / "backup")
    answer_without_a3(old, admit=True)
    lose(old, "A2")
    without_leaders = shutil.copytree(old, tmp_path / "without leaders")
    lose(without_leaders, "L1", "L2")
    assert "have dropped the instances up to" in refusal(new, without_leaders)
    restored = shutil.copytree(old, tmp_path / "restored")
    lose(restored, "A1")
    backup.rename(restored / "A1")
    (restored / high_water.NAME).unlink()
    assert "this is disk 1 of A1, which disk 2 has replaced" in refusal(new, restored)
    spec = create_successor(new, old).spec
    assert stored(new) == 2
    for name in (*spec.leaders, *spec.acceptors):
        assert not disk_record(read_wal(spec.data_dir(name), spec.id, name).records).disks


@pytest.mark.slow
def test_the_history_of_a_replaced_leader_is_used(tmp_path: Path) -> None:
    old = increment(tmp_path / "old", 25, snapshot_every=10)
    backup = shutil.copytree(old / "L2", tmp_path / "backup")
    with Cluster(ClusterConfig(2, 3, data_dir=old)) as cluster:
        cluster.crash("L2", "wipe")
        cluster.new_disk("L2").result(TIMEOUT)
    lose(old, "L1", "L2")
    backup.rename(old / "L2")
    assert stored(create_successor(tmp_path / "new", old).spec.directory) == 25


def test_settings_are_inherited_unless_given(tmp_path: Path) -> None:
    old = increment(tmp_path / "old", 1, phase1=3, phase2=1)
    first = create_successor(tmp_path / "first", old).spec
    first = replace(first, options=Options(batch=8, written_off=("L1",)))
    (first.directory / "cluster.toml").write_text(first.to_toml())
    second = create_successor(tmp_path / "second", first.directory).spec
    assert (second.nodes, second.phase1, second.phase2) == (first.nodes, 3, 1)
    assert second.options == Options(batch=8)
    third = create_successor(tmp_path / "third", second.directory, acceptors=5).spec
    assert third.protocol.quorums.phase2 == 3


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("given", "sizes"),
    [({"phase1": 2}, (2, 3)), ({"phase1": 1}, (1, 3)), ({"phase2": 2}, (2, 2))],
)
def test_each_quorum_size_is_inherited_by_itself(
    tmp_path: Path, given: dict[str, int], sizes: tuple[int, int]
) -> None:
    old = increment(tmp_path / "old", 1, phase1=2, phase2=3)
    assert "--phase1 2 is inherited" in refusal(tmp_path / "new", old, "--phase2", "1")
    new = create_successor(tmp_path / "new", old, **given).spec
    assert (new.phase1, new.phase2) == sizes


def test_other_hosts_keep_the_ports_and_quorums(tmp_path: Path) -> None:
    old = increment(tmp_path / "old", 1, phase1=3, phase2=1)
    first = create_successor(tmp_path / "first", old).spec
    second = create_successor(tmp_path / "second", first.directory, hosts=["127.0.0.2"]).spec
    assert second.nodes["L1"] == ("127.0.0.2", first.nodes["L1"].port)
    assert (second.phase1, second.phase2) == (3, 1)


def test_a_host_that_lacks_its_new_disks_gets_no_empty_ones(tmp_path: Path) -> None:
    create_successor(tmp_path / "new", increment(tmp_path / "old", 1))
    elsewhere = replace(load_spec(tmp_path / "new"), directory=tmp_path / "elsewhere")
    with pytest.raises(StorageError, match="would lack the history"):
        preflight.prepare_disks(elsewhere, [NodeStore(elsewhere, "A1")], set(), new=True)
