"""Runs the workload on our nodes as processes, started by `paxos-tui init` and `up`."""

import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Final

import psutil  # type: ignore[import-untyped]

from benchmarks.systems import ours
from benchmarks.systems.deployed import Deployed, takeover_figures
from paxos_engine import relax_collector
from paxos_engine.distributed.client.connection import Connection, connect
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.spec import ClusterSpec, Options
from paxos_engine.distributed.status import ClusterStatus, cluster_status

LOG_NAME: Final = "up.log"
"""The log of `up`, beside the cluster's directory."""


@contextmanager
def deploy(options: Options) -> Iterator[Deployed]:
    """Run the default cluster of `init`, with `options`."""
    with running(options) as (spec, connection, supervisor):
        by_name = _pids(_status(spec))
        kinds = {"leader": spec.leaders, "acceptor": spec.acceptors, "client": spec.clients}
        pids = {kind: [by_name[name] for name in names] for kind, names in kinds.items()}
        submit = ours.submitter(connection, ours.value_of(16))
        servers = [child.pid for child in psutil.Process(supervisor).children()]
        yield Deployed(submit, {**pids, "supervisor": [supervisor], "fork server": servers})


def takeover() -> dict[str, float]:
    """Kill the primary, and return the time until the next command is answered."""
    options = Options()
    with running(options) as (spec, connection, _):
        time.sleep(2 + random.random())  # past the start, and anywhere between two heartbeats
        status = _status(spec)
        assert status.primary is not None
        start = time.perf_counter()
        os.kill(_pids(status)[status.primary], signal.SIGKILL)
        connection.submit("after").result(ours.TIMEOUT)
        return takeover_figures(time.perf_counter() - start, options.heartbeat_every)


@contextmanager
def running(options: Options) -> Iterator[tuple[ClusterSpec, Connection, int]]:
    """Yield a cluster that has answered a command, a connection, and the supervisor's pid."""
    relax_collector()
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=Path.cwd())))
        spec = plan_cluster(directory / "cluster", options=options)
        write_cluster(spec)
        log = stack.enter_context((directory / LOG_NAME).open("wb"))
        command = [sys.executable, "-m", "paxos_tui", "up", str(spec.directory), "--new"]
        up = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log))
        stack.callback(up.terminate)
        assert up.stdout is not None
        if not up.stdout.readline():
            raise RuntimeError(Path(log.name).read_text(encoding="utf-8").strip())
        connection = stack.enter_context(closing(connect(spec.directory, timeout=ours.TIMEOUT)))
        try:
            connection.submit("first").result(ours.TIMEOUT)
            yield spec, connection, up.pid
        except BaseException:
            connection.close(wait=False)  # Ctrl-C has also stopped `up`
            raise


def _pids(status: ClusterStatus) -> dict[str, int]:
    return {node.name: node.pid for node in status.nodes if node.pid}


def _status(spec: ClusterSpec) -> ClusterStatus:
    status = cluster_status(spec, load_key(spec.directory), ours.TIMEOUT)
    if not status.can_choose:
        raise RuntimeError(status.reason)
    return status
