"""Logs the failures of a running cluster, and notices when it can no longer answer."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable

from paxos_engine.node import Node
from paxos_engine.roles.config import ProtocolConfig
from paxos_engine.roles.machine import error_text
from paxos_engine.storage.disk import StorageError

_log = logging.getLogger(__name__)


class OutcomeUnknown(Exception):
    """A command has no answer. It may or may not be chosen, so it cannot be called failed."""


class ClusterFailed(OutcomeUnknown):
    """Too many nodes are broken for the cluster to answer again. `__cause__` is what broke one."""


def _cluster_failed(cause: BaseException | None, message: str) -> ClusterFailed:
    """Return a new exception. Waiters must not share one: each raise adds to its traceback."""
    error = ClusterFailed(message)
    error.__cause__ = cause
    return error


class Failures:
    """The failures of one cluster. Any thread may report one.

    Args:
        shape: the nodes and quorums.
        on_fatal: called after each breakdown that leaves too few nodes, once `fatal` is set.
    """

    def __init__(self, shape: ProtocolConfig, on_fatal: Callable[[], None]) -> None:
        self.messages: tuple[str, ...] = ()
        self.fatal: Callable[[], ClusterFailed] | None = None  # makes the waiters' exception
        self._shape = shape
        self._on_fatal = on_fatal
        self._reported: set[str] = set()
        self._broken: set[str] = set()
        self._lock = threading.Lock()

    def report(self, summary: str, error: BaseException) -> None:
        """Log `error` with its traceback, once for each `summary`."""
        message = f"{summary}: {error_text(error)}"
        with self._lock:
            if summary in self._reported:
                return
            self._reported.add(summary)
            self.messages += (message,)
        _log.error("%s", message, exc_info=error)

    def node_broke(self, node: Node) -> None:
        """Report a node that has stopped for good."""
        if node.error is None or isinstance(node.error, StorageError):
            # A failed disk is no bug: Paxos is there to survive it.
            _log.warning("%s is broken: %s", node.name, node.defect)
        else:
            self.report(f"{node.name} is broken", node.error)
        with self._lock:
            self._broken.add(node.name)
            if self.fatal is None and (lack := self._lack()):
                message = f"{lack} ({node.name}: {node.defect})"
                self.fatal = lambda: _cluster_failed(node.error, message)
                self.messages += (message,)
        if self.fatal is not None:
            self._on_fatal()

    def guard_clock(self, clock: Callable[[], float]) -> Callable[[], float]:
        """Return a clock for the trace, which stands still while `clock` raises.

        An event without a time would leave a hole in the trace, and its readers would wait there.
        """
        last = 0.0

        def guarded() -> float:
            nonlocal last
            try:
                last = clock()
            except Exception as error:
                self.report("the clock failed", error)
            return last

        return guarded

    def _lack(self) -> str:
        """Return why no command can be answered any more; empty while one can."""
        shape = self._shape
        if self._broken.issuperset(shape.leader_names):
            return "every leader is broken"
        if len({*shape.acceptor_names} - self._broken) < shape.quorums.phase2:
            return "too many acceptors are broken"
        return "the client is broken" if self._broken.issuperset(shape.client_names) else ""
