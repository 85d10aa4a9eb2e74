"""What an attached console sees when it is late or slow, or loses a machine."""

import contextlib
import random
import shutil
import signal
from collections.abc import Callable
from pathlib import Path

import pytest

from paxos_engine import ClusterView, ConfigError, connect, read_trace
from paxos_engine.distributed.attach import attached, collector
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.distributed.events.eventlog import EventWriter
from paxos_engine.distributed.spec import CLUSTER_FILE, MIN_EVENT_BYTES, Options
from paxos_engine.roles.events import AcceptedValue, Synced
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_tui.commands.reports.check import check_file
from tests.distributed.contact import lasting_contact
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.inspection import follow

SMALLEST = {"leaders": 1, "acceptors": 1, "clients": 1}


@pytest.mark.slow
def test_a_stuck_or_late_console_skips_but_learns_the_faults_and_finds_a_violation(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(attached, "MAX_BACKLOG", 50)
    monkeypatch.setattr(attached, "MAX_LAG_SECONDS", 0.5)
    options = Options(event_bytes=MIN_EVENT_BYTES)
    with contextlib.ExitStack() as stack:
        nodes = stack.enter_context(LocalCluster(tmp_path / "c", **SMALLEST, options=options))
        stuck = stack.push(AttachedCluster(nodes.directory, catch_up=0.2))
        stuck_view = follow(stuck)  # not read for a while
        stuck.faults.set_disk_delay(0.001)
        with connect(nodes.directory, TIMEOUT) as connection:
            for _ in range(40):
                connection.submit("x" * (MIN_EVENT_BYTES // 40)).result(TIMEOUT)
        wait_for(lambda: stuck.lag > 1.5)
        wait_for(lambda: stuck_view().skipped and stuck.why_unchecked and stuck.lag < 0.5)

        monkeypatch.undo()
        late = stack.push(AttachedCluster(nodes.directory, record=tmp_path / "late.jsonl"))
        view = follow(late)
        wait_for(lambda: view().primaries and view().faults["disk_delay"] and late.why_unchecked)
        assert (late.has_foreign_faults, stuck.has_foreign_faults) == (True, False)
        stuck.stop()
        wait_for(lambda: not view().faults["disk_delay"])
        assert (late.violation, stuck.violation) == (None, None)

        nodes.control("A1", "kill")
        files = nodes.spec.events_dir("A1").iterdir()
        assert sum(path.stat().st_size for path in files) < 1.2 * MIN_EVENT_BYTES
        with contextlib.closing(EventWriter(nodes.spec.events_dir("A1"), 2)) as faulty:
            for n in (1000, 1001):
                vote = AcceptedValue(999, ProposalNumber(n, 1), Command("C1", n, "x"), n)
                faulty.publish("A1", vote, Synced(n, 1, 1))
        assert wait_for(lambda: view().violation).rule == "at most one value is chosen"
    assert check_file(tmp_path / "late.jsonl").verdict == "violated"


@pytest.mark.slow
def test_a_silent_machine_is_unreachable_not_crashed_and_comes_back(tmp_path: Path) -> None:
    here = LocalCluster(tmp_path / "here", on_thread=True, **SMALLEST)
    there = LocalCluster(shutil.copytree(here.directory, tmp_path / "there"))
    with contextlib.ExitStack() as stack:
        stack.push(here).start("L1", "C1")
        stack.push(there).start("A1")
        cluster = stack.push(AttachedCluster(here.directory))
        view = follow(cluster)
        wait_for(lambda: view().primaries)
        check_a_paused_acceptor_holds_up_a_command(cluster, view)
        answered = view().answered
        stack.callback(there.process.send_signal, signal.SIGCONT)
        there.process.send_signal(signal.SIGSTOP)  # only the supervisor: A1 keeps voting
        assert cluster.submit("incr x").result(TIMEOUT).result == "1"
        wait_for(lambda: view().answered > answered and cluster.why_unchecked)
        assert cluster.why_unchecked == "contact with A1 was lost"
        assert cluster.problems == ["A1 is unreachable"]
        assert not view().nodes["A1"].status_seen
        with pytest.raises(ValueError, match="A1 is unreachable"):
            cluster.recover("A1")
        there.process.send_signal(signal.SIGCONT)
        wait_for(lambda: view().nodes["A1"].status_seen and not cluster.problems)

        file = there.directory / CLUSTER_FILE
        file.write_text(file.read_text().replace(there.spec.id, "0" * 16))
        with pytest.raises(ConfigError, match="runs with a different cluster"):
            AttachedCluster(there.directory)
    assert (cluster.violation, cluster.failures) == (None, ())


def check_a_paused_acceptor_holds_up_a_command(
    cluster: AttachedCluster, view: Callable[[], ClusterView]
) -> None:
    cluster.pause("A1")
    wait_for(lambda: view().nodes["A1"].status == "paused")
    future = cluster.submit("incr paused")
    with pytest.raises(TimeoutError):
        future.result(0.3)
    cluster.recover("A1")
    assert future.result(TIMEOUT).result == "1"
    wait_for(lambda: view().nodes["A1"].status == "up" and view().answered)


def test_without_a_cluster_an_old_recording_is_kept(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(collector, "UNREACHABLE_SECONDS", 0.05)
    (record := tmp_path / "old.jsonl").write_text("old")
    with pytest.raises(ConnectionError, match="is paxos-tui up running"):
        AttachedCluster(LocalCluster(tmp_path / "c").directory, record=record)
    assert record.read_text() == "old"


@pytest.mark.soak
@pytest.mark.timeout(300)
def test_random_kills_under_load_give_a_complete_and_safe_recording(tmp_path: Path) -> None:
    rng = random.Random(1)
    record = tmp_path / "run.jsonl"
    with (
        lasting_contact(),
        LocalCluster(tmp_path / "c", options=Options(snapshot_every=50)) as nodes,
        AttachedCluster(nodes.directory, record=record, catch_up=300) as cluster,
    ):

        def load(seconds: float) -> None:
            end = cluster.now + seconds

            def step() -> bool:
                for _ in range(3 - cluster.unanswered):
                    cluster.submit(f"incr k{rng.randrange(50)}")
                return cluster.now >= end

            wait_for(step)

        for node in rng.choices([*nodes.spec.nodes], k=48):
            cluster.faults.set_profile(rng.choice(["calm", "calm", "hostile"]))
            load(rng.random())
            cluster.crash(node)
            load(rng.random())
            cluster.recover(node)
    assert (cluster.explanation, cluster.why_unchecked) == ([], "")
    assert check_file(record).verdict == "safe"


MACHINES = """
from paxos_engine.roles.history.machine import KeyValueStore
class Own(KeyValueStore): pass
def store(): return KeyValueStore()
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("machine", "is_own"), [("", False), ("attached:store", False), ("attached:Own", True)]
)
def test_the_recording_says_whether_the_machine_is_the_store(machine, is_own, tmp_path) -> None:
    nodes = LocalCluster(tmp_path / "c", machine=machine, **SMALLEST)
    (nodes.directory / "attached.py").write_text(MACHINES)
    with nodes, connect(nodes.directory, TIMEOUT) as connection:
        connection.submit("get k").result(TIMEOUT)
        AttachedCluster(nodes.directory, record=tmp_path / "run.jsonl").start().stop()
    assert read_trace(tmp_path / "run.jsonl").header.has_own_machine is is_own
