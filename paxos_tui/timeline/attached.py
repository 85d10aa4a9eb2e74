"""The timeline of a cluster of processes that the console is attached to."""

from typing import TYPE_CHECKING, Final

from paxos_engine.trace.view.reachability import smallest_quorum
from paxos_tui.live_cluster import SILENT_STATUSES
from paxos_tui.text import visible
from paxos_tui.timeline.live import LiveTimeline

if TYPE_CHECKING:  # only `attach` may import ZeroMQ
    from paxos_engine.distributed.attach.attached import AttachedCluster

NOTICEABLE_LAG: Final = 1.0


class AttachedTimeline(LiveTimeline):
    """A live timeline that also shows the supervisors' status reports.

    Args:
        cluster: not started yet.
    """

    is_attached = True

    def __init__(self, cluster: AttachedCluster) -> None:
        super().__init__(cluster)
        self.cluster = cluster
        self.is_read_only = cluster.readonly
        name = visible(cluster.spec.directory.resolve().name, 16)
        self.title = f"{name} (read-only)" if cluster.readonly else f"attached to {name}"

    @property
    def has_foreign_faults(self) -> bool:
        """Whether the supervisors report faults of another console."""
        return self.cluster.has_foreign_faults

    @property
    def reaches_no_quorum(self) -> bool:
        """Whether the silent acceptors decide if there is a quorum."""
        statuses = [self.cluster.status(name) for name in self.cluster.acceptors]
        up = statuses.count("up")
        silent = sum(status in SILENT_STATUSES for status in statuses)
        return up < smallest_quorum(self.latest) <= up + silent

    @property
    def notes(self) -> list[str]:
        """Status notes on unreachable nodes, on states that the trace missed, and on lag."""
        cluster = self.cluster
        notes: list[str] = [visible(problem, full=True) for problem in cluster.problems]
        for name, node in self.latest.nodes.items():
            status = cluster.status(name)
            is_hidden = node.role == "client" or not node.status_seen
            if is_hidden and status in ("failed", "paused", "crashed"):
                notes.append(f"{name} is {'paused' if status == 'paused' else 'down'}")
            elif cluster.is_joining(name) and cluster.why_unchecked and not node.is_joining:
                notes.append(f"{name} is joining")  # its new disk is among the missing events
        if cluster.lag < NOTICEABLE_LAG:
            return notes + super().notes
        return [*notes, f"Catching up: {cluster.lag + self.index.lag:,.0f} s behind"]
