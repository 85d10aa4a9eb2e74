"""Coverage counters: events, patterns, faults by phase, and message faults by kind.

The counts of many runs give the same sum in any order.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import KINDS
from paxos_engine.simulation.patterns import PATTERNS, PatternDetector, kind_of
from paxos_engine.simulation.phases import PHASES, PhaseTracker
from paxos_engine.simulation.plan import PlannedFault
from paxos_engine.simulation.swarm import KINDS as FAULTS

_ONLY_IN_REAL_RUNS: Final = (ev.Overflowed, ev.Waiting, ev.TurnsTaken, ev.SlowMotion, ev.TimerSet)
_NOT_EXPECTED: Final = (ev.Refused, ev.Skipped, ev.Violation, ev.SentOwn, *_ONLY_IN_REAL_RUNS)

EVENTS: Final = tuple(event.name for event in ev.ALL_EVENTS if event not in _NOT_EXPECTED)
"""The events of a correct simulated run, which has no malformed messages or skipped entries."""

FATES: Final = ("lost", "duplicated", "delayed")
"""The network faults that can affect a message."""

SINGULAR_KINDS: Final = {"requests": "request", "replies": "reply", "accepts": "accept"}
"""Coalesced message kinds, and the single kind that each is counted as."""

MESSAGES: Final = tuple(kind for kind in KINDS.values() if kind not in SINGULAR_KINDS)
"""The message kinds for which network faults are counted."""

_FATE_EVENTS: Final = frozenset({ev.Lost, ev.Duplicated, ev.Delayed})


class Coverage:
    """Counts over one run, or over many by `add`."""

    def __init__(self) -> None:
        self.events: Counter[str] = Counter()
        self.patterns: Counter[str] = Counter()
        self.pairs: Counter[tuple[str, str]] = Counter()  # (fault, phase)
        self.messages: Counter[tuple[str, str]] = Counter()  # (fate, kind of message)

    def add(self, other: Coverage) -> None:
        """Add the counts of other runs."""
        self.events.update(other.events)
        self.patterns.update(other.patterns)
        self.pairs.update(other.pairs)
        self.messages.update(other.messages)

    def unseen(self) -> dict[str, list[str]]:
        """Return the coverage points that were never hit, by category, in glossary order."""
        pairs = [(fault, phase) for fault in FAULTS for phase in PHASES]
        messages = [(fate, kind) for fate in FATES for kind in MESSAGES]
        return {
            "events": [name for name in EVENTS if not self.events[name]],
            "patterns": [name for name in PATTERNS if not self.patterns[name]],
            "pairs": [f"{a} while {b}" for a, b in pairs if not self.pairs[a, b]],
            "messages": [f"{b} {a}" for a, b in messages if not self.messages[a, b]],
        }

    def as_data(self) -> dict[str, Any]:
        """Return all counts, including zeros, as JSON-serialisable data in glossary order."""
        return {
            "events": {name: self.events[name] for name in _all(EVENTS, self.events)},
            "patterns": {name: self.patterns[name] for name in PATTERNS},
            "pairs": {a: {b: self.pairs[a, b] for b in PHASES} for a in FAULTS},
            "messages": {a: {b: self.messages[a, b] for b in MESSAGES} for a in FATES},
            "unseen": self.unseen(),
        }


class CoverageCollector:
    """Collects the coverage of one run from its trace.

    `observe` only queues an entry. Counting them in batches is faster than between the turns.
    """

    def __init__(self) -> None:
        self._coverage = Coverage()
        self._tracker = PhaseTracker()
        self._patterns = PatternDetector(self._tracker)
        self._queued: list[ev.Entry] = []
        self.observe: Callable[[ev.Entry], None] = self._queued.append

    @property
    def coverage(self) -> Coverage:
        """The counts of everything observed so far."""
        self._count_queued()
        return self._coverage

    def _count_queued(self) -> None:
        coverage = self._coverage
        tracker = self._tracker
        detectors = self._patterns.handlers
        coverage.events.update([entry.event.name for entry in self._queued])
        for entry in self._queued:
            tracker.observe(entry)
            event: Any = entry.event
            if detect := detectors.get(type(event)):
                for pattern in detect(entry.node, event):
                    coverage.patterns[pattern] += 1
            if type(event) in _FATE_EVENTS:
                kind = kind_of(tracker, event.message)
                coverage.messages[event.name, SINGULAR_KINDS.get(kind, kind)] += 1
        self._queued.clear()

    def before_fault(self, fault: PlannedFault) -> Callable[[], None]:
        """Capture the current phase; return a callback that counts `fault` once injected."""
        self._count_queued()
        return partial(self._count, fault, self._tracker.phase)

    def _count(self, fault: PlannedFault, phase: str) -> None:
        if fault.kind in FAULTS and not _ends_fault(fault):
            self._count_queued()
            self._coverage.pairs[fault.kind, phase] += 1
            self._patterns.on_fault(fault.kind, fault.nodes)


def _ends_fault(fault: PlannedFault) -> bool:
    """Return whether `fault` only restores a normal clock rate or disk speed."""
    return (fault.kind, fault.amount) in (("clock", 1.0), ("slow disks", 0.0))


def _all(known: Iterable[str], seen: Iterable[str]) -> list[str]:
    return [*known, *sorted(set(seen) - set(known))]
