"""The timeline of a running cluster."""

from paxos_engine import Cluster
from paxos_engine.runtime.console_controls import ConsoleControls
from paxos_tui.live_cluster import SILENT_STATUSES, ObservedCluster
from paxos_tui.text import sentence, visible
from paxos_tui.timeline.index import LiveIndex
from paxos_tui.timeline.timeline import Timeline


class LiveTimeline(Timeline):
    """The timeline of a running cluster, including its past.

    Args:
        cluster: not started yet.
    """

    is_live = True

    def __init__(self, cluster: ObservedCluster) -> None:
        self.index = LiveIndex(cluster)
        self._cluster = cluster
        self._local_cluster = cluster if isinstance(cluster, Cluster) else None
        super().__init__(self.index.source, self.index, "paxos-tui", follows=True)
        self.origin = cluster.past
        if self._local_cluster is not None:
            controls = ConsoleControls(self._local_cluster)
            controls.report_timers()
            self.pace = controls.pace
            self.log.pace = self.pace

    @property
    def advice(self) -> str:
        """How to let a stopped cluster go on, if its present is on the screen."""
        return "Stopped: space goes on." if self.is_stopped and self.follows else ""

    @property
    def is_behind_faults(self) -> bool:
        """Whether the newest view still lacks a fault or a recovery that was just ordered."""
        cluster = self._cluster
        view = self.latest
        for node in (*view.leaders, *view.acceptors):
            is_down = cluster.is_failed(node.name)
            is_silent = is_down and cluster.status(node.name) in SILENT_STATUSES
            if node.status_seen and not is_silent and is_down == (node.status == "up"):
                return True
        return not self.has_foreign_faults and cluster.faults.rules != view.fault_rules

    @property
    def lag(self) -> float:
        """The seconds by which the index lags the cluster."""
        return self.index.lag

    def postpone_checkpoints(self, postpone: bool) -> None:
        """Put off checkpoints of the index, which would delay a key, or allow them again."""
        self.index.postpones_checkpoints = postpone

    def work_once(self) -> bool:
        """Seek one chunk, if a seek is pending. New events are left to `index_until`."""
        return self.is_seeking and super().work_once()

    def _unchecked(self) -> str:
        return self.index.unchecked  # the cluster's own checker knows

    def describe_reach(self) -> str:
        """Return how far back the cursor can go, and why; "" if it can go to the start."""
        return self.index.describe_reach()

    def describe_missing(self) -> str:
        """Return a sentence on the events that are missing at the cursor; "" if there are none."""
        missing = super().describe_missing()
        if missing and self.seq < self.index.source.complete_from:
            return sentence(self.describe_reach())
        return missing

    def _why_missing(self) -> str:
        return "they were not kept"

    @property
    def notes(self) -> list[str]:
        """Status notes on a pending seek, on display lag, and on logs that were moved."""
        cursor = self.cursor
        notes = [self._seek_note(cursor.target)] if cursor.target is not None else []
        if self.index.lag >= 0.5:
            notes.append(f"screen {self.index.lag:.1f} s behind")
        return notes + self._moved_log_notes()

    def _moved_log_notes(self) -> list[str]:
        """Say why nodes have failed by themselves, which their events do not."""
        cluster = self._local_cluster
        if cluster is None:
            return []
        down = filter(cluster.is_failed, cluster.nodes)  # `status` warns of "up" before the start
        failed = (name for name in down if cluster.status(name) == "failed")
        notes = [f"{name} waits: {why}" for name in failed if (why := cluster.why_down(name))]
        return [visible(note, full=True) for note in notes[:1]]
