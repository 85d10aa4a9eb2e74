"""Logs the failures of a running cluster, and notices when it can no longer answer."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Iterable

from paxos_engine.node.node import Node
from paxos_engine.roles.config import ProtocolConfig
from paxos_engine.roles.leader import PaxosLeader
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
        config: the nodes and quorums.
        on_fatal: called after each breakdown that leaves too few nodes, once `fatal` is set.
    """

    def __init__(self, config: ProtocolConfig, on_fatal: Callable[[], None]) -> None:
        self.messages: tuple[str, ...] = ()
        self.fatal: Callable[[], ClusterFailed] | None = None  # makes the waiters' exception
        self._config = config
        self._on_fatal = on_fatal
        self._reported: set[str] = set()
        self._lost: dict[str, str] = {}  # node -> why it cannot help to answer
        self._history_needed: dict[str, int] = {}  # leader -> the instance that it must fetch
        self._cause: tuple[str, BaseException | None] | None = None  # of the latest breakdown
        self._refusals: dict[str, BaseException] = {}  # leader -> why it refused a snapshot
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
            _log.warning("%s is broken: %s", node.name, node.defect, exc_info=node.error)
        else:
            self.report(f"{node.name} is broken", node.error)
        with self._lock:
            self._lost[node.name] = "broken"
            self._cause = (f"{node.name}: {node.defect}", node.error)
        self._check_fatal()

    def node_wiped(self, name: str) -> None:
        """Note that a node has lost its disk and may not rejoin. That alone is no failure."""
        with self._lock:
            self._lost.setdefault(name, "wiped")
        self._check_fatal()

    def check_leader(self, leader: PaxosLeader) -> None:
        """Report a failed snapshot, and note whether `leader` depends on a peer's history.

        Call it on the leader's thread, after each turn.
        """
        name, log = leader.name, leader.log
        if (error := log.restore_error) is not None:
            log.restore_error = None
            self._refusals[name] = error
            self.report(f"{name} refused a snapshot from a peer", error)
        if log.size_error is not None:
            self.report(f"{name} cannot take a snapshot", log.size_error)
        known = self._history_needed.get(name, 0)
        needed = max(known, leader.history_needed)
        if needed > log.chosen_up_to:
            if needed != known or error is not None:
                with self._lock:
                    self._history_needed[name] = needed
                self._check_fatal()
        elif known:
            with self._lock:
                del self._history_needed[name]
                self._refusals.pop(name, None)

    def guard_clock(self, clock: Callable[[], float], began: float) -> Callable[[], float]:
        """Return the trace's clock: it counts from `began` and stands still while `clock` raises.

        An event without a time would leave a hole in the trace, and its readers would wait there.
        """
        last = 0.0

        def guarded() -> float:
            nonlocal last
            try:
                last = clock() - began
            except Exception as error:
                self.report("the clock failed", error)
            return last

        return guarded

    def _check_fatal(self) -> None:
        """Fail all pending commands and subscriptions if a failure has left too few nodes."""
        with self._lock:
            cause = self._cause
            for name in self._history_needed:
                if (refusal := self._refusals.get(name)) is not None:
                    cause = (f"{name}: {error_text(refusal)}", refusal)
            if self.fatal is None and cause is not None and (reason := self._why_unavailable()):
                detail, error = cause
                message = f"{reason} ({detail})"
                self.fatal = lambda: _cluster_failed(error, message)
                self.messages += (message,)
        if self.fatal is not None:
            self._on_fatal()

    def _why_unavailable(self) -> str:
        """Return why no command can be answered any more; empty while one can."""
        config = self._config
        lost = dict.fromkeys(self._history_needed, "unable to catch up") | self._lost

        def states(names: Iterable[str]) -> str:
            return " or ".join(sorted({lost[name] for name in names if name in lost}))

        if all(name in lost for name in config.leader_names):
            return f"every leader is {states(config.leader_names)}"
        if sum(name not in lost for name in config.acceptor_names) < config.quorums.phase2:
            return f"too many acceptors are {states(config.acceptor_names)}"
        return "the client is broken" if all(name in lost for name in config.client_names) else ""
