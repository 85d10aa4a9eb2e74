"""Node processes come from a fork server, and behave like processes that were started afresh."""

import contextlib
import errno
import os
import signal
from multiprocessing.connection import Pipe
from pathlib import Path
from unittest.mock import Mock

import psutil
import pytest

from paxos_engine.distributed.control import Control
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.supervisor import launcher
from paxos_engine.distributed.supervisor.child import Child
from paxos_engine.distributed.supervisor.launcher import Launcher
from paxos_engine.distributed.supervisor.node_files import NodeFiles
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.inspection import has_ended

PROGRAM = """
from paxos_engine.distributed.supervisor import child, launcher
from paxos_tui.__main__ import main

launcher.CAN_PRELOAD = {preload}
child.MIN_RESTART_SECONDS = child.MAX_RESTART_SECONDS = {restart_seconds}
main()
"""

MACHINE = """
import atexit, os, pathlib, signal, subprocess, sys

from paxos_engine.roles.history.machine import KeyValueStore as Machine

HERE = pathlib.Path(__file__).parent
if sys.argv[1] == "L1":
    assert not signal.pthread_sigmask(signal.SIG_BLOCK, [])
    assert subprocess.call("exit 7", shell=True) == 7
    atexit.register(print, "L1 has ended", file=sys.stderr)
"""

STUCK = """
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # as under nohup
    helper = subprocess.Popen(["sleep", "600"])
    (HERE / "stuck").touch()
    sum(range(10**18))  # holds the interpreter, so that no thread or handler can run
"""


@pytest.fixture
def start(tmp_path: Path):
    """Return a function that runs `up` for a leader and an acceptor."""
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, machine="own:Machine")
    (cluster.directory / "own.py").write_text(MACHINE)

    def run(restart_seconds: float, preload: bool = launcher.CAN_PRELOAD) -> LocalCluster:
        program = PROGRAM.format(preload=preload, restart_seconds=restart_seconds)
        cluster.program = ("-c", program)
        cluster.start("L1", "A1")
        return cluster

    yield run
    cluster.stop()


def family(cluster: LocalCluster) -> list[psutil.Process]:
    """Return the fork server, and then its descendants."""
    (server,) = psutil.Process(cluster.process.pid).children()
    return [server, *server.children(recursive=True)]


def wait_until_up(cluster: LocalCluster, name: str, incarnation: int) -> None:
    wait_for(lambda: (s := cluster.status(name)).incarnation == incarnation and s.status == "up")


@pytest.mark.slow
@pytest.mark.parametrize("preload", sorted({False, launcher.CAN_PRELOAD}))
def test_a_restart_loads_the_current_machine_and_all_end_with_a_killed_supervisor(start, preload):
    cluster = start(restart_seconds=600, preload=preload)
    for name in ("L1", "A1"):
        assert name in psutil.Process(cluster.status(name).pid).cmdline()
    os.kill(cluster.status("L1").pid, signal.SIGUSR1)
    wait_for(lambda: cluster.status("L1").reason == "killed by SIGUSR1")
    (cluster.directory / "own.py").write_text(MACHINE + "    os._exit(3)")
    cluster.request("L1", Control("recover"))
    wait_for(lambda: cluster.status("L1").reason == "exited with code 3")
    (cluster.directory / "own.py").write_text(MACHINE + STUCK)
    cluster.request("L1", Control("recover"))
    wait_for((cluster.directory / "stuck").exists)

    processes = family(cluster)
    assert len(processes) == 4  # with the helper of the state machine
    psutil.Process(cluster.status("A1").pid).suspend()
    cluster.process.kill()
    try:
        wait_for(lambda: all(map(has_ended, processes)))
    finally:
        for process in processes:
            with contextlib.suppress(psutil.NoSuchProcess):
                process.kill()
    assert "Traceback" not in cluster.log_file.read_text()


@pytest.mark.slow
def test_nodes_restart_without_their_fork_server_and_stop_cleanly_beside_a_new_one(start):
    cluster = start(restart_seconds=0.05)
    old = family(cluster)
    old[0].kill()
    for name in ("L1", "A1"):
        wait_until_up(cluster, name, incarnation=2)
    assert all(map(has_ended, old))
    warning = f"the fork server (pid {old[0].pid}) has ended, so its nodes are killed"
    assert warning in cluster.log_file.read_text()

    new = family(cluster)
    new[0].terminate()  # as a service manager does, which signals every process
    new[0].suspend()
    assert cluster.stop() == 0
    assert all(map(has_ended, new))
    log = cluster.log_file.read_text()
    assert (log.count("fork server"), log.count("L1 has ended")) == (1, 1)
    assert "Traceback" not in log


@pytest.mark.parametrize(
    ("prelude", "problem"),
    [
        ("sys.exit(1)", "the fork server has failed"),
        ("time.sleep(600)", "the fork server has failed"),
        ("os.fork = lambda: os.close(-1)", os.strerror(errno.EBADF)),
    ],
)
def test_a_node_that_cannot_be_forked_is_an_error(tmp_path, monkeypatch, prelude, problem):
    (tmp_path / "sitecustomize.py").write_text(f"import os, sys, time\n{prelude}")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setattr(launcher, "CAN_PRELOAD", False)
    monkeypatch.setattr(launcher, "ANSWER_SECONDS", 0.05 if "sleep" in prelude else TIMEOUT)
    before = psutil.Process().children()
    ours, theirs = Pipe()
    with ours, theirs, contextlib.closing(Launcher()) as nodes:
        for _ in range(2):
            with pytest.raises(OSError, match=problem):
                nodes.launch("A1", theirs.fileno())
    assert psutil.Process().children() == before


@pytest.mark.parametrize(
    ("machine", "name", "own_seed"),
    [("shop:Till", "L2", True), ("shop:Till", "A1", False), ("", "L2", False)],
)
def test_only_a_leader_of_a_users_machine_needs_a_new_interpreter(
    tmp_path, no_syncs, machine, name, own_seed
):
    cluster = LocalCluster(tmp_path / "c", machine=machine)
    files = NodeFiles(cluster.spec, NodeStore(cluster.spec, name))
    nodes = Mock(Launcher, **{"launch.side_effect": InterruptedError})
    child = Child(cluster.spec, cluster.key, files, False, nodes)
    with pytest.raises(InterruptedError):
        child._spawn()
    child.channel.close()
    assert nodes.launch.call_args.kwargs == {"own_seed": own_seed}


@pytest.mark.slow
def test_the_fork_server_has_one_thread_and_a_node_only_its_own_descriptors():
    (ours, theirs) = Pipe()
    (other, its) = Pipe()
    with ours, theirs, other, its, contextlib.closing(Launcher()) as nodes:
        first = nodes.launch("A1", theirs.fileno())
        second = nodes.launch("A2", its.fileno())
        for node in map(psutil.Process, (first.pid, second.pid)):
            wait_for(lambda node=node: node.num_fds() == 4)  # the standard streams and its channel
        assert node.parent().num_threads() == 1
        first.send_signal(signal.SIGKILL)
        first.wait(TIMEOUT)
        assert (first.returncode, second.poll()) == (-signal.SIGKILL, None)
