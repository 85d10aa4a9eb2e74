"""What 2.2.0 has stored under Python 3.11 opens, and the upgrade hides no other results."""

import shutil
import signal
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

from paxos_engine import (
    ClusterConfig,
    ClusterFailed,
    Lab,
    StateMachineError,
    connect,
    read_past,
    read_trace,
)
from paxos_engine.checks.offline import judge_trace
from paxos_engine.roles.effects import SnapshotRecord
from paxos_engine.roles.events import Sent
from paxos_engine.roles.history.snapshot import Snapshot, SnapshotBody
from paxos_engine.roles.messages import SnapshotChunk
from paxos_engine.scenarios import perform, read_scenario
from paxos_engine.storage.manifest import read_manifest
from paxos_engine.storage.wal import DurableDisk
from tests.distributed.commands import run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.released.new_characters import COUNTED, NEW, SHOP, Shop
from tests.released.stored import extract, on_free_ports
from tests.runtime.driving import new_cluster, until

UNKNOWN = "cannot notice an edit"
OTHER_HASH = "0123456789abcdef"


@pytest.fixture
def stored(tmp_path):
    extract(Path(__file__).with_name("2.2.0") / "characters.tar.xz", tmp_path)
    return tmp_path / "characters"


def answers(directory, *values, **options):
    """Run a cluster until both leaders have applied `values`, and return the results."""
    machine = {"machine": Shop} if directory.name.startswith("shop") else {}
    config = ClusterConfig(acceptors=3, data_dir=directory, **machine, **options)
    with new_cluster(config) as cluster:
        replies = [cluster.submit(value).result() for value in values]
        until(lambda: all(cluster.applied(it)[0] >= replies[-1].instance for it in cluster.leaders))
        assert cluster.applied("L1") == cluster.applied("L2")
    assert cluster.violation is None
    return [reply.result for reply in replies]


def give_l2_the_snapshot_of_l1(directory, change):
    """Leave each leader only its newest snapshot: L1 its own, and L2 `change` of that one."""
    cluster = read_manifest(directory).cluster
    snapshot = None
    for leader in ("L1", "L2"):
        with closing(DurableDisk(directory / leader, cluster, leader)) as disk:
            own = [it.snapshot for it in disk.records() if type(it) is SnapshotRecord]
            others = [it for it in disk.records() if type(it) is not SnapshotRecord]
            snapshot = change(snapshot) if snapshot else own[-1]
            disk.replace([SnapshotRecord(snapshot), *others])
    (directory / "L2" / "result-hash").unlink(missing_ok=True)


def with_other_hash(snapshot):
    return Snapshot(snapshot.applied, OTHER_HASH, snapshot.body)


def with_other_old_hash(snapshot):
    assert snapshot.old_hash
    body = SnapshotBody.of(b"777", snapshot.sessions, OTHER_HASH)
    return Snapshot(snapshot.applied, snapshot.state, body)


def test_an_own_machine_opens_and_only_the_first_start_logs_one_line(stored, caplog):
    for _ in range(2):
        assert answers(stored / "shop-new", "total") == ["20"]
    (line,) = caplog.messages
    assert UNKNOWN in line


@pytest.mark.parametrize("name", ["shop-ordinary", "shop-new"])
def test_an_edit_after_the_upgrade_is_refused_if_it_changes_only_old_results(
    stored, name, monkeypatch
):
    answers(stored / name, "note")
    with monkeypatch.context() as edit:
        edit.setattr(Shop, "price", 99)
        with pytest.raises(StateMachineError, match="other results"):
            answers(stored / name, "note")
    assert answers(stored / name, "total") == ["20"]


def succeed(directory, *options):
    """Make the successor of a directory; return its refusal, which is empty if there is none."""
    successor = directory.with_name(f"after-{directory.name}")
    made = run("init", successor, "--from", directory, "--machine", SHOP, *options)
    return str(made.exception or "")


@pytest.mark.parametrize("name", ["shop-ordinary", "shop-new"])
@pytest.mark.parametrize("has_answered", [False, True])
def test_a_successor_refuses_the_edit_that_a_cluster_refuses(
    stored, name, has_answered, monkeypatch, caplog
):
    if has_answered:
        answers(stored / name, "note")
    else:
        with new_cluster(ClusterConfig(acceptors=3, data_dir=stored / name, machine=Shop)):
            pass
    caplog.clear()
    with monkeypatch.context() as edit:
        edit.setattr(Shop, "price", 99)
        assert "other results" in succeed(stored / name)
    assert not succeed(stored / name)
    assert not caplog.messages
    with monkeypatch.context() as edit:
        edit.setattr(Shop, "price", 99)
        assert "other results" in succeed(stored / f"after-{name}")


def test_a_successor_that_comes_with_the_upgrade_logs_one_line(stored, caplog):
    assert not succeed(stored / "shop-new")
    (line,) = caplog.messages
    assert UNKNOWN in line


def test_a_successor_compares_only_with_the_leader_whose_snapshot_it_gets(
    stored, monkeypatch, caplog
):
    directory = stored / "shop-behind"
    answers(directory, "note")
    caplog.clear()
    assert not succeed(shutil.copytree(directory, stored / "copy"))
    assert not caplog.messages
    monkeypatch.setattr(Shop, "price", 99)
    assert "other results" in succeed(directory)
    (directory / "L1" / "result-hash").unlink()
    assert not succeed(directory)
    (line,) = caplog.messages
    assert UNKNOWN in line


def test_a_leader_that_gets_the_commands_of_2_x_for_its_new_disk_logs_the_line(stored, caplog):
    answers(stored / "shop-new", "note")
    caplog.clear()
    config = ClusterConfig(acceptors=3, data_dir=stored / "shop-new", machine=Shop)
    with new_cluster(config) as cluster:
        last = cluster.submit("note").result().instance
        assert not caplog.messages
        cluster.crash("L1", "wipe")
        cluster.new_disk("L1").result()
        until(lambda: cluster.applied("L1")[0] >= last)
    assert caplog.text.count(UNKNOWN) == 1


@pytest.mark.parametrize("start", [succeed, lambda directory: answers(directory, "note")])
def test_a_start_without_any_hash_logs_the_same_line(stored, start, caplog):
    for file in (stored / "shop-ordinary").glob("*/result-hash"):
        file.unlink()
    start(stored / "shop-ordinary")
    (line,) = caplog.messages
    assert UNKNOWN in line


def test_an_edit_with_the_upgrade_is_refused_after_an_ordinary_emoji(stored, monkeypatch, caplog):
    with monkeypatch.context() as edit:
        edit.setattr(Shop, "price", 99)
        with pytest.raises(StateMachineError, match="other results"):
            answers(stored / "shop-ordinary", "note")
    assert answers(stored / "shop-ordinary", "total") == ["20"]
    assert UNKNOWN not in caplog.text


@pytest.mark.parametrize(
    ("name", "read", "result"),
    [("store-behind", "get note", NEW), ("shop-behind", "total", str(10 * COUNTED))],
)
def test_a_leader_that_was_behind_agrees_in_every_later_run(stored, name, read, result):
    recording = stored / "again.jsonl"
    for _ in range(3):
        recording.unlink(missing_ok=True)
        results = answers(stored / name, *[read] * 4, snapshot_every=2, record=recording)
        assert results == [result] * 4
        assert judge_trace(recording).verdict == "safe"


def test_the_old_hashes_of_the_store_may_differ(stored):
    give_l2_the_snapshot_of_l1(stored / "store-behind", with_other_hash)
    assert answers(stored / "store-behind", "get n") == [str(COUNTED)]


def test_the_old_hashes_of_an_own_machine_must_agree(stored):
    give_l2_the_snapshot_of_l1(stored / "shop-behind", with_other_hash)
    with pytest.raises(ClusterFailed, match="other results"):
        answers(stored / "shop-behind", "note")


def test_snapshots_hide_no_difference_from_before_the_upgrade_until_it_is_accepted(stored):
    directory = stored / "shop-ordinary"
    answers(directory, "note", snapshot_every=1)
    give_l2_the_snapshot_of_l1(directory, with_other_old_hash)
    with pytest.raises(ClusterFailed, match="from before the upgrade"):
        answers(directory, "note")
    answers(directory, "total", accept_new_results=True)
    assert answers(directory, "total") in (["20"], ["777"])  # that of the last primary


def test_a_recording_replays_and_goes_on_in_the_lab(stored):
    recording = stored / "run.jsonl"
    bodies = [entry.event.body for entry in read_trace(recording) if type(entry.event) is Sent]
    assert SnapshotChunk in map(type, bodies)
    assert judge_trace(recording).verdict == "safe"
    past = read_past(recording)
    assert past.roles(past.newest)["L1"].log.machine.items["note"] == NEW
    lab = Lab.from_recording(recording)
    for move in ("submit Z at L2", "run-on"):
        lab.do(move)
    assert not lab.violations
    assert lab.header.event.version == 3  # 2.2.0 would misjudge a conditional delete in it


def test_a_saved_branch_plays(stored):
    performance = perform(read_scenario(stored / "branch.toml"))
    assert performance.checks
    assert performance.good


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("as_successor", [False, True])
def test_processes_with_an_own_machine_go_on(stored, as_successor):
    directory = stored / "nodes"
    on_free_ports(directory)
    for start in range(2):
        if as_successor:
            source, directory = directory, stored / f"successor{start}"
            assert run("init", directory, "--from", source).exit_code == 0
        with LocalCluster(directory) as nodes, connect(directory, TIMEOUT) as connection:
            assert connection.submit("buy").result(TIMEOUT).result == "paid 10"
            assert connection.submit("total").result(TIMEOUT).result == str(30 + 10 * start)
            wait_for(lambda nodes=nodes: run("status", nodes.directory, "--strict").exit_code == 0)


KILLED_START = """
import itertools, os, signal, sys
from paxos_engine import Cluster, ClusterConfig
from tests.released.new_characters import Shop

calls = itertools.count(1)

def deadly(function):
    def call(*arguments, **options):
        if next(calls) == int(sys.argv[2]):
            os.kill(os.getpid(), signal.SIGKILL)
        return function(*arguments, **options)
    return call

for name in ("write", "pwrite", "rename", "replace", "unlink", "ftruncate"):
    setattr(os, name, deadly(getattr(os, name)))
with Cluster(ClusterConfig(acceptors=3, data_dir=sys.argv[1], machine=Shop)) as cluster:
    print(cluster.submit("buy").result(60).result, flush=True)
"""


@pytest.mark.parametrize(
    "step", [pytest.param(7, marks=pytest.mark.slow), pytest.param(1, marks=pytest.mark.soak)]
)
def test_sigkill_before_any_write_of_the_first_start_loses_nothing(stored, step):
    for call in range(1, 1_000, step):
        directory = shutil.copytree(stored / "shop-behind", stored / f"shop-{call}")
        command = [sys.executable, "-c", KILLED_START, directory, str(call)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode in (0, -signal.SIGKILL), done.stderr
        bought = int(answers(directory, "total")[0]) // Shop.price - COUNTED
        assert bought in ((1,) if done.stdout else (0, 1))
        if done.returncode == 0:
            break
    assert 20 < call < 900
