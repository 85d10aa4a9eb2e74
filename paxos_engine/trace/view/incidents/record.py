"""`IncidentRecord`: tracks the incidents of a run, and stores the effects of each cause."""

from collections.abc import Callable, Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.attributes import copy_attributes
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.pending import PendingCommand
from paxos_engine.trace.view.incidents.cause_history import (
    AFTERMATH_SECONDS,
    PASSING_SECONDS,
    CauseHistory,
    CausePeriod,
    Fault,
    Share,
    with_deeds,
)
from paxos_engine.trace.view.incidents.causes import Cause, Diagnosis, Mechanism
from paxos_engine.trace.view.incidents.claim_deeds import ClaimDeeds
from paxos_engine.trace.view.incidents.conditions import find_conditions
from paxos_engine.trace.view.incidents.deeds import Deed, deed_of
from paxos_engine.trace.view.incidents.hindrances import Hindrances
from paxos_engine.trace.view.incidents.incident import MAX_CAUSES, Effects, Incident, PrimaryChange
from paxos_engine.trace.view.incidents.kinds import (
    ABSENCES,
    LOSSY_KINDS,
    NODE_FAULTS,
    OUTAGES,
    Condition,
    IncidentKind,
)
from paxos_engine.trace.view.incidents.progress import SAMPLE_SECONDS, RecentProgress, is_standstill
from paxos_engine.trace.view.incidents.queueing import LONG_QUEUE_SECONDS, Queueing
from paxos_engine.trace.view.reachability import is_outbid, newest_primary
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

MIN_CREDITED_WAIT: Final = 0.05
"""Shorter waits are never reported, and most commands of a load have one."""

MAX_PAST_PERIODS: Final = 256
"""The periods of faults, and those of deeds, that are kept to explain answered commands."""


class DroppedIncidents(NamedTuple):
    """Totals of the old incidents that are no longer kept."""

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
        self.cause_history = CauseHistory()
        self.hindrances = Hindrances()
        self.sample_due = 0.0
        self.latest_entry: ev.Entry | None = None
        self._incidents: dict[int, Incident] = {}  # by id
        self._current: dict[Condition, int] = {}  # oldest first
        self._past_periods: tuple[CausePeriod, ...] = ()  # those that have left `cause_history`
        self._forgotten_until = 0.0  # when the last of them ended
        self._deed_periods: tuple[CausePeriod, ...] = ()
        self._queueing = Queueing()
        self._crash_seqs: dict[str, int] = {}  # a client's earlier commands wait no longer

    def copy(self) -> IncidentRecord:
        """Return an independent copy."""
        clone = IncidentRecord()
        copy_attributes(clone, self)
        clone.hindrances = self.hindrances.copy()
        clone._incidents = self._incidents.copy()
        clone._current = self._current.copy()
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

    def shares(self, since: float, until: float, client: str) -> list[Share]:
        """Divide a wait of `client` among the faults, and what they leave among the deeds."""
        periods = self.cause_history.recent
        if self._past_periods and since <= self._forgotten_until:
            periods = tuple(sorted((*self._past_periods, *periods), key=lambda it: it.start))
        history = CauseHistory(tuple(it for it in periods if it.start <= until))
        shares = history.shares(since, until, client)
        deeds = [it for it in self._deed_periods if it.cause.client in ("", client)]
        return with_deeds(shares, deeds, since, until) if deeds else shares

    def seqs_of(self, share: Share) -> tuple[int, ...]:
        """Return the events that began the faults of a share, as far as they are kept."""
        return tuple(sorted({incident.seq for incident in self._members(share.faults)}))

    # --- updates -------------------------------------------------------------------------

    def sample(self, entry: ev.Entry, view: ClusterState) -> None:
        """Update what no event announces: standstills, silent nodes and waits that still last.

        The view calls this before it applies the first `entry` whose time is `sample_due` or later.
        """
        before = self.latest_entry
        if before is not None and is_standstill(view, before, entry):
            self._note_standstill(before, entry, view)
        self.progress = self.progress.with_sample(view)
        self.sample_due = entry.t + SAMPLE_SECONDS
        self._review(entry, view)
        horizon = entry.t - AFTERMATH_SECONDS
        if oldest := self._oldest_waiting(view):
            horizon = min(horizon, oldest.since)
            if type(entry.event) is not ev.Skipped:
                self.note_wait(oldest.since, entry.t, 0, oldest.node)
        if past := [period for period in self.cause_history.recent if period.end < horizon]:
            self._past_periods = (*self._past_periods, *past)[-MAX_PAST_PERIODS:]
            self._forgotten_until = max(self._forgotten_until, *(period.end for period in past))
            self.cause_history = self.cause_history.since(horizon)

    def apply(self, entry: ev.Entry, view: ClusterState) -> None:
        """Update the incidents for one of `INCIDENT_EVENTS`, after `view` has applied it."""
        if entry.node == self.primary and isinstance(entry.event, ev.Yielded | ev.Restarted):
            self.takeover_seq = None
        if isinstance(entry.event, ev.Yielded | ev.Failed | ev.Paused | ev.Crashed):
            view.takeovers.claim_deeds.forget(entry.node)
        match entry.event:
            case ev.BecamePrimary(number) if not is_outbid(number, view):
                claim = view.takeovers.by_number.get(number)
                deed = claim.deed if claim else None
                if not (deed and deed.is_order):
                    self._note_gap(entry, view)
                if self.primary not in ("", entry.node):
                    self._note_takeover(entry, view, deed)
                if self.primary != entry.node or self.takeover_seq is None:
                    self.takeover_seq = entry.seq
                self.primary = entry.node
            case ev.Header(is_scripted=True, ports={**ports}) if not any(ports.values()):
                self.hindrances.begin_lab(-1, latency=inf)
            case ev.Restarted(note=note):
                self.has_unsafe_restart |= note.startswith("UNSAFE")
            case ev.Crashed() if entry.node in view.nodes:
                self._crash_seqs[entry.node] = entry.seq
            case ev.Skipped(count) if count:
                self.primary = ""
                self.hindrances.by_step.clear()  # their messages may have arrived unseen
                view.takeovers.claim_deeds = ClaimDeeds()
        self._review(entry, view)

    def note_wait(self, since: float, now: float, instance: int, client: str) -> None:
        """Add a command's wait, from `since` to `now`, to the effects of its causes.

        `instance` is where the command was chosen, or 0 if that is not known yet.
        """
        if now - since < MIN_CREDITED_WAIT or not (self.cause_history.recent or self._deed_periods):
            return
        outage_starts: dict[int, float] = {}
        for share in self.shares(since, now, client):
            end = share.end if instance else share.certain_end  # a credit is never taken back
            self._credit_wait(share.faults, share.start, end, instance)
            outage_ids = {it.outage_id for it in share.periods if it.outage_id is not None}
            for key in outage_ids & self._incidents.keys():
                start = outage_starts.setdefault(key, share.start)  # it outlasts a change of cause
                outage = Fault(key, self._incidents[key].condition)
                self._credit_wait([outage], start, share.end, instance)

    def _note_delay(self, entry: ev.Entry, event: ev.Delayed | ev.Lost, view: ClusterState) -> None:
        """Note whether a message has waited long for a narrow link, or found its queue full."""
        if isinstance(event, ev.Lost):
            seconds = LONG_QUEUE_SECONDS if event.reason == ev.QUEUE_FULL else 0.0
        else:
            seconds = event.seconds if event.by == ev.QUEUED else 0.0
        before = self._queueing.seconds_at(entry.t)
        self._queueing = self._queueing.with_wait(seconds, entry.t)
        if self._queueing.seconds_at(entry.t) != before:
            self._review(entry, view)

    def note_fate(self, entry: ev.Entry, event: ev.Lost | ev.Delayed, view: ClusterState) -> None:
        """Note whether a message is lost or delayed on purpose, or by a narrow link."""
        if view.fault_rules.bandwidth:
            self._note_delay(entry, event, view)
        deed = deed_of(event, view.header, has_adversary=view.fault_rules.has_adversary)
        view.takeovers.claim_deeds.on_fate(entry, event, deed)
        if deed and (line := view.messages.line_of(event.message)):
            self.hindrances.add(line, deed)

    def note_lab_time(self, entry: ev.Entry, view: ClusterState) -> None:
        """Note what the lab holds while time passes, before the view applies `entry`."""
        if self.latest_entry and entry.t > self.latest_entry.t:
            self.hindrances.find_held(view, entry.t)
            self.review_deeds(self.latest_entry, view)

    def review_deeds(self, entry: ev.Entry, view: ClusterState) -> None:
        """Begin and end periods at `entry`, so that the current ones are the deeds that matter."""
        causes = self.hindrances.causes(view)
        current = [period for period in self._deed_periods if period.end == inf]
        if {period.cause for period in current} == set(causes):
            return
        periods = []
        for period in self._deed_periods:
            if period in current and period.cause not in causes:
                self._extend_deed(period.faults[0], entry, view)
                period = period._replace(end=entry.t)  # noqa: PLW2901
            periods.append(period)
        for cause in causes:
            if all(period.cause != cause for period in current):
                recent = CauseHistory(tuple(periods)).since(entry.t - AFTERMATH_SECONDS).recent
                repeated = (it.faults[0] for it in recent if it.cause.faults == cause.faults)
                (condition,) = cause.faults
                fault = next(repeated, None) or Fault(
                    self._begin(condition, entry, view), condition
                )
                self._extend_deed(fault, entry, view)
                periods.append(CausePeriod(cause, (fault,), entry.t))
        self._deed_periods = tuple(periods[-MAX_PAST_PERIODS:])

    def _extend_deed(self, fault: Fault, entry: ev.Entry, view: ClusterState) -> None:
        """Let the incident of a deed end at `entry`. It is never current, and repeats extend it."""
        if fault.incident_id in self._incidents:
            self._end(fault.incident_id, entry, view)

    def _credit_wait(
        self, faults: Sequence[Fault], start: float, end: float, instance: int
    ) -> None:
        newest = self._incidents.get(faults[-1].incident_id)
        if newest is None:
            return
        seconds = end - max(start, newest.start)
        self._credit(faults, lambda effects: effects.with_wait(seconds, instance))
        for incident in self._members(faults):
            if seconds > incident.longest_wait:
                self._store(incident._replace(longest_wait=seconds))

    def _credit(self, faults: Sequence[Fault], change: Callable[[Effects], Effects]) -> None:
        """Apply `change` to the effects of the cause `faults`. Its newest fault stores them."""
        *partners, newest = faults
        assert all(it.incident_id < newest.incident_id for it in partners), "oldest first"
        if incident := self._incidents.get(newest.incident_id):
            before = incident.effects_with(tuple(it.condition for it in partners))
            if (after := change(before)) != before:
                self._store(self._with_endings(incident.with_effects(after)))

    def _with_endings(self, incident: Incident) -> Incident:
        """Return `incident` with those effects marked of which it has outlasted a partner."""
        if incident.is_over:
            return incident
        older = {condition for condition, key in self._current.items() if key < incident.id}
        marked = (
            it._replace(has_ended=not older.issuperset(it.partners)) for it in incident.effects
        )
        return incident._replace(effects=tuple(marked))

    def _members(self, faults: Sequence[Fault]) -> list[Incident]:
        """Return the incidents of a cause, as far as they are kept."""
        return [self._incidents[key] for key, _ in faults if key in self._incidents]

    def _oldest_waiting(self, view: ClusterState) -> PendingCommand | None:
        waiting = (it for it in view.pending.values() if it.seq > self._crash_seqs.get(it.node, -1))
        return next(waiting, None)

    def _note_standstill(self, before: ev.Entry, after: ev.Entry, view: ClusterState) -> None:
        condition = Condition(IncidentKind.STANDSTILL)
        fault = Fault(self._begin(condition, before, view), condition)
        self._end(fault.incident_id, after, view)
        cause = Cause(Mechanism.STANDSTILL, (condition,))
        self.cause_history = self.cause_history.including(
            CausePeriod(cause, (fault,), before.t, after.t)
        )

    def _note_takeover(self, entry: ev.Entry, view: ClusterState, deed: Deed | None) -> None:
        seconds = None
        if deed is None and (period := self.cause_history.takeover_cause(entry.t)):
            faults = period.faults
            is_direct = period.cause.mechanism is Mechanism.LOST_PRIMARY and not period.is_sequel
            if is_direct and not any(it.is_partial for it in self._members(faults)):
                seconds = entry.t - period.start
        else:
            kind = IncidentKind.STAGED_TAKEOVER if deed else IncidentKind.TAKEOVER
            condition = Condition(kind, (self.primary,), deed.words if deed else "")
            key = self._begin(condition, entry, view)
            self._end(key, entry, view)
            faults = (Fault(key, condition),)
        takeover = PrimaryChange(entry.node, entry.seq, entry.t, seconds)
        self._credit(faults, lambda effects: effects.with_takeover(takeover))

    def _note_gap(self, entry: ev.Entry, view: ClusterState) -> None:
        """Store a gap that the new primary of `entry` finds, if known faults explain it.

        That takes two causes: one blocked the instance, and a later one stopped its proposer.
        """
        stopped = self.cause_history.takeover_cause(entry.t)
        earlier = stopped and self.cause_history.block_before(stopped)
        if stopped is None or earlier is None:
            return
        block = self._incidents.get(earlier.faults[-1].incident_id)
        if block is None or not block.is_over or view.matrix.complete_from > block.first:
            return
        overtaken = range(block.first, min(block.last + 1, view.matrix.highest_chosen))
        if gap := next(
            (at for at in overtaken if not view.matrix.coverage.chosen.count(at, at)), 0
        ):
            self._credit((*earlier.faults, *stopped.faults), lambda it: it._replace(gap=gap))

    def _review(self, entry: ev.Entry, view: ClusterState) -> None:
        """Begin and end incidents and periods, so that the current ones are those of `view`."""
        if view.header is None:
            return
        if not self.primary:  # its takeover may be among missing events
            self.primary = newest_primary(view.leaders) or ""
        self._credit_outages(entry.t)
        conditions = list(find_conditions(view, self._current))
        conditions += self._silences(view, conditions)
        lasting = [it for it in self._current if it in conditions]
        oldest_first = list(dict.fromkeys([*lasting, *conditions]))
        diagnosis = Diagnosis(view, oldest_first, self.primary)
        causes = diagnosis.causes(self._queueing.seconds_at(entry.t))
        conditions += [cause.outage for cause in causes if cause.outage]
        for condition in [it for it in self._current if it not in conditions]:
            key = self._current.pop(condition)
            if self._is_being_amended(self._incidents[key], conditions, entry.t):
                self._discard(Fault(key, condition))
            else:
                self._end(key, entry, view)
        first_new_id = self.version
        for condition in conditions:
            if condition not in self._current:
                self._current[condition] = self._begin(condition, entry, view)
        self.cause_history = self.cause_history.reviewed(
            causes, self._current, entry.t, first_new_id
        )
        self._credit_outages(entry.t)
        for incident in self.current:
            if (marked := self._with_endings(incident)) != incident:
                self._store(marked)

    def _is_being_amended(self, incident: Incident, present: list[Condition], now: float) -> bool:
        """Return whether a `present` fault of the same kind replaces `incident` right away.

        Cutting three links one at a time is then reported as one incident.
        """
        is_brief = now - incident.start < PASSING_SECONDS
        successors = (it for it in present if it.kind is incident.kind and it not in self._current)
        return is_brief and incident.traits.repair is not None and any(successors)

    def _discard(self, fault: Fault) -> None:
        del self._incidents[fault.incident_id]  # its successor changes the version
        self.cause_history = self.cause_history.without(fault)
        for outage in self.current:
            causes = tuple(cause for cause in outage.causes if fault.condition not in cause)
            if causes != outage.causes:
                self._store(outage._replace(causes=causes))

    def _credit_outages(self, now: float) -> None:
        """Store the cause of each present outage, and add the outage to that cause's effects."""
        for period in self.cause_history.current:
            if period.outage_id is None:
                continue
            outage = self._incidents[period.outage_id]
            cause = tuple(fault.condition for fault in period.faults)
            if cause in outage.causes[-1:] or not period.has_counted(now):
                continue
            self._store(outage._replace(causes=(*outage.causes[: MAX_CAUSES - 1], cause)))
            if outage.kind is IncidentKind.NO_LEADER:
                self._credit(period.faults, lambda effects: effects._replace(lost_leaders=True))
                continue
            self._credit(period.faults, lambda effects: effects._replace(lost_quorum=True))
            for incident in self._members(period.faults):
                self._store(incident._replace(lost_quorum=True))

    def _silences(self, view: ClusterState, faults: list[Condition]) -> list[Condition]:
        """Return a condition for each node that has stopped voting or learning.

        A node is left out if one of `faults` could explain that.
        """
        if view.fault_rules.cuts or any(fault.kind in LOSSY_KINDS for fault in faults):
            return []
        excused = {name for fault in faults for name in fault.nodes}
        leaders = {node.name for node in view.leaders}
        if view.fault_rules.groups or leaders & excused:  # a leader may have nobody to fetch from
            excused |= leaders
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
            condition,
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
        if incident.kind in OUTAGES and not incident.causes:  # it lay between two repairs
            del self._incidents[key]
            self.version += 1
            return
        last = view.matrix.highest
        if incident.kind in {*OUTAGES, IncidentKind.HINDERED} and view.pending:
            last = max(last, incident.first)  # they wait for the next instance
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
        """Return the first of the latest instances that the node `name` has missed in a row.

        Instances that an earlier incident explains do not count.
        """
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
    """Return whether the start or end of an incident is only inferred at `entry`.

    The event that would give its true time is then missing from the trace.
    """
    if kind is IncidentKind.SILENT:
        return True
    is_reported = type(entry.event) in INCIDENT_EVENTS - {ev.Skipped}
    return kind in NODE_FAULTS | OUTAGES and not is_reported
