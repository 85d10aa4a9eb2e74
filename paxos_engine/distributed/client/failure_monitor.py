"""Finds out for a waiting program whether too many nodes are broken for it to get an answer."""

import contextlib
import math
import threading
import time
import weakref
from collections.abc import Collection, Mapping
from typing import Final

from paxos_engine.distributed.control import GetStatus, NodeStatus
from paxos_engine.distributed.dead_ends import lost_history, stuck_phase_one
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.rpc import RpcClient, RpcError
from paxos_engine.distributed.spec import ClusterSpec

POLL_SECONDS: Final = 0.5
"""How long a caller waits before the supervisors are asked, and the time between two polls."""


class FailureMonitor:
    """Polls the supervisors, which outlive a broken node. It is thread-safe and never waits.

    Its sockets are released when it is closed, or when nothing refers to it any more.
    """

    def __init__(self, spec: ClusterSpec, key: ClusterKey) -> None:
        self._spec = spec
        self._key = key
        self._lock = threading.RLock()
        self._closed = False
        self._clients: dict[str, RpcClient] = {}  # opened on first use
        self._close_clients = weakref.finalize(self, _close_all, self._clients)
        self._close_clients.atexit = False  # a thread may still be using them
        self._polled_at = -math.inf
        self._requests: dict[str, int | None] = {}  # node -> request id, in the current poll
        self._replies: dict[str, NodeStatus] = {}  # in the current poll
        self._last_polled_at = -math.inf  # of the last finished poll
        self._last_replies: list[NodeStatus] = []

    def check(self, waiting_since: float) -> str:
        """Return why the cluster has failed, or "". Call it regularly while waiting.

        Polls from before `waiting_since` do not count: the nodes may have been repaired.
        """
        now = time.monotonic()
        with self._lock:
            if self._closed or now - waiting_since < POLL_SECONDS:
                return ""
            self._receive()
            failure = self._failure() if self._polled_at >= waiting_since else ""
            if now - self._polled_at >= POLL_SECONDS:
                self._last_polled_at = self._polled_at
                self._last_replies = list(self._replies.values())
                self._polled_at = now
                self._requests = {}
                self._replies = {}
            self._send()
            return failure

    def reports(self, since: float) -> list[NodeStatus]:
        """Return the replies to the last poll that `check` has finished, unless it is older."""
        with self._lock:
            return self._last_replies if self._last_polled_at >= since else []

    def close(self) -> None:
        """Close the sockets; `check` finds nothing from now on."""
        with self._lock:
            self._closed = True
            self._close_clients()

    def _failure(self) -> str:
        spec = self._spec
        nodes = list(self._replies.values())
        broken = {
            node.name: node.reason if node.status in ("broken", "failed") else "its disk is lost"
            for node in nodes
            if node.is_out
        }
        return (
            describe_failure(spec, broken, {node.name for node in nodes if node.joining})
            or stuck_phase_one(spec, nodes)
            or lost_history(spec, nodes)
        )

    def _send(self) -> None:
        for name in (*self._spec.leaders, *self._spec.acceptors):
            if name not in self._clients:
                self._clients[name] = RpcClient(self._spec, self._key, name)
            if self._requests.get(name) is None:
                self._requests[name] = self._clients[name].send(GetStatus())

    def _receive(self) -> None:
        for name, client in self._clients.items():
            with contextlib.suppress(RpcError):  # the caller's own requests report a refusal
                while (response := client.receive()) is not None:
                    node = response.result(NodeStatus)
                    if response.id == self._requests.get(name):
                        self._replies[name] = node


def _close_all(clients: Mapping[str, RpcClient]) -> None:
    for client in clients.values():
        client.close()


def describe_failure(
    spec: ClusterSpec, broken: Mapping[str, str], joining: Collection[str] = ()
) -> str:
    """Return why no command can be answered, given each broken node's reason; "" if one can.

    Nodes that are `joining` do not help: only nodes that can answer commands can admit them.
    """
    for names, needed, summary in (
        (spec.leaders, 1, "every leader is broken"),
        (spec.acceptors, spec.protocol.quorums.phase2, "too many acceptors are broken"),
    ):
        lost = [name for name in names if name in broken]
        waiting = [name for name in names if name in joining]
        if lost and len(names) - len(lost) - len(waiting) < needed:
            also = " or not admitted" if len(names) - len(lost) >= needed else ""
            return f"{summary}{also} ({lost[0]}: {broken[lost[0]]})"
    return ""
