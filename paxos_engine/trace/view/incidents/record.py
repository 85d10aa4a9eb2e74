"""`IncidentRecord`: follows the incidents of a run, and credits each with its consequences."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.attributes import copy_attributes
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.view.incidents.conditions import Diagnosis
from paxos_engine.trace.view.incidents.incident import (
    ABSENCES,
    NODE_FAULTS,
    OUTAGES,
    Condition,
    Incident,
    IncidentKind,
    PrimaryChange,
)
from paxos_engine.trace.view.incidents.progress import SAMPLE_SECONDS, RecentProgress, is_standstill
from paxos_engine.trace.view.state import ClusterState

INCIDENT_EVENTS: Final[frozenset[type[ev.Event]]] = frozenset((
    *DOWN_OR_UP, ev.Header, ev.NewDisk, ev.Admitted, ev.FaultsChanged,
    ev.BecamePrimary, ev.Yielded, ev.Skipped,
))  # fmt: skip
"""The events that may begin or end an incident."""

MAX_INCIDENTS: Final = 1_000
"""Incidents that are kept. Older ones that are over are only counted."""

MIN_SILENT_INSTANCES: Final = 12
"""A node that misses fewer in a row, without a known fault, may just be unlucky."""

AFTERMATH_SECONDS: Final = 2.0
"""How long after an incident a takeover still counts as its consequence."""


class DroppedIncidents(NamedTuple):
    """What is left of the incidents that are no longer kept."""

    total: int = 0
    longest_wait: float = 0.0
    end: float = 0.0
    last: int = 0  # the highest of their instances

    def including(self, incident: Incident) -> DroppedIncidents:
        """Return these totals with one more incident. An outage counts as part of its cause."""
        return DroppedIncidents(
            self.total if incident.kind in OUTAGES else self.total + 1,
            max(self.longest_wait, incident.longest_wait),
            max(self.end, incident.end or 0.0),
            max(self.last, incident.last),
        )


class IncidentRecord:
    """The incidents of a run, in the order in which they began."""

    def __init__(self) -> None:
        self.version = 0  # changes whenever an incident does
        self.dropped = DroppedIncidents()
        self.primary = ""  # the last leader that took over; empty if none is known
        self.takeover_seq: int | None = None  # of its takeover; None once it has stepped down
        self.has_unsafe_restart = False  # a node came back without all that it had synced
        self.progress = RecentProgress()
        self.sample_due = 0.0
        self.latest_entry: ev.Entry | None = None
        self._incidents: dict[int, Incident] = {}  # by id
        self._current: dict[Condition, int] = {}
        # Until when recent incidents, by id, kept commands from being answered, or delayed them.
        self._blocked_until: dict[int, float] = {}
        self._slowed_until: dict[int, float] = {}
        self._crash_seqs: dict[str, int] = {}  # a client's earlier commands wait no longer

    def copy(self) -> IncidentRecord:
        """Return an independent copy."""
        clone = IncidentRecord()
        copy_attributes(clone, self)
        clone._incidents = self._incidents.copy()
        clone._current = self._current.copy()
        clone._blocked_until = self._blocked_until.copy()
        clone._slowed_until = self._slowed_until.copy()
        clone._crash_seqs = self._crash_seqs.copy()
        return clone

    # --- queries -------------------------------------------------------------------------

    def __iter__(self) -> Iterator[Incident]:
        return iter(self._incidents.values())

    def __reversed__(self) -> Iterator[Incident]:
        return reversed(self._incidents.values())

    @property
    def current(self) -> list[Incident]:
        """The incidents that are not over."""
        return [self._incidents[key] for key in self._current.values()]

    def between(self, first: int, last: int) -> list[Incident]:
        """Return the incidents that touch the instances from `first` to `last`."""
        return [it for it in self if first <= it.last and it.first <= last and it.first <= it.last]

    def obstacles(self, since: float = inf) -> list[Incident]:
        """Return the incidents that hold up commands now, or have done so lately after `since`.

        Those that only delay commands count if none has blocked them.
        """
        for ends in (self._blocked_until, self._slowed_until):
            if found := [self._incidents[key] for key, until in ends.items() if until >= since]:
                return found
        return []

    # --- updates -------------------------------------------------------------------------

    def sample(self, entry: ev.Entry, view: ClusterState) -> None:
        """Note what the passing of time shows, before an entry from `sample_due` on is applied."""
        before = self.latest_entry
        if before is not None and is_standstill(view, before, entry):
            key = self._begin(Condition(IncidentKind.STANDSTILL), before, view)
            self._end(key, entry, view)
            self._blocked_until[key] = entry.t
        self.progress = self.progress.with_sample(view)
        self.sample_due = entry.t + SAMPLE_SECONDS
        self._review(entry, view)
        waiting_since = self._waiting_since(view)
        if waiting_since < entry.t and type(entry.event) is not ev.Skipped:
            self.note_wait(waiting_since, entry.t)
        horizon = min(waiting_since, entry.t - AFTERMATH_SECONDS)
        for ends in (self._blocked_until, self._slowed_until):
            for key in [key for key, until in ends.items() if until < horizon]:
                del ends[key]

    def apply(self, entry: ev.Entry, view: ClusterState) -> None:
        """Follow one of `INCIDENT_EVENTS`, which the view has applied."""
        if entry.node == self.primary and isinstance(entry.event, ev.Yielded | ev.Restarted):
            self.takeover_seq = None
        match entry.event:
            case ev.BecamePrimary():
                if self.primary not in ("", entry.node):
                    self._note_takeover(entry, view)
                if self.primary != entry.node or self.takeover_seq is None:
                    self.takeover_seq = entry.seq
                self.primary = entry.node
            case ev.Restarted(note=note):
                self.has_unsafe_restart |= note.startswith("UNSAFE")
            case ev.Crashed() if entry.node in view.nodes:
                self._crash_seqs[entry.node] = entry.seq
            case ev.Skipped(count) if count:
                self.primary = ""
        self._review(entry, view)

    def note_wait(self, since: float, now: float, instance: int = 0) -> None:
        """Credit a command's wait to the incidents that have held it up, and to its instance."""
        if not (self._blocked_until or self._slowed_until):
            return
        for incident in self.obstacles(since):
            until = self._blocked_until.get(incident.id, inf)
            # Once it stopped blocking and another went on, the rest of the wait is the other's.
            end = until if self._is_superseded(incident, since) else now
            seconds = end - max(since, incident.start)
            credited = incident.with_wait(seconds, instance)
            if credited is not incident:
                self._store(credited)

    def _is_superseded(self, incident: Incident, since: float) -> bool:
        """Return whether an incident stopped blocking after `since`, while another went on."""
        until = self._blocked_until.get(incident.id, inf)
        if not since <= until < inf:
            return False
        ends = reversed(self._blocked_until.items())
        others = (self._incidents[key] for key, end in ends if end > until)
        if incident.lost_leaders or incident.kind is IncidentKind.NO_LEADER:
            # The old primary blocks until the takeover, which is still part of the same outage.
            return any(not other.lost_leaders or other.start >= until for other in others)
        return any(others)

    def _waiting_since(self, view: ClusterState) -> float:
        waiting = (it for it in view.pending.values() if it.seq > self._crash_seqs.get(it.node, -1))
        return next((command.since for command in waiting), inf)

    def _note_takeover(self, entry: ev.Entry, view: ClusterState) -> None:
        recent = self.obstacles(entry.t - AFTERMATH_SECONDS)
        direct = [it for it in recent if it.kind in ABSENCES and self.primary in it.nodes]
        indirect = [it for it in recent if it.lost_quorum or it.kind not in NODE_FAULTS | OUTAGES]
        if direct or indirect:
            cause = max(direct or indirect, key=lambda it: it.id)
        else:
            key = self._begin(Condition(IncidentKind.TAKEOVER, (self.primary,)), entry, view)
            self._end(key, entry, view)
            cause = self._incidents[key]
        seconds = entry.t - cause.start if direct and not cause.is_partial else None
        takeover = cause.takeover or PrimaryChange(entry.node, entry.seq, entry.t, seconds)
        self._store(cause._replace(takeover=takeover, takeover_count=cause.takeover_count + 1))

    def _review(self, entry: ev.Entry, view: ClusterState) -> None:
        """Begin and end incidents, so that the current ones are the conditions of `view`."""
        if view.header is None:
            return
        if not self.primary:  # its takeover may be among missing events
            self.primary = next((node.name for node in view.leaders if node.leads), "")
        diagnosis = Diagnosis(view, self.primary)
        conditions = list(diagnosis.conditions(self._current))
        conditions += self._silences(view, conditions)
        for condition in [it for it in self._current if it not in conditions]:
            self._end(self._current.pop(condition), entry, view)
        for condition in conditions:
            if condition not in self._current:
                self._current[condition] = self._begin(condition, entry, view)
        for ends in (self._blocked_until, self._slowed_until):
            ends.update({key: entry.t for key, until in ends.items() if until == inf})
        for condition, key in self._current.items():
            if diagnosis.blocks(condition):
                self._blocked_until[key] = inf
            elif diagnosis.slows(condition):
                self._slowed_until[key] = inf
            if diagnosis.costs_quorum(condition) and not self._incidents[key].lost_quorum:
                self._store(self._incidents[key]._replace(lost_quorum=True))
            if diagnosis.costs_leaders(condition) and not self._incidents[key].lost_leaders:
                self._store(self._incidents[key]._replace(lost_leaders=True))

    def _silences(self, view: ClusterState, faults: list[Condition]) -> list[Condition]:
        """Return a condition for each node that takes no part, though no fault can be to blame."""
        if view.fault_rules.has_adversary or view.fault_rules.cuts:
            return []
        excused = {name for fault in faults for name in fault.nodes}
        last_due = view.matrix.highest_chosen - MIN_SILENT_INSTANCES
        last_due = min(last_due, self.progress.settled_up_to)
        found = []
        for node in (*view.leaders, *view.acceptors):
            if node.name in excused or self.progress.has_advanced(node):
                continue
            silence = Condition(IncidentKind.SILENT, (node.name,))
            if silence in self._current or self._first_lacking(node.name, view) <= last_due:
                found.append(silence)
        return found

    def _begin(self, condition: Condition, entry: ev.Entry, view: ClusterState) -> int:
        """Add an incident, and return its id."""
        incident = Incident(
            self.version,
            *condition,
            seq=entry.seq,
            start=entry.t,
            first=self._first_instance(condition, entry, view),
            is_partial=_is_inferred(condition.kind, entry),
        )
        if len(self._incidents) >= MAX_INCIDENTS:
            self._drop_oldest()
        self._store(incident)
        return incident.id

    def _end(self, key: int, entry: ev.Entry, view: ClusterState) -> None:
        incident = self._incidents[key]
        last = view.matrix.highest
        if incident.kind in OUTAGES and view.pending:  # they wait for the next instance
            last = max(last, incident.first)
        is_partial = incident.is_partial or _is_inferred(incident.kind, entry)
        ended = incident._replace(
            end_seq=entry.seq,
            end=entry.t,
            last=last,
            last_chosen=view.matrix.highest_chosen,
            is_partial=is_partial,
        )
        self._store(ended)

    def _store(self, incident: Incident) -> None:
        self._incidents[incident.id] = incident
        self.version += 1

    def _drop_oldest(self) -> None:
        if oldest := next((incident for incident in self if incident.is_over), None):
            self.dropped = self.dropped.including(oldest)
            del self._incidents[oldest.id]
            self._blocked_until.pop(oldest.id, None)
            self._slowed_until.pop(oldest.id, None)

    def _first_instance(self, condition: Condition, entry: ev.Entry, view: ClusterState) -> int:
        """Return the first instance that an incident can affect if it begins now."""
        if condition.kind is IncidentKind.WIPED:
            return 1
        if condition.kind not in ABSENCES or not condition.nodes:
            return _next_undecided(view)
        if not view.tells_messages and condition.kind is not IncidentKind.SILENT:
            return _next_undecided(view)  # the node may not have been asked for earlier ones
        first = min(self._first_lacking(name, view) for name in condition.nodes)
        if condition.kind is IncidentKind.SILENT or type(entry.event) is ev.Crashed:
            return first  # a silence is noticed late, and a power cut takes older votes back
        return max(first, self.progress.settled_up_to + 1)

    def _first_lacking(self, name: str, view: ClusterState) -> int:
        """Return the instance since which a node has nothing, unless for an earlier incident."""
        first = _next_undecided(view)
        lacking = view.matrix.coverage.lacking.get(name)
        if lacking is None or first - 1 not in lacking:
            return first
        explained = max((it.last for it in self if it.can_cost(name)), default=0)
        not_missed = max(explained, view.before_trace, view.nodes[name].applied_up_to)
        start = max(not_missed + 1, lacking.run_start(first - 1))
        unasked = view.matrix.coverage.unasked[name]
        return next((at for at in range(start, first) if at not in unasked), first)


def _next_undecided(view: ClusterState) -> int:
    return max(view.matrix.highest_chosen, view.before_trace) + 1


def _is_inferred(kind: IncidentKind, entry: ev.Entry) -> bool:
    """Return whether an incident begins or ends at `entry` only for want of its own event."""
    if kind is IncidentKind.SILENT:
        return True
    is_reported = type(entry.event) in INCIDENT_EVENTS - {ev.Skipped}
    return kind in NODE_FAULTS | OUTAGES and not is_reported
