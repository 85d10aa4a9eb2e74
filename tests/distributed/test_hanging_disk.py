"""A disk that does not answer stalls only its own node, and no command."""

import json
import os
import signal
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from paxos_engine.distributed import disk_worker, ownership, status
from paxos_engine.distributed.control import Control, Restart
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.process import disk_watchdog
from paxos_engine.distributed.rpc import RpcError
from paxos_engine.distributed.spec import Options
from paxos_engine.distributed.supervisor import child, supervisor
from paxos_engine.distributed.supervisor.launcher import LaunchedProcess
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

OPTIONS = Options(heartbeat_every=0.05, election_timeout=0.3)

SITECUSTOMIZE = """
import os, time

def hanging(call, flag):
    def wrapper(*args, **options):
        path = paths.get(args[0], args[0]) if args else ""
        while os.access(flag + volume_of(str(path)), os.F_OK):
            time.sleep(0.05)
        result = call(*args, **options)
        if call.__name__ == "open":
            paths[result] = path
        return result
    return wrapper

def volume_of(path):
    parts = path.split("/")
    return parts[parts.index("A1") - 1] if "A1" in parts else "none"

paths = {}
for name in ("stat", "listdir", "scandir", "statvfs", "open"):
    setattr(os, name, hanging(getattr(os, name), os.environ["FLAGS"] + "/reads-"))
os.pwrite = hanging(os.pwrite, os.environ["FLAGS"] + "/writes-")
"""


@contextmanager
def hanging(path: Path | str, calls: str = "stat listdir scandir statvfs open") -> Iterator[None]:
    """Make the calls of this process wait, if they name something under `path`."""
    answers = threading.Event()

    def slowed(call):
        def wait_and_call(first=".", *arguments, **options):
            if str(first).startswith(str(path)):
                assert answers.wait(3 * TIMEOUT)
            return call(first, *arguments, **options)

        return wait_and_call

    with pytest.MonkeyPatch.context() as patch:
        for name in calls.split():
            patch.setattr(os, name, slowed(getattr(os, name)))
        try:
            yield
        finally:
            answers.set()


def new_cluster(tmp_path: Path, **options) -> LocalCluster:
    return LocalCluster(tmp_path / "c", options=OPTIONS, leaders=1, clients=1, **options)


def hang_warnings(directory: Path, timeout: float = TIMEOUT) -> str:
    result = run("status", directory, "--strict", "--json", "--timeout", timeout)
    assert result.exit_code == 1
    warnings = json.loads(result.stdout)["warnings"]
    return "".join(risk["text"] for risk in warnings if risk["kind"] == "disk_hanging")


def kill_and_await_restart(cluster: LocalCluster, name: str) -> None:
    pid = cluster.status(name).pid
    os.kill(pid, signal.SIGKILL)
    wait_for(lambda: (node := cluster.status(name)).pid != pid and node.status == "up")


@pytest.mark.slow
def test_the_supervisor_serves_the_others_and_names_the_disk(tmp_path: Path, caplog) -> None:
    with new_cluster(tmp_path, on_thread=True) as cluster, hanging(cluster.spec.data_dir("A1")):
        problem = f"the disk of A1 does not answer ({cluster.spec.data_dir('A1')})"
        assert cluster.status("A1").reason  # or `replace` would rely on an old table of disks
        kill_and_await_restart(cluster, "A2")
        assert problem in hang_warnings(cluster.directory)
        assert problem in caplog.text
        assert problem in mistake("replace", cluster.directory, "A1")
        with pytest.raises(RpcError, match="does not answer"):
            cluster.request("A1", Restart(owner=""))
        cluster.stop()


@pytest.fixture
def flags(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder in which a file such as `reads-data` stalls that part of A1 in child processes."""
    (tmp_path / "sitecustomize.py").write_text(SITECUSTOMIZE)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setenv("FLAGS", str(tmp_path))
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize("calls", ["reads", "writes"])
def test_up_notices_by_itself_and_the_node_goes_on_afterwards(flags: Path, calls: str) -> None:
    with new_cluster(flags) as cluster:
        (flags / f"{calls}-data").touch()
        assert run("submit", cluster.directory, "incr n").output == "1\n"
        wait_for(lambda: "the disk of A1 does not answer" in cluster.log_file.read_text())
        assert str(cluster.spec.data_dir("A1")) in hang_warnings(cluster.directory)
        assert "does not answer" in mistake("restart", cluster.directory, "all")
        assert run("backup", cluster.directory, flags / "backup").exit_code == 0
        (flags / f"{calls}-data").unlink()
        wait_for(lambda: run("status", cluster.directory, "--strict").exit_code == 0)
        assert cluster.status("A1").incarnation == 1


@pytest.mark.slow
@pytest.mark.parametrize("part", ["data", "state", "events"])
def test_up_stops_and_starts_with_a_hanging_disk(flags: Path, part: str) -> None:
    with new_cluster(flags) as cluster:
        (flags / f"reads-{part}").touch()
        cluster.request("A1", Restart(owner="", force=True))
        wait_for(lambda: cluster.status("A1").hanging_disk.endswith(f"{part}/A1"))
        assert cluster.stop() == 0
        cluster.start()
        assert run("submit", cluster.directory, "incr n").output == "1\n"
        assert f"{part}/A1" in hang_warnings(cluster.directory)
        (flags / f"reads-{part}").unlink()
        wait_for(lambda: cluster.status("A1").status == "up")
        assert "A1 of" in mistake("up", cluster.directory, "A1")  # it has been locked


@pytest.mark.slow
def test_a_process_that_cannot_be_killed_holds_nothing_up(tmp_path: Path, monkeypatch) -> None:
    with new_cluster(tmp_path, on_thread=True) as cluster:
        monkeypatch.setattr(LaunchedProcess, "send_signal", lambda process, number: None)
        for module in (child, supervisor):
            monkeypatch.setattr(module, "STOP_SECONDS", 0.2)
        with pytest.raises(RpcError, match="has not ended yet"):
            cluster.request("A1", Control("kill"))
        kill_and_await_restart(cluster, "A2")


@pytest.fixture
def stopped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, no_syncs: None) -> Path:
    """The directory of a cluster that does not run."""
    for module in (disk_worker, status):
        monkeypatch.setattr(module, "HANG_SECONDS", 0.2)
    spec = plan_cluster(tmp_path / "c")
    write_cluster(spec)
    for name in spec.nodes:
        with NodeStore(spec, name) as store:
            store.create()
    return spec.directory


def test_commands_name_the_disk_of_a_stopped_cluster(stopped: Path) -> None:
    problem = f"the disk of L1 does not answer ({stopped / 'state/L1'})"
    with hanging(stopped / "state/L1"):
        assert problem in hang_warnings(stopped, 0.1)
        assert problem in mistake("init", stopped.with_name("new"), "--from", stopped)
        assert problem in mistake("up", stopped, "--new")


def test_status_ends_if_a_disk_hangs_after_its_first_answer(stopped: Path, monkeypatch) -> None:
    monkeypatch.setattr(disk_worker, "HANG_SECONDS", TIMEOUT)
    with hanging(stopped / "data/A1", "stat scandir"):
        assert "the disk of A1 was not read in time" in hang_warnings(stopped, 0.1)


def test_root_hands_over_all_but_a_hanging_folder(stopped: Path, caplog) -> None:
    with hanging("A1"), ownership.handing_over(stopped, ownership.Owner(os.getuid(), os.getgid())):
        pass
    assert f"{stopped / 'data/A1'} does not answer" in caplog.text


def test_the_watchdog_reports_only_the_call_that_hangs(monkeypatch) -> None:
    monkeypatch.setattr(disk_watchdog, "HANG_SECONDS", 0.05)
    reported = []
    with closing(disk_watchdog.DiskWatchdog(reported.append)) as watchdog:
        assert watchdog.call(Path("quick"), int, "7") == 7
        watchdog.call(Path("slow"), wait_for, lambda: reported)
    assert reported == [Path("slow")]
