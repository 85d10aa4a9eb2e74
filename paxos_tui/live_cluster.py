"""The console's interfaces to a running cluster, whether it is in this process or attached."""

from concurrent.futures import Future
from typing import Final, Protocol

from paxos_engine import ClusterConfig, ClusterView, FaultPlan, Past, Reply, Violation
from paxos_engine.checks.base import Invariant
from paxos_engine.roles.quorum import Quorums
from paxos_engine.runtime.endings import without_unanswered_log
from paxos_engine.runtime.ui_priority import UiPriority
from paxos_engine.trace.hub import Trace

SILENT_STATUSES: Final = ("unreachable", "unresponsive", "refused")
"""The trace does not show these statuses of an attached node, which may still take part."""


class ObservedCluster(Protocol):
    """The read-only interface for timelines: a running cluster's trace and safety verdict."""

    ui_priority: UiPriority
    faults: FaultPlan

    @property
    def trace(self) -> Trace:
        """The stream of events."""

    @property
    def past(self) -> Past | None:
        """The journal of the nodes' inputs, if there is one."""

    @property
    def now(self) -> float:
        """The present time on the trace's clock."""

    @property
    def why_unchecked(self) -> str:
        """Why the checker cannot confirm safety; empty while it sees every event."""

    @property
    def checked_rules(self) -> tuple[Invariant, ...]:
        """The rules that are checked."""

    @property
    def violation(self) -> Violation | None:
        """The first violation."""

    @property
    def explanation(self) -> list[str]:
        """The first violation in plain words."""

    def status(self, node: str) -> str:
        """Return the last known status of a node, such as "up"."""

    def is_failed(self, node: str) -> bool:
        """Return whether a node is not known to be up."""

    def new_view(self, kept: int | None = None) -> ClusterView:
        """Return an empty view that keeps at least `kept` instances."""


class LiveCluster(ObservedCluster, Protocol):
    """The interface through which the console controls a cluster. Only `stop` may block."""

    config: ClusterConfig
    leaders: list[str]
    acceptors: list[str]
    nodes: list[str]
    quorums: Quorums

    @property
    def unanswered(self) -> int:
        """How many of the console's commands have no answer yet."""

    @property
    def failures(self) -> tuple[str, ...]:
        """The exceptions that stopped a thread, one line each."""

    @property
    def recording_error(self) -> str:
        """Why the recording is incomplete, or ""."""

    def start(self) -> object:
        """Start the background threads."""

    def stop(self, *, wait: bool = True) -> None:
        """Stop the background threads and complete the recording; see `Cluster.stop`."""

    def submit(self, value: str | bytes) -> Future[Reply]:
        """Submit a value."""

    def give_up(self) -> None:
        """Stop waiting for the console's unanswered commands."""

    def fill_gaps(self) -> None:
        """Make the leaders fill their gaps now."""

    def fail(self, node: str) -> None:
        """Stop a node's sending and receiving."""

    def pause(self, node: str) -> None:
        """Pause a node."""

    def recover(self, node: str) -> None:
        """Bring a node back, or raise ValueError with the reason."""


def stop_at_once(cluster: LiveCluster) -> None:
    """Stop without waiting for commands or logging them, for a caller that reports them itself."""
    with without_unanswered_log():
        cluster.stop(wait=False)
