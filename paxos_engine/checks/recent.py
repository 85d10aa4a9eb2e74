"""Ring buffers of recent entries, one per event type, to show the evidence for a violation.

Separate buffers let rare events (promises, crashes, elections) reach far back. Messages other than
promises are not kept, because the evidence is in how nodes react to them.

Memory: `KEPT` entries per event type. Promises go earlier, once what they report is compacted.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from itertools import chain
from typing import Any, Final

from msgspec.structs import replace

from paxos_engine.roles import events as ev
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import MAX_INSTANCE
from paxos_engine.trace.old_reports import are_compacted, is_sweep_due

KEPT: Final = 500
"""Entries kept per event type.

More would cost speed: retained memory cannot be reused while it is still in the CPU cache.
"""

MAX_RELATED_ENTRIES: Final = 3
"""Maximum number of related entries added to a violation's evidence; the latest win."""

MESSAGES: Final = {ev.Sent, ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.HeartbeatHeard}

KINDS_KEPT: Final[tuple[type[Any], ...]] = (
    Promise,
    *(event for event in ev.ALL_EVENTS if event not in MESSAGES),
)
"""The event types that can be evidence; a message type selects its `Sent` events."""


class RecentEntries:
    """The last entries of each kind."""

    def __init__(self) -> None:
        self._rings: dict[type[Any], deque[Entry]] = {
            kind: deque(maxlen=KEPT) for kind in KINDS_KEPT
        }
        self._swept_up_to = 0

    def sink_for(self, kind: type[Any]) -> Callable[[Entry], None]:
        """Return the function that stores entries of `kind`, one of `KINDS_KEPT`."""
        return self._on_dropped if kind is ev.Dropped else self._rings[kind].append

    def of_kind(self, kind: type[Any]) -> list[Entry]:
        """Return the buffered entries of one of `KINDS_KEPT`, oldest first."""
        return list(self._rings[kind])

    def __iter__(self) -> Iterator[Entry]:
        """Yield all buffered entries in `seq` order."""
        yield from sorted(chain.from_iterable(self._rings.values()), key=lambda entry: entry.seq)

    def find(self, seqs: Iterable[int]) -> list[Entry]:
        """Return the buffered entries whose `seq` is in `seqs`, in order."""
        wanted = set(seqs)
        return [entry for entry in self if entry.seq in wanted]

    def with_related(self, violation: Violation, entry: Entry) -> Violation:
        """Extend a violation's evidence by earlier entries that `entry` repeats or contradicts.

        The checks keep only summaries of old events, so they cannot always cite these themselves.

        Args:
            violation: the violation.
            entry: the entry that revealed it.
        """
        evidence = set(violation.evidence)
        related = [e.seq for e in self if e.seq < entry.seq and _is_related(e, entry)]
        evidence.update(related[-MAX_RELATED_ENTRIES:])
        return replace(violation, evidence=tuple(sorted(evidence)))

    def _on_dropped(self, entry: Entry) -> None:
        """Store a compaction, and forget the promises that report only compacted instances."""
        self._rings[ev.Dropped].append(entry)
        assert isinstance(entry.event, ev.Dropped), "each sink gets only its own kind"
        compacted = entry.event.up_to
        if not is_sweep_due(compacted, self._swept_up_to):
            return
        self._swept_up_to = compacted
        for ring in (self._rings[Promise], self._rings[ev.Promised]):
            kept = [promise for promise in ring if not are_compacted(_reports(promise), compacted)]
            ring.clear()  # in place, because its sink is its `append`
            ring.extend(kept)


def _reports(entry: Entry) -> tuple[AcceptedReport, ...]:
    match entry.event:
        case ev.Promised(reported=reported) | ev.Sent(body=Promise(reported=reported)):
            return reported
    return ()


def _is_related(earlier: Entry, entry: Entry) -> bool:
    """Return whether both entries concern the same proposal, instance, command or crash."""
    match earlier.event, entry.event:
        case ev.Prepared() as one, ev.Prepared() as other:
            return (one.number, one.to_instance) == (other.number, other.to_instance)
        case ev.Proposed() as one, ev.Proposed() as other:
            return (one.number, one.instance) == (other.number, other.instance)
        case ev.Applied() as one, ev.Applied() as other:
            return one.instance == other.instance or (not one.early and _same_command(one, other))
        case (ev.Submitted() | ev.Answered()) as one, ev.Answered() as other:
            return (one.client, one.sequence) == (other.client, other.sequence)
        case (ev.Promised() | ev.AcceptedValue()) as one, (
            ev.Promised() | ev.AcceptedValue()
        ) as other:
            same = earlier.node == entry.node
            return same and one.number > other.number and _overlap(one, other)
        case ev.Crashed(), ev.Restarted():
            return earlier.node == entry.node
    return False


def _overlap(one: ev.Promised | ev.AcceptedValue, other: ev.Promised | ev.AcceptedValue) -> bool:
    low, high = _extent(one)
    first, last = _extent(other)
    return first <= high and low <= last


def _extent(event: ev.Promised | ev.AcceptedValue) -> tuple[int, int]:
    if isinstance(event, ev.AcceptedValue):
        return event.instance, event.instance
    return event.from_instance, MAX_INSTANCE if event.to_instance is None else event.to_instance


def _same_command(one: ev.Applied, other: ev.Applied) -> bool:
    if one.command is None or other.command is None:
        return False
    return (one.command.client, one.command.session, one.command.sequence) == (
        other.command.client,
        other.command.session,
        other.command.sequence,
    )
