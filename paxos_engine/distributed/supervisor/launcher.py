"""The supervisor's side of the fork server: starts node processes, and learns how they end."""

import contextlib
import logging
import os
import signal
import socket
import subprocess
import sys
import time
from typing import Final, NamedTuple

from paxos_engine.distributed.supervisor import fork_server
from paxos_engine.distributed.supervisor.fork_server import FRESH, NOTICE, Notice

CAN_PRELOAD: Final = sys.platform == "linux"
"""The system libraries of macOS may crash in a forked process, and the user's code may use them."""

ANSWER_SECONDS: Final = 60.0
"""How long the fork server may take to answer, with its own start, before it counts as dead."""

_log = logging.getLogger(__name__)


class NodeOutput(NamedTuple):
    """The descriptors to which nodes write; None for those of this process."""

    stdout: int | None
    stderr: int | None


INHERITED: Final = NodeOutput(stdout=None, stderr=None)


class Launcher:
    """Starts node processes through a fork server, which it starts when it needs one.

    If that server dies, nothing would report the exits of its nodes, or end them with the
    supervisor. So they are killed, and their restarts use a new server.
    """

    def __init__(self, output: NodeOutput = INHERITED) -> None:
        self._output = output
        self._server: tuple[subprocess.Popen[bytes], socket.socket] | None = None
        self._running: dict[int, LaunchedProcess] = {}

    def launch(self, name: str, channel: int, *, own_seed: bool = False) -> LaunchedProcess:
        """Start the node `name` with the descriptor `channel`; OSError if that fails.

        With `own_seed`, it gets a new interpreter, and so a hash seed that no other node has.
        """
        self.poll()
        self._server = self._server or _start_server(self._output)
        _, connection = self._server
        self.wake_server()
        request = FRESH + name if own_seed else name
        with contextlib.suppress(ConnectionError):  # the missing answer will show it
            socket.send_fds(connection, [request.encode()], [channel])
        while (notice := self._receive(ANSWER_SECONDS)) is not None:
            kind, pid, number = notice
            if kind == Notice.FAILED:
                raise OSError(number, os.strerror(number))
            if kind == Notice.STARTED:
                process = LaunchedProcess(self, pid)
                self._running[pid] = process
                return process
        self._abandon("does not answer")
        raise OSError("the fork server has failed")

    @property
    def descriptor(self) -> int | None:
        """What is readable from the end of a node until the next `poll`; None without a server."""
        return None if self._server is None else self._server[1].fileno()

    def poll(self) -> None:
        """Take note of the nodes that have ended."""
        while self._receive(0) is not None:
            pass

    def wait(self, process: LaunchedProcess, timeout: float) -> None:
        """Wait at most `timeout` seconds for a node to end."""
        deadline = time.monotonic() + timeout
        while process.returncode is None and (left := deadline - time.monotonic()) > 0:
            self.wake_server()
            self._receive(left)

    def wake_server(self) -> None:
        """Continue the fork server, because a stopped one answers and reports nothing."""
        assert self._server is not None
        os.kill(self._server[0].pid, signal.SIGCONT)

    def close(self) -> None:
        """Kill the fork server and the nodes that still run."""
        if self._server is None:
            return
        (server, connection) = self._server
        self._server = None
        # The nodes are in the server's process group. macOS refuses one of only zombies.
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(server.pid, signal.SIGKILL)
        server.wait()
        connection.close()
        for process in self._running.values():
            process.returncode = -signal.SIGKILL
        self._running.clear()

    def _receive(self, timeout: float) -> tuple[int, int, int] | None:
        """Return the next notice, or None if there is none in time or the server has ended."""
        if self._server is None:
            return None
        _, connection = self._server
        connection.settimeout(timeout)
        try:
            data = connection.recv(NOTICE.size)  # notices are too short to be split
        except BlockingIOError, TimeoutError:
            return None
        except ConnectionError:
            data = b""
        if not data:
            self._abandon("has ended")
            return None
        kind, pid, number = NOTICE.unpack(data)
        if kind == Notice.EXITED:
            self._running.pop(pid).returncode = number
        return kind, pid, number

    def _abandon(self, problem: str) -> None:
        if self._server is not None:
            pid = self._server[0].pid
            _log.warning("the fork server (pid %d) %s, so its nodes are killed", pid, problem)
            self.close()


class LaunchedProcess:
    """A node's process. Its `returncode` is that of `subprocess.Popen`."""

    def __init__(self, launcher: Launcher, pid: int) -> None:
        self.pid = pid
        self.returncode: int | None = None
        self._launcher = launcher

    def poll(self) -> int | None:
        """Return the exit code, or None while the process runs."""
        self._launcher.poll()
        return self.returncode

    def send_signal(self, number: signal.Signals) -> None:
        """Send a signal, unless the process has ended."""
        if self.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)
            self._launcher.wake_server()

    def wait(self, timeout: float) -> None:
        """Wait at most `timeout` seconds for the process to end."""
        self._launcher.wait(self, timeout)


def _start_server(output: NodeOutput) -> tuple[subprocess.Popen[bytes], socket.socket]:
    ours, theirs = socket.socketpair()
    mode = "--preload" if CAN_PRELOAD else "--exec"
    with theirs, contextlib.ExitStack() as on_error:
        on_error.enter_context(ours)
        server = subprocess.Popen(
            [sys.executable, "-Pm", fork_server.__name__, str(theirs.fileno()), mode],
            stdin=subprocess.DEVNULL,
            stdout=output.stdout,
            stderr=output.stderr,
            pass_fds=[theirs.fileno()],
            process_group=0,  # Ctrl-C is for the supervisor alone
        )
        on_error.pop_all()
    return server, ours
