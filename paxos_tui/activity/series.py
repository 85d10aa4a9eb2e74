"""`ActivitySeries`: a fold over the events of a run that counts answers, waits and faults."""

from collections import OrderedDict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, ClassVar, Final, Literal

from paxos_engine import ClusterView
from paxos_engine.faults.rules import CALM
from paxos_engine.roles import events as ev
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.view.incidents.record import INCIDENT_EVENTS
from paxos_tui.activity.causes import describe_misdirection, describe_share
from paxos_tui.activity.intervals import MAX_MARKS, Interval, IntervalStore, Mark
from paxos_tui.activity.marks import mark_of

MIN_OUTAGE_SECONDS: Final = 0.25
"""An outage is a time of at least this length in which commands wait and none is answered."""

MAX_OUTAGES: Final = 500
"""Outages that are kept. Beyond that, the shortest of the older half is dropped."""

MAX_CAUSES: Final = 4
"""The sentences about an outage. Each is a whole cause."""

MAX_PENDING: Final = 100_000
"""Unanswered commands that are tracked. Further ones count from their retry or answer on."""

MAX_SECONDS: Final = 1e9
"""Larger times, which only a foreign recording can have, are clamped."""

type OutageEnd = Literal["answered", "given up", "events missing", "not over"]
type _CommandKey = tuple[str, str, int]  # node, client and sequence number


@dataclass(slots=True)
class Outage:
    """A time in which commands waited and none was answered. Its texts are not escaped."""

    start: float
    end: float = 0.0
    ending: OutageEnd = "not over"
    waiting: int = 0  # the commands that waited in it, even if they were given up before its end
    causes: list[str] = field(default_factory=list)
    marks: list[Mark] = field(default_factory=list)

    @property
    def seconds(self) -> float:
        """The duration."""
        return self.end - self.start


class ActivitySeries:
    """The answers, waits, faults and outages of a run, in bounded memory.

    Args:
        header: the run's header.
        view: the source of incidents. It must have applied each entry before the series does.
    """

    def __init__(self, header: ev.Header, view: ClusterView) -> None:
        self.header = header
        self.end = 0.0  # the time of the latest event
        self._is_in_hole = False  # the latest event says that events are missing
        self.dropped_outages = 0
        self.store = IntervalStore()
        self._has_no_events = header.level == TraceLevel.COUNTERS
        self.store.last.is_incomplete = self._has_no_events
        self.view = view
        self._plan = CALM  # as of the last fault
        self._misdirected = (0.0, "")  # time and words of the last retry to an absent leader
        self._pending: OrderedDict[_CommandKey, float] = OrderedDict()  # oldest first
        self._outages: list[Outage] = []
        self._stall: Outage | None = None  # since the last answer, while commands wait
        self._last_fault_at = 0.0
        self._hole_at: float | None = None  # up to when the last hole is marked
        self._unseen_commands: set[_CommandKey] = set()  # pending, but submitted at an unknown time
        self._unseen_clients: set[str] = set()  # their events do not reach the trace

    def apply(self, entry: ev.Entry) -> None:
        """Count one entry. Most only advance the time."""
        if entry.t > self.end:
            if type(entry.event) is ev.Skipped:
                self._on_skipped(entry, entry.event)  # the hole began after the previous entry
            self.end = min(entry.t, MAX_SECONDS)
        if self._is_in_hole or (self._unseen_clients and entry.node in self._unseen_clients):
            self._current().is_incomplete = True
            self._is_in_hole = False
            self._unseen_clients.discard(entry.node)
        handler = self._handlers.get(type(entry.event))
        if handler is not None:
            handler(self, entry, entry.event)

    # --- queries -------------------------------------------------------------------------

    def resample(self, start_ms: int, end_ms: int, width_ms: int) -> list[Interval]:
        """Return adjacent intervals of one width; see `IntervalStore.resample`."""
        self._save_state()
        return self.store.resample(start_ms, end_ms, width_ms)

    def outages(self, now: float) -> list[Outage]:
        """Return the outages in time order, including one that lasts until `now`."""
        stall = self._stall
        if stall is None or now - stall.start < MIN_OUTAGE_SECONDS:
            return list(self._outages)
        return [*self._outages, self._finished(stall, now, "not over")]

    # --- intervals -----------------------------------------------------------------------

    def _current(self) -> Interval:
        """Return the interval of the latest event. Call this before the event changes anything."""
        now_ms = int(self.end * 1000)
        last = self.store.last
        if now_ms >= last.start_ms + last.width_ms:
            self._save_state()
            self.store.open(now_ms)
        return self.store.last

    def _save_state(self) -> None:
        last = self.store.last
        last.waiting_since = next(iter(self._pending.values()), None)
        last.ends_incomplete = bool(
            self._has_no_events or self._is_in_hole or self._unseen_commands or self._unseen_clients
        )

    def _extend_hole(self) -> None:
        """Mark the time since the last hole as incomplete: a command has waited in it, unseen."""
        if self._hole_at is None:
            return
        for interval in reversed(self.store):
            if interval.end < self._hole_at:
                break
            interval.is_incomplete = True
            interval.ends_incomplete = True
        self._hole_at = self.end

    # --- outages -------------------------------------------------------------------------

    def _finished(self, stall: Outage, end: float, ending: OutageEnd) -> Outage:
        client, _, _ = next(iter(self._pending), ("", "", 0))
        shares = self.view.incidents.shares(stall.start, end, client)
        shares = [share for share in shares if share.seconds]
        sentences = [describe_share(self.view, share) for share in shares]
        is_misdirected = self._misdirected[0] > stall.start
        if is_misdirected and all(share.is_of_deeds for share in shares):
            sentences.insert(0, self._misdirected[1])
        causes = list(dict.fromkeys(sentences))[:MAX_CAUSES]
        return replace(stall, end=end, ending=ending, causes=causes or [self._other_cause(stall)])

    def _other_cause(self, stall: Outage) -> str:
        """Return what the events show about an outage without obstacles."""
        if self._hole_at is not None:
            return "The cause may be among the missing events."
        if self.view.incidents.current or self._last_fault_at >= stall.start:
            return "Its cause is not known."  # a fault may have had effects that are not modelled
        return "No recorded fault explains it."

    def _end_stall(self, ending: OutageEnd) -> None:
        stall = self._stall
        self._stall = None
        if stall is None or self.end - stall.start < MIN_OUTAGE_SECONDS:
            return
        self._outages.append(self._finished(stall, self.end, ending))
        if len(self._outages) > MAX_OUTAGES:
            older = self._outages[: MAX_OUTAGES // 2]
            self._outages.remove(min(older, key=lambda outage: outage.seconds))
            self.dropped_outages += 1

    # --- event handlers ------------------------------------------------------------------

    def _add_pending(self, key: _CommandKey) -> None:
        if self._stall is None:
            self._stall = Outage(self.end, waiting=len(self._pending))
        if key not in self._pending:
            self._stall.waiting += 1
            if len(self._pending) < MAX_PENDING:
                self._pending[key] = self.end

    def _abandon(self, keys: list[_CommandKey], ending: OutageEnd) -> None:
        """Stop waiting for commands that have no answer."""
        interval = self._current()
        if len(keys) == len(self._pending):
            self._end_stall(ending)
        for key in keys:
            interval.add_wait(self.end - self._pending.pop(key))
            self._unseen_commands.discard(key)

    def _on_submitted(self, entry: ev.Entry, event: ev.Submitted) -> None:
        if not event.command.opens_session:
            self._current()
            self._add_pending((entry.node, event.client, event.sequence))

    def _on_retried(self, entry: ev.Entry, event: ev.Retried) -> None:
        if sentence := describe_misdirection(self.view, event.to):
            self._misdirected = self.end, sentence
        key = (entry.node, event.client, event.sequence)
        if event.sequence and key not in self._pending and len(self._pending) < MAX_PENDING:
            self._current().is_incomplete = True
            self._extend_hole()
            self._unseen_commands.add(key)
            self._add_pending(key)

    def _on_answered(self, entry: ev.Entry, event: ev.Answered) -> None:
        interval = self._current()
        key = (entry.node, event.client, event.sequence)
        seconds = min(event.seconds, MAX_SECONDS) if event.seconds > 0 else 0.0
        interval.add_wait(seconds)
        is_pending = key in self._pending
        if not is_pending:
            self._extend_hole()
        if event.outcome != "chosen":
            interval.given_up += 1
            self._abandon([key] if is_pending else [], "given up")
            return
        primary = self.view.incidents.primary
        interval.answers[primary] = interval.answers.get(primary, 0) + 1
        interval.latencies.add(seconds)
        self._end_stall("answered")
        self._pending.pop(key, None)
        self._unseen_commands.discard(key)
        if self._pending:
            self._stall = Outage(self.end, waiting=len(self._pending))

    def _on_fault(self, entry: ev.Entry, event: ev.Event) -> None:
        interval = self._current()
        stall = self._stall
        self._last_fault_at = self.end
        mark = mark_of(entry, self.end, self.view, self._plan)
        self._plan = self.view.fault_rules
        if mark is not None:
            interval.add_mark(mark)
            if stall is not None:
                stall.marks[MAX_MARKS - 1 :] = [mark]  # the last one has probably ended it
        if isinstance(event, ev.Crashed) and entry.node not in self.header.acceptors:
            self._abandon([key for key in self._pending if key[0] == entry.node], "given up")

    def _on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        if not event.count:
            return
        self._current().is_incomplete = True
        self._abandon(list(self._pending), "events missing")
        self._hole_at = self.end
        self._is_in_hole = True
        clients = set(self.header.ports or ()) - {*self.header.leaders, *self.header.acceptors}
        self._unseen_clients |= clients.intersection(event.nodes)

    _handlers: ClassVar[Mapping[type[ev.Event], Callable[[Any, ev.Entry, Any], None]]] = {
        **dict.fromkeys(INCIDENT_EVENTS, _on_fault),
        ev.Submitted: _on_submitted,
        ev.Retried: _on_retried,
        ev.Answered: _on_answered,
        ev.Skipped: _on_skipped,
    }
