"""Runs the workload on etcd, as a reference for a replicated log in compiled code.

It needs `etcd` on the PATH. Each member is a process and syncs every write. One client thread sends
HTTP requests to the leader, with a connection for each outstanding command.
"""

import base64
import json
import random
import re
import selectors
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, Final

from benchmarks.measuring.driver import OnReply, Window, closed_loop
from benchmarks.systems.deployed import Deployed, takeover_figures
from benchmarks.systems.syncobj import free_ports

NAME: Final = "etcd"
SKIPPED: Final = "etcd: skipped: not installed (Debian: apt install etcd-server)"
NOTE: Final = "etcd: a process per member, every write synced; the client is Python over HTTP"

MAX_OUTSTANDING: Final = 1_024
"""etcd is skipped above this many outstanding commands, because each needs a connection."""

HEARTBEAT: Final = 0.1
"""The default heartbeat interval of etcd, in seconds."""

ELECTION_TIMEOUT: Final = 30.0
"""Seconds to wait for the members to connect and elect a leader."""


def is_installed() -> bool:
    """Return whether `etcd` is on the PATH."""
    return shutil.which("etcd") is not None


def load(
    outstanding: int, seconds: float, warm_up: float, nodes: int, size: int
) -> dict[str, float]:
    """Return throughput and latencies of `nodes` members with values of `size` bytes."""
    with deploy(outstanding, nodes, size) as system:
        window = Window(warm_up, seconds, outstanding)
        closed_loop(system.submit, outstanding, window)
        return window.figures()


@contextmanager
def deploy(outstanding: int, nodes: int, size: int) -> Iterator[Deployed]:
    """Run `nodes` members, with `outstanding` connections to the leader."""
    with _cluster(nodes) as (leader, members), Client(leader, outstanding, size) as client:
        yield Deployed(client.submit, {"member": [member.pid for member in members.values()]})


def takeover(nodes: int) -> dict[str, float]:
    """Kill the leader, and return the time until another member answers a write."""
    with _cluster(nodes) as (leader, members):
        time.sleep(1 + random.random())
        start = time.perf_counter()
        members.pop(leader).kill()
        url = f"http://127.0.0.1:{min(members)}/v3/kv/put"
        while time.perf_counter() < start + ELECTION_TIMEOUT:
            # A write that was forwarded to the dead leader would wait for seconds, so retry.
            with suppress(OSError), urllib.request.urlopen(url, b'{"key": "a2V5"}', HEARTBEAT):
                return takeover_figures(time.perf_counter() - start, HEARTBEAT)
    raise RuntimeError(f"etcd: no takeover within {ELECTION_TIMEOUT:.0f} seconds")


class Client:
    """A connection pool with a reader thread, which puts `size`-byte values to one member."""

    def __init__(self, port: int, connections: int, size: int) -> None:
        value = base64.b64encode(b"v" * size).decode()
        body = json.dumps({"key": base64.b64encode(b"key").decode(), "value": value})
        head = f"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n"
        self._request = (head + body).encode()
        self._selector = selectors.DefaultSelector()
        self._waiting: dict[socket.socket, OnReply] = {}
        self._idle = [socket.create_connection(("127.0.0.1", port)) for _ in range(connections)]
        self._buffers = dict.fromkeys(self._idle, b"")
        for sock in self._idle:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._selector.register(sock, selectors.EVENT_READ)
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Client:
        self._thread.start()
        return self

    def __exit__(self, *error: object) -> None:
        self._stopping.set()
        self._thread.join()
        for sock in self._buffers:
            sock.close()
        self._selector.close()

    def submit(self, done: OnReply) -> None:
        """Submit one command on a connection that is idle."""
        sock = self._idle.pop()
        self._waiting[sock] = done
        sock.sendall(self._request)

    def _run(self) -> None:
        while not self._stopping.is_set():
            for key, _ in self._selector.select(0.1):
                sock = key.fileobj
                assert isinstance(sock, socket.socket)
                self._receive(sock)

    def _receive(self, sock: socket.socket) -> None:
        buffer = self._buffers[sock] + (data := sock.recv(65_536))
        failure = None if data else RuntimeError("etcd has closed a connection")
        if data and not is_complete(buffer):
            self._buffers[sock] = buffer
            return
        if data and not buffer.startswith(b"HTTP/1.1 200"):
            failure = RuntimeError(f"etcd: {buffer[:80]!r}")
        self._buffers[sock] = b""
        done = self._waiting.pop(sock)  # first, because an idle socket may be reused at once
        if failure is None:
            self._idle.append(sock)
        else:  # a failed connection is neither read nor reused
            self._selector.unregister(sock)
        done(failure)


def is_complete(response: bytes) -> bool:
    """Return whether an HTTP response has arrived with its entire body."""
    head, end, body = response.partition(b"\r\n\r\n")
    length = re.search(rb"(?i)content-length: *(\d+)", head)
    return bool(end) and length is not None and len(body) >= int(length[1])


@contextmanager
def _cluster(nodes: int) -> Iterator[tuple[int, dict[int, subprocess.Popen[bytes]]]]:
    """Run a cluster, and yield the client port of its leader and the members by client port."""
    ports = free_ports(2 * nodes)
    members = [
        (f"m{n}", f"http://127.0.0.1:{ports[n]}", f"http://127.0.0.1:{ports[nodes + n]}")
        for n in range(nodes)
    ]
    cluster = ",".join(f"{name}={peer}" for name, peer, _ in members)
    with ExitStack() as stack:
        # Use the working directory, as our cluster does: the temporary one may be in memory.
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=Path.cwd())))
        started = []
        for name, peer, client in members:
            options = {
                "name": name,
                "data-dir": directory / name,
                "listen-peer-urls": peer,
                "initial-advertise-peer-urls": peer,
                "listen-client-urls": client,
                "advertise-client-urls": client,
                "initial-cluster": cluster,
                "initial-cluster-state": "new",
                "logger": "zap",
                "log-level": "error",
            }
            flags = [f"--{key}={value}" for key, value in options.items()]
            log = stack.enter_context((directory / f"{name}.log").open("wb"))
            member = subprocess.Popen(["etcd", *flags], stdout=log, stderr=log)
            stack.callback(member.wait)
            stack.callback(member.kill)
            started.append(member)
        leader = _leader([client for _, _, client in members])
        yield leader, dict(zip(ports[nodes:], started, strict=True))


def _leader(clients: list[str]) -> int:
    """Wait until the members agree on a leader, and return its port."""
    end = time.monotonic() + ELECTION_TIMEOUT
    while time.monotonic() < end:
        try:
            statuses = [_status(client) for client in clients]
        except OSError, ValueError, KeyError:
            statuses = []
        for client, status in zip(clients, statuses, strict=False):
            if status["leader"] == status["header"]["member_id"]:
                return int(client.rpartition(":")[2])
        time.sleep(0.1)
    raise RuntimeError(f"etcd: no leader within {ELECTION_TIMEOUT:.0f} seconds")


def _status(client: str) -> dict[str, Any]:
    with urllib.request.urlopen(f"{client}/v3/maintenance/status", b"{}", timeout=5) as response:
        status: dict[str, Any] = json.load(response)
        return status
