"""Runs the workload on PySyncObj, a Raft library in Python (the `bench` extra).

The replicas either share one process, as our nodes do, or have one each, as in a deployment.
Commands are submitted inside the leader, which is PySyncObj's best case.
"""

import importlib.util
import json
import logging
import os
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, Final, NamedTuple

import psutil  # type: ignore[import-untyped]

from benchmarks.measuring.driver import OnReply, Window, closed_loop
from benchmarks.systems.deployed import Deployed, takeover_figures

PLAIN: Final = "PySyncObj"
BATCHING: Final = "PySyncObj, batching"
PROCESSES: Final = "PySyncObj, processes"
BATCHING_PROCESSES: Final = "PySyncObj, batching, processes"

SKIPPED: Final = "PySyncObj: skipped: not installed (make bench installs it)"

JOURNAL_NOTE: Final = (
    "PySyncObj's journal is mapped memory that it does not sync before it answers:"
    " a power cut can lose acknowledged commands"
)

SETTINGS: Final[Mapping[str, Mapping[str, Any]]] = {
    PLAIN: {"appendEntriesUseBatch": False},
    BATCHING: {"appendEntriesPeriod": 0.01, "autoTickPeriod": 0.01},
}
"""Two tunings that beat its defaults: no batching, and batches at a tenth of the period."""

ELECTION_TIMEOUT: Final = 60.0
"""Seconds to wait for the replicas to connect and elect a leader."""


FOLLOWER: Final = {"raftMinTimeout": 600, "raftMaxTimeout": 601, "connectionTimeout": 602}
"""Timeouts that keep a replica from campaigning, so that the client's replica becomes leader."""


class Deployment(NamedTuple):
    """The number of replicas, the value size in bytes, and how the replicas run."""

    nodes: int
    size: int = 16
    durable: bool = False
    processes: bool = False


def is_installed() -> bool:
    """Return whether PySyncObj can be imported."""
    return importlib.util.find_spec("pysyncobj") is not None


def load(
    outstanding: int, seconds: float, warm_up: float, setting: str, deployment: Deployment
) -> dict[str, float]:
    """Return throughput and latencies in a closed loop; `setting` is a key of `SETTINGS`."""
    with deploy(setting, deployment) as system:
        window = Window(warm_up, seconds, outstanding)
        closed_loop(system.submit, outstanding, window)
        return window.figures()


@contextmanager
def deploy(setting: str, deployment: Deployment) -> Iterator[Deployed]:
    """Run the replicas, with the leader in this process."""
    with ExitStack() as stack:
        leader = _leader(start_cluster(stack, SETTINGS[setting], deployment))
        value = "v" * deployment.size

        def submit(done: OnReply) -> None:
            def on_reply(result: object, error: int) -> None:
                done(None if not error else RuntimeError(f"PySyncObj: error {error}"))

            leader.put(value, callback=on_reply)

        followers = [child.pid for child in psutil.Process().children()]
        yield Deployed(submit, {"replica": [os.getpid(), *followers]})


def takeover(nodes: int) -> dict[str, float]:
    """Kill the leader's process, and return the time until a surviving replica gets an answer."""
    from pysyncobj import SyncObjConf  # noqa: PLC0415 - an extra

    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=Path.cwd())))
        addresses = [f"127.0.0.1:{port}" for port in free_ports(nodes)]
        own, *others = addresses
        options = {
            address: {**SETTINGS[PLAIN], "journalFile": str(directory / f"journal{index}")}
            for index, address in enumerate(addresses)
        }
        children = {other: _spawn(stack, other, addresses, options[other]) for other in others}
        replica = _start_replica(own, addresses, options[own] | FOLLOWER)
        stack.callback(replica.destroy)
        _wait_until(replica.isReady)
        for name in FOLLOWER:  # another process leads, so this one may campaign from now on
            setattr(replica.conf, name, getattr(SyncObjConf(), name))
        time.sleep(1 + random.random())
        leader = children.get(str(replica.getStatus()["leader"]))
        if leader is None:
            raise RuntimeError("PySyncObj: the leader changed by itself")
        answered = threading.Event()
        start = time.perf_counter()
        leader.kill()
        while time.perf_counter() < start + ELECTION_TIMEOUT:
            # A command that was forwarded to the dead leader is lost, so retry.
            replica.put("after", callback=lambda result, error: None if error else answered.set())
            if answered.wait(0.05):
                seconds = time.perf_counter() - start
                return takeover_figures(seconds, replica.conf.appendEntriesPeriod)
    raise RuntimeError(f"PySyncObj: no takeover within {ELECTION_TIMEOUT:.0f} seconds")


def start_cluster(
    stack: ExitStack, setting: Mapping[str, Any], deployment: Deployment
) -> list[Any]:
    """Start the replicas, and return those in this process. Closing `stack` stops them all."""
    parent = Path.cwd() if deployment.durable else None
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
    addresses = [f"127.0.0.1:{port}" for port in free_ports(deployment.nodes)]
    replicas = []
    for index, address in enumerate(addresses):
        journal = str(directory / f"journal{index}") if deployment.durable else None
        options = {**setting, "journalFile": journal}
        if deployment.processes and index > 0:
            _spawn(stack, address, addresses, options | FOLLOWER)
        else:
            replicas.append(_start_replica(address, addresses, options))
            stack.callback(replicas[-1].destroy)
    return replicas


def _spawn(
    stack: ExitStack, address: str, addresses: list[str], options: Mapping[str, Any]
) -> subprocess.Popen[bytes]:
    command = [sys.executable, "-m", __name__, json.dumps([address, addresses, options])]
    child = stack.enter_context(
        subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True)
    )
    stack.callback(child.kill)
    return child


def _start_replica(address: str, addresses: list[str], options: Mapping[str, Any]) -> Any:
    from pysyncobj import SyncObj, SyncObjConf, replicated  # noqa: PLC0415 - an extra

    logging.disable(logging.CRITICAL)

    class Store(SyncObj):  # type: ignore[misc] # it ships no types
        """A minimal state machine, which stores the last value."""

        def __init__(self, own: str, others: list[str], conf: Any) -> None:
            super().__init__(own, others, conf)
            self.last = ""

        @replicated  # type: ignore[untyped-decorator]
        def put(self, value: str) -> str:
            """Apply a command."""
            self.last = value
            return value

    # PySyncObj unpickles its input, and listens on all interfaces by default.
    conf = SyncObjConf(bindAddress=address, connectionRetryTime=0.2, **options)
    return Store(address, [other for other in addresses if other != address], conf)


def _leader(replicas: list[Any]) -> Any:
    """Wait until all replicas are ready under one leader, and return it."""
    _wait_until(lambda: all(replica.isReady() for replica in replicas))
    _wait_until(lambda: all(map(replicas[0].isNodeConnected, replicas[0].otherNodes)))
    local = {str(replica.selfNode): replica for replica in replicas}
    return local[str(replicas[0]._getLeader())]  # noqa: SLF001 - it has no public name


def _wait_until(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + ELECTION_TIMEOUT
    while not condition():
        if time.monotonic() > end:
            raise RuntimeError(f"PySyncObj: no leader within {ELECTION_TIMEOUT:.0f} seconds")
        time.sleep(0.05)


def free_ports(count: int) -> list[int]:
    """Return `count` loopback ports that are currently free."""
    sockets = [socket.socket() for _ in range(count)]
    try:
        for sock in sockets:
            sock.bind(("127.0.0.1", 0))
        return [sock.getsockname()[1] for sock in sockets]
    finally:
        for sock in sockets:
            sock.close()


def main() -> None:
    """Run one replica until standard input closes, so that it cannot outlive its parent."""
    replica = _start_replica(*json.loads(sys.argv[1]))
    sys.stdin.read()
    replica.destroy()


if __name__ == "__main__":
    main()
