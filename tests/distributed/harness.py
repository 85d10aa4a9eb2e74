"""A cluster of real processes on free loopback ports, for tests."""

import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from paxos_engine.distributed.control import Action, Control, GetStatus, NodeStatus
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.rpc import RpcClient
from paxos_engine.distributed.spec import CLUSTER_FILE, load_spec
from paxos_engine.distributed.status import cluster_status
from paxos_engine.distributed.supervisor.supervisor import Supervisor

TIMEOUT = 30.0


def wait_for[T](condition: Callable[[], T]) -> T:
    """Return the first true value of `condition`."""
    deadline = time.monotonic() + TIMEOUT
    while not (found := condition()):
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.03)
    return found


class LocalCluster:
    """Runs `paxos-tui up`. The options are for `plan_cluster`, unless the cluster exists.

    With `on_thread`, the supervisor runs on a thread of the test, which saves an interpreter start.
    The nodes are still processes, but there is no `process` and nothing in `log_file`.
    """

    program = ("-m", "paxos_tui")  # the arguments of the interpreter

    def __init__(self, directory: Path, *, on_thread: bool = False, **options: Any) -> None:
        self.directory = directory
        if not (directory / CLUSTER_FILE).exists():
            write_cluster(plan_cluster(directory, **options))
        self.spec = load_spec(directory)
        self.key = load_key(directory)
        self.log_file = directory.with_suffix(".log")
        self.process: subprocess.Popen[str] | None = None
        self._on_thread = on_thread
        self._thread: tuple[Supervisor, Future[None]] | None = None

    def __enter__(self) -> LocalCluster:
        try:
            self.start()
            self.wait_until_ready()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *error: object) -> None:
        self.stop()

    def start(self, *names: str) -> None:
        """Start the supervisor, with `--new` the first time, and wait for its ready line."""
        new = [] if (self.directory / "data").exists() else ["--new"]
        if self._on_thread:
            self._start_thread(names, new=bool(new))
            return
        with self.log_file.open("a") as log:
            self.process = subprocess.Popen(
                [sys.executable, *self.program, "up", self.directory, *names, *new],
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        assert self.process.stdout.readline().startswith("ready:"), self.log_file.read_text()

    def _start_thread(self, names: tuple[str, ...], *, new: bool) -> None:
        self.log_file.touch()
        supervisor = Supervisor(load_spec(self.directory), self.key, names)
        ready_or_ended = threading.Event()
        pool = ThreadPoolExecutor(1)
        run = pool.submit(supervisor.run, ready_or_ended.set, new=new)
        pool.shutdown(wait=False)
        run.add_done_callback(lambda _: ready_or_ended.set())
        self._thread = supervisor, run
        ready_or_ended.wait()
        assert not run.done(), run.result()

    def stop(self) -> int | None:
        """Stop the supervisor. A process gets SIGTERM, and its exit code is returned."""
        if self._thread is not None:
            (supervisor, run) = self._thread
            self._thread = None
            supervisor.stop()
            run.result(TIMEOUT)
        process = self.process
        self.process = None
        if process is None:
            return None
        with process:
            process.terminate()
            try:
                return process.wait(TIMEOUT)
            finally:
                process.kill()

    def wait_until_ready(self) -> str:
        """Wait until the cluster can choose, and return its primary."""
        status = cluster_status(self.spec, self.key, TIMEOUT)
        assert status.can_choose, (status, self.log_file.read_text())
        return status.primary

    def request(self, node: str, request: object) -> NodeStatus:
        with RpcClient(self.spec, self.key, node) as client:
            return client.call(request, NodeStatus, TIMEOUT)

    def status(self, node: str) -> NodeStatus:
        return self.request(node, GetStatus())

    def wait_until_applied(self, instance: int) -> None:
        """Wait until every leader reports `instance`. A status can be older than a reply."""
        leaders = self.spec.leaders
        wait_for(lambda: all((self.status(name).applied or 0) >= instance for name in leaders))

    def control(self, node: str, action: Action) -> None:
        """Act on a node, and wait for the status that follows."""
        self.request(node, Control(action))
        expected = {"kill": "crashed", "pause": "paused", "fail": "failed"}.get(action, "up")
        wait_for(lambda: self.status(node).status == expected)
