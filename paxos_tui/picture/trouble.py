"""Tells the trouble that lasts at the moment shown, which is loud, from that which is over."""

from typing import Final, NamedTuple

from paxos_engine import ClusterView
from paxos_engine.ladder.rows import FaultState, Row
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_tui.folding.fold import Fold
from paxos_tui.folding.notices import NOTICE


class Trouble(NamedTuple):
    """What is wrong at one moment.

    Args:
        fault_rows: the `seq` of each row that began a fault which is still on.
        incidents: those that are not over.
        waiting_since: when the oldest unanswered command was submitted.
    """

    fault_rows: frozenset[int] = frozenset()
    incidents: tuple[Incident, ...] = ()
    waiting_since: float | None = None

    @classmethod
    def of(cls, view: ClusterView, setting: FaultState) -> Trouble:
        """Return the trouble in `view`. `setting` is that of the last row up to its moment."""
        changes = (node.changed for node in view.nodes.values() if node.status != "up")
        fault_rows = setting.network_rows.union(entry.seq for entry in changes if entry)
        return cls(fault_rows, tuple(view.incidents.current), view.pending.waiting_since)

    def began_with(self, row: Row) -> bool:
        """Return whether a row shows the start of a fault that is still on."""
        if row.kind == NOTICE:
            return any(incident.start == row.t for incident in self.incidents)
        return row.seq in self.fault_rows

    def includes(self, headline: Incident, fold: Fold) -> bool:
        """Return whether an incident that a fold names goes on. It may stand for several."""
        alike = (it for it in self.incidents if it.kind is headline.kind)
        return any(it.start == headline.start or fold.covers(it.seq) for it in alike)

    def still_waits(self, fold: Fold) -> bool:
        """Return whether the oldest command that waited at the end of a fold is unanswered."""
        since = fold.following.totals.waiting_since
        return since is not None and since == self.waiting_since


NO_TROUBLE: Final = Trouble()
