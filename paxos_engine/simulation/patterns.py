"""Detects well-known Paxos situations in a trace, as coverage points.

A pattern with a scenario id is an ingredient of that scenario. Situations that need a wrong rule,
leases or reconfiguration cannot occur in these runs and are not listed.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Any, Final

from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import (
    KINDS,
    Accept,
    Accepted,
    AcceptedReport,
    Accepts,
    Compacted,
    Prepare,
    Promise,
)
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.simulation.phases import PhaseTracker

PATTERNS: Final[dict[str, str]] = {
    "a primary takes over": "S01",
    "a quorum is lost and comes back": "S02",
    "leaders duel: three prepares, nothing chosen": "S03",
    "two take themselves for the primary": "S03",
    "a value is reported by one acceptor alone": "S04",
    "promises report different values": "S05",
    "chosen, and its leader falls not knowing it": "S06",
    "a gap holds a value that is discovered": "S07",
    "a gap is filled with the no-op": "S08",
    "a gap is closed by catching up": "",
    "a gap takes a waiting command": "",
    "a vote is left behind by another choice": "S08",
    "a duplicate is suppressed": "S09",
    "a power cut forgets what was not synced": "S10",
    "a torn tail is dropped by a restart": "S11",
    "a disk is rotten or gone: its node stays out": "",
    "a restarted leader takes a new number": "S12",
    "an acceptor accepts what it never promised": "S13",
    "a primary leads a minority": "S14",
    "a vote arrives twice": "S18",
    "an accept arrives twice": "S19",
    "the last promise reports nothing": "S20",
    "a late accept is refused": "S21",
    "neither promises nor refusals make a quorum": "S22",
    "a chosen value's vote is lost, nobody knows": "S23",
    "a compacted acceptor is asked": "S24",
    "the promise of a replaced disk is dropped": "S25",
    "a new disk is admitted": "S25",
    "a paused primary wakes beside another": "S26",
    "a client's commands change order": "S29",
    "a sync is slow": "S30",
    "a command is chosen too early": "S32",
    "a promise is split into pages": "",
    "a value is proposed from a later page": "",
    "a leader catches up": "",
    "a snapshot is taken": "",
    "a snapshot is installed": "",
    "a node compacts": "",
    "a client is redirected": "",
    "a client retries": "",
}
"""Maps each pattern to the id of its scenario, if any, in scenario order."""

DUEL_PREPARES: Final = 3
"""Number of prepares, from at least two leaders and with nothing chosen, that make a duel."""


class PatternDetector:
    """Detects the `PATTERNS` in one run.

    `handlers` maps an event type to a function: (node, event) -> the patterns that it completes.

    Args:
        tracker: the run's phase tracker, which must observe each entry first.
    """

    def __init__(self, tracker: PhaseTracker) -> None:
        self._tracker = tracker
        self._prepares: list[str] = []  # leaders that prepared since the last decision
        self._promised: dict[ProposalNumber, set[str]] = {}
        self._refused: dict[ProposalNumber, set[str]] = {}
        self._just_restarted: set[str] = set()  # leaders that restarted and have not prepared since
        self._torn: set[str] = set()
        self._highest: dict[str, tuple[int, int, str]] = {}  # client: sequence, instance, leader
        self._partition_side: tuple[str, ...] = ()
        self._slow = False
        self._lost_quorum = False
        self.handlers: dict[type[ev.Event], Callable[[str, Any], Iterable[str]]] = {
            ev.Sent: self._sent,
            ev.Lost: self._lost,
            ev.Duplicated: self._duplicated,
            ev.Prepared: self._prepared,
            ev.Promised: self._on_promised,
            ev.Rejected: self._rejected,
            ev.Proposed: self._proposed,
            ev.AcceptedValue: self._accepted,
            ev.Synced: self._synced,
            ev.Learned: self._learned,
            ev.GapFilled: self._gap_filled,
            ev.Applied: self._applied,
            ev.SnapshotMade: self._snapshot,
            ev.Dropped: self._dropped,
            ev.Retried: self._retried,
            ev.BecamePrimary: self._primary,
            ev.Failed: self._went_down,
            ev.Paused: self._went_down,
            ev.Crashed: self._crashed,
            ev.Recovered: self._came_up,
            ev.Restarted: self._restarted,
            ev.Resumed: self._resumed,
            ev.FaultsChanged: self._faults,
            ev.PromiseDropped: lambda *_: ("the promise of a replaced disk is dropped",),
            ev.Admitted: lambda *_: ("a new disk is admitted",),
        }

    def on_fault(self, kind: str, nodes: tuple[str, ...]) -> None:
        """Record an injected fault that no trace event reveals."""
        if kind == "torn write":
            self._torn.add(nodes[0])

    # --- messages ------------------------------------------------------------------------

    def _sent(self, _: str, event: ev.Sent) -> Iterable[str]:
        body = event.body  # hot path, a third of all events: avoid a generator
        if type(body) is Promise:
            return _promise_patterns(body)
        return ("a compacted acceptor is asked",) if type(body) is Compacted else ()

    def _lost(self, _: str, event: ev.Lost) -> Iterator[str]:
        if self._tracker.unlearned and self._tracker.kinds.get(event.message) is Accepted:
            yield "a chosen value's vote is lost, nobody knows"

    def _duplicated(self, _: str, event: ev.Duplicated) -> Iterator[str]:
        kind = self._tracker.kinds.get(event.message)
        if kind is Accepted:
            yield "a vote arrives twice"
        elif kind in (Accept, Accepts):
            yield "an accept arrives twice"

    def _retried(self, _: str, event: ev.Retried) -> Iterator[str]:
        yield "a client is redirected" if event.redirected else "a client retries"

    # --- phase 1 -------------------------------------------------------------------------

    def _prepared(self, node: str, event: ev.Prepared) -> Iterator[str]:
        if node in self._just_restarted:
            self._just_restarted.discard(node)
            yield "a restarted leader takes a new number"
        self._prepares.append(node)
        if len(self._prepares) >= DUEL_PREPARES and len(set(self._prepares)) > 1:
            self._prepares.clear()
            yield "leaders duel: three prepares, nothing chosen"

    def _on_promised(self, node: str, event: ev.Promised) -> Iterator[str]:
        self._promised.setdefault(event.number, set()).add(node)
        yield from self._split_vote(event.number)

    def _rejected(self, node: str, event: ev.Rejected) -> Iterator[str]:
        if self._tracker.last_received.get(node) in (Accept, Accepts):
            yield "a late accept is refused"
        elif self._tracker.last_received.get(node) is Prepare:
            self._refused.setdefault(event.number, set()).add(node)
            yield from self._split_vote(event.number)

    def _split_vote(self, number: ProposalNumber) -> Iterator[str]:
        """Detect that all live acceptors responded, with no quorum of promises or of nacks."""
        promised = self._promised.get(number, set())
        refused = self._refused.get(number, set())
        size = self._tracker.quorum[0]
        if not refused or max(len(promised), len(refused)) >= size:
            return
        if all(
            a in self._tracker.down or a in promised or a in refused
            for a in self._tracker.acceptors
        ):
            yield "neither promises nor refusals make a quorum"

    def _primary(self, node: str, _: ev.BecamePrimary) -> Iterator[str]:
        yield "a primary takes over"
        if len(self._tracker.primaries) > 1:
            yield "two take themselves for the primary"
        yield from self._minority(node)

    def _minority(self, leader: str) -> Iterator[str]:
        """Detect a partition that leaves a primary without a phase 2 quorum."""
        if not self._partition_side:
            return
        reachable = [
            a
            for a in self._tracker.acceptors
            if (a in self._partition_side) == (leader in self._partition_side)
        ]
        if len(reachable) < self._tracker.quorum[1]:
            yield "a primary leads a minority"

    # --- phase 2 -------------------------------------------------------------------------

    def _proposed(self, _: str, event: ev.Proposed) -> Iterator[str]:
        promises = [
            self._tracker.promises[m] for m in event.promises if m in self._tracker.promises
        ]
        found = [_report_of(promise, event.instance) for promise in promises]
        reports = [report for report in found if report is not None]
        if len(reports) == 1 and len(found) > 1:
            yield "a value is reported by one acceptor alone"
        if any(report.value != reports[0].value for report in reports):
            yield "promises report different values"
        if reports and found[-1] is None:
            yield "the last promise reports nothing"
        if any(page.cursor > page.first and _report_of(page, event.instance) for page in promises):
            yield "a value is proposed from a later page"

    def _accepted(self, node: str, event: ev.AcceptedValue) -> Iterator[str]:
        if node not in self._promised.get(event.number, ()):
            yield "an acceptor accepts what it never promised"
        if self._tracker.last_change == "chosen":
            self._prepares.clear()
            if any(
                value != event.value for _, value in self._tracker.votes[event.instance].values()
            ):
                yield "a vote is left behind by another choice"
            if self._tracker.unlearned[event.instance] in self._tracker.down:
                yield "chosen, and its leader falls not knowing it"

    def _synced(self, _: str, event: ev.Synced) -> Iterator[str]:
        if self._slow:
            yield "a sync is slow"

    # --- the history ---------------------------------------------------------------------

    def _learned(self, _: str, event: ev.Learned) -> Iterator[str]:
        if event.source == "catch-up":
            yield "a leader catches up"

    def _gap_filled(self, _: str, event: ev.GapFilled) -> Iterator[str]:
        match event.outcome:
            case "found":
                yield "a gap holds a value that is discovered"
            case "no-op":
                yield "a gap is filled with the no-op"
            case "own":
                yield "a gap takes a waiting command"
            case _:
                yield "a gap is closed by catching up"

    def _applied(self, node: str, event: ev.Applied) -> Iterator[str]:
        if event.duplicate_of is not None:
            yield "a duplicate is suppressed"
        elif event.early:
            yield "a command is chosen too early"
        elif isinstance(event.command, Command):
            last, instance, first_leader = self._highest.get(event.command.client, (0, 0, ""))
            # Follow only the first leader that applies the instance, through its whole batch.
            if event.instance > instance or (event.instance == instance and node == first_leader):
                latest = (event.command.sequence, event.instance, node)
                self._highest[event.command.client] = latest
                if event.command.sequence < last:
                    yield "a client's commands change order"

    def _snapshot(self, _: str, event: ev.SnapshotMade) -> Iterator[str]:
        yield f"a snapshot is {event.kind}"

    def _dropped(self, _: str, __: ev.Dropped) -> Iterator[str]:
        yield "a node compacts"

    # --- failures ------------------------------------------------------------------------

    def _went_down(self, node: str, _: ev.Event) -> Iterator[str]:
        if self._tracker.last_change == "lost":
            self._lost_quorum = True
        if node in self._tracker.unlearned.values():
            yield "chosen, and its leader falls not knowing it"

    def _crashed(self, node: str, event: ev.Crashed) -> Iterator[str]:
        yield from self._went_down(node, event)
        if event.had_unsynced and node in self._tracker.acceptors:
            yield "a power cut forgets what was not synced"
        if event.disk_failed:
            yield "a disk is rotten or gone: its node stays out"

    def _came_up(self, _: str, __: ev.Event) -> Iterator[str]:
        if self._tracker.last_change == "back" and self._lost_quorum:
            self._lost_quorum = False
            yield "a quorum is lost and comes back"

    def _restarted(self, node: str, event: ev.Restarted) -> Iterator[str]:
        yield from self._came_up(node, event)
        self._just_restarted.add(node)
        if node in self._torn:
            self._torn.discard(node)
            yield "a torn tail is dropped by a restart"

    def _resumed(self, node: str, event: ev.Resumed) -> Iterator[str]:
        yield from self._came_up(node, event)
        primaries = self._tracker.primaries
        if node in primaries and len(primaries) > 1:
            yield "a paused primary wakes beside another"

    def _faults(self, _: str, event: ev.FaultsChanged) -> Iterator[str]:
        rules = FaultRules.from_trace(event.plan)
        before = self._partition_side
        self._partition_side = tuple(sorted(rules.groups[0])) if rules.groups else ()
        self._slow = rules.disk_delay > 0
        if self._partition_side != before:
            for leader in self._tracker.primaries:
                yield from self._minority(leader)


def _promise_patterns(page: Promise) -> Iterator[str]:
    if page.compacted >= page.first:
        yield "a compacted acceptor is asked"
    if page.cursor == page.first and not page.final:
        yield "a promise is split into pages"


def _report_of(promise: Promise, instance: int) -> AcceptedReport | None:
    return next((report for report in promise.reported if report.instance == instance), None)


def kind_of(tracker: PhaseTracker, message: str) -> str:
    """Return the kind of the message with this id, or "message" if the id is unknown."""
    kind = tracker.kinds.get(message)
    return KINDS[kind] if kind is not None else "message"
