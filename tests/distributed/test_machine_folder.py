"""A state machine may call `os.chdir`. It stays there, and our files stay where they were."""

import os
import shutil
import sys
from contextlib import chdir, closing
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig, connect
from paxos_engine.distributed.events.eventlog import EventWriter
from paxos_engine.distributed.ownership import Owner, handing_over
from paxos_engine.roles.events import Failed
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.storage.high_water import HighWaterMarks
from tests.distributed.commands import run
from tests.distributed.harness import TIMEOUT, LocalCluster

pytestmark = pytest.mark.real_time

MACHINE = """
import os
from paxos_engine.roles.history.machine import KeyValueStore

os.chdir("own")

class Shop(KeyValueStore):
    def apply(self, value):
        return f"{super().apply(value).result} in {os.path.basename(os.getcwd())}"
"""


@pytest.fixture(autouse=True)
def own(tmp_path, monkeypatch):
    """The machine's folder, in which nothing of ours may appear."""
    monkeypatch.chdir(tmp_path)
    folder = tmp_path / "own"
    folder.mkdir()
    yield folder
    assert not list(folder.iterdir())


def count(directory):
    with connect(directory) as program:
        return program.submit("incr n").result(TIMEOUT).result


@pytest.mark.parametrize("source", ["backup", "old"])
def test_a_cluster_starts_and_another_continues_it(source, own, monkeypatch):
    monkeypatch.setattr(sys, "path", sys.path.copy())
    sizes = {"leaders": 1, "acceptors": 1, "clients": 1}
    old = LocalCluster(Path("old"), on_thread=True, machine="moving:Shop", **sizes)
    Path("old/moving.py").write_text(MACHINE)
    with old:
        assert count("old") == "1 in own"
        assert run("backup", "old", "backup").exit_code == 0
    if source == "backup":
        Path("new").mkdir()
        shutil.copy("old/moving.py", "new")
    with chdir("."):
        result = run("init", "new", "--from", source, "--machine", "moving:Shop")
        del sys.modules["moving"]
        assert Path.cwd() == own
    assert result.stdout.endswith("paxos-tui up new\n")
    if source == "old":
        assert Path("old/retired").read_text().endswith(f" in {own.parent / 'new'}\n")
    with LocalCluster(Path("new"), on_thread=True):
        assert count("new") == "2 in own"


def test_a_cluster_in_one_process_records_and_gets_a_new_disk(own):
    class Shop(KeyValueStore):
        def __init__(self):
            super().__init__()
            os.chdir(own)

    with Cluster(ClusterConfig(machine=Shop, data_dir="data", record="run.jsonl")) as cluster:
        cluster.submit("incr n").result(TIMEOUT)
        cluster.wipe("A1")
        cluster.new_disk("A1").result(TIMEOUT)
    assert "incr n" in (own.parent / "run.jsonl").read_text()


def test_new_event_files_join_the_old_ones(own):
    with closing(EventWriter(Path("events"), 1, max_bytes=1)) as events, chdir(own):
        first = set((own.parent / "events").iterdir())
        for _ in range(2):
            events.publish("L1", Failed())
            events.flush()
    assert set((own.parent / "events").iterdir()) - first


def test_the_copy_of_a_high_water_mark_is_found(own):
    with closing(HighWaterMarks(Path(), ["L1"])) as marks, chdir(own):
        marks.update_copy("L1", 7)
        assert marks.get("L1") == 7


def test_new_files_are_handed_over(own, monkeypatch):
    handed = []
    hand_over = "paxos_engine.distributed.ownership._hand_over"
    monkeypatch.setattr(hand_over, lambda name, *_: handed.append(Path(name).absolute()))
    with handing_over(Path("new"), Owner(1, 1), ["data"]):
        os.chdir(own)
    assert handed == [own.parent / "new", own.parent / "new/data"]


def test_a_path_stays_relative_in_its_own_folder_even_if_that_is_deleted(tmp_path):
    assert AnchoredPath(Path("data")).path == Path("data")
    Path("gone").mkdir()
    os.chdir("gone")
    (tmp_path / "gone").rmdir()
    assert AnchoredPath(Path("../data")).path == Path("../data")
